//! Standby sites: mirroring the log, promotion, and records that were lost in a failover.

pub(super) mod losses;
mod mirror;
mod sealing;

use std::{fmt, time::Duration};

use alphorn_model::{
    Aggregate, Fact, Record, RecordId, Seq, TimestampMs, fact::LogFact, record::RECORD_VERSION,
};
use async_nats::{
    Client, jetstream,
    jetstream::stream::{Config, Info, Source},
};
use bytes::Bytes;
use tokio::time::Instant;

use self::sealing::seal;
pub(super) use self::sealing::seal_previous_log;
use super::{
    Cluster, ClusterError, Names,
    authentication::Claim,
    retry::{POLL_INTERVAL, retry},
    stream::{self, PREVIOUS, PROMOTING, epochs, write_epochs},
};

/// Metadata key of a stream that is being promoted: some records of the previous log may not have been replicated.
const RECORDS_LOST: &str = "alphorn-records-lost";

/// How long to wait for a response of the other site's broker.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a planned promotion waits until all records are replicated.
const MIRROR_TIMEOUT: Duration = Duration::from_secs(120);

/// How long a check waits for the mirrors. It is shorter than `MIRROR_TIMEOUT`, whose errors say that a log was sealed.
const CHECK_TIMEOUT: Duration = Duration::from_secs(20);

/// How long a failed request is repeated. Streams refuse requests while they elect a leader, and just after a change.
const RETRY_TIMEOUT: Duration = Duration::from_secs(15);

/// After this time, a mirror that reports no lag has everything. It never receives messages that were deleted first.
const MIRROR_SETTLE_TIME: Duration = Duration::from_secs(3);

/// A stream of another site, which is reached through the connection between the brokers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct RemoteStream {
    pub(super) stream: String,
    pub(super) domain: String,
}

impl RemoteStream {
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (stream, domain) = text.split_once('@')?;
        Some(Self { stream: stream.to_owned(), domain: domain.to_owned() })
    }

    pub(super) fn from_mirror(mirror: &Source) -> Option<Self> {
        let prefix = mirror.external.as_ref()?.api_prefix.as_str();
        let domain = prefix.strip_prefix("$JS.")?.strip_suffix(".API")?;
        Some(Self { stream: mirror.name.clone(), domain: domain.to_owned() })
    }

    fn context(&self, client: &Client) -> jetstream::Context {
        jetstream::with_domain(client.clone(), &self.domain)
    }

    pub(super) async fn info(&self, client: &Client) -> Result<Info, String> {
        let found =
            tokio::time::timeout(RESPONSE_TIMEOUT, self.context(client).get_stream(&self.stream)).await;
        let found =
            found.map_err(|_| "it does not respond".to_owned())?.map_err(|error| error.to_string())?;
        Ok(found.cached_info().clone())
    }
}

impl fmt::Display for RemoteStream {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}", self.stream, self.domain)
    }
}

/// The result of a promotion.
#[derive(Debug, Clone)]
pub struct Promotion {
    /// The new epoch.
    pub epoch: u32,
    /// The last record of the previous log that was replicated to this site.
    pub last: Seq,
    /// The number of records that the other site was known to have, and this one does not. It is 0 after a planned
    /// promotion.
    pub known_missing: u64,
    /// The time since the last contact with the other site; `None` if it responds, or there was none since the broker
    /// started.
    pub last_contact: Option<Duration>,
    /// Whether the promotion was planned: the other site responded, its log was sealed, and all its records were
    /// replicated.
    pub planned: bool,
}

/// A record of the previous log that was not replicated to the promoted site.
#[derive(Debug)]
pub struct LostRecord {
    /// The sequence number on the previous log.
    pub seq: Seq,
    /// The record.
    pub record: Record,
    /// The serialised record.
    pub body: Bytes,
}

/// The range of records that were not replicated to the promoted site.
#[derive(Debug, Clone, Copy)]
pub struct LostRecords {
    /// The last record of the previous log that was replicated.
    pub replicated: Seq,
    /// The last record of the previous log.
    pub last: Seq,
}

fn cluster_error(reason: impl fmt::Display) -> ClusterError {
    ClusterError::Refused(reason.to_string())
}

/// Returns true if a mirror lacks records that the other site trimmed while the two were cut off.
pub(super) const fn has_gap(log: &Info) -> bool {
    log.state.messages > 0 && log.state.first_sequence + log.state.messages <= log.state.last_sequence
}

fn media_subjects(names: &Names) -> Vec<String> {
    let bucket = names.media_bucket();
    vec![format!("$O.{bucket}.C.>"), format!("$O.{bucket}.M.>")]
}

impl Cluster {
    /// Promotes this standby site. If the other site still responds, its log is sealed first, and all its records are
    /// replicated. If it does not respond, `other_is_gone` must confirm that it is not in use. An interrupted promotion
    /// can be repeated. `applied` is the last record in the store of a node of this site.
    ///
    /// # Errors
    /// When this is not a standby site, or it lacks trimmed records, or the other site does not respond and `other_is_gone`
    /// is false, or a broker refuses.
    pub async fn promote(
        &self,
        other_is_gone: bool,
        applied: Seq,
        now_ms: TimestampMs,
    ) -> Result<Promotion, ClusterError> {
        let info = self.own_log().await?;
        let Some(source) = &info.config.mirror else {
            return match info.config.metadata.contains_key(PROMOTING) {
                true => self.finish_promotion(now_ms, None).await,
                false => Err(cluster_error("this site is already active")),
            };
        };
        let previous = RemoteStream::from_mirror(source)
            .ok_or_else(|| cluster_error("the configuration of this site's mirror is invalid"))?;
        Box::pin(self.check_complete(&info, (!other_is_gone).then_some(&previous), applied)).await?;
        let patience = if other_is_gone { Duration::ZERO } else { RESPONSE_TIMEOUT };
        let sealed = retry(patience, || seal(self.client(), &previous)).await;
        let planned = match sealed {
            Ok(_) => true,
            Err(_) if other_is_gone => false,
            Err(reason) => {
                return Err(cluster_error(format!(
                    "could not seal the other site's log: {reason}. If users can still write there, the two sites will \
                     diverge. If you are certain that nobody can, promote this site with --other-site-is-gone"
                )));
            }
        };
        if planned {
            self.wait_for_mirror(&previous).await?;
            self.wait_for_media_mirror().await?;
        }
        let info = self.own_log().await?;
        self.stop_mirroring(&info, &previous, planned).await?;
        let mirror_state =
            (!planned).then_some(info.mirror).flatten().map(|mirror| (mirror.lag, mirror.active));
        let mut promotion = self.finish_promotion(now_ms, mirror_state).await?;
        promotion.planned = planned;
        Ok(promotion)
    }

    /// Checks that a store and the mirror have all records between them. After a promotion, the nodes of the other site are
    /// fenced, and nobody could provide the trimmed ones.
    async fn check_complete(
        &self,
        mirror: &Info,
        source: Option<&RemoteStream>,
        applied: Seq,
    ) -> Result<(), ClusterError> {
        let first = mirror.state.first_sequence;
        if first > applied + 1 {
            return Err(cluster_error(format!(
                "this site's log begins at record {first}, but this node has only {applied} records: start it, so that it \
                 fetches a snapshot, or run this command on a node that serves reads"
            )));
        }
        if source.is_none() && mirror.state.last_sequence == 0 {
            return Err(cluster_error(
                "this site has not received any record from the other site, so a promotion would start with nothing: \
                 bring the other site back, or restore a backup",
            ));
        }
        let source_first = match source {
            Some(source) => source.info(self.client()).await.map_or(0, |log| log.state.first_sequence),
            None => 0,
        };
        if has_gap(mirror) || source_first > mirror.state.last_sequence + 1 {
            return Err(cluster_error(
                "this site has missed records that the other site has trimmed: see docs/operate/trim-the-log.md",
            ));
        }
        Ok(())
    }

    /// Waits until this standby site has the records and files that the other site has now, and until all replicas of its
    /// log are up to date. It changes nothing.
    ///
    /// # Errors
    /// When this is not a standby site, or the other site does not respond, or this takes too long.
    pub async fn check_mirrors(&self) -> Result<(), ClusterError> {
        let source = self.own_log().await?.config.mirror;
        let source = source.as_ref().and_then(RemoteStream::from_mirror);
        let source = source.ok_or_else(|| cluster_error("this is not a standby site"))?;
        let check = async {
            self.wait_for_mirror(&source).await?;
            self.wait_for_media_mirror().await?;
            loop {
                let replicas = self.own_log().await?.cluster.map(|cluster| cluster.replicas);
                if replicas.iter().flatten().all(|replica| replica.current && !replica.offline) {
                    return Ok::<_, ClusterError>(());
                }
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        };
        tokio::time::timeout(CHECK_TIMEOUT, Box::pin(check)).await.map_err(|_| {
            cluster_error(format!(
                "the log servers of this site have not received all records and files within {CHECK_TIMEOUT:?}"
            ))
        })?
    }

    async fn own_log(&self) -> Result<Info, ClusterError> {
        let found = retry(RETRY_TIMEOUT, || stream::find(self.client(), self.names())).await?;
        found.ok_or_else(|| ClusterError::NoLog(self.settings().cluster.clone()))
    }

    /// Waits until all records of the other site are replicated.
    async fn wait_for_mirror(&self, previous: &RemoteStream) -> Result<(), ClusterError> {
        let source = retry(RETRY_TIMEOUT, || previous.info(self.client())).await;
        let source_last = source.map_err(cluster_error)?.state.last_sequence;
        let started = Instant::now();
        loop {
            let mirror_last = self.own_log().await?.state.last_sequence;
            if mirror_last >= source_last {
                return Ok(());
            }
            if started.elapsed() > MIRROR_TIMEOUT {
                return Err(cluster_error(format!(
                    "the other site's log was sealed at record {source_last}, but only {mirror_last} records were replicated \
                     within {MIRROR_TIMEOUT:?}: run this command again"
                )));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Waits until the files that the other site has now are replicated. They have a mirror of their own.
    async fn wait_for_media_mirror(&self) -> Result<(), ClusterError> {
        let name = self.names().media_stream();
        let source = self.local_stream(&name).await?.and_then(|media| media.config.mirror);
        let Some(source) = source.as_ref().and_then(RemoteStream::from_mirror) else { return Ok(()) };
        let source = retry(RETRY_TIMEOUT, || source.info(self.client())).await;
        let (source_last, started) = (source.map_err(cluster_error)?.state.last_sequence, Instant::now());
        while let Some(media) = self.local_stream(&name).await? {
            let has_no_lag = media.mirror.is_some_and(|mirror| mirror.lag == 0 && mirror.active.is_some());
            if media.state.last_sequence >= source_last
                || (has_no_lag && started.elapsed() > MIRROR_SETTLE_TIME)
            {
                break;
            }
            if started.elapsed() > MIRROR_TIMEOUT {
                return Err(cluster_error(format!(
                    "the other site's log was sealed, but its files were not replicated within {MIRROR_TIMEOUT:?}: run this \
                     command again"
                )));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Replaces the configuration of a stream of this site.
    async fn update_stream(&self, config: Config) -> Result<(), ClusterError> {
        let context = jetstream::new(self.client().clone());
        retry(RETRY_TIMEOUT, || context.update_stream(&config)).await.map(drop).map_err(cluster_error)
    }

    /// Stops mirroring, so that the streams of this site accept writes.
    async fn stop_mirroring(
        &self,
        info: &Info,
        previous: &RemoteStream,
        planned: bool,
    ) -> Result<(), ClusterError> {
        let mut metadata = info.config.metadata.clone();
        metadata.retain(|key, _| key.starts_with("alphorn-"));
        let epoch = epochs(&metadata).last().map_or(1, |(epoch, _)| *epoch) + 1;
        metadata.insert(PREVIOUS.to_owned(), previous.to_string());
        metadata.insert(PROMOTING.to_owned(), epoch.to_string());
        if !planned {
            metadata.insert(RECORDS_LOST.to_owned(), "1".to_owned());
        }
        // The files come first, because a repeated command continues after the change of the log.
        if let Some(media) = self.local_stream(&self.names().media_stream()).await?
            && media.config.mirror.is_some()
        {
            let subjects = media_subjects(self.names());
            self.update_stream(Config { mirror: None, subjects, allow_rollup: true, ..media.config }).await?;
        }
        self.update_stream(stream::config(self.names(), info.config.num_replicas, metadata)).await
    }

    /// Starts the new epoch with a record, and lets the nodes write.
    async fn finish_promotion(
        &self,
        now_ms: TimestampMs,
        mirror_state: Option<(u64, Option<Duration>)>,
    ) -> Result<Promotion, ClusterError> {
        let mut config = self.own_log().await?.config;
        let epoch = config.metadata.remove(PROMOTING).and_then(|text| text.parse().ok());
        let epoch: u32 =
            epoch.ok_or_else(|| cluster_error("this site was promoted by somebody else in the meantime"))?;
        let records_lost = config.metadata.remove(RECORDS_LOST).is_some();
        let first = retry(RETRY_TIMEOUT, || self.append_epoch_record(epoch, records_lost, now_ms)).await?;
        let all: Vec<_> = epochs(&config.metadata).into_iter().chain([(epoch, first)]).collect();
        write_epochs(&mut config.metadata, &all);
        self.update_stream(config).await?;
        let (known_missing, last_contact) = mirror_state.unwrap_or_default();
        Ok(Promotion { epoch, last: first - 1, known_missing, last_contact, planned: false })
    }

    /// Appends the first record of the new epoch, unless it already exists.
    async fn append_epoch_record(
        &self,
        epoch: u32,
        records_lost: bool,
        now_ms: TimestampMs,
    ) -> Result<Seq, ClusterError> {
        let id = RecordId(format!("epoch{epoch}"));
        let last = self.own_log().await?.state.last_sequence;
        let context = jetstream::new(self.client().clone());
        let stream = context.get_stream(self.names().stream()).await.map_err(cluster_error)?;
        // An unauthenticated record with this id would be ignored.
        if let Ok(message) = stream.get_raw_message(last).await
            && Claim::from_message(&self.settings().keys, &message.headers, &message.payload).is_some()
            && serde_json::from_slice::<Record>(&message.payload).is_ok_and(|record| record.id == id)
        {
            return Ok(last);
        }
        let fact = LogFact::EpochBegan { epoch, site: self.settings().site.clone(), records_lost };
        let record = Record {
            v: RECORD_VERSION,
            id,
            aggregate: Aggregate::Server,
            prev: None,
            node: self.settings().node,
            time: now_ms,
            facts: vec![Fact::Log(fact)],
        };
        self.append(&record, last, None).await
    }

    /// Returns whether the site from which this one was promoted responds. `None` if no such site has records to offer.
    ///
    /// # Errors
    /// When this site's broker does not respond.
    pub async fn previous_site_responds(&self) -> Result<Option<bool>, ClusterError> {
        let metadata = self.own_log().await?.config.metadata;
        let Some(previous) = metadata.get(PREVIOUS).and_then(|text| RemoteStream::parse(text)) else {
            return Ok(None);
        };
        let Ok(Info { config, .. }) = previous.info(self.client()).await else { return Ok(Some(false)) };
        Ok((config.mirror.is_none() && epochs(&config.metadata).len() < epochs(&metadata).len())
            .then_some(true))
    }

    /// Reads the records of the previous site's log that were not replicated to this one. Its log is sealed first if
    /// necessary.
    ///
    /// # Errors
    /// When this site was not promoted, or the previous site does not respond.
    pub async fn read_lost_records(
        &self,
        mut each: impl FnMut(LostRecord),
    ) -> Result<LostRecords, ClusterError> {
        let metadata = self.own_log().await?.config.metadata;
        let previous = metadata.get(PREVIOUS).and_then(|text| RemoteStream::parse(text));
        let first = epochs(&metadata).last().map(|(_, first)| *first);
        let (Some(previous), Some(first)) = (previous, first) else {
            return Err(cluster_error("this site was not promoted, so no records can be missing"));
        };
        let from_previous_site = |reason: String| {
            cluster_error(format!(
                "could not reach the previous site's log: try again when that site runs and is connected ({reason})"
            ))
        };
        let epoch_count = epochs(&metadata).len();
        let sealed = retry(RETRY_TIMEOUT, || seal_previous_log(self.client(), &previous, epoch_count)).await;
        sealed.map_err(from_previous_site)?;
        let info = retry(RETRY_TIMEOUT, || previous.info(self.client())).await.map_err(from_previous_site)?;
        if !info.config.sealed {
            return Err(cluster_error(
                "the previous site mirrors this one, or continues its log, so the records that were not replicated are gone",
            ));
        }
        let last = info.state.last_sequence;
        if info.state.first_sequence > first {
            return Err(cluster_error(format!(
                "records {first} to {last} were not replicated, and the previous site has trimmed some of them: keep the \
                 databases of its nodes and its backup, which contain them"
            )));
        }
        let context = previous.context(self.client());
        let stream =
            retry(RETRY_TIMEOUT, || context.get_stream(&previous.stream)).await.map_err(cluster_error)?;
        for seq in first..=last {
            let message =
                retry(RETRY_TIMEOUT, || stream.get_raw_message(seq)).await.map_err(cluster_error)?;
            // Records that no node wrote are ignored.
            if Claim::from_message(&self.settings().keys, &message.headers, &message.payload).is_none() {
                continue;
            }
            let record = serde_json::from_slice(&message.payload)
                .map_err(|error| cluster_error(format!("record {seq} is invalid: {error}")))?;
            each(LostRecord { seq, record, body: message.payload });
        }
        Ok(LostRecords { replicated: first - 1, last })
    }
}

/// The configuration of the object store for uploaded files.
#[must_use]
pub fn media_config(names: &Names, num_replicas: usize) -> jetstream::object_store::Config {
    jetstream::object_store::Config {
        bucket: names.media_bucket(),
        num_replicas,
        max_bytes: -1,
        ..jetstream::object_store::Config::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn remote_streams_round_trip() {
        let remote = RemoteStream { stream: "ALPHORN_a--b".to_owned(), domain: "hq".to_owned() };
        assert_eq!(RemoteStream::parse(&remote.to_string()).as_ref(), Some(&remote));
        assert_eq!(RemoteStream::from_mirror(&mirror::mirror(&remote, &[])), Some(remote));
        assert_eq!(RemoteStream::parse("nothing"), None);
    }
}
