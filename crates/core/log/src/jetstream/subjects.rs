//! The names of a cluster's streams and subjects at the broker.

use alphorn_model::Aggregate;
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use sha2::{Digest as _, Sha256};

/// Length of an aggregate's hash in its subject, in bytes. In case of a collision, two aggregates share a precondition
/// at the broker, but the store still checks each of them separately.
const HASH_BYTES: usize = 16;

/// The names of streams and subjects.
#[derive(Debug, Clone)]
pub struct Names {
    /// The name of the cluster.
    cluster: String,
    /// The name of the cluster and the site, so that sites do not receive each other's messages.
    site_name: String,
}

impl Names {
    /// Creates the names for a site of a cluster; the name of the first site is empty. All characters other than ASCII
    /// letters, digits and `-` become `_`.
    #[must_use]
    pub fn new(cluster: &str, site: &str) -> Self {
        let replace_invalid = |c: char| if c.is_ascii_alphanumeric() || c == '-' { c } else { '_' };
        let cluster: String = cluster.chars().map(replace_invalid).collect();
        let site: String = site.chars().map(replace_invalid).collect();
        let site_name = if site.is_empty() { cluster.clone() } else { format!("{cluster}--{site}") };
        Self { cluster, site_name }
    }

    /// The name of the stream with the log.
    #[must_use]
    pub fn stream(&self) -> String {
        format!("ALPHORN_{}", self.site_name)
    }

    /// The names of the site of this cluster whose log is in `stream`.
    #[must_use]
    pub fn of_stream(&self, stream: &str) -> Option<Self> {
        Some(Self { cluster: self.cluster.clone(), site_name: stream.strip_prefix("ALPHORN_")?.to_owned() })
    }

    /// The name of the site, which is empty for the first one.
    #[must_use]
    pub fn site(&self) -> &str {
        self.site_name
            .strip_prefix(&self.cluster)
            .and_then(|rest| rest.strip_prefix("--"))
            .unwrap_or_default()
    }

    /// A wildcard for all subjects of the log.
    #[must_use]
    pub fn log(&self) -> String {
        format!("{}.>", self.subject("log"))
    }

    /// A wildcard for the subjects on which the broker republishes stored records.
    #[must_use]
    pub fn tail(&self) -> String {
        format!("{}.>", self.subject("tail"))
    }

    /// A subject of this site for messages that are not stored on the log.
    #[must_use]
    pub fn subject(&self, word: &str) -> String {
        format!("alphorn.{}.{word}", self.site_name)
    }

    /// A subject that all connected sites of the cluster share.
    #[must_use]
    pub fn shared_subject(&self, word: &str) -> String {
        format!("alphorn.{}.{word}", self.cluster)
    }

    /// The name of the object store for uploaded files.
    #[must_use]
    pub fn media_bucket(&self) -> String {
        format!("{}_media", self.stream())
    }

    /// The name of the stream behind that object store.
    #[must_use]
    pub fn media_stream(&self) -> String {
        format!("OBJ_{}", self.media_bucket())
    }

    /// The subject of an aggregate's records. It contains a hash, because subjects allow fewer characters than Matrix
    /// identifiers.
    #[must_use]
    pub fn aggregate_subject(&self, aggregate: &Aggregate) -> String {
        let hash = Sha256::digest(aggregate.key());
        let hash = URL_SAFE_NO_PAD.encode(hash.get(..HASH_BYTES).unwrap_or_default());
        format!("{}.{}.{hash}", self.subject("log"), aggregate.kind())
    }
}
