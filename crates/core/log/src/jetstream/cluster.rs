//! Administration of a cluster's log: creating it, importing the records of a single server, and showing its state.

use std::{collections::HashMap, time::Duration};

use alphorn_model::{
    Aggregate, Digest, Fact, Record, RecordId, Seq, SystemEntropy, TimestampMs, fact::LogFact,
    record::RECORD_VERSION, release, secret,
};
use async_nats::jetstream::context::PublishErrorKind;
use async_nats::{Client, HeaderMap, header, jetstream, jetstream::stream::Info};
use bytes::Bytes;

use super::{
    ClusterError, Names, Settings, Standby,
    authentication::{self, Claim},
    connect,
    health::Health,
    retry::retry,
    silence, stream,
};

/// NATS needs minutes to notice a machine without power, although the leader hears from a running replica every second.
const OFFLINE_AFTER: Duration = Duration::from_secs(5);
/// How long to wait for a response of the broker.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a request is repeated while the broker elects a leader.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(30);

/// Metadata key: the encrypted signing key.
const SIGNING_KEY: &str = "alphorn-signing-key";

/// A connection for administrative commands.
pub struct Cluster {
    client: Client,
    names: Names,
    settings: Settings,
}

/// A server of the broker with a replica of the log.
#[derive(Debug, Clone)]
pub struct Replica {
    /// The name of the server.
    pub name: String,
    /// Whether it is the leader.
    pub is_leader: bool,
    /// Whether it has all records.
    pub is_current: bool,
    /// Whether it has stopped, or does not respond to the leader.
    pub is_offline: bool,
    /// The number of missing records.
    pub lag: u64,
}

/// The state of the log.
#[derive(Debug, Clone, Default)]
pub struct Description {
    /// The name of the Matrix server.
    pub server_name: String,
    /// The server's signing key, encrypted with the cluster's secret.
    pub sealed_key: Option<String>,
    /// The sequence number of the first record.
    pub first: Seq,
    /// The sequence number of the last record. It is one less than the first if there are no records.
    pub last: Seq,
    /// The size of all records in bytes.
    pub bytes: u64,
    /// The servers with a replica.
    pub replicas: Vec<Replica>,
    /// The replication state; `None` if this is not a standby site.
    pub standby: Option<Standby>,
    /// The stream that a standby site mirrors.
    pub source: Option<String>,
    /// Whether it was sealed because another site was promoted.
    pub is_sealed: bool,
    /// The epochs that promotions have started, each with its first record.
    pub epochs: Vec<(u32, Seq)>,
    /// The nodes that lack records which the log no longer has. Only the manager of the machines finds them.
    pub incomplete_nodes: Vec<u32>,
}

impl Cluster {
    /// Connects to the broker.
    ///
    /// # Errors
    /// When it cannot be reached, or has the wrong version or configuration.
    pub async fn connect(settings: Settings) -> Result<Self, ClusterError> {
        let client = connect::connect(&settings, &Health::new()).await?;
        match tokio::time::timeout(REQUEST_TIMEOUT, stream::wait_for_server(&client)).await {
            Ok(result) => result?,
            Err(_) => return Err(ClusterError::Unreachable(settings.connection.addresses.join(", "))),
        }
        Ok(Self { client, names: Names::new(&settings.cluster, &settings.site), settings })
    }

    /// The connection to the broker.
    #[must_use]
    pub const fn client(&self) -> &Client {
        &self.client
    }

    pub(super) const fn settings(&self) -> &Settings {
        &self.settings
    }

    /// The names of the cluster's streams and subjects.
    #[must_use]
    pub const fn names(&self) -> &Names {
        &self.names
    }

    /// Returns the state of the log; `None` if it does not exist yet.
    ///
    /// # Errors
    /// When the broker does not respond.
    pub async fn describe(&self) -> Result<Option<Description>, ClusterError> {
        let found = stream::find(&self.client, &self.names).await?;
        Ok(found.as_ref().map(describe))
    }

    /// Returns true if a new log can begin with a later record than the first.
    #[must_use]
    pub fn can_skip_records(&self) -> bool {
        self.client.try_server_info().is_some_and(|server| connect::keeps_first_sequence(&server))
    }

    /// Creates the log on `replicas` of the broker's servers, as if the records up to `skipped` had been trimmed.
    /// Nodes cannot use it before [`Cluster::open`].
    ///
    /// # Errors
    /// When it already exists, or the broker refuses.
    pub async fn create(&self, replicas: usize, sealed_key: &str, skipped: Seq) -> Result<(), ClusterError> {
        let metadata = HashMap::from([
            (stream::SERVER_NAME.to_owned(), self.settings.server_name.clone()),
            (SIGNING_KEY.to_owned(), sealed_key.to_owned()),
            (stream::IMPORTING.to_owned(), "1".to_owned()),
        ]);
        let mut config = stream::config(&self.names, replicas, metadata);
        config.first_sequence = (skipped > 0).then_some(skipped + 1);
        self.create_stream(config).await.map(drop)
    }

    /// Lets nodes use the log after all initial records were imported. `epochs` contains the first records of their
    /// epochs, and `digest` is that of all records. From here on, records must be authenticated.
    ///
    /// # Errors
    /// When the broker refuses.
    pub async fn open(
        &self,
        epochs: &[(u32, Seq)],
        digest: &Digest,
        now_ms: TimestampMs,
    ) -> Result<(), ClusterError> {
        self.authenticate(Some(digest), now_ms).await?;
        let info = stream::find(&self.client, &self.names).await?;
        let mut config = info.ok_or_else(|| ClusterError::NoLog(self.settings.cluster.clone()))?.config;
        config.metadata.remove(stream::IMPORTING);
        stream::write_epochs(&mut config.metadata, epochs);
        let context = jetstream::new(self.client.clone());
        let update = retry(ELECTION_TIMEOUT, || context.update_stream(&config)).await;
        update.map(drop).map_err(|error| ClusterError::Refused(error.to_string()))
    }

    /// Appends a record that requires all later records to be authenticated. `digest` is that of the log so far, if it
    /// is known. Nodes with older versions that cannot parse the record are fenced. Returns its sequence number.
    ///
    /// # Errors
    /// When the broker refuses, or the log does not exist.
    pub async fn authenticate(
        &self,
        digest: Option<&Digest>,
        now_ms: TimestampMs,
    ) -> Result<Seq, ClusterError> {
        let info = stream::find(&self.client, &self.names).await?;
        let info = info.ok_or_else(|| ClusterError::NoLog(self.settings.cluster.clone()))?;
        let last = info.state.last_sequence;
        let mut facts = vec![Fact::Log(LogFact::AuthenticationBegan {})];
        if last == 0 {
            // No older program has to read a new log.
            facts.push(Fact::Log(LogFact::FeatureLevelRaised { level: release::highest_level() }));
        }
        let record = Record {
            v: RECORD_VERSION,
            id: RecordId(format!("authentic{}", secret::alphanumeric(&SystemEntropy, 16))),
            aggregate: Aggregate::Server,
            prev: None,
            node: self.settings.node,
            time: now_ms,
            facts,
        };
        self.append(&record, last, digest).await
    }

    /// Appends a record after `last`. `digest` is that of the log up to there, if it is known.
    pub(super) async fn append(
        &self,
        record: &Record,
        last: Seq,
        digest: Option<&Digest>,
    ) -> Result<Seq, ClusterError> {
        let failed = |error: &dyn std::fmt::Display| ClusterError::Refused(error.to_string());
        let body = serde_json::to_vec(record).map_err(|error| failed(&error))?;
        let mut headers = HeaderMap::new();
        headers.insert(header::NATS_EXPECTED_STREAM, self.names.stream());
        headers.insert(header::NATS_EXPECTED_LAST_SEQUENCE, last.to_string());
        headers.insert(header::NATS_MESSAGE_ID, record.id.0.as_str());
        headers.insert(
            authentication::HEADER,
            Claim::new(last, digest).header_value(&self.settings.keys, &body),
        );
        let subject = self.names.aggregate_subject(&record.aggregate);
        let context = jetstream::new(self.client.clone());
        // Not all servers know the leader of a new stream at once. No other error is retried.
        let publish = || async {
            let sent = context.publish_with_headers(subject.clone(), headers.clone(), body.clone().into());
            match async { sent.await?.await }.await {
                Err(error) if error.kind() == PublishErrorKind::StreamNotFound => Err(error),
                result => Ok(result),
            }
        };
        let stored = retry(REQUEST_TIMEOUT, publish).await.flatten().map_err(|error| failed(&error))?;
        Ok(stored.sequence)
    }

    /// Imports records of a single server. They must keep their sequence numbers.
    ///
    /// # Errors
    /// When the broker refuses, or another process writes to the log.
    pub async fn import(&self, records: &[(Seq, Record, Bytes)]) -> Result<(), ClusterError> {
        let context = jetstream::new(self.client.clone());
        let mut sent = Vec::with_capacity(records.len());
        // All records are sent first, and then all responses are awaited.
        for (seq, record, body) in records {
            let mut headers = HeaderMap::new();
            headers.insert(header::NATS_EXPECTED_STREAM, self.names.stream());
            // This also refuses a repetition. Message ids would do so too, but millions of them fill the broker's memory.
            headers.insert(header::NATS_EXPECTED_LAST_SEQUENCE, (seq - 1).to_string());
            let subject = self.names.aggregate_subject(&record.aggregate);
            let ack = context.publish_with_headers(subject, headers, body.clone()).await;
            sent.push((*seq, ack.map_err(|error| ClusterError::Refused(error.to_string()))?));
        }
        for (seq, ack) in sent {
            let stored =
                ack.await.map_err(|error| ClusterError::Refused(format!("record {seq}: {error}")))?;
            if stored.sequence != seq {
                return Err(ClusterError::Refused(format!(
                    "record {seq} was stored as record {}",
                    stored.sequence
                )));
            }
        }
        Ok(())
    }
}

pub(super) fn describe(info: &Info) -> Description {
    let metadata = &info.config.metadata;
    let mut replicas = Vec::new();
    if let Some(cluster) = &info.cluster {
        let leader = cluster.leader.clone().unwrap_or_default();
        if !leader.is_empty() {
            replicas.push(Replica {
                name: leader,
                is_leader: true,
                is_current: true,
                is_offline: false,
                lag: 0,
            });
        }
        replicas.extend(cluster.replicas.iter().map(|peer| Replica {
            name: peer.name.clone(),
            is_leader: false,
            is_current: peer.current,
            is_offline: peer.offline || silence(peer) > OFFLINE_AFTER,
            lag: peer.lag.unwrap_or(0),
        }));
    }
    Description {
        server_name: metadata.get(stream::SERVER_NAME).cloned().unwrap_or_default(),
        sealed_key: metadata.get(SIGNING_KEY).cloned(),
        first: info.state.first_sequence,
        last: info.state.last_sequence,
        bytes: info.state.bytes,
        replicas,
        standby: stream::standby(info),
        source: info.config.mirror.as_ref().map(|mirror| mirror.name.clone()),
        is_sealed: info.config.sealed,
        epochs: stream::epochs(metadata),
        incomplete_nodes: Vec::new(),
    }
}
