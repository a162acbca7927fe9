//! Creates a standby site: streams that mirror those of the active site.

use std::time::Duration;

use async_nats::{
    jetstream,
    jetstream::{
        ErrorCode,
        context::{CreateStreamErrorKind, GetStreamErrorKind},
        stream::{Config, External, Info, Source, SubjectTransform},
    },
};
use tokio::time::Instant;

use super::{
    POLL_INTERVAL, RETRY_TIMEOUT, RemoteStream, cluster_error, epochs, media_config, media_subjects, retry,
};
use crate::jetstream::{
    Cluster, ClusterError, Description, Names, cluster,
    stream::{self, IMPORTING, PREVIOUS},
};

/// How long to wait until the brokers of this site agree on the leader of a stream, or on its deletion.
const CONSENSUS_TIMEOUT: Duration = Duration::from_secs(30);

/// Configures a mirror of another stream. The subjects are mapped to those of this site.
pub(super) fn mirror(remote: &RemoteStream, subjects: &[(String, String)]) -> Source {
    let transform = |(source, destination): &(String, String)| SubjectTransform {
        source: source.clone(),
        destination: destination.clone(),
    };
    Source {
        name: remote.stream.clone(),
        external: Some(External { api_prefix: format!("$JS.{}.API", remote.domain), delivery_prefix: None }),
        subject_transforms: subjects.iter().map(transform).collect(),
        ..Source::default()
    }
}

impl Cluster {
    /// Turns this site into a standby site: starts to mirror the log and the uploaded files of another site. An
    /// interrupted call can be repeated. `discard_ended` allows the deletion of this site's log if it is sealed.
    ///
    /// # Errors
    /// When this site already has a log, or the other site's log cannot be found or has the wrong configuration.
    pub async fn create_standby(
        &self,
        site: &str,
        domain: &str,
        replicas: usize,
        discard_ended: bool,
    ) -> Result<Description, ClusterError> {
        let source_names = Names::new(&self.settings().cluster, site);
        let log = RemoteStream { stream: source_names.stream(), domain: domain.to_owned() };
        let info = self.find_source_log(&log).await?;
        let existing = self.local_stream(&self.names().stream()).await?;
        let is_mirror = existing.as_ref().is_some_and(|existing| mirrors(existing, &log));
        if let Some(existing) = existing.as_ref().filter(|_| !is_mirror) {
            if !discard_ended {
                return Err(cluster_error("this site already has a log"));
            }
            let continues_log = epochs(&info.config.metadata).len() > epochs(&existing.config.metadata).len();
            if !existing.config.sealed || !continues_log {
                return Err(cluster_error(
                    "this site's log is not sealed, or the other site's log does not continue it",
                ));
            }
            // The numbers of lost records were used again, so the backups of the old log say nothing about the new one.
            Box::pin(retry(RETRY_TIMEOUT, || self.record_backup(0))).await?;
            self.delete_stream(&self.names().stream()).await?;
        }
        let mut metadata = info.config.metadata.clone();
        metadata.retain(|key, _| key.starts_with("alphorn-"));
        metadata.remove(PREVIOUS);
        let base_config = stream::config(self.names(), replicas, metadata);
        let config = Config {
            subjects: Vec::new(),
            mirror: Some(mirror(&log, &[(source_names.log(), self.names().log())])),
            duplicate_window: Duration::ZERO,
            allow_atomic_publish: false,
            ..base_config
        };
        // The files come first, because nodes rely on them as soon as the log exists.
        retry(RETRY_TIMEOUT, || self.mirror_media(&source_names, domain, replicas, discard_ended)).await?;
        let is_trimmed = info.state.first_sequence > 1;
        let info = match existing.filter(|_| is_mirror) {
            Some(existing) => existing,
            None => self.create_stream(config).await?,
        };
        if is_trimmed {
            retry(CONSENSUS_TIMEOUT, || self.check_mirror_has_records()).await?;
        }
        Ok(cluster::describe(&info))
    }

    /// Only the first record of a mirror shows its nodes that they need a snapshot.
    async fn check_mirror_has_records(&self) -> Result<(), ClusterError> {
        match self.own_log().await?.state.messages {
            0 => Err(cluster_error("no record has arrived from the other site: run this command again")),
            _ => Ok(()),
        }
    }

    /// Returns the log of the other site, after checking that it can be mirrored.
    async fn find_source_log(&self, log: &RemoteStream) -> Result<Info, ClusterError> {
        // The brokers may not be connected yet.
        let info = retry(RETRY_TIMEOUT, || log.info(self.client())).await;
        let info = info.map_err(|reason| {
            cluster_error(format!(
                "could not reach the other site's log {} in the JetStream domain {:?}: check that site's name, and that it \
                 runs and is connected ({reason})",
                log.stream, log.domain
            ))
        })?;
        let owner = info.config.metadata.get(stream::SERVER_NAME).cloned().unwrap_or_default();
        let server_name = &self.settings().server_name;
        if !server_name.is_empty() && *server_name != owner {
            return Err(cluster_error(format!(
                "the other site's log belongs to {owner:?}, but this server is {server_name:?}"
            )));
        }
        if info.config.sealed || info.config.metadata.contains_key(IMPORTING) {
            return Err(cluster_error("the other site's log is sealed, or records are still being imported"));
        }
        Ok(info)
    }

    async fn mirror_media(
        &self,
        source_names: &Names,
        domain: &str,
        replicas: usize,
        discard_ended: bool,
    ) -> Result<(), ClusterError> {
        let source = jetstream::with_domain(self.client().clone(), domain);
        if source.get_stream(source_names.media_stream()).await.is_err() {
            let mut log = source.get_stream(source_names.stream()).await.map_err(cluster_error)?;
            let num_replicas = log.info().await.map_err(cluster_error)?.config.num_replicas;
            source
                .create_object_store(media_config(source_names, num_replicas))
                .await
                .map_err(cluster_error)?;
        }
        let remote = RemoteStream { stream: source_names.media_stream(), domain: domain.to_owned() };
        let existing = self.names().media_stream();
        match self.local_stream(&existing).await? {
            Some(media) if mirrors(&media, &remote) => return Ok(()),
            Some(_) if discard_ended => self.delete_stream(&existing).await?,
            Some(_) => {
                return Err(cluster_error("this site already has uploaded files, but no log"));
            }
            None => {}
        }
        let subjects: Vec<_> =
            media_subjects(source_names).into_iter().zip(media_subjects(self.names())).collect();
        let config = Config {
            name: existing,
            mirror: Some(mirror(&remote, &subjects)),
            num_replicas: replicas,
            allow_direct: true,
            ..Config::default()
        };
        self.create_stream(config).await.map(drop)
    }

    /// Returns a stream of this site; `None` if it does not exist. Only a definite response of the broker counts;
    /// otherwise the request is repeated.
    pub(super) async fn local_stream(&self, name: &str) -> Result<Option<Info>, ClusterError> {
        let started = Instant::now();
        let context = jetstream::new(self.client().clone());
        loop {
            let reason = match context.get_stream(name).await {
                Ok(stream) => return Ok(Some(stream.cached_info().clone())),
                Err(error) => match error.kind() {
                    GetStreamErrorKind::JetStream(reason)
                        if reason.error_code() == ErrorCode::STREAM_NOT_FOUND =>
                    {
                        return Ok(None);
                    }
                    _ => error,
                },
            };
            if started.elapsed() > CONSENSUS_TIMEOUT {
                return Err(cluster_error(format!("could not read the stream {name}: {reason}")));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Deletes a stream of this site, and waits until the broker confirms it.
    async fn delete_stream(&self, name: &str) -> Result<(), ClusterError> {
        let started = Instant::now();
        let context = jetstream::new(self.client().clone());
        loop {
            let reason = context.delete_stream(name).await.err();
            if self.local_stream(name).await?.is_none() {
                return Ok(());
            }
            if started.elapsed() > CONSENSUS_TIMEOUT {
                let reason = reason.map_or_else(|| "it still exists".to_owned(), |reason| reason.to_string());
                return Err(cluster_error(format!("could not delete the stream {name}: {reason}")));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Creates a stream. The name of a stream that was just deleted may not be available immediately, and the broker
    /// responds only when the stream has a leader. It accepts a repeated request with the same configuration.
    pub(in crate::jetstream) async fn create_stream(&self, config: Config) -> Result<Info, ClusterError> {
        let started = Instant::now();
        let context = jetstream::new(self.client().clone());
        loop {
            let error = match context.create_stream(&config).await {
                Ok(stream) => return Ok(stream.cached_info().clone()),
                Err(error) => error,
            };
            let is_temporary = match error.kind() {
                CreateStreamErrorKind::JetStream(reason) => {
                    reason.error_code() == ErrorCode::STREAM_NAME_EXIST
                }
                CreateStreamErrorKind::TimedOut | CreateStreamErrorKind::JetStreamUnavailable => true,
                _ => false,
            };
            if !is_temporary || started.elapsed() > CONSENSUS_TIMEOUT {
                return Err(cluster_error(error));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}

/// Whether a stream is a mirror of another one.
fn mirrors(stream: &Info, of: &RemoteStream) -> bool {
    stream.config.mirror.as_ref().and_then(RemoteStream::from_mirror).as_ref() == Some(of)
}
