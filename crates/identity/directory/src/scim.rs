//! SCIM 2.0 under `/_alphorn/scim/v2`: a directory sends its people and groups. RFC 7643 and RFC 7644.

mod discovery;
mod error;
mod filter;
mod groups;
mod members;
mod openid;
mod patch;
mod query;
mod request;
mod schema;
pub(crate) mod users;

use alphorn_http::App;
use axum::{
    Router,
    routing::{MethodRouter, any, get, post},
};

pub use error::ScimError;
pub(crate) use openid::update_links;
pub use patch::patch_user;
pub(crate) use request::BASE;

use self::{
    error::Result,
    query::{Page, Search, SearchBody},
    request::Call,
};

pub(crate) fn routes() -> Router<App> {
    let routes: [(&str, MethodRouter<App>); 12] = [
        ("ServiceProviderConfig", get(discovery::config)),
        ("ResourceTypes", get(discovery::resource_types)),
        ("ResourceTypes/{id}", get(discovery::resource_type)),
        ("Schemas", get(discovery::schemas)),
        ("Schemas/{id}", get(discovery::schema)),
        (".search", post(search)),
        ("Users", get(users::list).post(users::create)),
        ("Users/.search", post(users::search)),
        ("Users/{id}", get(users::show).put(users::replace).patch(users::change).delete(users::delete)),
        ("Groups", get(groups::list).post(groups::create)),
        ("Groups/.search", post(groups::search)),
        ("Groups/{id}", get(groups::show).put(groups::replace).patch(groups::change).delete(groups::delete)),
    ];
    let unknown = any(|| async { ScimError::new(404, "unknown endpoint") });
    let add = |router: Router<App>, (path, methods): (&str, MethodRouter<App>)| {
        router.route(
            &format!("{BASE}/{path}"),
            methods.fallback(|| async { ScimError::new(405, "method not allowed") }),
        )
    };
    routes.into_iter().fold(Router::new().route(&format!("{BASE}/{{*rest}}"), unknown), add)
}

/// Lists users, and then groups. RFC 7644, section 3.4.3.
async fn search(call: Call, SearchBody(search): SearchBody) -> Result {
    if search.filter.is_some() {
        return Err(ScimError::bad("invalidFilter", "filters need an endpoint: use /Users or /Groups"));
    }
    let mut page = users::find(&call, search.clone()).await?;
    let (offset, count) = (search.offset.saturating_sub(page.total), search.count - page.resources.len());
    let Page { total, resources } = groups::find(&call, Search { offset, count, ..search.clone() }).await?;
    page.total += total;
    page.resources.extend(resources);
    Ok(page.response(search.offset))
}
