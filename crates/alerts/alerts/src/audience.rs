//! Audiences: which people the steps of an alert reach.

use std::collections::{BTreeMap, BTreeSet};

use alphorn_alert_tables::{Alert, prelude::*};
use alphorn_engine::ReadError;
use alphorn_model::form::check_line;
use alphorn_model::{
    ErrorCode, Fact, Refusal, TimestampMs,
    alert::SITE_PREFIX,
    alert::{Plan, Stage, Step, Target},
    fact::AlertFact,
    fact::NewRecipient,
    place::{PLACE_PREFIX, is_place},
    work_profile::{DEPARTMENT, ROLE, SITE},
};
use alphorn_store::{Membership, Reader};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::queries::Queries as _;
use crate::{
    duty::on_call_anywhere,
    people::{is_active, is_active_account, is_colleague, is_member, profile_text},
    site_names::{department_at, site_of},
    visitors,
};

/// Most recipients of one alert.
pub const RECIPIENTS_MAX: usize = 20_000;

/// Most members of a group or room that are examined. Some of them may have no active account.
const CANDIDATES_MAX: usize = 5 * RECIPIENTS_MAX;

/// All stages, in order.
pub const STAGES: [Stage; 5] =
    [Stage::Waiting, Stage::HandedOver, Stage::OnDevice, Stage::Seen, Stage::Answered];

/// Most choices of one kind.
const CHOICES_MAX: usize = 2_000;

/// A group of people, or a rota.
#[derive(Serialize, Deserialize, JsonSchema)]
pub(crate) struct Group {
    pub(crate) id: String,
    pub(crate) name: String,
}

/// The audiences of a site.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
pub(crate) struct Audiences {
    pub(crate) rotas: Vec<Group>,
    pub(crate) groups: Vec<Group>,
    pub(crate) departments: Vec<String>,
    pub(crate) roles: Vec<String>,
    pub(crate) sites: Vec<String>,
    /// The places of this site.
    #[serde(default)]
    pub(crate) places: Vec<Group>,
}

impl Audiences {
    pub(crate) fn read(reader: &Reader<'_>) -> Result<Self, ReadError> {
        let groups = reader.groups_after("", "", CHOICES_MAX)?.into_iter();
        Ok(Self {
            rotas: reader
                .rotas()?
                .into_iter()
                .map(|stored| Group { id: stored.id, name: stored.rota.name })
                .collect(),
            groups: groups.map(|group| Group { id: group.id, name: group.name }).collect(),
            places: reader
                .places()?
                .into_iter()
                .map(|stored| Group { id: stored.id, name: stored.place.name })
                .collect(),
            departments: reader.work_values(DEPARTMENT, CHOICES_MAX)?,
            roles: reader.work_values(ROLE, CHOICES_MAX)?,
            sites: reader.work_values(SITE, CHOICES_MAX)?,
        })
    }
}

/// Returns true if an audience has people of other sites, who become recipients when their site has reported them.
pub(crate) fn has_sites(audience: &[Target]) -> bool {
    audience.iter().any(|target| target.remote().is_some())
}

/// Checks that a person can choose a target. Only members can choose a room, because the board shows who is in it.
pub fn check_target(reader: &Reader<'_>, user: &str, target: &Target) -> Result<(), ReadError> {
    let refusal = match target {
        Target::Department(name) | Target::Role(name) | Target::Site(name) => {
            return Ok(check_line("a department, role or site", name, 1..=255)?);
        }
        Target::Group(id) if reader.group(id)?.is_none() => Refusal::invalid_param("unknown group"),
        Target::OnCall(id) if reader.rota(id)?.is_none() => Refusal::invalid_param("unknown rota"),
        Target::Place(id) if reader.place(id)?.is_none_or(|stored| stored.is_deleted) => {
            Refusal::invalid_param("unknown place")
        }
        Target::Person(id) if reader.account(id)?.is_none() && !is_colleague(reader, id)? => {
            Refusal::invalid_param("unknown person")
        }
        Target::Room(id) if !is_member(reader, id, user)? => Refusal::forbidden("you are not in this room"),
        Target::Remote(path) if target.remote().is_some() => {
            return Ok(check_line("an audience at another site", path, 1..=600)?);
        }
        Target::Remote(_) => Refusal::invalid_param("expected a server name, or SERVER/KIND/ID"),
        _ => return Ok(()),
    };
    Err(refusal.into())
}

/// Returns the people of an audience whose account is here, and stops when there are more than [`RECIPIENTS_MAX`].
pub fn resolve(
    reader: &Reader<'_>,
    audience: &[Target],
    now: TimestampMs,
) -> Result<BTreeSet<String>, ReadError> {
    let mut people = BTreeSet::new();
    for target in audience {
        let candidates = match target {
            Target::Everybody => return everybody(reader),
            Target::Group(id) => reader.group_members(id, "", CANDIDATES_MAX)?,
            Target::Department(name) => reader.people_by_work(DEPARTMENT, name, CANDIDATES_MAX)?,
            Target::Role(name) => reader.people_by_work(ROLE, name, CANDIDATES_MAX)?,
            Target::Site(name) => reader.people_by_work(SITE, name, CANDIDATES_MAX)?,
            Target::Remote(_) | Target::Place(_) => continue,
            Target::Person(id) => vec![id.clone()],
            Target::OnCall(id) => on_call_anywhere(reader, id, now)?,
            Target::Room(id) => {
                let Some(room) = reader.room(id)? else { continue };
                let members = reader.members_with_membership(room.nid, Membership::Join, CANDIDATES_MAX)?;
                members.into_iter().map(|member| member.user).collect()
            }
        };
        for user in candidates {
            if people.len() <= RECIPIENTS_MAX && !people.contains(&user) && is_active(reader, &user)? {
                people.insert(user);
            }
        }
    }
    Ok(people)
}

/// Returns the people and the places of an audience.
pub(crate) fn resolve_with_places(
    reader: &Reader<'_>,
    audience: &[Target],
    now: TimestampMs,
) -> Result<BTreeSet<String>, ReadError> {
    let mut recipients = resolve(reader, audience, now)?;
    for stored in reader.places()? {
        let includes = |target: &Target| match target {
            Target::Place(id) => *id == stored.id,
            Target::Department(name) => *name == stored.place.department,
            Target::Site(name) => *name == stored.place.site,
            other => *other == Target::Everybody,
        };
        recipients.extend(audience.iter().any(includes).then(|| format!("{PLACE_PREFIX}{}", stored.id)));
    }
    Ok(recipients)
}

/// Returns the people and places of a step. A call for help is silent at its own place. Visitors are left to the site that sends.
fn resolve_step(
    reader: &Reader<'_>,
    sender: &str,
    step: &Step,
    now: TimestampMs,
) -> Result<BTreeSet<String>, ReadError> {
    let mut recipients = resolve_with_places(reader, &step.audience, now)?;
    recipients.retain(|id| !is_place(id) || id != sender);
    if !sender.starts_with(SITE_PREFIX) {
        recipients.extend(visitors::resolve(reader, &step.audience, now)?);
    }
    Ok(recipients)
}

/// Whom a new alert reaches at once.
pub struct FirstSteps {
    /// The people and places.
    pub people: BTreeSet<String>,
    /// Whether other sites are alerted.
    pub has_sites: bool,
    /// The number of steps at the beginning that reach nobody.
    skipped: usize,
}

impl FirstSteps {
    /// Finds the first step that reaches somebody. Another site is told when to take its steps, so it skips none.
    pub fn resolve(
        reader: &Reader<'_>,
        sender: &str,
        plan: &Plan,
        now: TimestampMs,
    ) -> Result<Self, ReadError> {
        let considered = if sender.starts_with(SITE_PREFIX) { 1 } else { plan.steps.len() };
        for (skipped, step) in plan.steps.iter().take(considered).enumerate() {
            let first = Self {
                people: resolve_step(reader, sender, step, now)?,
                has_sites: has_sites(&step.audience),
                skipped,
            };
            if !first.is_empty() {
                return Ok(first);
            }
        }
        Ok(Self { people: BTreeSet::new(), has_sites: false, skipped: 0 })
    }

    /// Returns true if no step reaches anybody.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.people.is_empty() && !self.has_sites
    }

    /// Refuses steps that reach nobody, or too many.
    pub(crate) fn checked(self) -> Result<Self, Refusal> {
        if self.is_empty() {
            return Err(Refusal::invalid_param("the audience contains nobody"));
        }
        if self.people.len() > RECIPIENTS_MAX {
            let message = format!("the audience has more than {RECIPIENTS_MAX} people");
            return Err(Refusal::new(ErrorCode::TooLarge, message));
        }
        Ok(self)
    }

    /// Returns the facts that take these steps. The first adds all people, because an alert without any would be complete.
    pub fn into_facts(self, reader: &Reader<'_>) -> Result<Vec<Fact>, ReadError> {
        let added =
            self.people.into_iter().take(RECIPIENTS_MAX).map(|user| new_recipient(reader, user, None));
        let first = AlertFact::StepTaken { added: added.collect::<Result<_, _>>()? };
        let further = std::iter::repeat_n(AlertFact::StepTaken { added: Vec::new() }, self.skipped);
        Ok([first].into_iter().chain(further).map(Fact::Alert).collect())
    }
}

/// Returns true if a later step names people, and none of them is left.
pub(crate) fn has_lost_its_people(
    reader: &Reader<'_>,
    alert: &Alert,
    step: &Step,
    now: TimestampMs,
) -> Result<bool, ReadError> {
    let names_people = !step.audience.is_empty() && !step.deputies && !has_sites(&step.audience);
    Ok(names_people && resolve_step(reader, &alert.sender, step, now)?.is_empty())
}

fn everybody(reader: &Reader<'_>) -> Result<BTreeSet<String>, ReadError> {
    let (mut people, mut after) = (BTreeSet::new(), String::new());
    while people.len() <= RECIPIENTS_MAX {
        let accounts = reader.accounts_after(&after, 1_000)?;
        let Some(last) = accounts.last() else { break };
        after.clone_from(&last.user);
        people.extend(accounts.into_iter().filter(is_active_account).map(|account| account.user));
    }
    Ok(people)
}

/// Returns a person or place as a recipient, with their present department.
pub fn new_recipient(
    reader: &Reader<'_>,
    user: String,
    deputy_of: Option<String>,
) -> Result<NewRecipient, ReadError> {
    let department = match user.strip_prefix(PLACE_PREFIX) {
        Some(id) => reader.place(id)?.map(|stored| stored.place.department),
        None if let Some(visitor) = reader.site_person(&user)? => {
            Some(department_at(site_of(&user), visitor.profile.get(DEPARTMENT).map_or("", String::as_str)))
        }
        None => profile_text(reader, &user, DEPARTMENT)?,
    };
    let department = department.unwrap_or_default();
    Ok(NewRecipient { user, department, deputy_of })
}

/// Returns the people whom a later step adds to an alert, as far as it has space for them.
pub(crate) fn further_recipients(
    reader: &Reader<'_>,
    alert: &Alert,
    step: &Step,
    now: TimestampMs,
) -> Result<Vec<NewRecipient>, ReadError> {
    let mut people = if step.deputies { deputies(reader, alert)? } else { BTreeMap::new() };
    people.extend(resolve_step(reader, &alert.sender, step, now)?.into_iter().map(|user| (user, None)));
    let space = RECIPIENTS_MAX.saturating_sub(alert.recipients as usize);
    let mut added = Vec::new();
    for (user, deputy_of) in people {
        if added.len() < space && reader.recipient(&alert.id, &user)?.is_none() {
            added.push(new_recipient(reader, user, deputy_of)?);
        }
    }
    Ok(added)
}

/// Returns the deputies of missing people, each with the person whom they replace. Deputies have no deputies, so that an
/// alert does not spread from person to person.
fn deputies(reader: &Reader<'_>, alert: &Alert) -> Result<BTreeMap<String, Option<String>>, ReadError> {
    let mut deputies = BTreeMap::new();
    let needs_acceptance = alert.plan.needed.is_some() || alert.custody.is_some();
    for stage in STAGES.into_iter().filter(|stage| *stage != Stage::Answered || needs_acceptance) {
        for recipient in reader.recipients(&alert.id, stage, "", RECIPIENTS_MAX)? {
            if recipient.choice() != 1
                && recipient.deputy_of.is_none()
                && let Some(deputy) = reader.alert_contact(&recipient.user)?.deputy
                && is_active(reader, &deputy)?
            {
                deputies.insert(deputy, Some(recipient.user));
            }
        }
    }
    Ok(deputies)
}
