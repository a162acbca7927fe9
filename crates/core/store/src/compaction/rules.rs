//! Which facts have no effect any more. The present tables decide: a fact is spent if none of their rows comes from it.

use std::collections::{BTreeMap, HashSet};

use alphorn_model::{
    Aggregate, Fact, Position, RawJson, Record, Seq,
    fact::{AccountFact, KeysFact, ToDeviceMessage},
};
use rusqlite::Params;

use crate::{
    Reader, Result,
    index::{exposure::PASSWORD_LOCK, raw},
};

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

/// What a round has learnt from earlier records. It has at most one entry for each person and device.
#[derive(Default)]
pub(super) struct Rules {
    /// People of whom a record had to stay whole. So do their later ones, which can undo what that one did.
    protected: HashSet<String>,
    /// Devices for which the log may have delivered messages. A rebuild needs their acknowledgements.
    inboxes: HashSet<(String, String)>,
}

impl Rules {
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
            inboxes: &mut self.inboxes,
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
    inboxes: &'a mut HashSet<(String, String)>,
    is_changed: bool,
}

impl Examination<'_> {
    fn finds(&self, sql: &str, params: impl Params) -> Result<bool> {
        Ok(self.reader.statement(sql)?.exists(params)?)
    }

    fn account(&self, fact: &AccountFact) -> Result<Verdict> {
        let seq = self.position.seq();
        Ok(match fact {
            // Earlier locks decide whether an identity counts as exposed.
            AccountFact::AccountDataSet { room, kind, .. } if kind != PASSWORD_LOCK => {
                let room = room.as_ref().map_or("", |room| room.as_str());
                Verdict::needed_if(self.reader.account_datum_seq(self.user, room, kind)? == seq)
            }
            AccountFact::ReceiptMoved { room, kind, thread, .. } => Verdict::needed_if(self.finds(
                "SELECT 1 FROM rooms WHERE room_id = ?1 AND (EXISTS (SELECT 1 FROM held_rooms WHERE room = nid) OR EXISTS \
                 (SELECT 1 FROM receipts WHERE room = nid AND user = ?2 AND kind = ?3 AND thread = ?4 AND seq = ?5))",
                (room.as_str(), self.user, kind, thread.as_deref().unwrap_or(""), seq),
            )?),
            _ => Verdict::Lasting,
        })
    }

    fn keys(&mut self, fact: &mut KeysFact) -> Result<Verdict> {
        let (reader, user, pos) = (self.reader, self.user, self.position.0);
        match fact {
            KeysFact::OneTimeKeysUploaded { device, keys } => {
                let sql = "SELECT id FROM one_time_keys WHERE user = ?1 AND device = ?2 AND pos = ?3";
                Ok(self.retain(keys, &reader.all(sql, (user, &*device, pos), |row| row.get(0))?))
            }
            // The round has taken the key out of its upload.
            KeysFact::OneTimeKeyClaimed { .. } => Ok(Verdict::Spent),
            KeysFact::FallbackKeysUploaded { device, keys } => {
                let sql = "SELECT id FROM fallback_keys WHERE user = ?1 AND device = ?2";
                Ok(self.retain(keys, &reader.all(sql, (user, &*device), |row| row.get(0))?))
            }
            KeysFact::FallbackKeyUsed { device, algorithm } => Ok(Verdict::needed_if(
                reader.fallback_key(user, device, algorithm)?.is_some_and(|key| key.used),
            )),
            KeysFact::DehydratedDeviceSet { device: Some(device), data: Some(data) } => {
                if self.finds(
                    "SELECT 1 FROM dehydrated_devices WHERE user = ?1 AND device = ?2",
                    (user, &*device),
                )? {
                    return Ok(Verdict::Needed);
                }
                self.is_changed |= std::mem::replace(data, raw("{}".to_owned())?).get() != "{}";
                Ok(Verdict::Lasting)
            }
            KeysFact::ToDeviceSent { transaction, messages } => {
                if let Some((device, id)) = transaction.take() {
                    let sql = "DELETE FROM to_device_transactions WHERE user = ?1 AND device = ?2 AND id = ?3 AND pos = ?4";
                    reader.statement(sql)?.execute((user, device, id, pos))?;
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

    fn retain(&mut self, keys: &mut BTreeMap<String, RawJson>, unused: &[String]) -> Verdict {
        let count = keys.len();
        keys.retain(|id, _| unused.contains(id));
        self.is_changed |= keys.len() < count;
        Verdict::needed_if(!keys.is_empty())
    }

    fn messages(&mut self, messages: &mut Vec<ToDeviceMessage>) -> Result<Verdict> {
        let sql = "SELECT EXISTS (SELECT 1 FROM to_device WHERE user = ?1 AND device = ?2 AND pos = ?3), \
                   EXISTS (SELECT 1 FROM overflowed_inboxes WHERE user = ?1 AND device = ?2)";
        let mut remaining = Vec::new();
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
            remaining.extend((waits || has_overflowed).then(|| message.clone()));
        }
        self.is_changed |= remaining.len() < messages.len();
        *messages = remaining;
        Ok(Verdict::needed_if(!messages.is_empty()))
    }
}
