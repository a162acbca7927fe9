//! Password hashes: Argon2id in PHC format, computed on threads that may block, a few at a time.

use std::{
    sync::{Arc, Weak},
    time::Duration,
};

use alphorn_domain::Signer;
use alphorn_model::{
    Entropy, Refusal,
    text::{decompose, normalize_password},
};
use argon2::{
    Algorithm, Argon2, Block, Params, PasswordHash, PasswordHasher as _, Version,
    password_hash::{self, phc::Output},
};
use tokio::{sync::Semaphore, time::Instant};

use crate::{
    BcryptHash,
    budget::Subject,
    fair_queue::{FairQueue, Turn},
    overload::OverloadDetector,
    sign_in_secret::{SaltedValue, derive},
};

/// The cost of hashing a password.
#[derive(Debug, Clone, Copy)]
pub struct PasswordCost {
    /// Memory in KiB.
    pub memory_kib: u32,
    /// Passes over the memory.
    pub iterations: u32,
    /// Lanes.
    pub parallelism: u32,
}

impl Default for PasswordCost {
    /// The first recommendation of OWASP's password storage cheat sheet.
    fn default() -> Self {
        Self { memory_kib: 19 * 1024, iterations: 2, parallelism: 1 }
    }
}

/// Longest password in bytes.
pub(crate) const PASSWORD_BYTES_MAX: usize = 1_024;

/// Hashes that are computed at the same time: each needs a core and much memory.
const PARALLEL_HASHES_MAX: usize = 2;

/// How long the memory of a verification is kept for the next one. Fresh memory adds half to the time of a hash.
const MEMORY_LIFETIME: Duration = Duration::from_secs(2);

/// The memory of verifications that have ended.
type SpareMemory = parking_lot::Mutex<Vec<Vec<Block>>>;

/// Hashes and verifies passwords.
pub struct Passwords {
    cost: PasswordCost,
    entropy: Arc<dyn Entropy>,
    /// Opens the pepper of imported hashes.
    signer: Arc<Signer>,
    hash_permits: Semaphore,
    spare_memory: parking_lot::Mutex<Weak<SpareMemory>>,
    verification_queue: FairQueue,
    overload: parking_lot::Mutex<OverloadDetector>,
    /// When the accounts were last counted, and the share of those whose password a browser has to send.
    pub(crate) sent_share: parking_lot::Mutex<Option<(u64, f64)>>,
}

impl Passwords {
    pub(crate) fn new(cost: PasswordCost, entropy: Arc<dyn Entropy>, signer: Arc<Signer>) -> Self {
        let hash_permits = Semaphore::new(PARALLEL_HASHES_MAX);
        Self {
            cost,
            entropy,
            signer,
            hash_permits,
            spare_memory: parking_lot::Mutex::default(),
            verification_queue: FairQueue::default(),
            overload: parking_lot::Mutex::default(),
            sent_share: parking_lot::Mutex::default(),
        }
    }

    /// Hashes a new password.
    ///
    /// # Errors
    /// `M_INVALID_PARAM` if the password is too long; an internal error if hashing fails.
    pub async fn hash(&self, password: String) -> Result<String, Refusal> {
        if password.len() > PASSWORD_BYTES_MAX {
            let message = format!("a password must not exceed {PASSWORD_BYTES_MAX} bytes");
            return Err(Refusal::invalid_param(message));
        }
        let mut salt = [0_u8; 16];
        self.entropy.fill(&mut salt);
        let cost = self.cost;
        self.compute(move || {
            let params = Params::new(cost.memory_kib, cost.iterations, cost.parallelism, None).ok()?;
            let hasher = Argon2::new(Algorithm::Argon2id, Version::V0x13, params);
            let password = normalize_password(&password);
            hasher.hash_password_with_salt(password.as_bytes(), &salt).ok().map(|hash| hash.to_string())
        })
        .await?
        .ok_or_else(|| {
            tracing::error!("could not hash a password: check the [passwords] settings");
            Refusal::internal()
        })
    }

    /// Returns true if a password matches a hash. Without a hash the same time is spent, so that the duration does not
    /// reveal whether an account exists.
    ///
    /// # Errors
    /// Only while the server is stopping.
    pub async fn verify(&self, password: String, hash: Option<String>) -> Result<bool, Refusal> {
        if password.len() > PASSWORD_BYTES_MAX {
            return Ok(false);
        }
        let secret = SaltedValue::parse(&password).map(|secret| secret.value.to_owned());
        let (password, hash) = match (hash.as_deref().and_then(SaltedValue::parse), secret) {
            (Some(stored), Some(secret)) => (secret, Some(stored.value.to_owned())),
            (Some(stored), None) => {
                (self.derive(&password, stored.salt).await?, Some(stored.value.to_owned()))
            }
            (None, _) => (password, hash),
        };
        let encodings = possible_encodings(&password);
        let Some(hash) = hash else {
            for encoding in encodings {
                self.hash(encoding).await?;
            }
            return Ok(false);
        };
        let signer = Arc::clone(&self.signer);
        let spare = self.keep_spare_memory();
        self.compute(move || {
            if let Some(imported) = BcryptHash::parse(&hash, signer.secrets()) {
                return imported.matches(&normalize_password(&password));
            }

            let mut memory = spare.lock().pop().unwrap_or_default();
            let is_correct =
                encodings.iter().any(|password| matches_hash(password, &hash, &mut memory) == Ok(true));
            spare.lock().push(memory);
            is_correct
        })
        .await
    }

    /// Returns the spare memory, and keeps it for [`MEMORY_LIFETIME`].
    fn keep_spare_memory(&self) -> Arc<SpareMemory> {
        let mut current = self.spare_memory.lock();
        let spare = current.upgrade().unwrap_or_default();
        *current = Arc::downgrade(&spare);

        let kept = Arc::clone(&spare);
        tokio::spawn(async move {
            tokio::time::sleep(MEMORY_LIFETIME).await;
            drop(kept);
        });
        spare
    }

    /// Waits for permission to verify a password. Networks share the capacity fairly.
    ///
    /// # Errors
    /// `M_LIMIT_EXCEEDED` if too many verifications for the same network are waiting.
    pub async fn wait_for_turn(&self, network: Subject) -> Result<Turn, Refusal> {
        let entered_at = Instant::now();
        let turn = self.verification_queue.wait_for_turn(network).await?;

        self.overload.lock().note_wait(entered_at.elapsed(), Instant::now());
        Ok(turn)
    }

    /// Returns true if verifications have recently waited for seconds.
    #[must_use]
    pub fn is_overloaded(&self) -> bool {
        self.overload.lock().is_overloaded(Instant::now())
    }

    pub(crate) async fn derive(&self, password: &str, salt: &str) -> Result<String, Refusal> {
        let (password, salt) = (password.to_owned(), salt.to_owned());
        self.compute(move || derive(&password, &salt)).await?.ok_or_else(|| Refusal::internal())
    }

    async fn compute<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Refusal> {
        let _permit = self.hash_permits.acquire().await.map_err(|error| Refusal::caused_by(&error))?;
        tokio::task::spawn_blocking(work).await.map_err(|error| Refusal::caused_by(&error))
    }
}

/// Verifies a password as the library does, but in the given memory.
fn matches_hash(password: &str, hash: &str, memory: &mut Vec<Block>) -> password_hash::Result<bool> {
    let hash = PasswordHash::new(hash)?;
    let Some((salt, expected)) = hash.salt.zip(hash.hash) else { return Ok(false) };

    let params = Params::try_from(&hash)?;
    let version = hash.version.map(Version::try_from).transpose()?.unwrap_or_default();
    if memory.len() < params.block_count() {
        *memory = vec![Block::default(); params.block_count()];
    }
    let hasher = Argon2::new(Algorithm::try_from(hash.algorithm.as_str())?, version, params);

    let mut computed = vec![0; expected.len()];
    hasher.hash_password_into_with_memory(password.as_bytes(), &salt, &mut computed, memory)?;
    // Outputs are compared in constant time.
    Ok(Output::new(&computed)? == expected)
}

/// The encodings in which a password may have been hashed: the normalised one, and those of earlier versions, which
/// hashed what the keyboard sent. Most passwords have only one.
fn possible_encodings(password: &str) -> Vec<String> {
    let mut encodings = vec![normalize_password(password).into_owned()];
    for encoding in [password.to_owned(), decompose(password)] {
        if !encodings.contains(&encoding) {
            encodings.push(encoding);
        }
    }
    encodings
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn used_memory_of_any_size_gives_the_result_of_the_library() {
        let mut memory = Vec::new();
        for memory_kib in [32, 64, 16] {
            let hasher = Argon2::from(Params::new(memory_kib, 2, 2, None).unwrap());
            let hash = hasher.hash_password_with_salt(b"right", &[7; 16]).unwrap().to_string();
            assert_eq!(
                ["wrong", "right"].map(|password| matches_hash(password, &hash, &mut memory)),
                [Ok(false), Ok(true)]
            );
        }
    }

    #[test]
    fn most_passwords_have_one_encoding() {
        assert_eq!(possible_encodings("correct horse"), ["correct horse"]);
        assert_eq!(possible_encodings("Zürich"), ["Zürich", "Zu\u{308}rich"]);
        assert_eq!(possible_encodings("Zu\u{308}rich"), ["Zürich", "Zu\u{308}rich"]);
    }
}
