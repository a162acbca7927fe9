//! `GET /_matrix/client/versions`. Specification: Client-Server API, "Specification Versions".

use alphorn_http::{App, JsonResponse, Result};
use axum::extract::State;
use serde_json::json;

/// The supported versions of the specification.
const VERSIONS: [&str; 27] = [
    "r0.0.1", "r0.1.0", "r0.2.0", "r0.3.0", "r0.4.0", "r0.5.0", "r0.6.0", "r0.6.1", "v1.1", "v1.2", "v1.3",
    "v1.4", "v1.5", "v1.6", "v1.7", "v1.8", "v1.9", "v1.10", "v1.11", "v1.12", "v1.13", "v1.14", "v1.15",
    "v1.16", "v1.17", "v1.18", "v1.19",
];

/// Features that clients look up by their unstable names, although most of them are specified by now.
const UNSTABLE_FEATURES: [&str; 11] = [
    // Simplified sliding sync, in the form that the SDKs speak.
    "org.matrix.simplified_msc3575",
    // Delayed events.
    "org.matrix.msc4140",
    // Sticky events.
    "org.matrix.msc4354",
    // `state_after` in syncs.
    "org.matrix.msc4222",
    // Cross-signing.
    "org.matrix.e2e_cross_signing",
    // Private read receipts.
    "org.matrix.msc2285.stable",
    // Threads.
    "org.matrix.msc3440.stable",
    // Room types in the directory.
    "org.matrix.msc3827.stable",
    // Authenticated media.
    "org.matrix.msc3916.stable",
    // Extended profiles.
    "uk.tcpip.msc4133",
    "uk.tcpip.msc4133.stable",
];

/// Returns the supported versions.
pub(super) async fn get(State(app): State<App>) -> Result {
    let mut features: serde_json::Map<_, _> =
        UNSTABLE_FEATURES.iter().map(|name| ((*name).to_owned(), true.into())).collect();
    if app.sign_in_rules().is_some_and(|rules| rules.offers_oauth()) {
        // Signing in with a QR code.
        features.insert("org.matrix.msc4108".to_owned(), true.into());
    }
    if app.federation().is_some() {
        // The web client asks for the sites only if there can be any.
        features.insert("io.alphorn.federation".to_owned(), true.into());
    }
    JsonResponse::from_value(&json!({ "versions": VERSIONS, "unstable_features": features }))
}
