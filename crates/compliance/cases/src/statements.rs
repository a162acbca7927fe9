//! What people sign for a case, and which signatures count. The server and the officers both decide that here.

use std::collections::HashSet;

use alphorn_archive_tables::ROOM_NAME_CHARS_MAX;
use alphorn_domain::jws::{
    Flaw, Purpose, check_signature, decode, ensure, is_id, is_visible, only_signature, parse, sha256,
};
pub(crate) use alphorn_model::DAY_MS;
use alphorn_model::{OwnedRoomId, TimestampMs, approval::Jws};
use alphorn_room_journal_format::PublicKey;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The number of people besides the requester who have to approve.
pub(crate) const APPROVALS_NEEDED: usize = 2;

const REASON_CHARS_MAX: usize = 1_000;

/// A room of a case.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Room {
    /// The room id.
    pub room_id: String,
    /// Its name at the time of the request, or some of its members. It can be empty.
    pub name: String,
}

/// What a reviewer asks for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Request {
    /// The id of the case.
    pub id: String,
    /// The name of the server.
    pub server: String,
    /// The reviewer.
    pub requester: String,
    /// The rooms.
    pub rooms: Vec<Room>,
    /// The first millisecond of the period.
    pub from_ms: TimestampMs,
    /// The last millisecond of the period.
    pub until_ms: TimestampMs,
    /// Why the reviewer needs the messages.
    pub reason: String,
    /// When the request was signed.
    pub created_at: TimestampMs,
    /// From this time on, nobody can approve the case or download its bundle.
    pub expires_at: TimestampMs,
}

impl Request {
    /// Checks the signature and the limits of a request.
    pub(crate) fn open(jws: &Jws, people: &[Identity]) -> Result<Self, Flaw> {
        let signer = check_device(jws, Purpose::CaseRequest, people)?;
        let request: Self = decode(&jws.payload)?;
        ensure(signer == request.requester, "the requester did not sign the request")?;
        ensure(is_id(&request.id), "an id has 1 to 64 letters, digits, hyphens and underscores")?;
        ensure(is_visible(&request.reason, REASON_CHARS_MAX), "a reason has 1 to 1,000 visible characters")?;
        ensure(
            request.until_ms.checked_sub(request.from_ms).is_some_and(|length| length <= 366 * DAY_MS),
            "a period ends after its start, and has at most 366 days",
        )?;
        // A period can include the rest of the current day, in any time zone.
        ensure(
            request.until_ms <= request.created_at.saturating_add(DAY_MS + 3_600_000),
            "a period cannot include future days",
        )?;
        ensure(
            (1..=30 * DAY_MS).contains(&request.expires_at.saturating_sub(request.created_at)),
            "a request is valid for at most 30 days",
        )?;
        ensure((1..=50).contains(&request.rooms.len()), "a case has 1 to 50 rooms")?;
        let mut seen = HashSet::new();
        for Room { room_id, name } in &request.rooms {
            let is_room_id = OwnedRoomId::try_from(room_id.as_str()).is_ok() && is_visible(room_id, 255);
            ensure(is_room_id && seen.insert(room_id), "expected different room ids")?;
            ensure(
                name.is_empty() || is_visible(name, ROOM_NAME_CHARS_MAX),
                "the name of a room has at most 100 visible characters",
            )?;
        }
        Ok(request)
    }
}

/// The payload of a decision.
#[derive(Serialize, Deserialize)]
pub(crate) struct Decision {
    request_sha256: String,
    pub(crate) approves: bool,
    pub(crate) reason: String,
    pub(crate) signed_at: TimestampMs,
}

impl Decision {
    /// Checks a decision about a request, and returns it with its signer.
    pub(crate) fn open(jws: &Jws, request: &Jws, people: &[Identity]) -> Result<(String, Self), Flaw> {
        let signer = check_device(jws, Purpose::CaseDecision, people)?;
        let (decision, scope): (Self, Request) = (decode(&jws.payload)?, decode(&request.payload)?);
        ensure(decision.request_sha256 == sha256(&request.payload), "a decision belongs to another request")?;
        ensure(signer != scope.requester, "the requester cannot decide")?;
        ensure(
            (scope.created_at..scope.expires_at).contains(&decision.signed_at),
            "a decision was signed while the request was not open",
        )?;
        ensure(
            if decision.approves {
                decision.reason.is_empty()
            } else {
                is_visible(&decision.reason, REASON_CHARS_MAX)
            },
            "rejecting needs a reason of at most 1,000 visible characters, and approving has none",
        )?;
        Ok((signer, decision))
    }
}

fn check_device(jws: &Jws, purpose: Purpose, people: &[Identity]) -> Result<String, Flaw> {
    check_signature(&jws.payload, only_signature(jws)?, purpose, |user| {
        let person = people.iter().find(|person| person.user_id == user);
        person.map(|person| person.key.as_str()).ok_or(Flaw("the key of a person who signed is not trusted"))
    })
}

/// A person with the public master key of their cross-signing identity.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub(crate) struct Identity {
    /// The user id.
    pub(crate) user_id: String,
    /// The key, in unpadded base64.
    pub(crate) key: String,
}

/// The keys that officers and verifiers trust. They never come from a bundle or an export.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct Trust {
    /// The key that signs the journal, in hexadecimal digits.
    #[schemars(with = "String")]
    pub(crate) journal_key: PublicKey,
    /// The people who can request and approve cases.
    pub(crate) people: Vec<Identity>,
}

impl Trust {
    /// Parses a trust file.
    ///
    /// # Errors
    /// If it has another format, or lists a person or key twice.
    pub fn parse(bytes: &[u8]) -> Result<Self, Flaw> {
        let trust: Self = parse(bytes)?;
        let mut seen = HashSet::new();
        // Two accounts with one key are one person.
        let are_distinct = trust.people.iter().all(|one| seen.insert(&one.user_id) && seen.insert(&one.key));
        ensure(are_distinct, "a person or a key is listed twice")?;
        Ok(trust)
    }
}

/// A request that two other people have approved.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Approval {
    /// The request.
    pub request: Request,
    /// The people who approved it.
    pub approvers: Vec<String>,
}

impl Approval {
    pub(crate) fn open(request: &Jws, decisions: &[Jws], trust: &Trust) -> Result<Self, Flaw> {
        let mut approval = Self { request: Request::open(request, &trust.people)?, approvers: Vec::new() };
        ensure(decisions.len() == APPROVALS_NEEDED, "a case needs two approvals")?;
        for jws in decisions {
            let (signer, decision) = Decision::open(jws, request, &trust.people)?;
            ensure(decision.approves, "the case was rejected")?;
            ensure(!approval.approvers.contains(&signer), "nobody can approve twice")?;
            approval.approvers.push(signer);
        }
        Ok(approval)
    }
}
