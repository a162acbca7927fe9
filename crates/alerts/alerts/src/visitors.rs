//! Visitors: people whose account is at another site, and who belong to a group or rota of this one. Their own site alerts them.
//! A visitor in any group also works here, and so belongs to "Everybody".

use std::collections::BTreeSet;

use alphorn_alert_tables::prelude::*;
use alphorn_engine::ReadError;
use alphorn_model::{TimestampMs, alert::Target, feature_level::SIXTH};
use alphorn_store::Reader;

use crate::duty::on_call_anywhere;
use crate::plan::{self, TEMPLATES_MAX};
use crate::queries::Queries as _;
use crate::site_names::site_of;

/// Most visitors of one audience.
pub(crate) const VISITORS_MAX: usize = 2_000;
/// Most audiences for which a site can ask for private numbers.
pub(crate) const NEEDS_MAX: usize = 5_000;

/// Returns the visitors in one group, or in all.
pub(crate) fn in_groups(reader: &Reader<'_>, group: Option<&str>) -> Result<Vec<String>, ReadError> {
    let sql = match group {
        Some(_) => {
            "SELECT user FROM group_members CROSS JOIN site_people USING (user) WHERE group_id = ?1 LIMIT ?2"
        }
        None => {
            "SELECT DISTINCT user FROM site_people CROSS JOIN group_members USING (user) WHERE ?1 IS NULL ORDER BY user LIMIT ?2"
        }
    };
    Ok(reader.all(sql, (group, VISITORS_MAX), |row| row.get(0))?)
}

/// Returns somebody in a group whom the directory of her site does not show.
pub(crate) fn missing_in_groups(reader: &Reader<'_>) -> Result<Option<String>, ReadError> {
    let sql = "SELECT user FROM group_members WHERE user NOT IN (SELECT user FROM accounts) \
               AND user NOT IN (SELECT user FROM site_people) LIMIT 1";
    Ok(reader.all(sql, (), |row| row.get(0))?.pop())
}

/// Returns the visitors of an audience.
pub(crate) fn resolve(
    reader: &Reader<'_>,
    audience: &[Target],
    at: TimestampMs,
) -> Result<BTreeSet<String>, ReadError> {
    let mut visitors = BTreeSet::new();
    if reader.feature_level()? < SIXTH || reader.site_directories()?.is_empty() {
        return Ok(visitors);
    }

    for target in audience {
        let candidates = match target {
            Target::Everybody => in_groups(reader, None)?,
            Target::Group(id) => in_groups(reader, Some(id))?,
            Target::OnCall(id) => on_call_anywhere(reader, id, at)?,
            Target::Person(id) => vec![id.clone()],
            _ => continue,
        };
        for user in candidates {
            visitors.extend(reader.site_person(&user)?.map(|person| person.user));
        }
    }
    Ok(visitors)
}

/// Returns the audiences at a site that this one must be able to alert: those of its templates, and its visitors from there.
pub(crate) fn needed_at(reader: &Reader<'_>, server: &str) -> Result<Vec<Target>, ReadError> {
    let mut needs = Vec::new();
    let mut people = BTreeSet::from_iter(in_groups(reader, None)?);
    for (_, plan) in reader.alert_templates(TEMPLATES_MAX)? {
        for target in plan::targets(&plan) {
            match (target, target.remote()) {
                (Target::Person(user), _) => drop(people.insert(user.clone())),
                (_, Some((site, target))) if site == server && !needs.contains(&target) => needs.push(target),
                _ => {}
            }
        }
    }
    for stored in reader.rotas()? {
        people.extend(
            stored.rota.layers.into_iter().flat_map(|layer| layer.people).chain([stored.rota.fallback]),
        );
    }

    needs.extend(people.into_iter().filter(|user| site_of(user) == server).map(Target::Person));
    needs.truncate(NEEDS_MAX);
    Ok(needs)
}
