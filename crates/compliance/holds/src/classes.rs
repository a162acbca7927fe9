//! Listing and checking classes, and the state of the disposal.

use alphorn_archive_tables::prelude::*;
use alphorn_engine::{Engine, ReadError};
use alphorn_model::{
    Aggregate, Fact, RawJson, Refusal, TimestampMs,
    compliance::{Archiving, Class, ComplianceChange},
    fact::ComplianceFact,
};
use alphorn_store::{CLASSES_MAX, Membership, Reader};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

use crate::principal::{Principal, audit, check_count, check_id, check_name, conflict};
use crate::queries::Queries as _;
use crate::tables::TableQueries as _;

const LIFETIME_MS_MIN: TimestampMs = 1_000;
const LIFETIME_MS_MAX: TimestampMs = 1 << 53;
const LABELS_MAX: usize = 10;
const DEPARTMENTS_MAX: usize = 100;

/// The rooms of a class are counted up to this number.
const ROOMS_COUNTED_MAX: u64 = 10_000;

/// A class in a list.
#[derive(Debug, Serialize, JsonSchema)]
struct ListedClass {
    /// The id.
    class_id: String,
    /// The rules.
    class: Class,
    /// The number of its rooms, counted up to 10,000. Null unless the caller is a records manager.
    rooms: Option<u64>,
    /// After a change of the lifetime: until when expired messages are only hidden.
    destroy_from_ms: Option<TimestampMs>,
}

/// The sealed archive of the server.
#[derive(Debug, Serialize, JsonSchema)]
struct ArchiveSummary {
    /// The archive's account, which is a member of every archived room.
    user_id: String,
    /// The number of officers who can open the archive together.
    officers_needed: u64,
    /// The account that is a member of every supervised room, or null if the server has none.
    supervisor_id: Option<String>,
}

fn archive_summary(reader: &Reader<'_>) -> Result<Option<ArchiveSummary>, ReadError> {
    let supervisor_id = reader.supervisor_user()?;
    Ok(reader.archive()?.map(|setup| ArchiveSummary {
        supervisor_id,
        officers_needed: setup.manifest["threshold"].as_u64().unwrap_or(0),
        user_id: setup.user_id,
    }))
}

/// The classes of the server.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ClassList {
    /// From the least strict to the strictest.
    classes: Vec<ListedClass>,
    /// The archive, or null if none is installed.
    archive: Option<ArchiveSummary>,
}

/// The class of a room.
#[derive(Debug, Serialize, JsonSchema)]
pub struct RoomClass {
    /// The id, or null if the room has no class.
    class_id: Option<String>,
    /// The rules.
    class: Option<Class>,
    /// The id of a proposal to lower the class, if one waits for a records manager.
    proposal_id: Option<String>,
    /// The archive, or null if none is installed.
    archive: Option<ArchiveSummary>,
}

/// What the lifetimes of classes have destroyed recently.
#[derive(Debug, Serialize, JsonSchema)]
pub struct DisposalStatus {
    /// The number of messages that were destroyed in the current day, or before the disposal stopped.
    destroyed: u64,
    /// If the disposal has stopped and waits for a records manager: the number of all messages before that day.
    stopped_of: Option<u64>,
}

/// Checks the rules of a class that is saved.
pub(crate) fn check_class(
    engine: &Engine,
    reader: &Reader<'_>,
    id: &str,
    class: &Class,
) -> Result<(), ReadError> {
    check_id(id)?;
    check_name("name", &class.name)?;
    check_count("residency", &class.residency, LABELS_MAX)?;
    check_count("departments", &class.departments, DEPARTMENTS_MAX)?;
    class.residency.iter().try_for_each(|label| check_name("residency", label))?;
    class.departments.iter().try_for_each(|name| check_name("departments", name))?;
    if class.lifetime_ms.is_some_and(|ms| !(LIFETIME_MS_MIN..=LIFETIME_MS_MAX).contains(&ms)) {
        let message = format!("`lifetime_ms` must be between {LIFETIME_MS_MIN} and {LIFETIME_MS_MAX}");
        return Err(Refusal::invalid_param(message).into());
    }
    if let Some(min) = reader.lifetimes()?.min.filter(|min| class.lifetime_ms.is_some_and(|ms| ms < *min)) {
        return Err(conflict(format!("this server keeps messages for at least {min} ms")).into());
    }
    let (old, others): (Vec<_>, Vec<_>) = reader.classes()?.into_iter().partition(|stored| stored.id == id);
    if others.len() == CLASSES_MAX {
        return Err(conflict(format!("there are {CLASSES_MAX} classes already")).into());
    }
    if others.iter().any(|other| other.class.name.to_lowercase() == class.name.to_lowercase()) {
        return Err(conflict("another class has this name").into());
    }
    if old.iter().any(|old| old.class.residency != class.residency) {
        return Err(conflict(
            "the residency of a class cannot be changed, because other sites have it in their rooms",
        )
        .into());
    }
    if !class.archive.is_none() {
        check_archiving(reader, class)?;
    }
    if let Some(remote) = engine.remote_rooms().filter(|_| old.is_empty()) {
        remote.check_residency(&residency_content(&class.residency)?)?;
    }
    Ok(())
}

/// Refuses to archive a class while its messages or their keys would not be kept.
fn check_archiving(reader: &Reader<'_>, class: &Class) -> Result<(), ReadError> {
    if class.lifetime_ms.is_none() {
        return Err(Refusal::invalid_param("an archived class needs a lifetime").into());
    }
    let missing = if reader.archive_user()?.is_none() {
        "this server has no archive key: see `alphorn archive install`"
    } else if reader.archivers()?.is_empty() {
        "no archiver has connected yet: see `alphorn archive run`"
    } else if !reader.has_room_journal()? {
        "this server has no journal: see `alphorn journal plan`"
    } else if class.archive == Archiving::Supervised
        && reader.supervision()?.is_none_or(|supervision| supervision.rules.reviewers.is_empty())
    {
        "no archiver reads supervised rooms: see `alphorn archive add-supervisor`"
    } else {
        return Ok(());
    };
    Err(conflict(missing).into())
}

/// The content of a residency event.
pub(crate) fn residency_content(labels: &[String]) -> Result<RawJson, Refusal> {
    RawJson::of(&json!({ "labels": labels })).map_err(|error| Refusal::caused_by(&error))
}

impl Principal {
    /// Lists the classes.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn classes(&self) -> Result<ClassList, Refusal> {
        self.read(|this, reader| {
            let (is_manager, now, mut classes) = (this.is_manager(reader)?, this.engine.now_ms(), Vec::new());
            for stored in reader.classes()? {
                let rooms = is_manager
                    .then(|| reader.class_rooms_count(&stored.id, ROOMS_COUNTED_MAX))
                    .transpose()?;
                let destroy_from_ms = Some(stored.destroy_from).filter(|time| *time > now);
                classes.push(ListedClass {
                    class_id: stored.id,
                    class: stored.class,
                    rooms,
                    destroy_from_ms,
                });
            }
            classes.sort_by_key(|listed| listed.class.strictness());
            Ok(ClassList { classes, archive: archive_summary(reader)? })
        })
        .await
    }

    /// Returns the class of a room to its members, those who are invited, and records managers.
    pub(crate) async fn room_class(&self, room_id: String) -> Result<RoomClass, Refusal> {
        self.read(move |this, reader| {
            let unknown = || Refusal::not_found("room not found");
            let room = reader.room(&room_id)?.ok_or_else(unknown)?;
            let membership = reader.member(room.nid, this.person()?)?.map(|member| member.membership);
            if !matches!(membership, Some(Membership::Join | Membership::Invite))
                && !this.is_manager(reader)?
            {
                return Err(unknown().into());
            }
            let proposal =
                reader.change_proposal_like(&ComplianceChange::ClassifyRoom { room_id, class_id: None })?;
            let (class_id, class) =
                reader.room_class(room.nid)?.map(|stored| (stored.id, stored.class)).unzip();
            Ok(RoomClass {
                class_id,
                class,
                proposal_id: proposal.map(|proposal| proposal.id),
                archive: archive_summary(reader)?,
            })
        })
        .await
    }

    /// Returns the state of the disposal.
    ///
    /// # Errors
    /// `M_FORBIDDEN` unless the caller is a records manager.
    pub async fn disposal(&self) -> Result<DisposalStatus, Refusal> {
        self.read(|this, reader| {
            this.require_manager(reader)?;
            let disposal = reader.disposal()?;
            let destroyed = match disposal.stopped_of {
                Some(_) => disposal.destroyed,
                None => disposal.destroyed_at(this.engine.now_ms()),
            };
            Ok(DisposalStatus { destroyed, stopped_of: disposal.stopped_of })
        })
        .await
    }

    /// Lets a stopped disposal continue, without a limit for a day.
    ///
    /// # Errors
    /// `M_FORBIDDEN` unless the caller is a records manager.
    pub async fn resume_disposal(&self) -> Result<(), Refusal> {
        self.decide(Aggregate::Server, |this, reader| {
            this.require_manager(reader)?;
            let resumed = Fact::Compliance(ComplianceFact::DisposalResumed {});
            let facts = vec![resumed, audit(this.action("classes.resume_disposal"))];
            Ok((if reader.disposal()?.stopped_of.is_some() { facts } else { Vec::new() }, ()))
        })
        .await
    }
}
