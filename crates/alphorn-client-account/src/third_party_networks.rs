//! `/_matrix/client/v3/thirdparty/...`. This server has no bridges to other networks. Specification: Client-Server API,
//! "Third-party Networks".

use alphorn_http::{Client, JsonResponse, Result, empty_object};
use alphorn_model::Refusal;
use axum::routing::get;

use crate::versioned_routes::RouteBuilder;

pub(crate) fn add_routes(routes: RouteBuilder) -> RouteBuilder {
    routes
        .v3("/thirdparty/protocols", get(empty_response))
        .v3("/thirdparty/protocol/{protocol}", get(unknown_protocol))
        .v3("/thirdparty/location", get(empty_list))
        .v3("/thirdparty/location/{protocol}", get(unknown_protocol))
        .v3("/thirdparty/user", get(empty_list))
        .v3("/thirdparty/user/{protocol}", get(unknown_protocol))
}

/// No protocols.
async fn empty_response(_: Client) -> Result {
    empty_object()
}

/// No locations or users of other networks.
async fn empty_list(_: Client) -> Result {
    Ok(JsonResponse::new("[]".to_owned()))
}

async fn unknown_protocol(_: Client) -> Result {
    Err(Refusal::not_found("protocol not found").into())
}
