//! The stream that stores the log. It is created once, and every node checks it before it joins the cluster.

use std::{collections::HashMap, sync::atomic::Ordering::Relaxed, time::Duration};

use alphorn_model::Seq;
use async_nats::{
    Client,
    connection::State,
    jetstream::{
        self, ErrorCode,
        context::GetStreamErrorKind,
        stream::{Config, DiscardPolicy, Info, Republish, RetentionPolicy, StorageType},
    },
};

use super::{ClusterError, Names, SharedState, Standby, connect};

/// How long the broker remembers record ids. This is longer than any record is retried.
const DUPLICATE_WINDOW: Duration = Duration::from_secs(10 * 60);

/// Metadata key: the name of the Matrix server.
pub(super) const SERVER_NAME: &str = "alphorn-server-name";

/// Metadata key: the records of a single server are still being imported.
pub(super) const IMPORTING: &str = "alphorn-filling";

/// Metadata key: the stream is being promoted. It is no longer a mirror, but cannot be written yet.
pub(super) const PROMOTING: &str = "alphorn-promoting";

/// Metadata key of a promoted stream: the previous log, as the name of its stream and the domain of its broker.
pub(super) const PREVIOUS: &str = "alphorn-former-log";

/// Metadata key: the epochs of the log except for the first, each with its first record: `2:101,3:500`.
const EPOCHS: &str = "alphorn-epochs";

/// How long the broker may report fewer records than this node's store has applied. A server that has just become the
/// leader, or does not know yet that it is no longer the leader, reports its own records and not those of the log (this
/// happened when two of three servers lost messages to each other).
const LOG_BEHIND_TIMEOUT: Duration = Duration::from_secs(30);

/// Why the stream cannot be used.
pub(super) enum StreamError {
    /// It cannot be reached at the moment.
    Unreachable(String),
    /// This node must not use it.
    Invalid(ClusterError),
    /// This node of a standby site has records that a promotion has left behind, so its store must be built again.
    Diverged,
}

/// Why a node of a standby site replaces its store.
pub const DIVERGED: &str = "it has records that were not replicated before another site was promoted";

impl From<ClusterError> for StreamError {
    fn from(error: ClusterError) -> Self {
        Self::Invalid(error)
    }
}

impl From<StreamError> for ClusterError {
    fn from(error: StreamError) -> Self {
        match error {
            StreamError::Unreachable(reason) => Self::Refused(reason),
            StreamError::Invalid(error) => error,
            StreamError::Diverged => Self::Refused(DIVERGED.to_owned()),
        }
    }
}

/// Waits for the broker, and checks the broker and the log.
pub(super) async fn prepare(shared: &SharedState) -> Result<(), StreamError> {
    wait_for_server(&shared.client).await?;
    shared.health.set_connected(true);
    let info = find(&shared.client, &shared.names).await?;
    let info = info.ok_or_else(|| ClusterError::NoLog(shared.settings.cluster.clone()))?;
    let applied = *shared.applied.borrow();
    shared.health.set_standby(standby(&info));
    let invalid = |reason| ClusterError::Stream { stream: shared.names.stream(), reason };

    // The start makes the same check, but only if the log server responds at once. A mirror knows its epochs before it has
    // their records, so this does not wait for them.
    if standby(&info).is_some() && overlapping_epoch(shared, &info, applied).is_some() {
        check_identity(shared, &info).map_err(invalid)?;
        return Err(StreamError::Diverged);
    }

    let last = info.state.last_sequence;
    if shared.health.log_behind_store_for(last < applied).is_some_and(|time| time < LOG_BEHIND_TIMEOUT) {
        return Err(StreamError::Unreachable(format!(
            "the broker reports {last} records, but this node has applied {applied}"
        )));
    }

    check_identity(shared, &info).map_err(invalid)?;
    Ok(check_range(shared, &info, applied).map_err(invalid)?)
}

/// The state of a standby site; `None` if the stream is not a mirror.
pub(super) fn standby(info: &Info) -> Option<Standby> {
    if info.config.mirror.is_some() || info.config.metadata.contains_key(PROMOTING) {
        let mirror = info.mirror.as_ref();
        return Some(Standby {
            lag: mirror.map_or(0, |mirror| mirror.lag),
            last_contact: mirror.and_then(|mirror| mirror.active),
        });
    }
    None
}

/// Returns the epochs of a log except for the first, in order, each with its first record.
pub(super) fn epochs(metadata: &HashMap<String, String>) -> Vec<(u32, Seq)> {
    let parse = |entry: &str| {
        let (epoch, first) = entry.split_once(':')?;
        Some((epoch.parse().ok()?, first.parse().ok()?))
    };
    metadata.get(EPOCHS).map(|text| text.split(',').filter_map(parse).collect()).unwrap_or_default()
}

/// Writes the epochs of a log to the metadata of its stream.
pub(super) fn write_epochs(metadata: &mut HashMap<String, String>, epochs: &[(u32, Seq)]) {
    if !epochs.is_empty() {
        let entries: Vec<_> = epochs.iter().map(|(epoch, first)| format!("{epoch}:{first}")).collect();
        metadata.insert(EPOCHS.to_owned(), entries.join(","));
    }
}

/// Waits until a server responds, and checks its version and configuration.
pub(super) async fn wait_for_server(client: &Client) -> Result<(), ClusterError> {
    let server = loop {
        match client.try_server_info() {
            Some(server) if client.connection_state() == State::Connected => break server,
            _ => tokio::time::sleep(Duration::from_millis(20)).await,
        }
    };
    connect::check_version(&server)?;
    if !server.jetstream {
        return Err(ClusterError::Settings("JetStream is disabled on this NATS server".to_owned()));
    }
    Ok(())
}

/// Returns the stream; `None` if it does not exist.
pub(super) async fn find(client: &Client, names: &Names) -> Result<Option<Info>, StreamError> {
    match jetstream::new(client.clone()).get_stream(names.stream()).await {
        Ok(stream) => Ok(Some(stream.cached_info().clone())),
        Err(error) => match error.kind() {
            GetStreamErrorKind::JetStream(error) if error.error_code() == ErrorCode::STREAM_NOT_FOUND => {
                Ok(None)
            }
            _ => Err(StreamError::Unreachable(error.to_string())),
        },
    }
}

/// The configuration of the stream. It excludes everything that could delete single records.
pub(super) fn config(names: &Names, replicas: usize, metadata: HashMap<String, String>) -> Config {
    Config {
        name: names.stream(),
        description: Some("the log of an Alphorn cluster".to_owned()),
        subjects: vec![names.log()],
        retention: RetentionPolicy::Limits,
        discard: DiscardPolicy::New,
        storage: StorageType::File,
        num_replicas: replicas,
        max_bytes: -1,
        max_messages: -1,
        max_messages_per_subject: -1,
        max_consumers: -1,
        duplicate_window: DUPLICATE_WINDOW,
        deny_delete: true,
        allow_direct: true,
        allow_atomic_publish: true,
        republish: Some(Republish { source: names.log(), destination: names.tail(), headers_only: false }),
        metadata,
        ..Config::default()
    }
}

/// Checks that a stream is the log of this cluster, and has the right configuration.
fn check_identity(shared: &SharedState, info: &Info) -> Result<(), String> {
    let (settings, names) = (&shared.settings, &shared.names);
    let found = &info.config;
    let expected = config(names, 1, HashMap::new());
    let owner = found.metadata.get(SERVER_NAME).map_or("nobody", String::as_str);
    if owner != settings.server_name {
        return Err(format!(
            "it is the log of {owner:?}, but this server is {:?}: each cluster needs its own name",
            settings.server_name
        ));
    }
    if found.metadata.contains_key(IMPORTING) {
        return Err("`alphorn cluster init` is still importing records; if it was interrupted, delete the stream and run it \
                    again: the server still has all records"
            .to_owned());
    }
    if found.sealed {
        return Err(
            "another site was promoted, and this log is sealed: `alphorn cluster lost` at that site lists the records \
                    that were not replicated; this site can become a standby site (docs/operate/switch-sites.md)"
                .to_owned(),
        );
    }
    // A mirror receives records only from the active site's log.
    let is_mirror = found.mirror.is_some();
    let checks = [
        (is_mirror || found.subjects == expected.subjects, "its subjects are wrong"),
        (found.retention == expected.retention, "its retention policy is not \"limits\""),
        (found.discard == expected.discard, "it discards old records"),
        (found.storage == expected.storage, "it is not stored in files"),
        (found.deny_delete, "records can be deleted from it"),
        (found.allow_direct, "it does not allow direct reads"),
        (is_mirror || found.allow_atomic_publish, "it does not allow atomic batches"),
        (
            found.republish.as_ref().is_some_and(|found| {
                Some(&found.destination) == expected.republish.as_ref().map(|expected| &expected.destination)
            }),
            "it does not republish new records",
        ),
        (found.max_age.is_zero() && found.max_messages <= 0, "it has an age or message limit"),
        (found.max_messages_per_subject <= 0, "it has a message limit per subject"),
        (
            is_mirror || found.duplicate_window >= Duration::from_secs(120),
            "its duplicate window is shorter than two minutes",
        ),
        (!found.allow_message_ttl && !found.allow_rollup, "it allows the deletion of single records"),
    ];
    if let Some((_, reason)) = checks.iter().find(|(is_valid, _)| !is_valid) {
        return Err((*reason).to_owned());
    }
    Ok(())
}

/// Returns a later epoch, with its first record, that has used the numbers of the store's last records again.
fn overlapping_epoch(shared: &SharedState, info: &Info, applied: Seq) -> Option<(u32, Seq)> {
    let applied_epoch = shared.epoch.load(Relaxed);
    epochs(&info.config.metadata)
        .into_iter()
        .find(|(epoch, first)| *epoch > applied_epoch && *first <= applied)
}

/// Checks that the log contains the records that the store has applied, and the next one.
fn check_range(shared: &SharedState, info: &Info, applied: Seq) -> Result<(), String> {
    if let Some((epoch, first)) = overlapping_epoch(shared, info, applied) {
        return Err(format!(
            "its epoch {epoch} starts at record {first}, but this node has applied {applied} records of the previous epoch: \
             start the node again with a new data directory"
        ));
    }
    let (first, last) = (info.state.first_sequence, info.state.last_sequence);
    if last < applied {
        return Err(format!(
            "it ends at record {last}, but this node has applied {applied}: it is a different log, or has lost records; \
             this node cannot join the cluster until an administrator has decided which one is correct"
        ));
    }
    if first > applied + 1 {
        return Err(format!(
            "it begins at record {first}, but this node needs {}: start the node again, so that it fetches a snapshot of \
             another node",
            applied + 1
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn epochs_round_trip() {
        let mut metadata = HashMap::new();
        assert_eq!(epochs(&metadata), []);
        write_epochs(&mut metadata, &[(2, 101), (3, 500)]);
        assert_eq!(metadata.get(EPOCHS).map(String::as_str), Some("2:101,3:500"));
        assert_eq!(epochs(&metadata), [(2, 101), (3, 500)]);
    }
}
