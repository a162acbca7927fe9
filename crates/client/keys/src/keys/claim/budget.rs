//! Limits how many one-time keys of a user's devices an account can claim. Clients claim one for each new session. An
//! account that exceeds the limit receives the fallback key, which is intended for devices without one-time keys.

use alphorn_engine::budget::Subject;
use alphorn_http::App;
use alphorn_model::Position;
use alphorn_store::{ClaimableKey, Reader, StoreError};

/// The rate limit for claiming one-time keys of one device, for each account.
const ACCOUNT_LIMIT: &str = "one-time keys";
/// The rate limit for claiming one-time keys of one device, for all accounts together that share no room with its
/// owner.
const STRANGERS_LIMIT: &str = "one-time keys for strangers";
/// The rate limit for claiming one-time keys of one device, for each site that shares a room with its owner.
const SITE_LIMIT: &str = "one-time keys for sites";

/// The largest number of remaining keys that is counted.
const COUNTED_KEYS_MAX: u32 = 1_000;

/// Who claims keys.
#[derive(Clone)]
pub(super) enum Claimer {
    /// An account of this server.
    User(String),
    /// Another server, which has the budget of one account.
    Server(String),
    /// A site, which has a larger budget because it speaks for many people.
    Site(String),
}

/// The number of keys that one account can claim from one user. Claimed keys are refunded unless [`KeyBudget::keep`] is
/// called.
pub(super) struct KeyBudget {
    app: App,
    owner: String,
    action: &'static str,
    /// The account, or `None` for all accounts that share no room with the owner.
    claimer: Option<String>,
    /// There is no limit for the user's own devices.
    unlimited: bool,
    claimed: Vec<Subject>,
}

impl KeyBudget {
    /// Returns the budget of `claimer` for the devices of `owner`.
    pub(super) fn new(
        reader: &Reader<'_>,
        app: &App,
        claimer: &Claimer,
        owner: &str,
    ) -> Result<Self, StoreError> {
        let own_limit = if matches!(claimer, Claimer::Site(_)) { SITE_LIMIT } else { ACCOUNT_LIMIT };
        let (claimer, unlimited, is_stranger) = match claimer {
            Claimer::User(user) => {
                (user.as_str(), user == owner, user != owner && !reader.share_room(user, owner)?)
            }
            Claimer::Server(server) | Claimer::Site(server) => (
                server.as_str(),
                false,
                reader.rooms_shared_with_server(owner, server, Position::END, 1)?.is_empty(),
            ),
        };
        Ok(Self {
            app: app.clone(),
            owner: owner.to_owned(),
            action: if is_stranger { STRANGERS_LIMIT } else { own_limit },
            claimer: (!is_stranger).then(|| claimer.to_owned()),
            unlimited,
            claimed: Vec::new(),
        })
    }

    /// Returns the key of a device that the account receives: a one-time key within the budget, otherwise the fallback
    /// key.
    pub(super) fn key(
        &mut self,
        reader: &Reader<'_>,
        device: &str,
        algorithm: &str,
    ) -> Result<Option<ClaimableKey>, StoreError> {
        let available_key = reader.claimable_key(&self.owner, device, algorithm)?;
        if self.unlimited || available_key.as_ref().is_none_or(|available_key| available_key.fallback) {
            return Ok(available_key);
        }
        let fallback = reader.fallback_key(&self.owner, device, algorithm)?;
        let left = match &fallback {
            Some(_) => reader.one_time_keys_left(&self.owner, device, algorithm, COUNTED_KEYS_MAX)?,
            None => COUNTED_KEYS_MAX,
        };
        Ok(if self.take(device, left) { available_key } else { fallback })
    }

    /// Takes one of the `left` keys of a device. An account cannot claim more keys than it leaves for others.
    fn take(&mut self, device: &str, left: u32) -> bool {
        let Some(rate) = self.app.limits().rate(self.action) else { return true };
        let subject = Subject::Device {
            owner: self.owner.clone(),
            device: device.to_owned(),
            by: self.claimer.clone(),
        };
        let required = (rate.burst + 1.0 - f64::from(left)).max(1.0);
        let is_allowed = self.app.limits().check_amount(self.action, &subject, 1.0, required).is_ok();
        if is_allowed {
            self.claimed.push(subject);
        }
        is_allowed
    }

    /// Confirms that the keys were claimed.
    pub(super) fn keep(mut self) {
        self.claimed.clear();
    }
}

impl Drop for KeyBudget {
    fn drop(&mut self) {
        for subject in &self.claimed {
            self.app.limits().refund(self.action, subject, 1.0);
        }
    }
}
