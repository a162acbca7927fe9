//! Writes accounts. The marks say what the source had at the last import. So changes at the source are repeated here,
//! and changes here are kept: a device that has signed out does not come back.

use std::collections::{BTreeMap, BTreeSet};

use alphorn_engine::sign_in_secret::SaltedValue;
use alphorn_model::{
    Aggregate, Fact, OwnedRoomId, OwnedUserId, RawJson, UserId,
    alert::is_service,
    fact::{AccountFact, FollowUp, KeysFact, ToDeviceMessage},
};
use alphorn_store::{Membership, Reader};
use serde::Deserialize;

use super::{Target, digest, marked};
use crate::queries::Queries as _;
use crate::{
    Error, Result,
    account::{Account, Contents, DeviceMessage, Item, Receipt, removal, storable, without_follow_up},
};

/// The key of the mark that says where an account came from.
pub(crate) const ORIGIN: &str = "origin";
/// The origin of accounts that had the same user id on another homeserver.
const HOMESERVER: &str = "homeserver";
/// Most names that an error lists.
const CLASHES_MAX: usize = 50;
/// Most sessions or to-device messages in one fact.
const ENTRIES_PER_FACT_MAX: usize = 10;
/// The largest item, and the largest session of a backup. One account must not exceed the limit of a cluster's records.
const ITEM_BYTES_MAX: usize = 512 << 10;
const SESSION_BYTES_MAX: usize = ITEM_BYTES_MAX / ENTRIES_PER_FACT_MAX;
const TOO_LARGE: &str = "Not imported: settings and keys that are too large";
/// The highest cost of a bcrypt hash. Each step doubles the time for which a stranger can occupy a processor.
const BCRYPT_COST_MAX: u8 = 15;

impl Target<'_> {
    /// Adds a user id to `clashes` if it belongs to somebody else here, who would get the rooms of the imported account.
    pub(crate) fn check_name(&self, user: &UserId, clashes: &mut Vec<String>) -> Result<()> {
        if user.server_name() != &**self.engine.server_name() {
            return Err(Error::Input(format!("{user} is a user of another server")));
        }
        let exists = self.read(|reader| reader.account(user.as_str()))?.is_some();
        let origin = self.mark(&Aggregate::User(user.to_string()), ORIGIN)?;
        let is_taken =
            is_service(user.as_str(), user.as_str()) || (exists && origin.as_deref() != Some(HOMESERVER));
        if is_taken && clashes.len() < CLASHES_MAX {
            clashes.push(user.to_string());
        }
        Ok(())
    }

    /// Refuses the import if [`Target::check_name`] has found anything.
    pub(crate) fn refuse_clashes(clashes: &[String]) -> Result<()> {
        if clashes.is_empty() {
            return Ok(());
        }
        Err(Error::Input(format!(
            "nothing was imported, because these user ids are already taken here: {}; import into a new data directory",
            clashes.join(", ")
        )))
    }

    /// Creates an account, or repeats what has changed at its source since the last import.
    pub(crate) async fn put_account(&mut self, account: Account) -> Result<()> {
        let Account { user_id, created_at, guest, appservice, items } = account;
        let aggregate = Aggregate::User(user_id.to_string());
        let (stored, head, marks) = self.read(|reader| {
            let head = reader.aggregate_seq(&aggregate.key())?;
            Ok((reader.account(user_id.as_str())?, head, reader.import_marks(&aggregate, "[")?))
        })?;
        let mut marks: BTreeMap<String, String> = marks.into_iter().collect();
        let mut clashes = Vec::new();
        self.check_name(&user_id, &mut clashes)?;
        let deactivation = serde_json::to_string(&Item::Deactivated { erased: false }.key())?;
        match &stored {
            None if clashes.is_empty() => {
                let registered =
                    AccountFact::Registered { password_hash: None, admin: false, guest, appservice };
                let facts = vec![Fact::Account(registered), marked(ORIGIN, Some(HOMESERVER))];
                if self.append_at(aggregate.clone(), Some(head), created_at, facts).await?.is_none() {
                    clashes.push(user_id.to_string());
                }
                self.report.count("accounts", 1);
            }
            Some(stored) if stored.deactivated && !marks.contains_key(&deactivation) => return Ok(()),
            _ => {}
        }
        if !clashes.is_empty() {
            return Err(Error::Input(format!("{user_id} was registered here during the import")));
        }
        let (signed_out, mut changes) = (self.signed_out_devices(&user_id, &marks)?, Vec::new());
        for item in items {
            if let Some(what) = obstacle(&item)? {
                self.report.note(what, format!("{} of {user_id}", item.key().0));
                continue;
            }
            let (key, value) = (serde_json::to_string(&item.key())?, digest(&item)?);
            let is_changed = marks.remove(&key).is_none_or(|known| known != value);
            if is_changed && item.device().is_none_or(|device| !signed_out.contains(device)) {
                self.report.count(item.key().0, 1);
                let mut facts = item.into_facts(self.engine);
                if !guest && stored.as_ref().is_some_and(|stored| stored.guest) {
                    upgrade_guest(&mut facts);
                }
                facts.push(marked(&key, Some(&value)));
                changes.push(facts);
            }
        }
        let mut groups = Vec::new();
        for key in marks.into_keys() {
            let (what, parts): (String, Vec<String>) = serde_json::from_str(&key)?;
            let quiet = (what == "profile fields").then(|| without_follow_up(FollowUp::ShowProfile));
            groups
                .push(removal(&what, &parts).into_iter().chain(quiet).chain([marked(&key, None)]).collect());
        }
        self.report.count("tokens, keys and settings removed, as at the source", groups.len());
        groups.extend(changes);
        self.append_groups(&aggregate, groups).await
    }

    /// Returns the imported devices that were deleted here. They get no tokens, even if the source has new ones.
    fn signed_out_devices(
        &self,
        user: &UserId,
        marks: &BTreeMap<String, String>,
    ) -> Result<BTreeSet<String>> {
        let mut devices = BTreeSet::new();
        for key in marks.keys() {
            let (what, parts): (String, Vec<String>) = serde_json::from_str(key)?;
            devices.extend(parts.into_iter().filter(|_| what == "devices"));
        }
        for device in self.read(|reader| reader.devices(user.as_str()))? {
            devices.remove(&device.device);
        }
        Ok(devices)
    }

    /// Adds data to an imported account.
    pub(crate) async fn put_contents(&mut self, contents: Contents) -> Result<()> {
        match contents {
            Contents::Receipts { user_id, receipts, forgotten } => {
                self.put_receipts(&user_id, receipts, forgotten).await
            }
            Contents::BackupSessions { user_id, version, sessions } => {
                self.put_backup_sessions(&user_id, storable(version), sessions).await
            }
            Contents::Inbox { user_id, device, messages } => {
                self.put_inbox(&user_id, &device, messages).await
            }
        }
    }

    /// Moves receipts forwards, and forgets rooms.
    pub(crate) async fn put_receipts(
        &mut self,
        user: &UserId,
        receipts: Vec<Receipt>,
        forgotten: Vec<OwnedRoomId>,
    ) -> Result<()> {
        let (groups, count) = self.read(|reader| {
            let mut groups = Vec::new();
            for receipt in receipts {
                if moves_forwards(reader, user, &receipt)? {
                    let Receipt { room, kind, thread, event, ts } = receipt;
                    let moved = AccountFact::ReceiptMoved { room, kind, thread, event, ts: storable(ts) };
                    groups.push(vec![Fact::Account(moved)]);
                }
            }
            let count = groups.len();
            for room in forgotten {
                let Some(row) = reader.room(room.as_str())? else { continue };
                let member = reader.member(row.nid, user.as_str())?.filter(|member| !member.forgotten);
                if member
                    .is_some_and(|member| matches!(member.membership, Membership::Leave | Membership::Ban))
                {
                    groups.push(vec![Fact::Account(AccountFact::RoomForgotten { room })]);
                }
            }
            Ok((groups, count))
        })?;
        self.report.count("read receipts", count);
        self.append_groups(&Aggregate::User(user.to_string()), groups).await
    }

    /// Adds the sessions that a backup lacks, or that decrypt more messages than those it has.
    async fn put_backup_sessions(
        &mut self,
        user: &UserId,
        version: u64,
        mut sessions: Vec<(String, String, RawJson)>,
    ) -> Result<()> {
        sessions.retain(|(room, session, data)| {
            let fits = room.len() + session.len() + data.get().len() <= SESSION_BYTES_MAX;
            if !fits {
                self.report.note(TOO_LARGE, format!("room keys of {user}"));
            }
            fits
        });
        let new = self.read(|reader| {
            let mut new = Vec::new();
            if reader.backup(user.as_str(), Some(version))?.is_some() {
                for (room, session, data) in sessions {
                    let stored = reader.backup_session(user.as_str(), version, &room, &session)?;
                    if stored.is_none_or(|stored| first_message_index(&data) < first_message_index(&stored)) {
                        new.push((room, session, data));
                    }
                }
            }
            Ok(new)
        })?;
        self.report.count("room keys in backups", new.len());
        let groups = new.chunks(ENTRIES_PER_FACT_MAX).map(|sessions| {
            vec![Fact::Keys(KeysFact::BackupKeysStored { version, sessions: sessions.to_vec() })]
        });
        self.append_groups(&Aggregate::User(user.to_string()), groups.collect()).await
    }

    /// Replaces the messages of an earlier import, some of which the device may have received from the source since.
    async fn put_inbox(
        &mut self,
        user: &OwnedUserId,
        device: &str,
        messages: Vec<DeviceMessage>,
    ) -> Result<()> {
        let (aggregate, key, value) =
            (Aggregate::User(user.to_string()), format!("inbox {device}"), digest(&messages)?);
        let mark = self.mark(&aggregate, &key)?;
        match mark.as_deref().and_then(|mark| mark.split_once(' ')) {
            Some((known, _)) if known == value => return Ok(()),
            Some((_, seq)) => {
                let received =
                    KeysFact::ToDeviceReceived { device: device.to_owned(), up_to: seq.parse().unwrap_or(0) };
                self.append(aggregate.clone(), vec![Fact::Keys(received)]).await?;
            }
            None if messages.is_empty() => return Ok(()),
            None => {}
        }
        let mut last = 0;
        let runs = messages.chunk_by(|one, next| one.sender == next.sender);
        for run in runs.flat_map(|run| run.chunks(ENTRIES_PER_FACT_MAX)) {
            let Some(first) = run.first() else { continue };
            let messages = run.iter().map(|message| ToDeviceMessage {
                user: user.clone(),
                device: device.to_owned(),
                kind: message.kind.clone(),
                content: message.content.clone(),
            });
            let sent = KeysFact::ToDeviceSent { transaction: None, messages: messages.collect() };
            last = self.append(Aggregate::User(first.sender.to_string()), vec![Fact::Keys(sent)]).await?;
        }
        self.report.count("waiting to-device messages", messages.len());
        self.append(aggregate, vec![marked(&key, Some(&format!("{value} {last}")))]).await.map(drop)
    }
}

/// A guest who has a password now has become a regular user at the source.
fn upgrade_guest(facts: &mut [Fact]) {
    for fact in facts {
        if let Fact::Account(AccountFact::PasswordChanged { password_hash: Some(hash) }) = fact {
            *fact = Fact::Account(AccountFact::GuestUpgraded { password_hash: hash.clone() });
        }
    }
}

/// Returns the note that says why an item cannot be imported.
fn obstacle(item: &Item) -> Result<Option<&'static str>> {
    if matches!(item, Item::Password { hash, .. } if !is_usable_hash(hash)) {
        return Ok(Some(
            "Not imported: password hashes that are not supported; their owners need a new password",
        ));
    }
    Ok((serde_json::to_vec(item)?.len() > ITEM_BYTES_MAX).then_some(TOO_LARGE))
}

fn is_usable_hash(hash: &str) -> bool {
    let hash = SaltedValue::parse(hash).map_or(hash, |salted| salted.value);
    match hash.split('$').collect::<Vec<_>>().as_slice() {
        ["", "2a" | "2b" | "2y", cost, _] => cost.parse().is_ok_and(|cost: u8| cost <= BCRYPT_COST_MAX),
        ["", "argon2id", ..] => true,
        _ => false,
    }
}

fn moves_forwards(reader: &Reader<'_>, user: &UserId, receipt: &Receipt) -> alphorn_store::Result<bool> {
    let Some((nid, position)) = reader.event_position(receipt.event.as_str())? else { return Ok(false) };
    let thread = receipt.thread.as_deref().unwrap_or_default();
    let stored = reader.receipts_of(nid, user.as_str())?;
    Ok(!stored.iter().any(|old| old.kind == receipt.kind && old.thread == thread && old.position >= position))
}

fn first_message_index(data: &RawJson) -> u64 {
    #[derive(Deserialize)]
    struct KeyData {
        first_message_index: u64,
    }
    serde_json::from_str::<KeyData>(data.get()).map_or(u64::MAX, |data| data.first_message_index)
}
