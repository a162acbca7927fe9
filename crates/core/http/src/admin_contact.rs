//! Adds `admin_contact` to the error `M_RESOURCE_LIMIT_EXCEEDED`, so that users know whom to ask. Specification:
//! Client-Server API, "Common error codes".

use alphorn_engine::budget::Caller;
use alphorn_model::UserId;
use axum::response::Response;
use serde_json::Value;

use crate::App;
use crate::response::{WithoutContact, json_response};

/// Adds the contact to a response if it lacks one.
pub(crate) async fn add(app: &App, mut response: Response) -> Response {
    let Some(WithoutContact(mut body)) = response.extensions_mut().remove() else { return response };
    body.insert("admin_contact".to_owned(), Box::pin(contact(app)).await.into());
    json_response(response.status(), &Value::Object(body))
}

/// Returns the Matrix URI of an administrator. Guests and strangers receive the server's URL, as does everybody if
/// there is no administrator.
async fn contact(app: &App) -> String {
    let user = Caller::current().and_then(|caller| caller.user().map(str::to_owned)).unwrap_or_default();
    let administrator = app.engine().read(move |reader| {
        let is_member = reader.account(&user)?.is_some_and(|account| !account.guest);
        Ok(reader.administrator()?.filter(|_| is_member))
    });
    let administrator = administrator.await.ok().flatten();
    match administrator.and_then(|user| UserId::parse(user).ok()) {
        Some(user) => user.matrix_uri(false).to_string(),
        None => format!("https://{}", app.engine().server_name()),
    }
}
