//! Seals the log of another site. Log servers that Alphorn manages let no other site change their streams, so that site is asked
//! to do it. Where nobody listens for the request, the stream is changed directly.

use async_nats::jetstream::{self, stream::Config};
use async_nats::{Client, RequestErrorKind};
use futures_util::StreamExt as _;

use super::{RESPONSE_TIMEOUT, RemoteStream};
use crate::jetstream::Cluster;
use crate::jetstream::stream::{PROMOTING, epochs};

const SILENT: &str = "it does not respond";

fn request_subject(stream: &str) -> String {
    format!("alphorn-seal.{stream}")
}

async fn update(context: &jetstream::Context, config: Config) -> Result<(), String> {
    // NATS changes these settings when it seals a stream. Without them, it refuses the second of two simultaneous requests.
    let config = Config { sealed: true, deny_delete: true, deny_purge: true, allow_rollup: false, ..config };
    let sealed = tokio::time::timeout(RESPONSE_TIMEOUT, context.update_stream(config)).await;
    sealed.map_err(|_| SILENT.to_owned())?.map(drop).map_err(|error| error.to_string())
}

/// Seals a log, so that nothing can be written to it any more. Returns false if it was already sealed.
pub(super) async fn seal(client: &Client, remote: &RemoteStream) -> Result<bool, String> {
    let info = remote.info(client).await?;
    if info.config.sealed {
        return Ok(false);
    }

    let request = client.request(request_subject(&remote.stream), "".into());
    match tokio::time::timeout(RESPONSE_TIMEOUT, request).await.map_err(|_| SILENT.to_owned())? {
        Ok(response) if response.payload.is_empty() => Ok(true),
        Ok(response) => Err(String::from_utf8_lossy(&response.payload).into_owned()),
        Err(error) if error.kind() == RequestErrorKind::NoResponders => {
            update(&remote.context(client), info.config).await.map(|()| true)
        }
        Err(error) => Err(error.to_string()),
    }
}

/// Seals the log that preceded a log with `epoch_count` epochs. Logs that mirror or continue the newer one are not
/// changed.
pub(in crate::jetstream) async fn seal_previous_log(
    client: &Client,
    remote: &RemoteStream,
    epoch_count: usize,
) -> Result<bool, String> {
    let config = remote.info(client).await?.config;
    if config.mirror.is_some()
        || config.metadata.contains_key(PROMOTING)
        || epochs(&config.metadata).len() >= epoch_count
    {
        return Ok(false);
    }
    seal(client, remote).await
}

impl Cluster {
    /// Seals this site's log whenever another site asks for it, until the connection is closed. The response is empty, or an error.
    pub async fn seal_on_request(&self) {
        let subscribed =
            self.client().queue_subscribe(request_subject(&self.names().stream()), "machines".to_owned());
        let Ok(mut requests) = subscribed.await else { return };

        while let Some(request) = requests.next().await {
            let error = self.seal_own_log().await.err().unwrap_or_default();
            if let Some(reply) = request.reply {
                // The other site asks again.
                drop(self.client().publish(reply, error.into()).await);
            }
        }
    }

    async fn seal_own_log(&self) -> Result<(), String> {
        let config = self.own_log().await.map_err(|error| error.to_string())?.config;
        if config.mirror.is_some() {
            return Err("it is a standby site".to_owned());
        }

        tracing::warn!("another site takes over: the log of this site is sealed");
        update(&jetstream::new(self.client().clone()), config).await
    }
}
