//! Requests of the command line about the data of a person.

use alphorn_config::Config;
use alphorn_engine::Engine;
use alphorn_host::control::Operation;
use alphorn_host::control::users::user_id;
use alphorn_model::Refusal;
use alphorn_model::data_map::Category;
use alphorn_model::fact::Actor;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{list_erasures, preview, read_file, request_erasure, summary};

/// A request to the server.
#[derive(Clone, Serialize, Deserialize)]
#[serde(tag = "operation", rename_all = "snake_case", deny_unknown_fields)]
pub enum ControlRequest {
    /// Shows, exports or erases the data of a person.
    Person {
        /// What is requested.
        request: PersonRequest,
    },
}

impl Operation for ControlRequest {
    fn handle<'a>(self, engine: &'a Engine, _config: &'a Config) -> BoxFuture<'a, Result<Value, Refusal>> {
        async move {
            match self {
                Self::Person { request } => handle(engine, request).await,
            }
        }
        .boxed()
    }
}

/// Executes a request.
pub(super) async fn handle(engine: &Engine, request: PersonRequest) -> Result<Value, Refusal> {
    let user = |name: &str| user_id(engine.server_name(), name).map(|user| user.to_string());
    Ok(match request {
        PersonRequest::Summary { name } => json!(summary(engine, user(&name)?).await?),
        PersonRequest::File { name, from } => file_page(engine, user(&name)?, from.as_deref()).await?,
        PersonRequest::Preview { name } => json!(preview(engine, user(&name)?).await?),
        PersonRequest::Erase { name, reason } => {
            request_erasure(engine, Actor::command_line(), user(&name)?, &reason).await?;
            json!(preview(engine, user(&name)?).await?)
        }
        PersonRequest::Erasures { from } => json!(list_erasures(engine, from).await?),
    })
}

/// Returns a page of a person's file, and the keys under which the media storage has its files. Each entry is a line of
/// JSON, so that the command need not parse deeply nested contents.
async fn file_page(engine: &Engine, user: String, from: Option<&str>) -> Result<Value, Refusal> {
    let page = read_file(engine, Actor::command_line(), user, from).await?;
    let files = page.entries.iter().filter(|entry| entry.category == Category::Files);
    let ids: Vec<String> = files.filter_map(|entry| entry.belongs_to.clone()).collect();
    let objects = engine.read(move |reader| {
        let mut objects = Vec::new();
        for id in ids {
            let file = reader.media_row(&id)?.filter(|file| !file.quarantined && !file.deleted);
            objects.extend(file.and_then(|file| file.object).map(|object| (id, object)));
        }
        Ok(objects)
    });
    let lines: Vec<String> = page.entries.iter().map(|entry| json!(entry).to_string()).collect();
    Ok(json!({ "lines": lines, "objects": objects.await?, "next": page.next }))
}

/// A request of `alphorn person`. Names are usernames or user ids.
#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PersonRequest {
    /// Counts the entries of a person.
    Summary {
        /// The username or user id.
        name: String,
    },
    /// Returns a page of a person's file.
    File {
        /// The username or user id.
        name: String,
        /// Where the page begins.
        from: Option<String>,
    },
    /// Says what an erasure would remove.
    Preview {
        /// The username or user id.
        name: String,
    },
    /// Requests an erasure.
    Erase {
        /// The username or user id.
        name: String,
        /// The reason, for the audit log.
        reason: String,
    },
    /// Lists erasures.
    Erasures {
        /// Where the page begins.
        from: Option<i64>,
    },
}
