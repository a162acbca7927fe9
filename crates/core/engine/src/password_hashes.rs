//! Which kind of hash an account gets and keeps, and what a browser learns about that before it signs in.

use alphorn_model::{
    Aggregate, ErrorCode, Fact, Refusal,
    fact::AccountFact,
    feature_level::{FOURTH, Feature},
};
use alphorn_store::{Account, Reader};
use futures_util::future::BoxFuture;

use crate::{
    Engine, ReadError,
    imports::BCRYPT_PREFIX,
    passwords::PASSWORD_BYTES_MAX,
    sign_in_secret::{SaltedValue, format_salt},
};

const COUNT_INTERVAL_MS: u64 = 60_000;

/// Checks that a signature of a person means that person.
///
/// # Errors
/// If a password that the server has seen opens their identity. Before the upgrade is finalised, nobody could change that.
pub fn check_identity_unexposed(reader: &Reader<'_>, user: &str) -> Result<(), ReadError> {
    if reader.feature_level()? < FOURTH || !reader.is_identity_exposed(user)? {
        return Ok(());
    }
    let message = format!(
        "a password that the server has seen opens the keys of {user}, who has to renew them under Settings > Account first"
    );
    Err(Refusal::new(ErrorCode::BadState, message).with_status(409).into())
}

impl Engine {
    /// Hashes a new password or sign-in secret, so that browsers do not have to send the password.
    pub fn hash_password(&self, text: String) -> BoxFuture<'_, Result<String, Refusal>> {
        Box::pin(async move {
            if let Some(secret) = SaltedValue::parse(&text) {
                self.check_feature(Feature { level: FOURTH, path: "sign-in secret" }).await?;
                return Ok(SaltedValue {
                    value: &self.passwords().hash(secret.value.to_owned()).await?,
                    ..secret
                }
                .encode());
            }
            let mut salt = [0; 16];
            self.entropy().fill(&mut salt);
            self.hash_seen_password(&text, &format_salt(&salt)).await
        })
    }

    async fn hash_seen_password(&self, password: &str, salt: &str) -> Result<String, Refusal> {
        let passwords = self.passwords();
        if password.len() > PASSWORD_BYTES_MAX || self.feature_level().await? < FOURTH {
            return passwords.hash(password.to_owned()).await;
        }
        Ok(SaltedValue {
            is_private: false,
            salt,
            value: &passwords.hash(passwords.derive(password, salt).await?).await?,
        }
        .encode())
    }

    /// Call this when the password itself has arrived and matched. It marks it as seen, moves the account over if a browser has named a
    /// salt, and replaces an imported hash. It fails if the mark cannot be written.
    pub fn note_password<'a>(
        &'a self,
        account: &'a Account,
        password: &'a str,
        salt: Option<&'a str>,
    ) -> BoxFuture<'a, Result<(), Refusal>> {
        Box::pin(async move {
            let (user, old) = (account.user.clone(), account.password_hash.clone().unwrap_or_default());
            let new = match (SaltedValue::parse(&old), salt) {
                (Some(stored), _) if stored.is_private => {
                    SaltedValue { is_private: false, ..stored }.encode()
                }
                (None, Some(salt)) => self.hash_seen_password(password, salt).await?,
                (None, None) if old.starts_with(BCRYPT_PREFIX) => {
                    self.passwords().hash(password.to_owned()).await?
                }
                _ => return Ok(()),
            };
            let replaced = self.decide(Aggregate::User(user.clone()), move |reader| {
                let is_unchanged =
                    reader.account(&user)?.and_then(|account| account.password_hash).as_ref() == Some(&old);
                let fact = Fact::Account(AccountFact::PasswordChanged { password_hash: Some(new.clone()) });
                Ok((Vec::from_iter(is_unchanged.then_some(fact)), ()))
            });
            replaced.await.or_else(|error| if account.is_password_seen() { Ok(()) } else { Err(error) })
        })
    }

    /// Returns the salt for a name, and whether a browser has to send the password itself. Names without a password get stable answers
    /// that are distributed like the true ones.
    pub fn password_method<'a>(
        &'a self,
        name: &'a str,
        account: Option<&'a Account>,
    ) -> BoxFuture<'a, Result<(String, bool), Refusal>> {
        Box::pin(async move {
            let (lot, share) = (
                self.signer().secrets().derive(&format!("password method of {name}")),
                self.sent_share().await?,
            );
            let hash = account.and_then(|account| account.password_hash.as_deref());
            Ok(match hash.and_then(SaltedValue::parse) {
                _ if account.is_some_and(|account| account.has_directory_password) => {
                    (format_salt(&*lot), true)
                }
                Some(stored) => (stored.salt.to_owned(), false),
                None => (
                    format_salt(&*lot),
                    hash.is_some() || f64::from(u16::from_be_bytes([lot[30], lot[31]])) < share * 65_536.0,
                ),
            })
        })
    }

    /// Takes as long as the derivation for an account of this name would.
    pub fn imitate_derivation<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<(), Refusal>> {
        Box::pin(async move {
            let (salt, is_sent) = self.password_method(name, None).await?;
            if is_sent { Ok(()) } else { self.passwords().derive("", &salt).await.map(drop) }
        })
    }

    async fn sent_share(&self) -> Result<f64, Refusal> {
        let (now, known) = (self.now_ms(), *self.passwords().sent_share.lock());
        if let Some((_, share)) = known.filter(|(at, _)| now.abs_diff(*at) < COUNT_INTERVAL_MS) {
            return Ok(share);
        }
        let (all, sent) = self.read(|reader| Ok(reader.count_passwords()?)).await?;
        let share = sent as f64 / all.max(1) as f64;
        *self.passwords().sent_share.lock() = Some((now, share));
        Ok(share)
    }
}
