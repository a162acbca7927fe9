//! Data of other systems: their history, and their password hashes.

use alphorn_domain::ServerSecrets;
use alphorn_log::Outcome;
use alphorn_model::{Aggregate, Fact, Record, Refusal, Seq, TimestampMs};

use crate::{Engine, writes::refusal_for};

pub(crate) const BCRYPT_PREFIX: &str = "$2";
const PEPPER_PURPOSE: &str = "password pepper";

/// A password hash of Synapse: bcrypt of the password and the server's pepper.
pub struct BcryptHash<'a> {
    /// The hash.
    pub hash: &'a str,
    /// The secret that is appended to the password. It can be empty.
    pub pepper: String,
}

impl<'a> BcryptHash<'a> {
    /// Parses the stored form: the hash and, after a space, the sealed pepper. Returns `None` for other hashes.
    #[must_use]
    pub fn parse(stored: &'a str, secrets: &ServerSecrets) -> Option<Self> {
        if !stored.starts_with(BCRYPT_PREFIX) {
            return None;
        }
        let Some((hash, sealed)) = stored.split_once(' ') else {
            return Some(Self { hash: stored, pepper: String::new() });
        };
        Some(Self { hash, pepper: String::from_utf8(secrets.open(PEPPER_PURPOSE, sealed)?).ok()? })
    }

    /// Returns the stored form.
    #[must_use]
    pub fn seal(&self, engine: &Engine) -> String {
        if self.pepper.is_empty() {
            return self.hash.to_owned();
        }
        let sealed = engine.signer().secrets().seal(PEPPER_PURPOSE, self.pepper.as_bytes(), engine.entropy());
        format!("{} {sealed}", self.hash)
    }

    /// Returns true if a normalised password matches. Like Synapse, this ignores everything after 72 bytes.
    pub(crate) fn matches(&self, password: &str) -> bool {
        bcrypt::verify(format!("{password}{}", self.pepper), self.hash).unwrap_or(false)
    }
}

impl Engine {
    /// Appends facts that happened in another system at `time`. Returns the sequence number of the record, or `None`
    /// if `prev` is no longer the last record of the aggregate.
    ///
    /// # Errors
    /// `IO.ALPHORN.WRITES_UNAVAILABLE`.
    pub async fn append_imported(
        &self,
        aggregate: Aggregate,
        prev: Option<Seq>,
        time: TimestampMs,
        facts: Vec<Fact>,
    ) -> Result<Option<Seq>, Refusal> {
        let record = self.new_record(aggregate, prev, facts);
        match self.append(Record { time: time.min(record.time), ..record }).await {
            Outcome::Committed(seq) => Ok(Some(seq)),
            Outcome::Conflict => Ok(None),
            other => Err(refusal_for(&other)),
        }
    }
}
