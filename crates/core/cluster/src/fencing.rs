//! A fenced node rejects all requests: its data may differ from that of the other nodes, so clients must use those.

use alphorn_http::{ApiError, middleware};
use alphorn_log::jetstream::State as ClusterState;
use alphorn_model::Refusal;
use axum::Router;
use axum::response::IntoResponse as _;
use futures_util::FutureExt as _;
use futures_util::future::{Either, select};
use tokio::sync::watch;

/// Wraps a router so that it rejects requests once this node is fenced. Requests that are waiting then end, too.
pub fn reject_when_fenced<S: Clone + Send + Sync + 'static>(
    router: Router<S>,
    state: watch::Receiver<ClusterState>,
) -> Router<S> {
    middleware::wrap(router, move |request, next| {
        let mut state = state.clone();
        let fenced = Box::pin(async move {
            if state.wait_for(|state| matches!(state, ClusterState::Fenced(_))).await.is_err() {
                std::future::pending::<()>().await;
            }
            ApiError::from(Refusal::node_fenced()).into_response()
        });
        // The first future is polled first.
        select(fenced, Box::pin(next.run(request))).map(|first| match first {
            Either::Left((refusal, _)) => refusal,
            Either::Right((response, _)) => response,
        })
    })
}
