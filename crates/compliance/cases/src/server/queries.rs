//! Lists of cases, of archived rooms, and of keys.

use alphorn_archive_tables::room_name;
use alphorn_domain::jws::{decode, only_signature, signer};
use alphorn_engine::{ReadError, master_key};
use alphorn_model::{Refusal, TimestampMs, approval::State};
use schemars::JsonSchema;
use serde::Serialize;

use super::principal::{Principal, can_approve, journal_failed, require_journal};
use crate::statements::{Decision, Identity, Room, Trust};
use crate::tables::{CaseQueries as _, StoredCase};

const CASES_MAX: usize = 20;
const ROOMS_MAX: usize = 500;
const PEOPLE_MAX: usize = 1_000;

/// A decision. Its signature is only in the bundle.
#[derive(Serialize, JsonSchema)]
struct CaseDecision {
    /// The person who signed it.
    user_id: String,
    /// Whether it is an approval.
    approves: bool,
    /// The reason for a rejection.
    reason: String,
    /// When it was signed, in milliseconds since the Unix epoch.
    signed_at: TimestampMs,
}

/// A case.
#[derive(Serialize, JsonSchema)]
struct Case {
    /// The id.
    case_id: String,
    /// The state. A rejected case is `declined`, and a closed one is `withdrawn`.
    state: State,
    /// The payload of the request, in base64url.
    payload: String,
    /// The decisions so far.
    decisions: Vec<CaseDecision>,
}

/// A page of cases.
#[derive(Serialize, JsonSchema)]
pub(super) struct CaseList {
    /// At most 20.
    cases: Vec<Case>,
    /// The `from` of the next page, or null.
    next: Option<u64>,
}

/// Archived rooms.
#[derive(Serialize, JsonSchema)]
pub(super) struct RoomList {
    /// At most 500, by name. A request can name other rooms, too.
    rooms: Vec<Room>,
}

impl Principal {
    fn describe(&self, stored: StoredCase) -> Result<Case, ReadError> {
        let mut decisions = Vec::new();
        for jws in &stored.decisions {
            let Decision { approves, reason, signed_at, .. } = decode(&jws.payload)?;
            decisions.push(CaseDecision {
                user_id: signer(only_signature(jws)?)?,
                approves,
                reason,
                signed_at,
            });
        }
        Ok(Case {
            state: self.state(&stored),
            case_id: stored.id,
            payload: stored.request.payload,
            decisions,
        })
    }

    pub(super) async fn list(&self, from: Option<u64>) -> Result<CaseList, Refusal> {
        self.read(move |this, reader| {
            let stored = reader.cases_before(from.unwrap_or(i64::MAX.unsigned_abs()), CASES_MAX + 1)?;
            let next = stored.get(CASES_MAX).map(|first_of_next| first_of_next.position + 1);
            let cases = stored.into_iter().take(CASES_MAX).map(|case| this.describe(case));
            Ok(CaseList { cases: cases.collect::<Result<_, _>>()?, next })
        })
        .await
    }

    pub(super) async fn rooms(&self, person: Option<String>) -> Result<RoomList, Refusal> {
        self.read(move |this, reader| {
            this.require_reviewer(reader)?;
            let mut rooms = Vec::new();
            for class in reader.classes()?.iter().filter(|stored| !stored.class.archive.is_none()) {
                let sql = "SELECT m.room FROM members m INDEXED BY members_by_user CROSS JOIN rooms r \
                           WHERE m.user = ?1 AND r.nid = m.room AND r.class = ?2 LIMIT ?3";
                let nids = match &person {
                    Some(user) => {
                        reader.all(sql, (user, &class.id, ROOMS_MAX - rooms.len()), |row| row.get(0))?
                    }
                    None => reader.class_rooms(&class.id, ROOMS_MAX - rooms.len())?,
                };
                for nid in nids {
                    let Some(room) = reader.room_by_nid(nid)? else { continue };
                    rooms.push(Room { room_id: room.room_id, name: room_name(reader, nid)? });
                }
            }
            rooms.sort_by_cached_key(|room| room.name.to_lowercase());
            Ok(RoomList { rooms })
        })
        .await
    }

    pub(super) async fn trust(&self) -> Result<Trust, Refusal> {
        let people = self.read(|_, reader| {
            require_journal(reader)?;
            let mut people = Vec::new();
            for (user_id, _) in reader.compliance_role_holders("", PEOPLE_MAX)? {
                if can_approve(reader, &user_id)?
                    && let Some(key) = master_key(reader, &user_id)?
                {
                    people.push(Identity { user_id, key });
                }
            }
            Ok(people)
        });
        let people = people.await?;
        Ok(Trust { journal_key: self.services.journal.public_key().await.map_err(journal_failed)?, people })
    }
}
