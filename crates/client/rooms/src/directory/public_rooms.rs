//! `GET` and `POST /_matrix/client/v3/publicRooms` and `/_matrix/federation/v1/publicRooms`. Specification:
//! Client-Server API, "Published room directory"; Server-Server API, "Published Room Directory".

use std::sync::Arc;

use alphorn_engine::ReadError;
use alphorn_http::federation::{Federation, FederationRequest, Origin, SignedRequest, encode_component};
use alphorn_http::{App, Client, JsonResponse, MaybeClient, OptionalJsonBody, Query, Result};
use alphorn_model::{ErrorCode, OwnedServerName, RawJson, Refusal, ServerName, text::fold_for_search};
use alphorn_store::{Reader, RoomRow, SearchTerm};
use axum::extract::State;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::state_content;
use crate::summary::{RemoteSummary, summary};

/// The default and maximum number of rooms in a response.
const LIMIT: usize = 100;

/// The maximum number of rooms that a search examines for one response.
const EXAMINED_MAX: usize = 500;

/// The maximum size of another server's page.
const RESPONSE_BYTES_MAX: usize = 2 << 20;

#[derive(Deserialize)]
pub(super) struct Page {
    limit: Option<usize>,
    since: Option<String>,
    server: Option<String>,
    include_all_networks: Option<bool>,
    third_party_instance_id: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct Server {
    server: Option<String>,
}

#[derive(Default, Serialize, Deserialize)]
pub(super) struct Body {
    #[serde(skip_serializing_if = "Option::is_none")]
    limit: Option<usize>,
    #[serde(skip_serializing_if = "Option::is_none")]
    since: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    filter: Option<Filter>,
    #[serde(skip_serializing_if = "Option::is_none")]
    include_all_networks: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    third_party_instance_id: Option<String>,
}

/// Which rooms are listed. Specification: Application Service API, "Published room directories".
enum Directory {
    /// Those of the server's own directory.
    Own,
    /// Those of one network of an application service, or `None` for those of all directories.
    Network(Option<String>),
}

#[derive(Serialize, Deserialize, Default)]
struct Filter {
    #[serde(skip_serializing_if = "Option::is_none")]
    generic_search_term: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    room_types: Option<Vec<Option<String>>>,
    /// The server that asks. Rooms that it may not hold are left out.
    #[serde(skip)]
    origin: Option<(Arc<dyn Federation>, OwnedServerName)>,
}

pub(super) async fn list(
    State(app): State<App>,
    MaybeClient(client): MaybeClient,
    Query(page): Query<Page>,
) -> Result {
    let server = other_server(&app, page.server)?;
    if client.is_none() && (server.is_some() || !app.config().public_directory_open) {
        return Err(Refusal::new(ErrorCode::MissingToken, "missing access token").into());
    }
    let body = Body { limit: page.limit, since: page.since, ..Body::default() };
    match server {
        Some(server) => fetch(&app, &server, body).await,
        None => respond(&app, body).await,
    }
}

pub(super) async fn search(
    State(app): State<App>,
    _: Client,
    Query(Server { server }): Query<Server>,
    OptionalJsonBody(body): OptionalJsonBody<Body>,
) -> Result {
    match other_server(&app, server)? {
        Some(server) => fetch(&app, &server, body).await,
        None => respond(&app, body).await,
    }
}

pub(super) async fn list_for_server(
    State(app): State<App>,
    Origin(origin): Origin,
    Query(page): Query<Page>,
) -> Result {
    let Page { limit, since, include_all_networks, third_party_instance_id, .. } = page;
    let body = Body { limit, since, filter: None, include_all_networks, third_party_instance_id };
    respond_to_server(&app, origin, body).await
}

pub(super) async fn search_for_server(State(app): State<App>, request: SignedRequest) -> Result {
    // Synapse sends these two fields as strings.
    let mut body: Map<String, Value> = request.json(&app).await?;
    if let Some(all) = body.get_mut("include_all_networks").filter(|all| all.is_string()) {
        *all = Value::Bool(*all == "true");
    }
    if let Some(limit) = body.get_mut("limit").filter(|limit| limit.is_string()) {
        *limit = limit.as_str().and_then(|limit| limit.parse::<u64>().ok()).into();
    }
    let body = serde_json::from_value(body.into()).map_err(|error| Refusal::bad_json(error.to_string()))?;
    respond_to_server(&app, request.origin, body).await
}

/// Sites can always read the directory. Other servers can read it if everybody can.
async fn respond_to_server(app: &App, origin: OwnedServerName, body: Body) -> Result {
    app.limits().check_caller("query of server")?;
    let federation = app.federation().cloned().ok_or_else(|| Refusal::internal())?;
    if federation.site(&origin).is_none() && !app.config().public_directory_open {
        return Err(Refusal::forbidden("the room directory of this server is not public").into());
    }
    let filter = Filter { origin: Some((federation, origin)), ..body.filter.unwrap_or_default() };
    respond(app, Body { limit: body.limit.filter(|limit| *limit > 0), filter: Some(filter), ..body }).await
}

/// Parses the parameter `server`. Returns `None` for this server.
fn other_server(app: &App, server: Option<String>) -> Result<Option<OwnedServerName>, Refusal> {
    let server = server.filter(|server| server != app.engine().server_name().as_str());
    let invalid = |error| Refusal::invalid_param(format!("invalid `server`: {error}"));
    server.map(|server| ServerName::parse(server).map_err(invalid)).transpose()
}

/// Returns a page of another server's directory.
async fn fetch(app: &App, server: &ServerName, body: Body) -> Result {
    #[derive(Serialize, Deserialize)]
    struct RemotePage<T> {
        chunk: Vec<T>,
        #[serde(skip_serializing_if = "Option::is_none")]
        next_batch: Option<String>,
        #[serde(skip_serializing_if = "Option::is_none")]
        prev_batch: Option<String>,
        #[serde(skip_serializing_if = "Option::is_none")]
        total_room_count_estimate: Option<u32>,
    }
    const PATH: &str = "/_matrix/federation/v1/publicRooms";
    let unavailable = || Refusal::not_found("the room directory of this server is not available");
    let federation = app.federation().ok_or_else(unavailable)?;
    app.limits().check_caller("remote query")?;
    let limit = body.limit.unwrap_or(LIMIT).clamp(1, LIMIT);
    let request = if body.filter.is_some()
        || body.include_all_networks.is_some()
        || body.third_party_instance_id.is_some()
    {
        FederationRequest::post(PATH.to_owned(), &Body { limit: Some(limit), ..body })
    } else {
        let since = body.since.map(|since| format!("&since={}", encode_component(since))).unwrap_or_default();
        FederationRequest::get(format!("{PATH}?limit={limit}{since}"))
    };
    let request = FederationRequest { response_bytes_max: RESPONSE_BYTES_MAX, ..request };
    let RemotePage::<RawJson> { chunk, next_batch, prev_batch, total_room_count_estimate } =
        federation.fetch(server, request).await?;
    let chunk = RemoteSummary::parse_list(&chunk, LIMIT);
    JsonResponse::from_value(&RemotePage { chunk, next_batch, prev_batch, total_room_count_estimate })
}

async fn respond(app: &App, body: Body) -> Result {
    let directory = match (body.include_all_networks == Some(true), body.third_party_instance_id) {
        (false, None) => Directory::Own,
        (true, Some(_)) => {
            let message = "`include_all_networks` and `third_party_instance_id` exclude each other";
            return Err(Refusal::invalid_param(message).into());
        }
        (_, instance) => Directory::Network(instance),
    };
    let (limit, filter) = (body.limit.unwrap_or(LIMIT).clamp(1, LIMIT), body.filter.unwrap_or_default());
    let start = body.since.as_deref().filter(|since| !since.is_empty()).map(PageStart::parse).transpose()?;
    let response =
        app.engine().read(move |reader| collect(reader, &directory, start, limit, &filter)).await?;
    JsonResponse::from_value(&response)
}

/// Where a page starts: after or before the room with this member count and nid.
#[derive(Clone, Copy)]
struct PageStart {
    backwards: bool,
    joined: u64,
    nid: i64,
}

impl PageStart {
    fn parse(token: &str) -> Result<Self, Refusal> {
        let read = || {
            let backwards = token.starts_with('b');
            let (joined, nid) = token.strip_prefix(['b', 'f'])?.split_once('.')?;
            let joined: u32 = joined.parse().ok()?;
            Some(Self { backwards, joined: joined.into(), nid: nid.parse().ok()? })
        };
        read().ok_or_else(|| Refusal::invalid_param("invalid `since` token"))
    }
}

fn collect(
    reader: &Reader<'_>,
    directory: &Directory,
    start: Option<PageStart>,
    limit: usize,
    filter: &Filter,
) -> Result<Value, ReadError> {
    let backwards = start.is_some_and(|start| start.backwards);
    let mut position = start.map(|start| (start.joined, start.nid));
    let mut first = None;
    let mut rooms = Vec::new();
    let (mut examined, mut more) = (0, true);
    while more && rooms.len() < limit && examined < EXAMINED_MAX {
        let page = match directory {
            Directory::Own if backwards => reader.public_rooms_before(position, LIMIT)?,
            Directory::Own => reader.public_rooms(position, LIMIT)?,
            Directory::Network(instance) => {
                reader.network_rooms(instance.as_deref(), position, backwards, LIMIT)?
            }
        };
        more = page.len() == LIMIT;
        examined += page.len();
        let mut rest = page.into_iter();
        for room in rest.by_ref() {
            position = Some((room.joined, room.nid));
            first = first.or(position);
            if filter.matches(reader, &room)? {
                rooms.push(summary(reader, &room)?);
                if rooms.len() == limit {
                    break;
                }
            }
        }
        more |= rest.next().is_some();
    }
    let (following, preceding) = (position.filter(|_| more), first.filter(|_| start.is_some()));
    let (next, previous) = if backwards { (preceding, following) } else { (following, preceding) };
    if backwards {
        rooms.reverse();
    }
    let mut response = Map::new();
    for (field, direction, position) in [("next_batch", 'f', next), ("prev_batch", 'b', previous)] {
        if let Some((joined, nid)) = position {
            response.insert(field.to_owned(), Value::String(format!("{direction}{joined}.{nid}")));
        }
    }
    response.insert("chunk".to_owned(), json!(rooms));
    let total = match directory {
        Directory::Own => reader.public_rooms_count()?,
        Directory::Network(instance) => reader.network_rooms_count(instance.as_deref())?,
    };
    response.insert("total_room_count_estimate".to_owned(), json!(total));
    Ok(Value::Object(response))
}

impl Filter {
    /// Returns true if the filter matches a room. Reads only the state that the filter needs.
    fn matches(&self, reader: &Reader<'_>, room: &RoomRow) -> Result<bool, ReadError> {
        if let Some((federation, origin)) = &self.origin
            && !federation.has_room_access(reader, room.nid, origin)?
        {
            return Ok(false);
        }
        if let Some(types) = &self.room_types {
            let own = state_content::text(reader, room, "m.room.create", "type")?;
            if !types.contains(&own) {
                return Ok(false);
            }
        }
        let Some(term) = self.generic_search_term.as_deref().filter(|term| !term.is_empty()) else {
            return Ok(true);
        };
        let words = SearchTerm::parse(term);
        let term = fold_for_search(term);
        for (event_type, field) in
            [("m.room.name", "name"), ("m.room.topic", "topic"), ("m.room.canonical_alias", "alias")]
        {
            let text = state_content::text(reader, room, event_type, field)?;
            if text.is_some_and(|text| fold_for_search(&text).contains(&term) || words.is_in(&text)) {
                return Ok(true);
            }
        }
        Ok(fold_for_search(&room.room_id) == term)
    }
}
