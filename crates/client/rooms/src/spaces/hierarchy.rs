//! `GET /_matrix/client/v1/rooms/{roomId}/hierarchy`. Specification: Client-Server API, "Discovering
//! rooms within spaces", "Ordering of children within a space".

use std::{collections::HashSet, sync::Arc, time::Duration};

use alphorn_engine::ReadError;
use alphorn_http::{App, Client, JsonResponse, Path, Query, Result};
use alphorn_model::{OwnedRoomId, OwnedServerName, Refusal};
use alphorn_store::{Reader, RoomRow};
use axum::{Extension, extract::State};
use futures_util::future::join_all;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::time::{Instant, timeout_at};

use super::children::{self, Child};
use super::remote::{self, RemoteQuery, RemoteRoom, RemoteRooms, RemoteSpaces};
use super::{current_room, is_visible, summary_of};

/// The default and maximum number of rooms in a response.
const LIMIT: usize = 50;

/// The maximum depth of the hierarchy.
const DEPTH_MAX: u32 = 20;

/// The maximum number of rooms in a hierarchy, on all pages together.
const ROOMS_MAX: usize = 2_000;

/// How many rooms one request looks up at other servers: at the same time, and in total.
const QUERIES_AT_ONCE: usize = 10;
const QUERIES_MAX: usize = 200;

/// How long one request waits for other servers.
const QUERY_TIME_MAX: Duration = Duration::from_secs(15);

#[derive(Deserialize)]
pub(super) struct Params {
    suggested_only: Option<bool>,
    limit: Option<usize>,
    max_depth: Option<u32>,
    from: Option<String>,
}

/// The traversal of a hierarchy.
#[derive(Clone, Copy)]
struct Traversal {
    suggested_only: bool,
    depth_max: u32,
    /// The number of rooms on earlier pages.
    skip: usize,
    limit: usize,
}

impl Traversal {
    fn new(params: &Params) -> Result<Self, Refusal> {
        let limit = params.limit.unwrap_or(LIMIT);
        if limit == 0 {
            return Err(Refusal::invalid_param("`limit` must be greater than zero"));
        }
        let mut traversal = Self {
            suggested_only: params.suggested_only.unwrap_or(false),
            depth_max: params.max_depth.unwrap_or(DEPTH_MAX).min(DEPTH_MAX),
            skip: 0,
            limit: limit.min(LIMIT),
        };
        let Some(token) = params.from.as_deref().filter(|token| !token.is_empty()) else {
            return Ok(traversal);
        };
        let parts: Option<Vec<usize>> = token
            .strip_prefix('h')
            .and_then(|numbers| numbers.split('.').map(|number| number.parse().ok()).collect());
        let Some([skip, depth, suggested]) = parts.as_deref() else {
            return Err(Refusal::invalid_param("invalid `from` token"));
        };
        let is_same_traversal =
            *depth == traversal.depth_max as usize && *suggested == usize::from(traversal.suggested_only);
        if !is_same_traversal {
            return Err(Refusal::invalid_param(
                "`suggested_only` and `max_depth` must be the same on all pages",
            ));
        }
        traversal.skip = (*skip).min(ROOMS_MAX);
        Ok(traversal)
    }

    fn token(&self) -> String {
        format!("h{}.{}.{}", self.skip + self.limit, self.depth_max, u8::from(self.suggested_only))
    }
}

/// The traversal is repeated with what other servers said about the rooms that it missed, until it misses none.
pub(super) async fn hierarchy(
    State(app): State<App>,
    Extension(spaces): Extension<RemoteSpaces>,
    client: Client,
    Path(root): Path<OwnedRoomId>,
    Query(params): Query<Params>,
) -> Result {
    client.require_not_guest()?;
    let traversal = Traversal::new(&params)?;
    let deadline = Instant::now() + QUERY_TIME_MAX;
    let user = client.user.to_string();
    let mut walk = Walk { app: app.clone(), user, root, traversal, remote: Arc::default(), may_query: true };
    let mut queries = 0;
    loop {
        walk.may_query = app.federation().is_some() && queries < QUERIES_MAX && Instant::now() < deadline;
        let round = walk.clone();
        let (response, missing) = app.engine().read(move |reader| round.traverse(reader)).await?;
        if missing.is_empty() {
            return JsonResponse::from_value(&response);
        }
        queries += missing.len();
        let found =
            missing.iter().map(|query| timeout_at(deadline, spaces.find(&app, query, traversal.skip > 0)));
        let found = join_all(found).await;
        let remote = Arc::make_mut(&mut walk.remote);
        for (query, found) in missing.into_iter().zip(found) {
            remote.add(query.room, found.unwrap_or(Ok(None))?.as_deref());
        }
    }
}

/// A room of the hierarchy.
enum Node {
    Local(RoomRow),
    Remote(Arc<RemoteRoom>),
    /// Other servers have to be asked.
    Missing(RemoteQuery),
}

/// A traversal for a user.
#[derive(Clone)]
struct Walk {
    app: App,
    user: String,
    root: OwnedRoomId,
    traversal: Traversal,
    remote: Arc<RemoteRooms>,
    /// Whether other servers can still be asked. Otherwise, unknown rooms are left out.
    may_query: bool,
}

impl Walk {
    /// Traverses the hierarchy depth-first. Each room is returned once. The response is valid if no room is missing.
    fn traverse(&self, reader: &Reader<'_>) -> Result<(Value, Vec<RemoteQuery>), ReadError> {
        let traversal = &self.traversal;
        let root = self.node(reader, self.root.as_str(), &remote::likely_servers(reader, &self.root)?)?;
        let mut stack = vec![(root.ok_or_else(|| Refusal::forbidden("you cannot view this room"))?, 0_u32)];
        let mut seen = HashSet::from([self.root.to_string()]);
        let (mut rooms, mut missing, mut visited) = (Vec::new(), Vec::new(), 0);
        while visited < traversal.skip + traversal.limit && missing.len() < QUERIES_AT_ONCE {
            let Some((node, depth)) = stack.pop() else { break };
            visited += 1;
            let is_on_page = visited > traversal.skip;
            let (summary, children) = match node {
                Node::Local(room) => {
                    let summary = is_on_page.then(|| summary_of(reader, &room)).transpose()?;
                    (summary.map(Value::Object), children::of_room(reader, &room, traversal.suggested_only)?)
                }
                Node::Remote(room) => (is_on_page.then(|| json!(room.summary)), room.children.clone()),
                Node::Missing(query) => {
                    missing.push(query);
                    continue;
                }
            };
            for child in children.iter().rev().filter(|_| depth < traversal.depth_max) {
                if seen.len() < ROOMS_MAX
                    && !seen.contains(&child.room)
                    && let Some(node) = self.node(reader, &child.room, &child.via)?
                {
                    seen.insert(child.room.clone());
                    stack.push((node, depth + 1));
                }
            }
            if let Some(mut summary) = summary {
                summary["children_state"] = Child::events(&children);
                rooms.push(summary);
            }
        }
        let mut response = json!({ "rooms": rooms });
        if !stack.is_empty() {
            response["next_batch"] = json!(traversal.token());
        }
        Ok((response, missing))
    }

    /// Returns a room, unless the user cannot see it.
    fn node(
        &self,
        reader: &Reader<'_>,
        room: &str,
        via: &[OwnedServerName],
    ) -> Result<Option<Node>, ReadError> {
        if let Some(row) = current_room(reader, &self.app, room)? {
            return Ok(is_visible(reader, &row, Some(&self.user))?.then_some(Node::Local(row)));
        }
        Ok(match self.remote.get(room) {
            Some(Some(room)) if room.is_visible(reader, Some(&self.user))? => {
                Some(Node::Remote(Arc::clone(room)))
            }
            None if self.may_query => {
                RemoteQuery::new(&self.app, room, via, self.traversal.suggested_only).map(Node::Missing)
            }
            _ => None,
        })
    }
}
