//! Metrics of HTTP requests. Routes are grouped by cost and purpose.

use std::sync::Arc;
use std::time::Duration;

use alphorn_http::middleware;
use axum::Router;
use axum::extract::{MatchedPath, Request};
use axum::response::Response;
use futures_util::FutureExt as _;
use http::{Method, StatusCode};
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::Histogram;
use prometheus_client::registry::Registry;
use tokio::time::Instant;

use crate::metrics::{BUCKETS_SECONDS, InFlightGuard, Metrics};

/// Where the signalling of calls is. Its requests are WebSockets, whose duration says nothing about the server.
pub const CALLS_PATH: &str = "/_alphorn/v1/calls";

const GROUPS: [&str; 9] = ["sync", "send", "rooms", "keys", "media", "account", "admin", "health", "other"];

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct GroupLabels {
    endpoint_group: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RequestLabels {
    endpoint_group: &'static str,
    status: u16,
}

/// Counters, times and running requests of each group.
pub(super) struct RequestMetrics {
    total: Family<RequestLabels, Counter>,
    durations: Family<GroupLabels, Histogram, fn() -> Histogram>,
    in_flight: Family<GroupLabels, Gauge>,
}

impl RequestMetrics {
    pub(super) fn register(registry: &mut Registry) -> Self {
        let new_histogram: fn() -> Histogram = || Histogram::new(BUCKETS_SECONDS);
        let metrics = Self {
            total: Family::default(),
            durations: Family::new_with_constructor(new_histogram),
            in_flight: Family::default(),
        };
        registry.register(
            "alphorn_http_requests",
            "HTTP requests, by endpoint group and status",
            metrics.total.clone(),
        );
        registry.register(
            "alphorn_http_request_duration_seconds",
            "Time from the headers of a request to those of its response",
            metrics.durations.clone(),
        );
        registry.register(
            "alphorn_http_requests_in_flight",
            "HTTP requests that are being processed, including long polls",
            metrics.in_flight.clone(),
        );
        // Alerts need a value before the first request.
        for endpoint_group in GROUPS {
            drop(metrics.in_flight.get_or_create(&GroupLabels { endpoint_group }));
        }
        metrics
    }

    fn record(&self, endpoint_group: &'static str, status: u16, duration: Duration) {
        self.total.get_or_create(&RequestLabels { endpoint_group, status }).inc();
        self.durations.get_or_create(&GroupLabels { endpoint_group }).observe(duration.as_secs_f64());
    }

    fn track(&self, endpoint_group: &'static str) -> InFlightGuard {
        InFlightGuard::new(self.in_flight.get_or_create_owned(&GroupLabels { endpoint_group }))
    }
}

/// Adds metrics and log lines to all requests of a router.
pub fn with_metrics(router: Router, metrics: Arc<Metrics>) -> Router {
    middleware::wrap(router, move |request, next| {
        let finish = observe_request(&metrics, &request);
        next.run(request).map(move |response| {
            finish(&response);
            response
        })
    })
}

/// Starts to measure a request. Returns the function that counts and logs its response.
pub fn observe_request(metrics: &Arc<Metrics>, request: &Request) -> impl FnOnce(&Response) + Send + use<> {
    let (metrics, method) = (Arc::clone(metrics), request.method().clone());
    let route = request.extensions().get::<MatchedPath>().cloned();
    let group = endpoint_group(route.as_ref().map(MatchedPath::as_str));
    let (in_flight, start) = (metrics.requests.track(group), Instant::now());
    let is_write = group == "send" && method == Method::PUT;
    let write = is_write.then(|| metrics.objectives.begin_write(start));
    move |response: &Response| {
        let (duration, status) = (start.elapsed(), response.status());
        metrics.requests.record(group, status.as_u16(), duration);
        if let Some(write) = write {
            metrics.objectives.end_write(write, status, duration);
        }
        drop(in_flight);
        log_request(&method, route.as_ref().map_or("no route", MatchedPath::as_str), status, duration);
    }
}

fn log_request(method: &Method, route: &str, status: StatusCode, duration: Duration) {
    let took_us = u64::try_from(duration.as_micros()).unwrap_or(u64::MAX);
    if status.is_server_error() {
        tracing::warn!(%method, route, status = status.as_u16(), took_us, "request failed");
    } else {
        tracing::debug!(%method, route, status = status.as_u16(), took_us, "request");
    }
}

/// The group of a route, in the notation of the router (`/_matrix/client/v3/rooms/{room_id}/send/...`).
fn endpoint_group(route: Option<&str>) -> &'static str {
    let Some(route) = route else { return "other" };
    let mut segments = route.split('/').skip(1);
    let endpoint = match (segments.next(), segments.next()) {
        (Some("_matrix"), Some("client")) => {
            // `v3`, `r0` or `unstable`. Unstable routes continue with the name of a proposal.
            segments.skip(1).find(|segment| !segment.contains('.')).unwrap_or_default()
        }
        (Some("_matrix"), Some("media")) => return "media",
        // Connections of calls last as long as the calls.
        (Some("_alphorn"), Some("v1")) if route.starts_with(CALLS_PATH) => return "other",
        (Some("_alphorn"), Some("v1")) if route.starts_with("/_alphorn/v1/push/") => return "other",
        (Some("_alphorn"), _) if route.ends_with("/desktop/sync") => return "sync",
        (Some("_synapse" | "_alphorn"), _) => return "admin",
        (Some("health" | "ready" | "readable" | "metrics"), _) => return "health",
        _ => return "other",
    };
    let writes = ["/send/", "/state/", "/redact/"].iter().any(|part| route.contains(part));
    match endpoint {
        "sync" => "sync",
        "rooms" if writes => "send",
        "sendToDevice" => "send",
        "rooms" | "join" | "knock" | "createRoom" | "publicRooms" | "directory" | "joined_rooms" => "rooms",
        "keys" | "room_keys" => "keys",
        "media" => "media",
        "login" | "logout" | "register" | "account" | "refresh" | "devices" | "user" | "profile" => "account",
        _ => "other",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn routes_have_a_group() {
        let cases = [
            (Some("/_matrix/client/v3/sync"), "sync"),
            (Some("/_matrix/client/unstable/org.matrix.simplified_msc3575/sync"), "sync"),
            (Some("/_matrix/client/v3/rooms/{room_id}/send/{event_type}/{txn_id}"), "send"),
            (Some("/_matrix/client/v3/rooms/{room_id}/messages"), "rooms"),
            (Some("/_matrix/client/v3/keys/upload"), "keys"),
            (Some("/_matrix/client/v1/media/download/{server}/{id}"), "media"),
            (Some("/_matrix/media/v3/upload"), "media"),
            (Some("/_matrix/client/v3/login"), "account"),
            (Some("/_synapse/admin/v1/register"), "admin"),
            (Some("/health"), "health"),
            (Some("/_matrix/client/versions"), "other"),
            (None, "other"),
        ];
        for (route, group) in cases {
            assert_eq!(endpoint_group(route), group, "{route:?}");
            assert!(GROUPS.contains(&group));
        }
    }

    #[test]
    fn requests_are_counted_and_timed() {
        let metrics = Metrics::new();
        let running = metrics.requests.track("sync");
        metrics.requests.record("sync", 200, Duration::from_millis(3));
        metrics.requests.record("sync", 429, Duration::from_secs(60));
        let page = metrics.render(&[]);
        for line in [
            "# TYPE alphorn_http_requests_total counter",
            "alphorn_http_requests_total{endpoint_group=\"sync\",status=\"200\"} 1",
            "alphorn_http_requests_total{endpoint_group=\"sync\",status=\"429\"} 1",
            "alphorn_http_requests_in_flight{endpoint_group=\"sync\"} 1",
            "alphorn_http_requests_in_flight{endpoint_group=\"media\"} 0",
            "alphorn_http_request_duration_seconds_bucket{endpoint_group=\"sync\",le=\"0.002\"} 0",
            "alphorn_http_request_duration_seconds_bucket{endpoint_group=\"sync\",le=\"0.005\"} 1",
            "alphorn_http_request_duration_seconds_bucket{endpoint_group=\"sync\",le=\"+Inf\"} 2",
            "alphorn_http_request_duration_seconds_sum{endpoint_group=\"sync\"} 60.003",
            "alphorn_requests_total{class=\"sync\",status=\"429\"} 1",
            "alphorn_requests_running{class=\"shell\"} 0",
            "# TYPE alphorn_request_seconds histogram",
            "alphorn_request_seconds_bucket{class=\"sync\",le=\"0.100\"} 1",
            "alphorn_request_seconds_bucket{class=\"sync\",le=\"+Inf\"} 2",
        ] {
            assert!(page.lines().any(|found| found == line), "{line}\nis not in\n{page}");
        }
        drop(running);
        let page = metrics.render(&[]);
        assert!(page.contains("alphorn_http_requests_in_flight{endpoint_group=\"sync\"} 0\n"), "{page}");
    }
}
