//! Changes of holds and classes. One that removes a protection becomes a proposal, which another records manager confirms.

use alphorn_domain::{NewEvent, server_access::RESIDENCY};
use alphorn_engine::{Engine, ReadError, RoomCommand};
use alphorn_model::{
    Aggregate, Fact, OwnedRoomId, OwnedUserId, Refusal, TimestampMs,
    compliance::{Archiving, Class, ComplianceChange, Invitees},
    content_checks::ContentRule,
    fact::{AuditAction, ComplianceFact},
    secret,
};
use alphorn_store::{Membership, Purge, Reader};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

use crate::queries::Queries as _;
use crate::tables::{ChangeProposal, TableQueries as _};
use crate::{
    classes::{check_class, residency_content},
    content_rules::{check_rule, escapes_rule},
    principal::{Principal, audit, check_id, conflict},
};

/// For how long expired messages are only hidden after their lifetime has changed.
const DESTRUCTION_DELAY_MS: TimestampMs = 7 * 24 * 3_600_000;

/// Changing the class of a room needs the power level for state events of this type.
const POWER_EVENT_TYPE: &str = "io.alphorn.class";

/// Most proposals in a list.
const PROPOSALS_LISTED_MAX: usize = 200;

/// Most open proposals of one person.
const PROPOSALS_PER_USER_MAX: usize = 20;

/// The result of a change.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ChangeResult {
    /// The id of the proposal if the change waits for a second person, or null if it applies.
    proposal_id: Option<String>,
}

/// A change that waits for a second person.
#[derive(Debug, Serialize, JsonSchema)]
struct Proposal {
    /// The id.
    proposal_id: String,
    /// The change.
    change: ComplianceChange,
    /// The current name of the hold, class, rule or room, if it has one.
    name: Option<String>,
    /// For a room, the id of its current class.
    current_class_id: Option<String>,
    /// The user who proposed it.
    proposed_by: String,
    /// When it was proposed, in milliseconds since the Unix epoch.
    proposed_at_ms: TimestampMs,
}

/// Changes that wait for a second person.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ProposalList {
    /// At most 200. Those about rooms come last.
    proposals: Vec<Proposal>,
}

/// What a permitted change does.
pub(crate) struct Plan {
    /// `None` if everything is as requested already.
    fact: Option<ComplianceFact>,
    action: AuditAction,
    pub(crate) needs_second_person: bool,
}

/// Returns true if reviewers get to read a room when `new` replaces its class.
fn starts_supervision(old: Option<&Class>, new: Option<&Class>) -> bool {
    let is_supervised =
        |class: Option<&Class>| class.is_some_and(|class| class.archive == Archiving::Supervised);
    is_supervised(new) && !is_supervised(old)
}

fn unknown_room() -> Refusal {
    Refusal::not_found("room not found")
}

fn unknown_proposal() -> Refusal {
    Refusal::not_found("proposal not found: it was decided or replaced")
}

impl Principal {
    /// Returns true if the caller is an administrator of the room that a change concerns.
    pub(crate) async fn administers_room(&self, change: &ComplianceChange) -> Result<bool, Refusal> {
        let (ComplianceChange::ClassifyRoom { room_id, .. }, Some(user)) = (change, self.user()) else {
            return Ok(false);
        };
        let room = OwnedRoomId::try_from(room_id.as_str()).map_err(|_| unknown_room())?;
        let user = OwnedUserId::try_from(user).map_err(|error| Refusal::caused_by(&error))?;
        let room_id = room_id.clone();
        let is_joined = self.read(move |this, reader| {
            let Some(room) = reader.room(&room_id)? else { return Ok(false) };
            Ok(reader
                .member(room.nid, this.person()?)?
                .is_some_and(|member| member.membership == Membership::Join))
        });
        if !is_joined.await? {
            return Ok(false);
        }
        let power = self.engine.room(&room).power_levels().await?;
        Ok(power.of_user(&user).reaches(power.required_level(POWER_EVENT_TYPE, true)))
    }

    /// Checks a change against the current state.
    pub(crate) fn plan(
        &self,
        reader: &Reader<'_>,
        change: &ComplianceChange,
        administers_room: bool,
    ) -> Result<Plan, ReadError> {
        if !administers_room {
            self.require_manager(reader)?;
        }
        match change {
            ComplianceChange::ReleaseHold { hold_id } => Ok(Plan {
                fact: Some(ComplianceFact::HoldReleased { id: self.hold_in_force(reader, hold_id)?.id }),
                action: self.action("holds.release").on_target(hold_id),
                needs_second_person: true,
            }),
            ComplianceChange::SaveClass { class_id, class } => self.plan_class(reader, class_id, class),
            ComplianceChange::ClassifyRoom { room_id, class_id } => {
                self.plan_room(reader, room_id, class_id.as_deref(), administers_room)
            }
            ComplianceChange::SaveContentRule { rule_id, rule } => {
                self.plan_content_rule(reader, rule_id, rule.as_ref())
            }
        }
    }

    /// The time from which expired messages are destroyed, after a change that may alter their lifetime.
    fn destroy_from(&self, before: TimestampMs, changes_lifetime: bool) -> TimestampMs {
        if changes_lifetime { self.engine.now_ms().saturating_add(DESTRUCTION_DELAY_MS) } else { before }
    }

    fn plan_class(&self, reader: &Reader<'_>, id: &str, class: &Class) -> Result<Plan, ReadError> {
        check_class(&self.engine, reader, id, class)?;
        let old = reader.class(id)?;
        let destroy_from = old
            .as_ref()
            .map_or(0, |old| self.destroy_from(old.destroy_from, old.class.lifetime_ms != class.lifetime_ms));
        let old = old.map(|old| old.class);
        let loses_department =
            |old: &Class| old.departments.iter().any(|name| !class.departments.contains(name));
        // Without a lifetime of the class, its rooms may keep their messages without a limit.
        let adds_lifetime =
            old.as_ref().is_some_and(|old| old.lifetime_ms.is_none()) && class.lifetime_ms.is_some();
        let burdens_rooms = (adds_lifetime || starts_supervision(old.as_ref(), Some(class)))
            && reader.class_rooms_count(id, 1)? > 0;
        Ok(Plan {
            fact: (old.as_ref() != Some(class)).then(|| ComplianceFact::ClassSaved {
                id: id.to_owned(),
                class: class.clone(),
                destroy_from,
            }),
            action: self.action("classes.save").on_target(id).with("class", json!(class)),
            needs_second_person: burdens_rooms
                || old.is_some_and(|old| old.is_lowered_by(Some(class)) || loses_department(&old)),
        })
    }

    fn plan_content_rule(
        &self,
        reader: &Reader<'_>,
        id: &str,
        rule: Option<&ContentRule>,
    ) -> Result<Plan, ReadError> {
        check_id(id)?;
        rule.map_or(Ok(()), |rule| check_rule(reader, id, rule))?;
        let old = reader.content_rule(id)?;
        let action = match rule {
            Some(rule) => self.action("content_rules.save").with("rule", json!(rule)),
            None => self.action("content_rules.remove"),
        };
        Ok(Plan {
            fact: (old.as_ref() != rule)
                .then(|| ComplianceFact::ContentRuleSaved { id: id.to_owned(), rule: rule.cloned() }),
            action: action.on_target(id),
            needs_second_person: old.is_some_and(|old| old.is_weakened_by(rule)),
        })
    }

    fn plan_room(
        &self,
        reader: &Reader<'_>,
        room_id: &str,
        id: Option<&str>,
        administers_room: bool,
    ) -> Result<Plan, ReadError> {
        let room = reader.room(room_id)?.filter(|room| room.purge == Purge::None).ok_or_else(unknown_room)?;
        let new = match id {
            Some(id) => Some(reader.class(id)?.ok_or_else(|| Refusal::not_found("class not found"))?.class),
            None => None,
        };
        let own = self.engine.server_name().as_str();
        if new.as_ref().is_some_and(|new| new.invitees == Invitees::Local)
            && reader.room_servers(room.nid)?.iter().any(|server| server != own)
        {
            return Err(
                conflict("the room has members of other servers, whom this class does not admit").into()
            );
        }
        let changes_lifetime = reader.class_lifetime(&room)? != new.as_ref().and_then(|new| new.lifetime_ms);
        let old = reader.room_class(room.nid)?;
        // The administrators of a room can shorten its own lifetime anyway, and the command line that of the server.
        let current = reader.message_lifetime(&room)?.unwrap_or(TimestampMs::MAX);
        let shortens = !administers_room
            && self.user().is_some()
            && new.as_ref().and_then(|new| new.lifetime_ms).is_some_and(|new| new < current);
        let exposes =
            !administers_room && starts_supervision(old.as_ref().map(|old| &old.class), new.as_ref());
        let loses_rule = old.as_ref().map_or(Ok(false), |old| escapes_rule(reader, old, id, new.as_ref()))?;
        // A room that leaves a class keeps the rest of its delay.
        let before = room.destroy_from.max(old.as_ref().map_or(0, |old| old.destroy_from));
        let fact = ComplianceFact::RoomClassified {
            room: room_id.to_owned(),
            class: id.map(str::to_owned),
            destroy_from: self.destroy_from(before, changes_lifetime),
        };
        Ok(Plan {
            fact: (room.class.as_deref() != id).then_some(fact),
            action: self.action("classes.classify_room").on_target(room_id).with("class", id),
            needs_second_person: shortens
                || exposes
                || loses_rule
                || old.is_some_and(|old| old.class.is_lowered_by(new.as_ref())),
        })
    }

    /// Makes a change, or proposes it if it needs a second person. It replaces a proposal with the same subject.
    ///
    /// # Errors
    /// `M_FORBIDDEN` unless the caller is a records manager or an administrator of the room, or if the command line
    /// would need a second person. `M_NOT_FOUND` or `M_INVALID_PARAM` for a change that is not possible.
    pub async fn change(&self, change: ComplianceChange) -> Result<ChangeResult, Refusal> {
        let administers_room = self.administers_room(&change).await?;
        let (id, requested) = (secret::alphanumeric(self.engine.entropy(), 16), change.clone());
        let decision = self.decide(Aggregate::Server, move |this, reader| {
            let Plan { fact, mut action, needs_second_person } =
                this.plan(reader, &change, administers_room)?;
            let Some(fact) = fact else { return Ok((Vec::new(), None)) };
            let earlier = reader.change_proposal_like(&change)?;
            if !needs_second_person {
                let ended = earlier.map(|earlier| ComplianceFact::ProposalEnded { id: earlier.id });
                return Ok((
                    ended.into_iter().chain([fact]).map(Fact::Compliance).chain([audit(action)]).collect(),
                    None,
                ));
            }
            let by = this.person()?.to_owned();
            if let Some(same) = earlier.filter(|earlier| earlier.change == change) {
                return Ok((Vec::new(), Some(same.id)));
            }
            if reader.change_proposals_by(&by)? >= PROPOSALS_PER_USER_MAX {
                return Err(conflict(format!(
                    "{PROPOSALS_PER_USER_MAX} of your proposals are waiting already"
                ))
                .into());
            }
            action.action = action.action.replacen('.', ".propose_", 1);
            let proposed = ComplianceFact::ChangeProposed { id: id.clone(), change: change.clone(), by };
            Ok((
                vec![Fact::Compliance(proposed), audit(action.with("proposal", id.as_str()))],
                Some(id.clone()),
            ))
        });
        let proposal_id = decision.await?;
        if let (None, Some(user)) = (&proposal_id, self.user()) {
            announce_residency(&self.engine, &requested, user).await;
        }
        place_archive(&self.engine, &requested).await;
        Ok(ChangeResult { proposal_id })
    }

    /// Confirms the proposal of another person.
    pub(crate) async fn confirm(&self, id: String) -> Result<(), Refusal> {
        let decision = self.decide(Aggregate::Server, move |this, reader| {
            this.require_manager(reader)?;
            let proposal = reader.change_proposal(&id)?.ok_or_else(unknown_proposal)?;
            if proposal.by == this.person()? {
                return Err(Refusal::forbidden("another records manager must confirm your proposal").into());
            }
            let is_about_room = matches!(proposal.change, ComplianceChange::ClassifyRoom { .. });
            if !is_about_room && !reader.compliance_roles(&proposal.by)?.records_manager {
                return Err(conflict("the author of the proposal is no longer a records manager").into());
            }
            let Plan { fact, action, .. } = this.plan(reader, &proposal.change, false)?;
            let action = action.with("proposal", id.as_str()).with("proposed_by", proposal.by.as_str());
            let facts = [ComplianceFact::ProposalEnded { id: id.clone() }].into_iter().chain(fact);
            Ok((facts.map(Fact::Compliance).chain([audit(action)]).collect(), proposal))
        });
        let proposal = decision.await?;
        announce_residency(&self.engine, &proposal.change, &proposal.by).await;
        place_archive(&self.engine, &proposal.change).await;
        Ok(())
    }

    /// Withdraws a proposal of the caller, or rejects that of another person.
    pub(crate) async fn reject(&self, id: String) -> Result<(), Refusal> {
        self.decide(Aggregate::Server, move |this, reader| {
            let proposal = reader.change_proposal(&id)?;
            if proposal.as_ref().is_none_or(|proposal| Some(proposal.by.as_str()) != this.user()) {
                this.require_manager(reader)?;
            }
            let id = proposal.ok_or_else(unknown_proposal)?.id;
            let action = this.action("compliance.reject_proposal").on_target(&id);
            Ok((vec![Fact::Compliance(ComplianceFact::ProposalEnded { id }), audit(action)], ()))
        })
        .await
    }

    /// Lists the changes that wait for a second person.
    pub(crate) async fn proposals(&self) -> Result<ProposalList, Refusal> {
        self.read(|this, reader| {
            this.require_manager(reader)?;
            let proposals = reader.change_proposals(PROPOSALS_LISTED_MAX)?.into_iter();
            Ok(ProposalList {
                proposals: proposals.map(|stored| describe(reader, stored)).collect::<Result<_, _>>()?,
            })
        })
        .await
    }
}

/// Returns the current name of a room.
pub(crate) fn room_name(reader: &Reader<'_>, nid: i64) -> Result<Option<String>, ReadError> {
    let event = reader.state_event(nid, "m.room.name", "")?;
    let event: Value = event.and_then(|event| serde_json::from_str(event.pdu.get()).ok()).unwrap_or_default();
    Ok(event["content"]["name"].as_str().map(|name| alphorn_model::text::shorten(name, 200)))
}

fn describe(reader: &Reader<'_>, stored: ChangeProposal) -> Result<Proposal, ReadError> {
    let (name, current_class_id) = match &stored.change {
        ComplianceChange::ReleaseHold { hold_id } => (reader.hold(hold_id)?.map(|old| old.hold.name), None),
        ComplianceChange::SaveClass { class_id, .. } => {
            (reader.class(class_id)?.map(|old| old.class.name), None)
        }
        ComplianceChange::ClassifyRoom { room_id, .. } => {
            let room = reader.room(room_id)?.ok_or_else(unknown_room)?;
            (room_name(reader, room.nid)?, room.class)
        }
        ComplianceChange::SaveContentRule { rule_id, .. } => {
            (reader.content_rule(rule_id)?.map(|old| old.name), None)
        }
    };
    Ok(Proposal {
        proposal_id: stored.id,
        change: stored.change,
        name,
        current_class_id,
        proposed_by: stored.by,
        proposed_at_ms: stored.proposed_at,
    })
}

/// Lets the archive join or leave a room whose class has changed. If that fails, its follower repeats it.
async fn place_archive(engine: &Engine, change: &ComplianceChange) {
    if let ComplianceChange::ClassifyRoom { room_id, .. } = change
        && let Ok(room) = OwnedRoomId::try_from(room_id.as_str())
        && let Err(refusal) = Box::pin(engine.place_archive(&room)).await
    {
        tracing::warn!(%room, %refusal, "the archive could not enter or leave a room");
    }
}

/// Writes the residency of a room's new class to its state, from which other sites and clients learn it. This server
/// enforces it even if the user cannot send that event.
async fn announce_residency(engine: &Engine, change: &ComplianceChange, user: &str) {
    let ComplianceChange::ClassifyRoom { room_id, class_id: Some(_) } = change else { return };
    let (Ok(room), Ok(user)) = (OwnedRoomId::try_from(room_id.as_str()), OwnedUserId::try_from(user)) else {
        return;
    };
    let room_id = room_id.clone();
    let send = async {
        let labels = engine.read(move |reader| {
            let nid = reader.room(&room_id)?.ok_or_else(unknown_room)?.nid;
            let has_labels = reader.room_class(nid)?.is_some_and(|stored| !stored.class.residency.is_empty());
            has_labels.then(|| Engine::residency(reader, nid)).transpose()
        });
        let Some(labels) = labels.await? else { return Ok(()) };
        let event = NewEvent::new(user, RESIDENCY, Some(String::new()), residency_content(&labels)?);
        engine.room(&room).execute(RoomCommand::Event(event)).await.map(drop)
    };
    if let Err(refusal) = Box::pin(send).await {
        tracing::warn!(%room, %refusal, "could not write the residency of a class to the state of a room");
    }
}
