//! Which erasures a restore repeats. The operator can leave out those that were a mistake or an attack. The audit log records
//! that, and so later restores leave them out too: the target's list never forgets one.

use std::collections::BTreeSet;
use std::path::Path;

use alphorn_config::time::format_time;
use alphorn_model::data_map::KnownErasure;
use alphorn_model::fact::{Actor, AdministrationFact, AuditAction};
use alphorn_model::{Fact, TimestampMs};
use alphorn_store::maintenance;

use super::restore::append;
use crate::history::{self, ERASURE_SKIPPED};

/// More than there can be people.
const SKIPPED_MAX: usize = 1_000_000;

pub(super) struct Erasures {
    /// Each with the time at which the target learnt of it.
    all: Vec<(KnownErasure, TimestampMs)>,
    skipped: BTreeSet<String>,
}

fn is_named(user_id: &str, name: &str) -> bool {
    let name = name.trim().to_lowercase();
    let localpart = user_id.trim_start_matches('@').split(':').next();

    user_id == name || localpart == Some(name.trim_start_matches('@'))
}

impl Erasures {
    /// `known` are those of the target, and `listed` those of a file. Fails if one of the `names` was never erased.
    pub(super) fn new(
        known: Vec<(KnownErasure, TimestampMs)>,
        listed: Vec<KnownErasure>,
        names: &[String],
    ) -> anyhow::Result<Self> {
        let all: Vec<_> =
            known.into_iter().chain(listed.into_iter().map(|one| (one, TimestampMs::MAX))).collect();
        let erased: BTreeSet<_> = all.iter().map(|(one, _)| one.user_id.as_str()).collect();

        let mut skipped = BTreeSet::new();
        for name in names.iter().flat_map(|names| names.split(',')).filter(|name| !name.trim().is_empty()) {
            let Some(user_id) = erased.iter().find(|user_id| is_named(user_id, name)) else {
                let erased =
                    if erased.is_empty() { "nobody".to_owned() } else { Vec::from_iter(erased).join(", ") };
                anyhow::bail!("the backup knows no erasure of `{name}`; erased were: {erased}");
            };
            skipped.insert((*user_id).to_owned());
        }

        Ok(Self { all, skipped })
    }

    /// Records the skipped erasures in the restored database. Returns those to repeat, and the people who are spared.
    pub(super) fn decide(
        mut self,
        database: &Path,
        node: u32,
        warnings: &mut Vec<String>,
    ) -> anyhow::Result<(Vec<KnownErasure>, Vec<String>)> {
        // An erasure that the target learnt of later is a new one.
        for entry in
            maintenance::read_at(database, |reader| history::latest(reader, ERASURE_SKIPPED, SKIPPED_MAX))?
        {
            let user_id = entry.action.target.unwrap_or_default();
            self.all.retain(|(one, known_at)| one.user_id != user_id || *known_at > entry.time);
        }

        let mut spared = Vec::new();
        for user_id in self.skipped {
            match maintenance::read_at(database, |reader| reader.erasure(&user_id))? {
                Some(erasure) => warnings.push(format!(
                    "{user_id} cannot be brought back from this time: restore one before {} with --at",
                    format_time(erasure.requested_at)
                )),
                None => spared.push(user_id),
            }
        }

        let record = |user_id: &String| {
            let action = AuditAction::new(Actor::command_line(), ERASURE_SKIPPED).on_target(user_id);
            vec![Fact::Administration(AdministrationFact::Acted(action))]
        };
        append(database, node, spared.iter().map(record))?;

        let repeated = self.all.into_iter().map(|(one, _)| one).filter(|one| !spared.contains(&one.user_id));
        Ok((repeated.collect(), spared))
    }
}
