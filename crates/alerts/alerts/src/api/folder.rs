//! The emergency folder.

use alphorn_http::{ApiBuilder, Callers, Result, openapi::Empty};
use alphorn_model::{
    Aggregate, Fact,
    fact::AlertSetupFact,
    feature_level::FIFTH,
    folder::{FolderCopy, FolderItem},
    form::check_line,
};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;

use super::request::{Request, Session};
use crate::{
    access::callers,
    access::{needs, require},
    folder::{
        Audiences, FolderCoverage, PublishedItem, all_items, copies,
        publishing::{Change, FOLDER_BYTES_MAX},
        with_copied_items,
    },
    link::ID_CHARS,
};

pub(super) fn add(api: ApiBuilder) -> ApiBuilder {
    const ITEM: &str = "/folder/items/{item_id}";
    api.on_request(
        Method::GET,
        "/folder",
        Callers::Accounts,
        ("folder.getFolder", "Returns your emergency folder."),
        own,
    )
    .on_request(
        Method::PUT,
        "/folder/copy",
        Callers::Accounts,
        ("folder.reportCopy", "Reports what this device has stored."),
        report,
    )
    .on_request(
        Method::GET,
        "/folder/coverage",
        callers::SETUP_READERS,
        ("folder.getCoverage", "Counts the devices that have the current version."),
        coverage,
    )
    .on_request(
        Method::GET,
        "/folder/items",
        callers::SETUP_READERS,
        ("folder.listItems", "Returns the items of all audiences."),
        list,
    )
    .on_request(
        Method::PUT,
        ITEM,
        callers::PUBLISHERS,
        ("folder.publishItem", "Publishes or replaces an item. For officers, planners and administrators."),
        |request: Request<String, Empty, FolderItem>| {
            change(request.session, request.path, Some(request.body))
        },
    )
    .on_request(
        Method::DELETE,
        ITEM,
        callers::PUBLISHERS,
        ("folder.withdrawItem", "Withdraws an item."),
        |request: Request<String>| change(request.session, request.path, None),
    )
}

/// Your emergency folder.
#[derive(Serialize, JsonSchema)]
struct Folder {
    /// It changes with your items.
    version: String,
    items: Vec<PublishedItem>,
    /// What this device has last reported.
    copy: Option<FolderCopy>,
    /// Whether you can publish items.
    can_publish: bool,
}

async fn own(Request { session, .. }: Request) -> Result<Folder> {
    session.limit("alert overview")?;
    let device = session.client.device.clone();
    let alerts = session.alerts.clone();
    let read = session.read(move |reader, access| {
        let audiences = Audiences::of(reader, &access.user)?;
        let mut items = with_copied_items(reader, &alerts)?;
        items.retain(|published| audiences.receive(published));

        let copy = copies(reader, &access.user)?.remove(&device);
        Ok(Folder { version: audiences.version(&items), items, copy, can_publish: access.can_publish() })
    });
    read.await
}

async fn report(Request { session, body, .. }: Request<(), Empty, FolderCopy>) -> Result<Empty> {
    session.limit("alert setup")?;
    check_line("the version", body.version.as_deref().unwrap_or_default(), 0..=ID_CHARS)?;

    let user = session.user();
    let device = session.client.device.clone();
    let decision = session.alerts.engine.decide(Aggregate::User(user.clone()), move |reader| {
        let is_news = reader.feature_level()? >= FIFTH && copies(reader, &user)?.get(&device) != Some(&body);
        let fact = AlertSetupFact::FolderCopied { device: device.clone(), copy: body.clone() };
        Ok((Vec::from_iter(is_news.then_some(Fact::AlertSetup(fact))), Empty {}))
    });
    Ok(decision.await?)
}

async fn coverage(Request { session, .. }: Request) -> Result<FolderCoverage> {
    session.limit("alert overview")?;
    let alerts = session.alerts.clone();
    let read = session.read(move |reader, access| {
        require(access.can_see_setup(), needs::SETUP_READER)?;
        FolderCoverage::read(reader, &alerts)
    });
    read.await
}

/// The items of all audiences.
#[derive(Serialize, JsonSchema)]
struct FolderItems {
    items: Vec<PublishedItem>,
    /// The limit for all files together.
    size_bytes_max: u64,
}

async fn list(Request { session, .. }: Request) -> Result<FolderItems> {
    session.limit("alert overview")?;
    let read = session.read(|reader, access| {
        require(access.can_see_setup(), needs::SETUP_READER)?;
        Ok(FolderItems { items: all_items(reader)?, size_bytes_max: FOLDER_BYTES_MAX })
    });
    read.await
}

async fn change(session: Session, id: String, item: Option<FolderItem>) -> Result<Empty> {
    let change = Change { id, item, service: session.alerts.user.clone() };
    change.apply(&session.principal("alert setup")?).await?;
    Ok(Empty {})
}
