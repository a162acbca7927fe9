//! Executes requests about person files and erasure.

use alphorn_engine::Engine;
use alphorn_model::{Refusal, data_map::Category, fact::Actor};
use alphorn_privacy::{list_erasures, preview, read_file, request_erasure, summary};
use serde_json::{Value, json};

use super::user_id;
use crate::control_request::person::PersonRequest;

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
