//! Files of other servers. A file is fetched when a client first asks for it, and then served from a copy, also while its
//! server cannot be reached. Specification: Server-Server API, "Content Repository".

mod avatars;
mod eviction;
mod file;
mod source;
mod transfer;

use std::{
    collections::HashMap,
    sync::{Arc, Weak},
    time::Duration,
};

use alphorn_egress::Egress;
use alphorn_engine::budget::Subject;
use alphorn_http::{App, Client, federation::FederationError};
use alphorn_media::{BlobKey, MediaRepository, PutError};
use alphorn_model::{Aggregate, ErrorCode, Fact, Refusal, fact::MediaFact};
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio::time::timeout;

use crate::{response, store_upload};
use source::Source;

pub use avatars::copy_site_avatars;
pub(crate) use file::RemoteFile;

/// The number of downloads that run or wait, for one user and in total, and when to retry if there are more.
const PENDING_PER_USER_MAX: usize = 200;
const PENDING_MAX: usize = 4_000;
const BUSY_RETRY_MS: u64 = 3_000;

/// The number of downloads that run at the same time from one server. From servers that are not sites, also for one user
/// and in total.
const RUNNING_PER_SERVER_MAX: usize = 6;
const RUNNING_PER_USER_MAX: usize = 4;
const RUNNING_MAX: usize = 64;

/// The number of downloads that run at the same time for one user from one site.
const RUNNING_PER_USER_AND_SITE_MAX: usize = 2;

/// How long a download may take, from a site and from another server.
const SITE_TIME_MAX: Duration = Duration::from_secs(24 * 60 * 60);
const TIME_MAX: Duration = Duration::from_secs(10 * 60);

/// How long a client waits for a download. The download continues afterwards.
const CLIENT_WAIT: Duration = Duration::from_secs(90);

const BYTES_LIMIT: &str = "remote media bytes";

/// The limits for files of other servers.
#[derive(Debug, Clone, Copy)]
pub struct RemoteMediaLimits {
    /// The size of one file in bytes.
    pub file_bytes_max: u64,
    /// The size of all copies in bytes.
    pub cache_bytes_max: u64,
}

/// The outcome of a download; `None` while it runs.
type Outcome = watch::Receiver<Option<Result<(), Refusal>>>;

/// Fetches the files of other servers.
pub struct RemoteMedia {
    media: Arc<MediaRepository>,
    /// The client for the locations to which servers redirect.
    egress: Egress,
    limits: RemoteMediaLimits,
    /// The downloads that run or wait, by file, each with the user who asked first.
    pending: Mutex<HashMap<String, (String, Outcome)>>,
    /// The places for running downloads, by server and by user. The empty name has those of all users.
    places: Mutex<HashMap<String, Weak<Semaphore>>>,
    /// Held while space is made for a file and it is added.
    adding: tokio::sync::Mutex<()>,
}

impl RemoteMedia {
    /// Creates the service. `egress` fetches the files to which other servers redirect.
    #[must_use]
    pub fn new(media: Arc<MediaRepository>, egress: Egress, limits: RemoteMediaLimits) -> Self {
        let (pending, places, adding) = Default::default();
        Self { media, egress, limits, pending, places, adding }
    }

    /// Fetches a file for a client. `upload_wait` is how long the other server waits for a pending upload.
    pub(crate) async fn fetch_for(
        self: &Arc<Self>,
        app: &App,
        client: &Client,
        file: &RemoteFile,
        upload_wait: Duration,
    ) -> Result<(), Refusal> {
        let subject = Subject::User(client.user.to_string());
        app.limits().check_caller("remote media")?;
        app.limits().check_amount(BYTES_LIMIT, &subject, 0.0, 0.0).map_err(|error| error.0)?;
        let outcome = tokio::select! {
            outcome = timeout(CLIENT_WAIT, self.fetch(app, client.user.as_str(), file, upload_wait)) => outcome.ok(),
            () = app.shutdown().stopping() => None,
        };
        outcome.unwrap_or_else(|| {
            Err(Refusal::new(ErrorCode::NotYetUploaded, "the file is still being fetched"))
        })
    }

    /// Starts the download of a file unless it is pending, and waits for it.
    async fn fetch(
        self: &Arc<Self>,
        app: &App,
        user: &str,
        file: &RemoteFile,
        upload_wait: Duration,
    ) -> Result<(), Refusal> {
        let mut outcome = self.start(app, user, file, upload_wait)?;
        let outcome = outcome.wait_for(Option::is_some).await.ok().and_then(|outcome| outcome.clone());
        outcome.unwrap_or_else(|| Err(Refusal::internal()))
    }

    fn start(
        self: &Arc<Self>,
        app: &App,
        user: &str,
        file: &RemoteFile,
        upload_wait: Duration,
    ) -> Result<Outcome, Refusal> {
        let mut pending = self.pending.lock();
        // A task that has ended has dropped its sender.
        pending.retain(|_, (_, outcome)| outcome.has_changed().is_ok() && outcome.borrow().is_none());
        if let Some((_, outcome)) = pending.get(&file.name()) {
            return Ok(outcome.clone());
        }
        let of_user = pending.values().filter(|(other, _)| other == user).count();
        // A user without downloads gets a place even if others have taken all.
        if of_user >= PENDING_PER_USER_MAX || of_user > 0 && pending.len() >= PENDING_MAX {
            let refusal = Refusal::new(ErrorCode::LimitExceeded, "too many files are being fetched");
            return Err(refusal.with("retry_after_ms", BUSY_RETRY_MS));
        }
        let (sender, outcome) = watch::channel(None);
        pending.insert(file.name(), (user.to_owned(), outcome.clone()));
        let (this, app, user, file) = (Arc::clone(self), app.clone(), user.to_owned(), file.clone());
        tokio::spawn(async move {
            sender.send_replace(Some(Box::pin(this.run(&app, user, &file, upload_wait)).await));
        });
        Ok(outcome)
    }

    /// Downloads a file when it is its turn. Other servers cannot use up the places of sites.
    async fn run(
        &self,
        app: &App,
        user: String,
        file: &RemoteFile,
        upload_wait: Duration,
    ) -> Result<(), Refusal> {
        let federation = app.federation().ok_or_else(|| Refusal::internal())?;
        let is_site = federation.site(&file.server).is_some();
        let download = async {
            let _of_user = if is_site {
                self.take_place(&format!("{user} {}", file.server), RUNNING_PER_USER_AND_SITE_MAX).await
            } else {
                self.take_place(&user, RUNNING_PER_USER_MAX).await
            };
            let _of_server = self.take_place(file.server.as_str(), RUNNING_PER_SERVER_MAX).await;
            let _of_all = if is_site { None } else { self.take_place("", RUNNING_MAX).await };
            app.engine().write_budget().check_disk_space()?;
            let source = Source::open(federation, &self.egress, file, upload_wait).await?;
            self.store(app, &Subject::User(user.clone()), file, source).await
        };
        let timed_out =
            |_| FederationError::Unreachable(file.server.clone(), "timed out".to_owned()).into_refusal();
        let (key, fact, size_bytes) =
            timeout(if is_site { SITE_TIME_MAX } else { TIME_MAX }, download).await.map_err(timed_out)??;
        let _adding = self.adding.lock().await;
        eviction::make_space(app, &self.media, self.limits.cache_bytes_max.saturating_sub(size_bytes)).await;
        let used = app.engine().read(|reader| Ok(reader.remote_media_bytes()?)).await?;
        // Many small copies can take several attempts to delete. Until then, the quota is exceeded by at most an eighth.
        if (used + size_bytes).saturating_sub(self.limits.cache_bytes_max) > self.limits.cache_bytes_max / 8 {
            eviction::delete_content(&self.media, Some(key.to_string())).await;
            let refusal = Refusal::new(ErrorCode::LimitExceeded, "there is no space for the file yet");
            return Err(refusal.with("retry_after_ms", BUSY_RETRY_MS));
        }
        self.add(app, file.name(), &key, fact).await
    }

    async fn take_place(&self, name: &str, places_max: usize) -> Option<OwnedSemaphorePermit> {
        let semaphore = {
            let mut places = self.places.lock();
            places.retain(|_, semaphore| semaphore.strong_count() > 0);
            let known = places.get(name).and_then(Weak::upgrade);
            let semaphore = known.unwrap_or_else(|| Arc::new(Semaphore::new(places_max)));
            places.insert(name.to_owned(), Arc::downgrade(&semaphore));
            semaphore
        };
        semaphore.acquire_owned().await.ok()
    }

    /// Writes a file to the storage, and charges the user for every byte that arrives.
    async fn store(
        &self,
        app: &App,
        user: &Subject,
        file: &RemoteFile,
        source: Source,
    ) -> Result<(BlobKey, MediaFact, u64), Refusal> {
        let bytes_max = self.limits.file_bytes_max.min(self.limits.cache_bytes_max);
        let too_large = || {
            Refusal::new(ErrorCode::TooLarge, format!("the file exceeds {bytes_max} bytes")).with_status(502)
        };
        if source.size_bytes_min > bytes_max {
            return Err(too_large());
        }
        let (key, headers) = (BlobKey::from_random(store_upload::random(app)), source.headers.clone());
        let charge = |piece: &bytes::Bytes| {
            let amount = store_upload::amount(piece.len() as u64);
            // The budget is overdrawn if necessary, which delays the next download.
            let _never_refused = app.limits().check_amount(BYTES_LIMIT, user, amount, f64::MIN);
        };
        let content = futures_util::TryStreamExt::inspect_ok(source.into_stream(), charge);
        let stored =
            self.media.storage().put(&key, content, bytes_max).await.map_err(|error| match error {
                PutError::TooLarge { .. } => too_large(),
                PutError::Body(error) => error.into_refusal(),
                PutError::Storage(error) => response::storage_refusal(error),
            })?;
        let fact = MediaFact::Cached {
            server: file.server.clone(),
            content_type: headers.content_type,
            file_name: headers.file_name,
            size_bytes: stored.size_bytes,
            sha256: stored.sha256.to_hex(),
            object: key.to_string(),
        };
        Ok((key, fact, stored.size_bytes))
    }

    /// Makes a stored file accessible, unless another node has fetched it in the meantime.
    async fn add(&self, app: &App, name: String, key: &BlobKey, fact: MediaFact) -> Result<(), Refusal> {
        let own = key.to_string();
        let unused = app.engine().decide(Aggregate::Media(name.clone()), move |reader| {
            Ok(match reader.media_row_even_if_hidden(&name)? {
                Some(copy) if copy.quarantined || !copy.deleted => (Vec::new(), Some(own.clone())),
                // A hold may protect the deleted copy, so it is used again instead of being replaced.
                Some(copy) => (vec![Fact::Media(cached_again(copy)?)], Some(own.clone())),
                None => (vec![Fact::Media(fact.clone())], None),
            })
        });
        // After an error, garbage collection deletes the file if necessary.
        eviction::delete_content(&self.media, unused.await?).await;
        Ok(())
    }
}

/// Returns the fact that makes a deleted copy accessible again.
fn cached_again(copy: alphorn_store::MediaRow) -> Result<MediaFact, Refusal> {
    Ok(MediaFact::Cached {
        server: copy.user.as_str().try_into().map_err(|error| Refusal::caused_by(&error))?,
        content_type: copy.content_type.unwrap_or_default(),
        file_name: copy.file_name,
        size_bytes: copy.size_bytes.unwrap_or(0),
        sha256: copy.sha256.unwrap_or_default(),
        object: copy.object.ok_or_else(|| Refusal::internal())?,
    })
}
