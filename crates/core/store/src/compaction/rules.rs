//! Which facts have no effect any more. A fact is spent if no row of the tables comes from it, and the log has the
//! [evidence](super::evidence) of what has ended it.
//!
//! A fact without a row and without evidence stays. That is normal if it never had an effect, such as a message to an unknown
//! device. Otherwise the tables are wrong, and the round stops.

use std::collections::{BTreeMap, HashSet};

use alphorn_model::{
    Aggregate, Fact, Position, RawJson, Record, Seq,
    fact::{AccountFact, KeysFact, ToDeviceMessage},
};
use rusqlite::Params;

use super::evidence::{self, Ending, Evidence, Halt};
use crate::{
    Reader, StoreError,
    gaps::NEVER,
    index::{exposure::PASSWORD_LOCK, raw},
};

type Result<T> = std::result::Result<T, Halt>;

/// More than can be in force.
const HOLDS_MAX: usize = 100_000;

/// The verdict on a fact. That of a record is the highest of its facts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Verdict {
    /// It can be removed.
    Spent,
    /// It always stays.
    Lasting,
    /// It stays for now.
    Needed,
}

impl Verdict {
    const fn needed_if(is_needed: bool) -> Self {
        if is_needed { Self::Needed } else { Self::Spent }
    }
}

/// What a round has learnt from other records. The sets have at most one entry for each person and device.
pub(super) struct Rules {
    pub(super) evidence: Evidence,
    /// People of whom a record had to stay whole. So do their later ones, which can undo what that one did.
    protected: HashSet<String>,
    /// Devices for which the log may have delivered messages. A rebuild needs their acknowledgements.
    inboxes: HashSet<(String, String)>,
}

impl Rules {
    pub(super) fn begin(reader: &Reader<'_>) -> crate::Result<Self> {
        // The table of held people is asked for each record too. If one of the two is damaged, the other still protects them.
        let protected =
            reader.holds(false, HOLDS_MAX)?.into_iter().flat_map(|held| held.hold.people).collect();

        Ok(Self { evidence: Evidence::new(reader.compacted()?.0), protected, inboxes: HashSet::new() })
    }

    /// Takes what is used up out of the facts of a record. Returns the verdict, and whether the record has changed.
    pub(super) fn reduce(
        &mut self,
        reader: &Reader<'_>,
        seq: Seq,
        record: &mut Record,
    ) -> Result<(Verdict, bool)> {
        let user = match &record.aggregate {
            Aggregate::User(user) => user,
            Aggregate::Node(_) if record.facts.is_empty() => return Ok((Verdict::Spent, false)),
            _ => return Ok((Verdict::Lasting, false)),
        };
        let mut examination = Examination {
            reader,
            user,
            position: Position::new(seq, 0),
            is_void: record.prev == Some(NEVER),
            evidence: &mut self.evidence,
            inboxes: &mut self.inboxes,
            transactions: Vec::new(),
            is_changed: false,
        };
        let sql = "SELECT 1 FROM held_people WHERE user = ?1 UNION ALL SELECT 1 FROM erasures WHERE user = ?1 AND due IS NOT NULL";
        if self.protected.contains(user) || examination.finds(sql, [user])? {
            self.protected.insert(user.clone());
            for fact in &record.facts {
                if let Fact::Keys(KeysFact::ToDeviceSent { messages, .. }) = fact {
                    self.inboxes.extend(messages.iter().map(inbox_of));
                }
            }
            return Ok((Verdict::Needed, false));
        }
        let mut verdict = Verdict::Spent;
        for (index, fact) in record.facts.iter_mut().enumerate() {
            examination.position = Position::new(seq, index);
            verdict = verdict.max(match fact {
                Fact::Account(fact) => examination.account(fact)?,
                Fact::Keys(fact) => examination.keys(fact)?,
                _ => Verdict::Lasting,
            });
        }
        // Nothing is written before this point, because a search for evidence can pause the examination.
        let sql =
            "DELETE FROM to_device_transactions WHERE user = ?1 AND device = ?2 AND id = ?3 AND pos = ?4";
        for (device, id, position) in examination.transactions {
            reader.statement(sql)?.execute((user, device, id, position.0)).map_err(StoreError::from)?;
        }
        Ok((verdict, examination.is_changed))
    }
}

fn inbox_of(message: &ToDeviceMessage) -> (String, String) {
    (message.user.to_string(), message.device.clone())
}

struct Examination<'a> {
    reader: &'a Reader<'a>,
    user: &'a str,
    position: Position,
    /// Whether the record itself says that it has no effect.
    is_void: bool,
    evidence: &'a mut Evidence,
    inboxes: &'a mut HashSet<(String, String)>,
    /// The device, id and position of the transactions that were taken out of the record.
    transactions: Vec<(String, String, Position)>,
    is_changed: bool,
}

impl Examination<'_> {
    fn finds(&self, sql: &str, params: impl Params) -> Result<bool> {
        Ok(self.reader.statement(sql)?.exists(params).map_err(StoreError::from)?)
    }

    /// Returns true if the log shows that something of a person has ended after this fact, or their whole account has.
    fn has_ended(&mut self, user: &str, endings: &[Ending<'_>]) -> Result<bool> {
        Ok(self.is_void || self.evidence.shows(self.reader, user, endings, self.position)?)
    }

    /// Returns true if the device may not have existed when this fact was written.
    fn may_have_lacked(&mut self, user: &str, device: &str) -> Result<bool> {
        let sql = "SELECT 1 FROM devices WHERE user = ?1 AND device = ?2 \
                   UNION ALL SELECT 1 FROM dehydrated_devices WHERE user = ?1 AND device = ?2";

        // Replacing a dehydrated device also empties the inbox of another device with its id.
        let endings = [Ending::Absence(device), Ending::DehydratedDevice];
        Ok(!self.finds(sql, (user, device))? || self.has_ended(user, &endings)?)
    }

    /// The verdict on a fact without a row and without evidence. It is examined once more, and then stays.
    const fn unproven(&self) -> Verdict {
        if self.evidence.is_first_examination(self.position) { Verdict::Needed } else { Verdict::Lasting }
    }

    fn unexplained(&self, table: &str) -> Halt {
        let seq = self.position.seq();
        let why = format!("table {table} lacks a row of record {seq}, and nothing in the log explains that");

        StoreError::Inconsistent(why).into()
    }

    fn account(&mut self, fact: &AccountFact) -> Result<Verdict> {
        match fact {
            // Earlier locks decide whether an identity counts as exposed.
            AccountFact::AccountDataSet { room, kind, .. } if kind != PASSWORD_LOCK => {
                self.account_datum(room.as_ref().map_or("", |room| room.as_str()), kind)
            }
            AccountFact::ReceiptMoved { room, kind, thread, .. } => {
                self.receipt(room.as_str(), kind, thread.as_deref().unwrap_or(""))
            }
            _ => Ok(Verdict::Lasting),
        }
    }

    fn account_datum(&mut self, room: &str, kind: &str) -> Result<Verdict> {
        let current = self.reader.account_datum_seq(self.user, room, kind)?;
        if current == self.position.seq() {
            return Ok(Verdict::Needed);
        }

        let is_successor = |fact: &Fact| {
            matches!(fact, Fact::Account(AccountFact::AccountDataSet { room: of, kind: named, .. })
                if of.as_ref().map_or("", |of| of.as_str()) == room && named == kind)
        };
        let is_replaced = current > self.position.seq()
            && evidence::person_has(self.reader, self.user, current, is_successor)?;

        if is_replaced || self.has_ended(self.user, &[])? {
            return Ok(Verdict::Spent);
        }
        Err(self.unexplained("account_data"))
    }

    fn receipt(&mut self, room: &str, kind: &str, thread: &str) -> Result<Verdict> {
        let sql = "SELECT EXISTS (SELECT 1 FROM held_rooms WHERE room = nid), r.seq, r.event_id FROM rooms \
                   LEFT JOIN receipts r ON r.room = nid AND user = ?2 AND kind = ?3 AND thread = ?4 WHERE room_id = ?1";
        let row = self.reader.one(sql, (room, self.user, kind, thread), |row| row.try_into())?;
        let (is_held, current, event_id): (bool, Option<Seq>, Option<String>) = row.unwrap_or_default();
        if is_held || current == Some(self.position.seq()) {
            return Ok(Verdict::Needed);
        }

        // The current receipt can be an earlier record, because receipts never move back.
        let is_current = |fact: &Fact| {
            matches!(fact, Fact::Account(AccountFact::ReceiptMoved { room: of, kind: named, thread: within, event, .. })
                if (of.as_str(), named.as_str(), within.as_deref().unwrap_or("")) == (room, kind, thread)
                    && Some(event.as_str()) == event_id.as_deref())
        };
        let is_spent = match current {
            Some(current) => evidence::person_has(self.reader, self.user, current, is_current)?,
            None => evidence::is_erased(self.reader, self.user)? || evidence::is_purged(self.reader, room)?,
        };

        // A receipt for an unknown event has no row either.
        Ok(if is_spent || self.is_void { Verdict::Spent } else { self.unproven() })
    }

    fn keys(&mut self, fact: &mut KeysFact) -> Result<Verdict> {
        let (reader, user) = (self.reader, self.user);
        match fact {
            KeysFact::OneTimeKeysUploaded { device, keys } => {
                self.retain(keys, |this, id| this.keeps_one_time_key(device, id))
            }
            // The round has taken the key out of its upload.
            KeysFact::OneTimeKeyClaimed { device, key } => {
                self.evidence.forget(user, Ending::Claim(device, key), self.position);
                Ok(Verdict::Spent)
            }
            KeysFact::FallbackKeysUploaded { device, keys } => self.retain(keys, |this, id| {
                let sql = "SELECT 1 FROM fallback_keys WHERE user = ?1 AND device = ?2 AND id = ?3";
                let endings = [Ending::Fallback(device, evidence::algorithm_of(id)), Ending::Device(device)];
                Ok(this.finds(sql, (user, &*device, id))? || !this.has_ended(user, &endings)?)
            }),
            KeysFact::FallbackKeyUsed { device, algorithm } => {
                if reader.fallback_key(user, device, algorithm)?.is_some_and(|key| key.used) {
                    return Ok(Verdict::Needed);
                }
                let endings = [Ending::Fallback(device, algorithm), Ending::Device(device)];
                Ok(if self.has_ended(user, &endings)? { Verdict::Spent } else { self.unproven() })
            }
            KeysFact::DehydratedDeviceSet { device: Some(device), data: Some(data) } => {
                self.dehydrated_device(device, data)
            }
            KeysFact::ToDeviceSent { transaction, messages } => {
                if let Some((device, id)) = transaction.take() {
                    self.transactions.push((device, id, self.position));
                    self.is_changed = true;
                }
                self.messages(messages)
            }
            KeysFact::ToDeviceReceived { device, .. } => {
                Ok(Verdict::needed_if(self.inboxes.contains(&(user.to_owned(), device.clone()))))
            }
            _ => Ok(Verdict::Lasting),
        }
    }

    fn retain(
        &mut self,
        keys: &mut BTreeMap<String, RawJson>,
        mut keeps: impl FnMut(&mut Self, &str) -> Result<bool>,
    ) -> Result<Verdict> {
        for (id, key) in std::mem::take(keys) {
            if keeps(self, &id)? {
                keys.insert(id, key);
            } else {
                self.is_changed = true;
            }
        }

        Ok(Verdict::needed_if(!keys.is_empty()))
    }

    fn keeps_one_time_key(&mut self, device: &str, id: &str) -> Result<bool> {
        let sql =
            "SELECT pos FROM one_time_keys WHERE user = ?1 AND device = ?2 AND algorithm = ?3 AND id = ?4";
        let key = (self.user, device, evidence::algorithm_of(id), id);
        let uploaded_at = self.reader.one(sql, key, |row| row.get(0).map(Position))?;
        if uploaded_at == Some(self.position) {
            return Ok(true);
        }

        if evidence::were_keys_dropped_after(self.reader, self.position.seq())?
            || self.has_ended(self.user, &[Ending::Claim(device, id), Ending::Device(device)])?
        {
            return Ok(false);
        }

        // A repeated upload has no row of its own.
        if uploaded_at.is_some() || self.may_have_lacked(self.user, device)? {
            return Ok(true);
        }
        Err(self.unexplained("one_time_keys"))
    }

    fn dehydrated_device(&mut self, device: &str, data: &mut RawJson) -> Result<Verdict> {
        if self
            .finds("SELECT 1 FROM dehydrated_devices WHERE user = ?1 AND device = ?2", (self.user, device))?
        {
            return Ok(Verdict::Needed);
        }

        if !self.has_ended(self.user, &[Ending::DehydratedDevice])? {
            return Err(self.unexplained("dehydrated_devices"));
        }
        if !self.is_void {
            self.evidence.name_dehydrated_device(self.user, device, self.position);
        }

        self.is_changed |= std::mem::replace(data, raw("{}".to_owned())?).get() != "{}";
        Ok(Verdict::Lasting)
    }

    fn messages(&mut self, messages: &mut Vec<ToDeviceMessage>) -> Result<Verdict> {
        let sql = "SELECT EXISTS (SELECT 1 FROM to_device WHERE user = ?1 AND device = ?2 AND pos = ?3), \
                   EXISTS (SELECT 1 FROM overflowed_inboxes WHERE user = ?1 AND device = ?2)";
        let mut remaining = Vec::new();
        let mut verdict = Verdict::Spent;
        for message in &*messages {
            let inbox = (message.user.as_str(), &message.device, self.position.0);
            let (waits, has_overflowed): (bool, bool) =
                self.reader.one(sql, inbox, |row| row.try_into())?.unwrap_or_default();
            // The cursor of an application service counts the messages of a record.
            if waits && self.finds("SELECT 1 FROM accounts a JOIN appservices s ON s.id = a.appservice WHERE user = ?1 AND sealed IS NOT NULL", [inbox.0])? {
                self.inboxes.extend(messages.iter().map(inbox_of));
                return Ok(Verdict::Needed);
            }
            // Which messages a full inbox has dropped depends on all that it had.
            self.inboxes.extend(has_overflowed.then(|| inbox_of(message)));
            let own =
                if waits || has_overflowed { Verdict::Needed } else { self.message_without_row(message)? };
            remaining.extend((own != Verdict::Spent).then(|| message.clone()));
            verdict = verdict.max(own);
        }
        self.is_changed |= remaining.len() < messages.len();
        *messages = remaining;
        Ok(verdict)
    }

    fn message_without_row(
        &mut self,
        ToDeviceMessage { user, device, .. }: &ToDeviceMessage,
    ) -> Result<Verdict> {
        if self.has_ended(user.as_str(), &[Ending::Delivery(device), Ending::Device(device)])?
            || evidence::is_erased(self.reader, self.user)?
        {
            return Ok(Verdict::Spent);
        }

        if self.may_have_lacked(user.as_str(), device)? {
            return Ok(self.unproven());
        }
        Err(self.unexplained("to_device"))
    }
}
