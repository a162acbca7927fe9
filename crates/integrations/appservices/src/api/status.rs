//! The list of services for administrators. Any node can serve it, because it reads the saved cursors.

use std::{sync::Arc, time::Duration};

use alphorn_http::{Admitted, Json, Result};
use alphorn_model::{Refusal, TimestampMs};
use axum::Extension;
use futures_util::future::try_join_all;
use schemars::JsonSchema;
use serde::Serialize;

use super::admin::AdminRequest;
use crate::{
    cursor::Progress,
    registry::Registry,
    sender,
    service::{Failure, Service},
    setup::RegistrationFiles,
    transaction,
};

/// Transactions that are built to count waiting events.
const TRANSACTIONS_COUNTED: usize = 5;

const CURSOR_TIMEOUT: Duration = Duration::from_secs(3);

/// All services.
#[derive(Serialize, JsonSchema)]
pub(super) struct ServiceList {
    /// Ordered by id.
    services: Vec<ServiceStatus>,
}

/// An application service.
#[derive(Serialize, JsonSchema)]
struct ServiceStatus {
    id: String,
    /// The name that people see in rooms.
    name: String,
    /// Null if the service receives no transactions.
    url: Option<String>,
    /// The user id of its own account.
    sender: String,
    /// The regular expressions for its other users.
    users: Vec<String>,
    /// Whether it is registered by a file.
    from_file: bool,
    /// False if its file is configured on this node.
    removable: bool,
    paused: bool,
    /// Null if it has no URL, or if this node cannot reach the others.
    delivery: Option<Delivery>,
}

/// The state of the transactions to a service.
#[derive(Serialize, JsonSchema)]
struct Delivery {
    /// When the service last confirmed a transaction, in milliseconds since the Unix epoch.
    last_contact_ms: Option<TimestampMs>,
    /// Why the last attempt failed.
    failure: Option<Failure>,
    /// The number of room events that wait.
    waiting_events: usize,
    /// Whether counting stopped before the end of the log, so that more events may wait.
    more_may_wait: bool,
}

pub(super) async fn list(
    Admitted(request, ()): Admitted<AdminRequest>,
    Extension(files): Extension<RegistrationFiles>,
) -> Result<Json<ServiceList>> {
    let (registry, files) = (&request.registry, &files);
    let status = |service: Arc<Service>| async move {
        Ok::<_, Refusal>(ServiceStatus {
            id: service.id().to_owned(),
            name: service.registration.display_name(),
            url: service.registration.url().map(str::to_owned),
            sender: service.namespaces.sender.to_string(),
            users: service.registration.patterns()[0].iter().map(|pattern| pattern.regex.clone()).collect(),
            from_file: service.is_from_file(),
            removable: !files.contains(service.id()),
            paused: service.stored.paused,
            delivery: delivery(registry, service).await?,
        })
    };
    let mut services = Vec::new();
    // An account can have only a limited number of waiting reads.
    for chunk in registry.services().chunks(8) {
        services.extend(try_join_all(chunk.iter().cloned().map(status)).await?);
    }
    Ok(Json(ServiceList { services }))
}

async fn delivery(registry: &Registry, service: Arc<Service>) -> Result<Option<Delivery>, Refusal> {
    if service.registration.url().is_none() {
        return Ok(None);
    }
    let saved = tokio::time::timeout(CURSOR_TIMEOUT, Progress::load(&*registry.cursors, service.id())).await;
    let Ok(Ok((saved, _))) = saved else { return Ok(None) };
    let progress = sender::resume(&registry.engine, &service, saved).await?;
    let now_ms = registry.engine.now_ms();
    let delivery = registry.engine.read(move |reader| {
        let (mut next, mut waiting_events) = (progress.confirmed, 0);
        for _ in 0..TRANSACTIONS_COUNTED {
            let (transaction, end) = transaction::build(reader, &service, next, None, now_ms)?;
            (next, waiting_events) = (end, waiting_events + transaction.events_count());
        }
        let more_may_wait = next.seq <= reader.applied()?;
        Ok(Delivery {
            last_contact_ms: progress.contact_ms,
            failure: progress.failure,
            waiting_events,
            more_may_wait,
        })
    });
    delivery.await.map(Some)
}
