//! What this site knows of another one in advance, so that it can alert its people while the link is cut.
//!
//! A copy consists of [`Item`]s, which are spread over buckets by their key. The owner sends a bucket again when its hash differs.
//! See `docs/decisions/0168-sites-keep-copies-of-each-other.md`.

use std::collections::{BTreeMap, BTreeSet};

use alphorn_model::alert::{Plan, Target};
use alphorn_model::folder::FolderItem;
use alphorn_model::place::Place;
use alphorn_model::rota::Period;
use alphorn_model::{TimestampMs, UserId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// A person with an active account.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct CopiedPerson {
    pub(crate) name: String,
    pub(crate) department: String,
    pub(crate) role: String,
    pub(crate) site: String,
    pub(crate) groups: Vec<String>,
    pub(crate) is_officer: bool,
    pub(crate) email: Option<String>,
    /// The work phone, which all colleagues see.
    pub(crate) phone: Option<String>,
    /// The private number, if the site that has the copy must be able to alert this person.
    pub(crate) mobile: Option<String>,
}

/// A rota with its coming shifts.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct CopiedRota {
    pub(crate) name: String,
    pub(crate) is_public: bool,
    pub(crate) shifts: Vec<(Period, Vec<String>)>,
}

impl CopiedRota {
    pub(crate) fn shift_at(&self, at: TimestampMs) -> Option<&(Period, Vec<String>)> {
        self.shifts.iter().find(|(period, _)| period.contains(at))
    }
}

/// An item of the emergency folder that is for everybody.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct CopiedFolderItem {
    pub(crate) item: FolderItem,
    pub(crate) published_at: TimestampMs,
    pub(crate) size_bytes: u64,
}

/// How ready a site is.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub(crate) struct ReadinessSummary {
    /// The people with an active account.
    pub(crate) people: u32,
    /// Those with a valid session.
    pub(crate) signed_in: u32,
    /// Those whom a notification, text message or call reaches.
    pub(crate) ringing: u32,
    /// Those whom one reaches without the Internet.
    pub(crate) ringing_without_internet: u32,
    /// The number of people who can send alerts, up to 100.
    pub(crate) senders: usize,
    /// When the last test was sent.
    pub(crate) tested_at: Option<TimestampMs>,
    /// The number of gaps in its alerts.
    pub(crate) gaps: usize,
}

/// A part of a copy, with its id.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Item {
    Person(String, CopiedPerson),
    /// A person of another site who belongs to groups of this one.
    Visitor(String, Vec<String>),
    Group(String, String),
    Rota(String, CopiedRota),
    Place(String, Place),
    Template(String, Box<Plan>),
    Folder(String, CopiedFolderItem),
    Readiness(ReadinessSummary),
}

impl Item {
    pub(crate) fn id(&self) -> &str {
        match self {
            Self::Person(id, _)
            | Self::Visitor(id, _)
            | Self::Group(id, _)
            | Self::Rota(id, _)
            | Self::Place(id, _)
            | Self::Template(id, _)
            | Self::Folder(id, _) => id,
            Self::Readiness(_) => "",
        }
    }
}

/// Some items. They stay JSON, so that those of a later version are kept and skipped.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Bucket {
    pub(crate) hash: String,
    pub(crate) items: Vec<Value>,
}

/// The buckets by their number.
pub(crate) type Buckets = BTreeMap<u8, Bucket>;

/// The copy of one site.
#[derive(Debug, Default)]
pub(crate) struct SiteCopy {
    pub(crate) people: BTreeMap<String, CopiedPerson>,
    visitors: BTreeMap<String, Vec<String>>,
    pub(crate) groups: BTreeMap<String, String>,
    pub(crate) rotas: BTreeMap<String, CopiedRota>,
    pub(crate) places: BTreeMap<String, Place>,
    pub(crate) templates: BTreeMap<String, Plan>,
    pub(crate) folder: BTreeMap<String, CopiedFolderItem>,
    pub(crate) readiness: Option<ReadinessSummary>,
}

impl SiteCopy {
    /// A site speaks only for its own people and files.
    pub(crate) fn of(server: &str, buckets: &Buckets) -> Self {
        let is_own = |user: &str| UserId::parse(user).is_ok_and(|user| user.server_name() == server);
        let has_own_file = |item: &FolderItem| {
            item.file.as_ref().is_none_or(|file| file.url.starts_with(&format!("mxc://{server}/")))
        };

        let mut copy = Self::default();
        for item in
            buckets.values().flat_map(|bucket| &bucket.items).filter_map(|item| Item::deserialize(item).ok())
        {
            match item {
                Item::Person(user, person) if is_own(&user) => drop(copy.people.insert(user, person)),
                Item::Visitor(user, groups) => drop(copy.visitors.insert(user, groups)),
                Item::Group(id, name) => drop(copy.groups.insert(id, name)),
                Item::Rota(id, rota) => drop(copy.rotas.insert(id, rota)),
                Item::Place(id, place) => drop(copy.places.insert(id, place)),
                Item::Template(id, plan) => drop(copy.templates.insert(id, *plan)),
                Item::Folder(id, copied) if has_own_file(&copied.item) => {
                    copy.folder.insert(id, copied);
                }
                Item::Readiness(readiness) => copy.readiness = Some(readiness),
                Item::Person(..) | Item::Folder(..) => {}
            }
        }
        copy
    }

    /// Returns false for a group, rota, place or person that the site has deleted.
    pub(crate) fn knows(&self, target: &Target) -> bool {
        match target {
            Target::Group(id) => self.groups.contains_key(id),
            Target::OnCall(id) => self.rotas.contains_key(id),
            Target::Place(id) => self.places.contains_key(id),
            Target::Person(id) => self.people.is_empty() || self.people.contains_key(id),
            _ => true,
        }
    }

    /// Returns whom the site would alert, including its visitors. Like there, the officers replace a rota that has nobody.
    pub(crate) fn resolve(&self, audience: &[Target], at: TimestampMs) -> BTreeSet<String> {
        let mut users = BTreeSet::new();
        for target in audience {
            let on_duty = match target {
                Target::OnCall(id) => self
                    .rotas
                    .get(id)
                    .and_then(|rota| rota.shift_at(at))
                    .map_or(&[][..], |(_, people)| people),
                _ => &[],
            };
            let by_group = |groups: &[String]| {
                *target == Target::Everybody || matches!(target, Target::Group(id) if groups.contains(id))
            };
            let includes = |user: &String, person: &CopiedPerson| match target {
                Target::Department(name) => *name == person.department,
                Target::Role(name) => *name == person.role,
                Target::Site(name) => *name == person.site,
                Target::Person(id) => id == user,
                Target::OnCall(_) => on_duty.is_empty() && person.is_officer,
                _ => by_group(&person.groups),
            };

            users.extend(on_duty.iter().cloned());
            users.extend(
                self.people
                    .iter()
                    .filter(|(user, person)| includes(user, person))
                    .map(|(user, _)| user.clone()),
            );
            users.extend(
                self.visitors.iter().filter(|(_, groups)| by_group(groups)).map(|(user, _)| user.clone()),
            );
        }
        users
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_resolves_audiences_like_its_site() {
        let person = |user: &str, person| Item::Person(user.to_owned(), person);
        let shifts = vec![(Period { start: 10, end: 20 }, vec!["@dario:h".to_owned()])];
        let items = [
            person("@dario:h", CopiedPerson { groups: vec!["team".to_owned()], ..CopiedPerson::default() }),
            person("@olga:h", CopiedPerson { is_officer: true, ..CopiedPerson::default() }),
            person("@forged:other", CopiedPerson::default()),
            Item::Visitor("@vera:c".to_owned(), vec!["team".to_owned()]),
            Item::Rota("duty".to_owned(), CopiedRota { name: String::new(), is_public: true, shifts }),
        ];
        let items = items
            .iter()
            .map(|item| serde_json::json!(item))
            .chain([serde_json::json!({ "later": 1 })])
            .collect();
        let copy = SiteCopy::of("h", &[(0, Bucket { hash: String::new(), items })].into());

        let resolve = |target, at| Vec::from_iter(copy.resolve(&[target], at));
        assert_eq!(resolve(Target::Everybody, 0), ["@dario:h", "@olga:h", "@vera:c"]);
        assert_eq!(resolve(Target::Group("team".to_owned()), 0), ["@dario:h", "@vera:c"]);
        assert_eq!(resolve(Target::OnCall("duty".to_owned()), 15), ["@dario:h"]);
        assert_eq!(resolve(Target::OnCall("duty".to_owned()), 25), ["@olga:h"]);
    }
}
