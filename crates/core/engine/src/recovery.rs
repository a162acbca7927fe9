//! History recovery: two recovery officers together give a person who lost all devices and the recovery key the keys of
//! encrypted history. The server knows the officers and the state of each request, but cannot decrypt what it stores
//! (docs/decisions/0026-two-officers-open-lost-history.md).

use std::collections::BTreeMap;

use alphorn_model::{
    Aggregate, Fact, OwnedUserId, RawJson, Refusal, UserId,
    fact::{
        Actor, AuditAction, CONSENTS_NEEDED, KeysFact, RecoveryFact, RecoveryRequest, SealedKeys,
        ToDeviceMessage,
    },
    ids::ID_BYTES_MAX,
};
use alphorn_store::{Reader, StoredRequest};
use serde_json::{Value, json};

use crate::{Engine, ReadError, audit::audit_fact};

/// The setting with the user ids of the recovery officers. Without it history recovery is off.
pub const RECOVERY_OFFICERS: &str = "recovery_officers";

/// The setting that forbids users to opt out.
pub const RECOVERY_REQUIRED: &str = "recovery_required";

/// Most officers that can be appointed.
pub const OFFICERS_MAX: usize = 7;

/// The to-device message that makes clients reload a request.
const REQUEST_CHANGED: &str = "io.alphorn.recovery.request_changed";

/// Longest encrypted keys in bytes.
const KEYS_BYTES_MAX: usize = 8 << 10;

/// Longest public key, share or proof in bytes.
const TEXT_BYTES_MAX: usize = 2 << 10;

/// Devices of one user that are notified of a request.
const NOTIFIED_DEVICES_MAX: usize = 500;

/// The settings of history recovery.
#[derive(Debug, Clone, Default)]
pub struct RecoveryPolicy {
    /// The officers whose accounts are active. Empty if history recovery is off.
    pub officers: Vec<String>,
    /// Whether users cannot opt out.
    pub required: bool,
}

impl RecoveryPolicy {
    /// Returns true if history recovery is on.
    #[must_use]
    pub const fn is_on(&self) -> bool {
        !self.officers.is_empty()
    }

    /// Returns true if a user is a recovery officer.
    #[must_use]
    pub fn has_officer(&self, user: &str) -> bool {
        self.officers.iter().any(|officer| officer == user)
    }

    fn check_on(&self) -> Result<(), Refusal> {
        if self.is_on() { Ok(()) } else { Err(Refusal::forbidden("history recovery is off")) }
    }

    fn check_officer(&self, user: &str) -> Result<(), Refusal> {
        if self.has_officer(user) {
            Ok(())
        } else {
            Err(Refusal::forbidden("only recovery officers may do this"))
        }
    }

    /// Checks shares or proofs by officer: they must be for at least two officers, and not for the user.
    fn check_texts(&self, user: &str, text_by_officer: &BTreeMap<String, String>) -> Result<(), Refusal> {
        if text_by_officer.len() < CONSENTS_NEEDED {
            return Err(Refusal::invalid_param(format!("at least {CONSENTS_NEEDED} officers are needed")));
        }
        let invalid = text_by_officer.keys().find(|name| *name == user || !self.has_officer(name));
        if let Some(name) = invalid {
            return Err(Refusal::invalid_param(format!("{name:?} is not a recovery officer for this user")));
        }
        text_by_officer.values().try_for_each(|text| check_text("a share or proof", text, TEXT_BYTES_MAX))
    }
}

/// Reads the settings of history recovery.
///
/// # Errors
/// If the store fails.
pub fn recovery_policy(reader: &Reader<'_>) -> Result<RecoveryPolicy, ReadError> {
    let settings = reader.settings()?;
    let appointed = settings.get(RECOVERY_OFFICERS).and_then(Value::as_array);
    let mut officers = Vec::new();
    for officer in appointed.into_iter().flatten().filter_map(Value::as_str).take(OFFICERS_MAX) {
        if reader.account(officer)?.is_some_and(|account| !account.deactivated) {
            officers.push(officer.to_owned());
        }
    }
    if officers.len() < CONSENTS_NEEDED {
        return Ok(RecoveryPolicy::default());
    }
    let required = settings.get(RECOVERY_REQUIRED).and_then(Value::as_bool).unwrap_or(false);
    Ok(RecoveryPolicy { officers, required })
}

/// Returns true if two recovery officers together can open this version of a user's key backup.
pub(crate) fn can_officers_open_backup(
    reader: &Reader<'_>,
    user: &str,
    backup_version: u64,
) -> Result<bool, ReadError> {
    let Some(stored) = reader.sealed_keys(user)? else { return Ok(false) };
    let policy = recovery_policy(reader)?;
    let officers = stored.sealed.shares.keys().filter(|officer| policy.has_officer(officer)).count();
    let is_current =
        stored.sealed.backup_version.is_some_and(|version| version == backup_version.to_string());
    Ok(is_current && officers >= CONSENTS_NEEDED)
}

/// Checks a text from a client: Base64 parts, separated by dots.
fn check_text(name: &str, text: &str, bytes_max: usize) -> Result<(), Refusal> {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._-+/=".contains(&byte);
    if text.is_empty() || text.len() > bytes_max || !text.bytes().all(is_allowed) {
        let message = format!("{name} must be 1 to {bytes_max} bytes of Base64, with dots between parts");
        return Err(Refusal::invalid_param(message));
    }
    Ok(())
}

/// The messages that notify all devices of a user and of the officers that a request changed.
fn notify_devices<'a>(
    reader: &Reader<'_>,
    user: &'a str,
    officers: impl Iterator<Item = &'a String>,
) -> Result<Fact, ReadError> {
    let content = RawJson::of(&json!({ "user_id": user })).map_err(|error| Refusal::caused_by(&error))?;
    let mut messages = Vec::new();
    for name in officers.map(String::as_str).chain([user]) {
        let Ok(receiver) = UserId::parse(name) else { continue };
        for device in reader.devices(name)?.into_iter().take(NOTIFIED_DEVICES_MAX) {
            messages.push(ToDeviceMessage {
                user: receiver.clone(),
                device: device.device,
                kind: REQUEST_CHANGED.to_owned(),
                content: content.clone(),
            });
        }
    }
    Ok(Fact::Keys(KeysFact::ToDeviceSent { transaction: None, messages }))
}

/// Executes commands of history recovery, which a user or recovery officer sends from one device.
#[derive(Clone, Copy)]
pub struct RecoveryHandle<'a> {
    engine: &'a Engine,
    user: &'a OwnedUserId,
    device: &'a str,
}

impl<'a> RecoveryHandle<'a> {
    pub(crate) const fn new(engine: &'a Engine, user: &'a OwnedUserId, device: &'a str) -> Self {
        Self { engine, user, device }
    }

    fn action(self, name: &str, target: &OwnedUserId) -> AuditAction {
        AuditAction::new(Actor::person(self.user.clone(), self.device), name).on_target(target.as_str())
    }

    /// Decides how recovery changes for a user.
    async fn decide(
        self,
        user: &OwnedUserId,
        decide: impl Fn(&Reader<'_>) -> Result<Vec<Fact>, ReadError> + Send + Sync + 'static,
    ) -> Result<(), Refusal> {
        let aggregate = Aggregate::User(user.to_string());
        self.engine.decide(aggregate, move |reader| Ok((decide(reader)?, ()))).await
    }

    /// Publishes an officer's public key, for which others encrypt their shares.
    ///
    /// # Errors
    /// `M_FORBIDDEN` if the user is not an officer, `M_INVALID_PARAM`, or that nothing can be written now.
    pub async fn publish_officer_key(self, key: String) -> Result<(), Refusal> {
        check_text("'key'", &key, TEXT_BYTES_MAX)?;
        let officer = self.user.to_string();
        let action = self.action("recovery.officer_key", self.user);
        self.decide(self.user, move |reader| {
            recovery_policy(reader)?.check_officer(&officer)?;
            if reader.officer_key(&officer)?.as_ref() == Some(&key) {
                return Ok(Vec::new());
            }
            let published = Fact::Recovery(RecoveryFact::OfficerKeyPublished { key: key.clone() });
            Ok(vec![published, audit_fact(action.clone())])
        })
        .await
    }

    /// Stores the user's keys, which the client has encrypted for the officers. They replace earlier ones.
    ///
    /// # Errors
    /// `M_FORBIDDEN` if history recovery is off, `M_INVALID_PARAM`, or that nothing can be written now.
    pub async fn seal_keys(self, sealed: SealedKeys) -> Result<(), Refusal> {
        check_text("'id'", &sealed.id, ID_BYTES_MAX)?;
        check_text("'master_key'", &sealed.master_key, ID_BYTES_MAX)?;
        check_text("'keys'", &sealed.keys, KEYS_BYTES_MAX)?;
        if let Some(version) = &sealed.backup_version {
            check_text("'backup_version'", version, ID_BYTES_MAX)?;
        }
        let user = self.user.to_string();
        self.decide(self.user, move |reader| {
            let policy = recovery_policy(reader)?;
            policy.check_on()?;
            policy.check_texts(&user, &sealed.shares)?;
            // Clients retry after a lost response.
            if reader.sealed_keys(&user)?.is_some_and(|stored| stored.sealed == sealed) {
                return Ok(Vec::new());
            }
            Ok(vec![Fact::Recovery(RecoveryFact::KeysSealed(sealed.clone()))])
        })
        .await
    }

    /// Removes the keys that were encrypted for the officers.
    ///
    /// # Errors
    /// `M_FORBIDDEN` if users cannot opt out, or that nothing can be written now.
    pub async fn remove_sealed_keys(self) -> Result<(), Refusal> {
        let user = self.user.to_string();
        self.decide(self.user, move |reader| {
            if reader.sealed_keys(&user)?.is_none() {
                return Ok(Vec::new());
            }
            if recovery_policy(reader)?.required {
                return Err(Refusal::forbidden("the organisation requires history recovery").into());
            }
            Ok(vec![Fact::Recovery(RecoveryFact::SealedKeysRemoved {})])
        })
        .await
    }

    /// Requests the user's keys from the officers. An earlier request ends.
    ///
    /// # Errors
    /// `M_NOT_FOUND` if no keys have this id, `M_FORBIDDEN` if history recovery is off, `M_INVALID_PARAM`, or that
    /// nothing can be written now.
    pub async fn request(self, request: RecoveryRequest) -> Result<(), Refusal> {
        check_text("'request_id'", &request.id, ID_BYTES_MAX)?;
        check_text("'public_key'", &request.public_key, TEXT_BYTES_MAX)?;
        let user = self.user.to_string();
        let action = self.action("recovery.request", self.user);
        self.decide(self.user, move |reader| {
            let policy = recovery_policy(reader)?;
            policy.check_on()?;
            policy.check_texts(&user, &request.proofs)?;
            let stored = reader.sealed_keys(&user)?.filter(|stored| stored.sealed.id == request.sealed_id);
            let stored = stored.ok_or_else(|| Refusal::not_found("no sealed keys have this id"))?;
            if let Some(name) = request.proofs.keys().find(|name| !stored.sealed.shares.contains_key(*name)) {
                return Err(Refusal::invalid_param(format!("{name:?} has no share of these keys")).into());
            }
            // Clients retry after a lost response.
            if reader.recovery_request(&user)?.is_some_and(|earlier| earlier.request.id == request.id) {
                return Ok(Vec::new());
            }
            let messages = notify_devices(reader, &user, request.proofs.keys())?;
            let requested = Fact::Recovery(RecoveryFact::RequestMade(request.clone()));
            Ok(vec![requested, messages, audit_fact(action.clone())])
        })
        .await
    }

    /// Withdraws the user's latest request. Any device of the user can do that.
    ///
    /// # Errors
    /// `M_NOT_FOUND` if there is no request that could still be used, or that nothing can be written now.
    pub async fn withdraw_request(self) -> Result<(), Refusal> {
        let (user, now) = (self.user.to_string(), self.engine.now_ms());
        let action = self.action("recovery.withdraw", self.user);
        self.decide(self.user, move |reader| {
            let request = reader.recovery_request(&user)?;
            let request = request.filter(|found| found.is_open(now) || found.is_usable(now));
            let request = request.ok_or_else(no_open_request)?;
            let messages = notify_devices(reader, &user, request.request.proofs.keys())?;
            let withdrawn = Fact::Recovery(RecoveryFact::RequestWithdrawn {});
            Ok(vec![withdrawn, messages, audit_fact(action.clone())])
        })
        .await
    }

    /// Records an officer's decision on the request of `requester`. An officer consents with a share that is encrypted
    /// for the request; `None` refuses the request, which ends it.
    ///
    /// # Errors
    /// `M_FORBIDDEN` if the user is not an officer, `M_NOT_FOUND` if the officer has no such open request,
    /// `M_INVALID_PARAM`, or that nothing can be written now.
    pub async fn decide_request(
        self,
        requester: &OwnedUserId,
        request_id: String,
        share: Option<String>,
    ) -> Result<(), Refusal> {
        if let Some(share) = &share {
            check_text("'share'", share, TEXT_BYTES_MAX)?;
        }
        let (user, officer, now) = (requester.to_string(), self.user.to_string(), self.engine.now_ms());
        let action_name = if share.is_some() { "recovery.consent" } else { "recovery.refuse" };
        let action = self.action(action_name, requester);
        self.decide(requester, move |reader| {
            let request = reader.recovery_request(&user)?.filter(|found| found.request.id == request_id);
            let request = find_request_for(&recovery_policy(reader)?, request, &officer)?;
            let has_consented = request.consents.iter().any(|consent| consent.officer == officer);
            if has_consented && share.is_some() {
                return Ok(Vec::new());
            }
            if !request.is_open(now) {
                return Err(no_open_request().into());
            }
            let (officer, mut action) = (officer.clone(), action.clone());
            let fact = match share.clone() {
                Some(share) => {
                    let opens_history = request.consents.len() + 1 >= CONSENTS_NEEDED;
                    action = action.with("opens_history", opens_history);
                    RecoveryFact::RequestConsented { officer, share }
                }
                None => RecoveryFact::RequestRefused { officer },
            };
            let messages = notify_devices(reader, &user, request.request.proofs.keys())?;
            Ok(vec![Fact::Recovery(fact), messages, audit_fact(action)])
        })
        .await
    }
}

/// The request if this officer can decide on it. Other users do not learn whether it exists.
fn find_request_for(
    policy: &RecoveryPolicy,
    request: Option<StoredRequest>,
    officer: &str,
) -> Result<StoredRequest, Refusal> {
    policy.check_officer(officer)?;
    let request = request.filter(|found| found.request.proofs.contains_key(officer));
    request.ok_or_else(no_open_request)
}

fn no_open_request() -> Refusal {
    Refusal::not_found("there is no open request")
}
