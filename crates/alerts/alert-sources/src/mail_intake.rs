//! Receives the e-mails of sources by SMTP. Nothing is ever passed on, and no report is sent back.

mod command;
mod connection;
mod delivery;
mod progress;
mod session;
mod sign_in;

use std::{net::IpAddr, sync::Arc, time::Duration};

use alphorn_alerts::service::Alerts;
use alphorn_engine::budget::Caller;
use tokio::{io::AsyncWriteExt as _, net::TcpListener, time::sleep};

use crate::mail_port::{MailPort, MailSettings};

const CONNECTIONS_MAX: usize = 100;
const PEER_CONNECTIONS_MAX: usize = 25;
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// Keeps the port as the settings say, until the future is dropped.
pub(crate) async fn run(alerts: Alerts, port: Arc<MailPort>) {
    let mut peers = Vec::new();
    let mut changes = port.changes.clone();
    loop {
        changes.mark_unchanged();
        port.status.lock().error = None;
        let settings = port.settings();
        let serve = async {
            let Some(settings) = &settings else { return std::future::pending().await };
            loop {
                let Err(error) = accept(&alerts, &port, settings, &mut peers).await;
                port.status.lock().error = Some(format!("cannot listen on {}: {error}", settings.listen));
                sleep(RETRY_INTERVAL).await;
            }
        };
        tokio::select! {
            () = serve => {}
            changed = changes.changed() => if changed.is_err() { return },
        }
    }
}

/// Each running session shares one of `peers`.
async fn accept(
    alerts: &Alerts,
    port: &Arc<MailPort>,
    settings: &MailSettings,
    peers: &mut Vec<Arc<IpAddr>>,
) -> std::io::Result<std::convert::Infallible> {
    let listener = TcpListener::bind(&settings.listen).await?;
    port.status.lock().error = None;
    loop {
        let Ok((mut stream, address)) = listener.accept().await else {
            sleep(ACCEPT_PAUSE).await;
            continue;
        };

        let peer = Arc::new(address.ip().to_canonical());
        peers.retain(|peer| Arc::strong_count(peer) > 1);
        let is_busy = peers.len() >= CONNECTIONS_MAX
            || peers.iter().filter(|other| **other == peer).count() >= PEER_CONNECTIONS_MAX;
        let refusal = match settings.allows(*peer) {
            false => Some((554, "is not in an allowed network")),
            true => is_busy.then_some((421, "came while too many connections were open")),
        };
        if let Some((code, reason)) = refusal {
            // The buffer of a new socket takes this without waiting.
            let _may_be_gone = stream.write_all(format!("{code} {peer} {reason}\r\n").as_bytes()).await;
            port.note_refusal(alerts.engine.now_ms(), *peer, reason);
            continue;
        }

        peers.push(Arc::clone(&peer));
        let alerts = alerts.clone();
        let port = Arc::clone(port);
        tokio::spawn(async move {
            Caller::scope(*peer, Box::pin(session::serve(&alerts, &port, stream, *peer))).await;
        });
    }
}
