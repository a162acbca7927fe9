//! Tests that run on every storage backend.

use futures_util::{future::BoxFuture, stream};
use proptest::prelude::*;
use tokio::io::AsyncReadExt as _;

use super::*;

type Never = std::convert::Infallible;

fn key(byte: u8) -> BlobKey {
    BlobKey::from_random([byte; 16])
}

fn body(pieces: &[&[u8]]) -> impl Stream<Item = Result<Bytes, Never>> + Send + use<> {
    let pieces: Vec<_> = pieces.iter().map(|piece| Ok(Bytes::copy_from_slice(piece))).collect();
    stream::iter(pieces)
}

struct Fixture {
    storage: Storage,
    folder: Option<tempfile::TempDir>,
}

fn backends() -> Vec<Fixture> {
    let folder = tempfile::tempdir().unwrap();
    let storage = Storage::open_local(folder.path()).unwrap();
    let Cluster { storage: cached, folder: cache, .. } = Cluster::new();
    vec![Fixture { storage, folder: Some(folder) }, Fixture { storage: cached, folder: Some(cache) }]
}

async fn read(storage: &Storage, key: &BlobKey, range: Option<Range<u64>>) -> Vec<u8> {
    let mut read = storage.read(key, range).await.unwrap();
    let mut bytes = Vec::new();
    while let Some(piece) = read.stream.next().await {
        bytes.extend_from_slice(&piece.unwrap());
    }
    bytes
}

#[tokio::test]
async fn stored_content_can_be_read_with_its_hash() {
    for Fixture { storage, folder } in backends() {
        let stored = storage.put(&key(0xab), body(&[b"he", b"", b"llo"]), 5).await.unwrap();
        assert_eq!(stored.size_bytes, 5);
        assert_eq!(
            stored.sha256.to_hex(),
            "2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824"
        );
        assert_eq!(read(&storage, &key(0xab), None).await, b"hello");
        assert_eq!(storage.measure(&key(0xab)).await.unwrap(), stored);
        if let Some(folder) = folder {
            assert!(folder.path().join("ab/ab").join(key(0xab).as_str()).is_file());
        }
    }
}

#[tokio::test]
async fn empty_content_can_be_stored() {
    for Fixture { storage, .. } in backends() {
        assert_eq!(storage.put(&key(1), body(&[]), 0).await.unwrap().size_bytes, 0);
        assert_eq!(read(&storage, &key(1), None).await, b"");
    }
}

#[tokio::test]
async fn content_that_is_too_large_is_not_stored() {
    for Fixture { storage, folder } in backends() {
        let refused = storage.put(&key(2), body(&[b"12345", b"6"]), 5).await;
        assert!(matches!(refused, Err(PutError::TooLarge { size_bytes_max: 5 })), "{refused:?}");
        assert!(matches!(storage.read(&key(2), None).await, Err(StorageError::NotFound)));
        if let Some(folder) = folder {
            assert_eq!(std::fs::read_dir(folder.path().join("incoming")).unwrap().count(), 0);
        }
    }
}

#[tokio::test]
async fn endless_content_is_not_read_beyond_the_limit() {
    for Fixture { storage, .. } in backends() {
        let mut pieces = 0_u32;
        let endless = stream::repeat_with(|| {
            pieces += 1;
            Ok::<_, Never>(Bytes::from_static(&[0; 1000]))
        });
        let refused = storage.put(&key(3), endless, 10_500).await;
        assert!(matches!(refused, Err(PutError::TooLarge { .. })));
        assert_eq!(pieces, 11);
    }
}

#[tokio::test]
async fn interrupted_uploads_are_not_stored() {
    for Fixture { storage, folder } in backends() {
        let broken = stream::iter([Ok(Bytes::from_static(b"abc")), Err("gone")]);
        assert!(matches!(storage.put(&key(4), broken, 100).await, Err(PutError::Body("gone"))));
        assert!(matches!(storage.read(&key(4), None).await, Err(StorageError::NotFound)));
        if let Some(folder) = folder {
            assert_eq!(std::fs::read_dir(folder.path().join("incoming")).unwrap().count(), 0);
        }
    }
}

#[tokio::test]
async fn invalid_ranges_are_refused() {
    for Fixture { storage, .. } in backends() {
        storage.put(&key(5), body(&[b"hello"]), 100).await.unwrap();
        #[expect(clippy::reversed_empty_ranges, reason = "an invalid range")]
        for range in [0..6, 6..7, 3..2, 0..u64::MAX] {
            let refused = storage.read(&key(5), Some(range.clone())).await.err();
            assert!(
                matches!(refused, Some(StorageError::OutOfRange { size_bytes: 5 })),
                "{range:?} {refused:?}"
            );
        }
        assert_eq!(read(&storage, &key(5), Some(5..5)).await, b"");
    }
}

#[tokio::test]
async fn deleting_twice_is_not_an_error() {
    for Fixture { storage, .. } in backends() {
        storage.put(&key(6), body(&[b"x"]), 100).await.unwrap();
        storage.delete(&key(6)).await.unwrap();
        storage.delete(&key(6)).await.unwrap();
        assert!(matches!(storage.read(&key(6), None).await, Err(StorageError::NotFound)));
    }
}

#[tokio::test]
async fn concurrent_uploads_are_independent() {
    for Fixture { storage, .. } in backends() {
        let puts = (0..32_u8).map(|n| {
            let storage = storage.clone();
            async move { storage.put(&key(n), body(&[&[n; 100], &[n; 100]]), 1000).await }
        });
        for result in futures_util::future::join_all(puts).await {
            assert_eq!(result.unwrap().size_bytes, 200);
        }
        for n in 0..32 {
            assert_eq!(read(&storage, &key(n), None).await, vec![n; 200]);
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]
    #[test]
    fn any_range_of_any_content_can_be_read(
        pieces in prop::collection::vec(prop::collection::vec(any::<u8>(), 0..3000), 0..6),
        cut in any::<(prop::sample::Index, prop::sample::Index)>(),
    ) {
        let whole = pieces.concat();
        let (a, b) = (cut.0.index(whole.len() + 1), cut.1.index(whole.len() + 1));
        let (start, end) = (a.min(b), a.max(b));
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async {
            for Fixture { storage, .. } in backends() {
                let slices: Vec<_> = pieces.iter().map(Vec::as_slice).collect();
                let stored = storage.put(&key(9), body(&slices), u64::MAX).await.unwrap();
                assert_eq!(stored.sha256.0, <[u8; 32]>::from(Sha256::digest(&whole)));
                let range = start as u64..end as u64;
                assert_eq!(read(&storage, &key(9), Some(range)).await, &whole[start..end]);
            }
        });
    }
}

#[tokio::test]
async fn only_uploads_are_listed_by_shard() {
    let folder = tempfile::tempdir().unwrap();
    let storage = Storage::open_local(folder.path()).unwrap();
    let expected_key = key(0xab);
    storage.put(&expected_key, body(&[b"x"]), 10).await.unwrap();
    storage.put(&key(0xac), body(&[b"x"]), 10).await.unwrap();
    storage.put_at(&ObjectPath::thumbnail(&expected_key, "full"), body(&[b"x"]), 10).await.unwrap();
    let keys: Vec<_> = storage
        .list_blobs(0xab, 100)
        .await
        .unwrap()
        .into_iter()
        .map(|blob| (blob.key, blob.modified_ms > 0))
        .collect();
    assert_eq!(keys, [(expected_key, true)]);
    assert_eq!(storage.list_blobs(0x00, 100).await.unwrap(), []);
    assert_eq!(storage.list_blobs(0xab, 0).await.unwrap(), []);
}

#[derive(Debug, Default)]
struct Memory(Arc<Mutex<HashMap<String, Vec<u8>>>>);

impl SharedStore for Memory {
    fn put(&self, name: String, mut file: tokio::fs::File) -> BoxFuture<'static, Result<(), StorageError>> {
        let objects = Arc::clone(&self.0);
        Box::pin(async move {
            let mut content = Vec::new();
            file.read_to_end(&mut content).await?;
            objects.lock().insert(name, content);
            Ok(())
        })
    }

    fn get(&self, name: String) -> BoxFuture<'static, Result<SharedStoreReader, StorageError>> {
        let found = self.0.lock().get(&name).cloned().ok_or(StorageError::NotFound);
        Box::pin(async { Ok(Box::new(io::Cursor::new(found?)) as SharedStoreReader) })
    }

    fn delete(&self, name: String) -> BoxFuture<'static, Result<(), StorageError>> {
        self.0.lock().remove(&name);
        Box::pin(async { Ok(()) })
    }
}

const CONTENT: &[u8] = b"Give 10 mg";

/// A node of a cluster in which every upload has the same content.
struct Cluster {
    storage: Storage,
    shared: Arc<Memory>,
    folder: tempfile::TempDir,
}

impl Cluster {
    fn new() -> Self {
        let (folder, shared) = (tempfile::tempdir().unwrap(), Arc::new(Memory::default()));
        let hashes: MediaHashes =
            Arc::new(|_| Box::pin(async { Ok(Some(hex::encode(Sha256::digest(CONTENT)))) }));
        Self { storage: Storage::open(folder.path(), Some(shared.clone()), hashes).unwrap(), shared, folder }
    }

    async fn with_files(count: u8) -> Self {
        let cluster = Self::new();
        for number in 0..count {
            cluster.storage.put(&key(number), body(&[CONTENT]), 100).await.unwrap();
        }
        cluster
    }

    fn copy(&self, number: u8) -> std::path::PathBuf {
        self.folder.path().join(name(number))
    }
}

fn name(number: u8) -> String {
    ObjectPath::original(&key(number)).0
}

#[tokio::test]
async fn the_cache_keeps_its_limit_but_never_drops_the_only_copy() {
    let cluster = Cluster::with_files(20).await;
    cluster.shared.0.lock().remove(&name(0));

    cluster.storage.trim_cache(50).await.unwrap();

    assert!(cluster.copy(0).exists());
    assert!((0..20).filter(|number| cluster.copy(*number).exists()).count() <= 5);
    for number in 0..20 {
        assert_eq!(read(&cluster.storage, &key(number), None).await, CONTENT);
    }
}

#[tokio::test]
async fn a_damaged_copy_is_replaced_by_a_good_one() {
    let cluster = Cluster::with_files(3).await;
    for number in [0, 2] {
        std::fs::write(cluster.copy(number), b"Give 90 mg").unwrap();
    }
    for number in [1, 2] {
        cluster.shared.0.lock().insert(name(number), b"Give 90 mg".to_vec());
    }

    for number in 0..3 {
        cluster.storage.verify(&key(number), true).await.unwrap();
    }

    assert_eq!(std::fs::read(cluster.copy(0)).unwrap(), CONTENT);
    assert_eq!(cluster.shared.0.lock()[&name(1)], CONTENT);
    assert_eq!(cluster.storage.lost(), [key(2)]);
}

#[tokio::test]
async fn a_move_deletes_only_what_the_new_store_has_intact() {
    let (cluster, bucket) = (Cluster::with_files(2).await, Arc::new(Memory::default()));
    cluster.storage.set_buckets(Buckets { current: Some(bucket.clone()), former: Vec::new() });
    bucket.0.lock().insert(name(1), b"an interrupted attempt".to_vec());

    for number in 0..2 {
        std::fs::remove_file(cluster.copy(number)).unwrap();
        assert!(cluster.storage.move_home(&key(number)).await.unwrap());
        assert!(!cluster.storage.move_home(&key(number)).await.unwrap());
        assert_eq!(bucket.0.lock()[&name(number)], CONTENT);
    }
    assert!(cluster.shared.0.lock().is_empty());
}
