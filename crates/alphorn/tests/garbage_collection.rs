//! Garbage collection deletes old media files without a record in the log, and no others.

#![expect(clippy::unwrap_used, reason = "a test whose setup fails must stop")]

use std::sync::Arc;

use alphorn_client_media::{GarbageReport, collect_garbage_in_shard};
use alphorn_engine::budget::WriteBudget;
use alphorn_engine::{Dependencies, Engine, Notifier, PasswordCost};
use alphorn_log::{EmbeddedLog, Log, LogError, Outcome};
use alphorn_media::{BlobKey, ContentInfo, MediaConfig, MediaRepository, storage::Storage};
use alphorn_model::{Aggregate, Clock, DAY_MS, Fact, SystemClock, SystemEntropy, UserId, fact::MediaFact};
use alphorn_store::Store;

/// A clock that is ahead by a number of days.
struct ClockAhead(u64);

impl Clock for ClockAhead {
    fn now_ms(&self) -> u64 {
        SystemClock.now_ms() + self.0 * DAY_MS
    }
}

/// The log of a node that is cut off.
struct CutOffLog;

impl Log for CutOffLog {
    fn append(&self, _: Arc<alphorn_model::Record>) -> futures_util::future::BoxFuture<'static, Outcome> {
        Box::pin(std::future::ready(Outcome::NotCommitted(LogError::NoQuorum)))
    }

    fn is_behind(&self) -> bool {
        true
    }
}

fn open(folder: &std::path::Path, clock: Arc<dyn Clock>, other_log: Option<Arc<dyn Log>>) -> Engine {
    let notifier = Arc::new(Notifier::default());
    alphorn_store::register_table_sets(&[]);
    let (store, writer) = Store::open(&folder.join("db"), false, Arc::<Notifier>::clone(&notifier)).unwrap();
    let (log, _writer) = EmbeddedLog::start(writer).unwrap();
    let name = alphorn_model::ServerName::parse("here.test").unwrap();
    Engine::new(Dependencies {
        store,
        log: other_log.unwrap_or(Arc::new(log)),
        signer: Arc::new(alphorn_domain::Signer::from_seed(name, "1", &[7; 32]).unwrap()),
        clock,
        entropy: Arc::new(SystemEntropy),
        notifier,
        node: 1,
        password_cost: PasswordCost { memory_kib: 8, iterations: 1, parallelism: 1 },
        write_budget: WriteBudget::default(),
    })
}

async fn put(media: &MediaRepository, key: &BlobKey) -> ContentInfo {
    let body = axum::body::Body::from("bytes").into_data_stream();
    media.put(key, body).await.unwrap()
}

async fn exists(media: &MediaRepository, key: &BlobKey) -> bool {
    media.read(key, None).await.is_ok()
}

fn uploaded(key: &BlobKey, stored: &ContentInfo) -> Fact {
    Fact::Media(MediaFact::Uploaded {
        user: UserId::parse("@alice:here.test").unwrap(),
        content_type: "text/plain".to_owned(),
        file_name: None,
        size_bytes: stored.size_bytes,
        sha256: stored.sha256.to_hex(),
        object: key.to_string(),
    })
}

#[tokio::test]
async fn only_old_files_without_a_record_are_deleted() {
    let folder = tempfile::tempdir().unwrap();
    let storage = Storage::open_local(&folder.path().join("media")).unwrap();
    let media = MediaRepository::new(storage, MediaConfig::default());
    let key = |last: u8| {
        let mut bytes = [0x5a; 16];
        bytes[15] = last;
        BlobKey::from_random(bytes)
    };
    let (used, orphan, removed) = (key(1), key(2), key(3));
    let other_shard = BlobKey::from_random([0x5b; 16]);
    let today = open(folder.path(), Arc::new(ClockAhead(0)), None);
    for (id, key) in [("used", &used), ("removed", &removed)] {
        let stored = put(&media, key).await;
        today.append_facts(Aggregate::Media(id.to_owned()), vec![uploaded(key, &stored)]).await.unwrap();
    }
    today
        .append_facts(Aggregate::Media("removed".to_owned()), vec![Fact::Media(MediaFact::Removed {})])
        .await
        .unwrap();
    put(&media, &orphan).await;
    put(&media, &other_shard).await;

    // An upload may be stored but not recorded in the log yet.
    let report = collect_garbage_in_shard(&today, &media, 0x5a).await.unwrap();
    assert_eq!(report, GarbageReport { examined: 3, deleted: 0 });

    drop(today);
    let cut_off = open(folder.path(), Arc::new(ClockAhead(2)), Some(Arc::new(CutOffLog)));
    assert_eq!(collect_garbage_in_shard(&cut_off, &media, 0x5a).await.unwrap().deleted, 0);

    drop(cut_off);
    let later = open(folder.path(), Arc::new(ClockAhead(2)), None);
    let report = collect_garbage_in_shard(&later, &media, 0x5a).await.unwrap();
    assert_eq!(report, GarbageReport { examined: 3, deleted: 2 });
    assert!(exists(&media, &used).await);
    assert!(!exists(&media, &orphan).await && !exists(&media, &removed).await);
    assert!(exists(&media, &other_shard).await, "it belongs to another shard");
    assert_eq!(
        collect_garbage_in_shard(&later, &media, 0x5a).await.unwrap(),
        GarbageReport { examined: 1, deleted: 0 }
    );
}
