//! Opening entry for newcomers, and entering.

use alphorn_engine::{NewSession, ReadError};
use alphorn_http::{ApiBuilder, App, Callers, PeerAddr, Result, openapi::Empty};
use alphorn_model::entry::{EntryCode, EntryState};
use alphorn_model::fact::{AdministrationFact, AuditAction};
use alphorn_model::feature_level::SIXTH;
use alphorn_model::form::{check_line, check_range};
use alphorn_model::text::fold;
use alphorn_model::{Aggregate, ErrorCode, Fact, Refusal, Role, TimestampMs};
use alphorn_store::Reader;
use axum::{Extension, extract::State};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, json};

use super::request::{Request, Session};
use crate::commands::{audit, conflict};
use crate::entry::admission::{Admission, REASON, Verdict, WRONG_NETWORK, admit};
use crate::entry::newcomers::{EntryObstacle, Judge, Prospect, bar};
use crate::entry::{
    Opening, SETTING, WRONG_NAMES_MAX, changed, is_due, is_used_up, members, new_link, sender,
};
use crate::{people::Person, service::Alerts};

const ADMINISTRATORS: Callers = Callers::Roles(&[Role::Administrator]);
const OFFICERS: Callers = Callers::Roles(&[Role::Administrator, Role::HelpDesk]);

const HOUR_MS: TimestampMs = 3_600_000;
const HOURS_MAX: usize = 24;
const GROUPS_MAX: usize = 200;
const LISTED_MAX: usize = 100;
const WIFI_CHARS_MAX: usize = 32;
const TEXT_CHARS_MAX: usize = 255;

pub(super) fn add(api: ApiBuilder) -> ApiBuilder {
    let about_get = ("entry.getEntry", "Returns whether entry is open, and who is still outside.");
    let about_open = (
        "entry.open",
        "Sends the newcomers of some groups a link that signs them in. Earlier links stop working.",
    );
    let about_add = ("entry.addGroups", "Opens entry for more groups. Links that were sent keep working.");
    let about_code =
        ("entry.createLink", "Creates the link for a newcomer who is present, to be shown as a QR code.");
    let about_enter = (
        "entry.enter",
        "Signs a newcomer in. In a refusal, `io.alphorn.reason` is `wrong_name`, `network`, `sent_again` or `invalid_link`.",
    );
    api.on_request(Method::GET, "/entry", OFFICERS, about_get, get)
        .on_request(Method::PUT, "/entry", ADMINISTRATORS, about_open, open)
        .on_request(Method::POST, "/entry/groups", ADMINISTRATORS, about_add, add_groups)
        .on_request(
            Method::DELETE,
            "/entry",
            ADMINISTRATORS,
            ("entry.close", "Ends entry. All links stop working."),
            close,
        )
        .on_request(Method::POST, "/entry/people/{user_id}/link", OFFICERS, about_code, create_link)
        .on(Method::POST, "/entry/session", Callers::Secret("the code in the link"), about_enter, enter)
}

#[derive(Deserialize, JsonSchema)]
struct EntryQuery {
    /// The ids of groups, separated by commas, for a preview. By default, those for which entry is open.
    groups: Option<String>,
    /// Lists only the people whose name or user id contains this.
    #[serde(default)]
    search: String,
}

/// Somebody who has no device.
#[derive(Serialize, JsonSchema)]
struct Outsider {
    #[serde(flatten)]
    person: Person,
    /// Why she gets no text message.
    obstacle: Option<EntryObstacle>,
    /// How far her code has come.
    state: Option<EntryState>,
    /// Whether her link has stopped working after too many wrong names.
    is_blocked: bool,
    /// Whether her link or QR code has expired, and no text message will follow.
    is_used_up: bool,
    /// Whether a duty officer can show her a QR code.
    can_scan: bool,
}

/// The people of some groups.
#[derive(Default, Serialize, JsonSchema)]
struct EntryOverview {
    /// `null` while entry is closed.
    opening: Option<Opening>,
    /// How many have a device.
    inside: u32,
    /// How many are still to get their text message.
    waiting: u32,
    /// How long that takes at the known pace of the gateway.
    waiting_seconds: u64,
    /// Whether no gateway took some of these messages within the last ten minutes.
    has_failures: bool,
    /// How many have been sent a link, and have not used it.
    sent: u32,
    /// How many need another way in.
    others: u32,
    /// The first 100 who have no device, beginning with those who need another way.
    outside: Vec<Outsider>,
}

fn overview(reader: &Reader<'_>, alerts: &Alerts, query: &EntryQuery) -> Result<EntryOverview, ReadError> {
    let now = alerts.engine.now_ms();
    let opening = Opening::current(reader, now)?;
    let previewed =
        query.groups.as_ref().map(|ids| ids.split(',').take(GROUPS_MAX).map(str::to_owned).collect());
    let groups = previewed.or_else(|| Some(opening.as_ref()?.groups.clone())).unwrap_or_default();

    let judge = Judge::new(reader, alerts)?;
    let search = fold(query.search.trim());
    let mut found = EntryOverview::default();
    let (mut outside, mut open_attempts) = (Vec::new(), 0);
    for user in members(reader, &groups, now)? {
        let (obstacle, can_scan) = match judge.prospect(&user)? {
            Prospect::Inside => {
                found.inside += 1;
                continue;
            }
            Prospect::ByText(_) => (None, true),
            Prospect::InPerson(obstacle) => (Some(obstacle), true),
            Prospect::Barred(obstacle) => (Some(obstacle), false),
        };
        let code = opening.as_ref().map(|opening| opening.code_of(reader, &user)).transpose()?.flatten();
        let is_blocked = code.as_ref().is_some_and(|code| code.wrong_names >= WRONG_NAMES_MAX);
        let is_used_up = code.as_ref().is_some_and(|code| is_used_up(code, now));
        let state = code.as_ref().map(|code| code.state);

        let has_failed =
            is_blocked || is_used_up || matches!(state, Some(EntryState::Refused | EntryState::Used));
        let needs_help = obstacle.is_some() || has_failed;
        if needs_help {
            found.others += 1;
        } else if is_due(code.as_ref(), now) {
            found.waiting += 1;
            let is_recent = |code: &EntryCode| now < code.expires_at;
            open_attempts += code.filter(is_recent).map_or(0, |code| u32::from(code.failures));
        } else {
            found.sent += 1;
        }

        let person = Person::find(reader, &user)?;
        if fold(&format!("{} {user}", person.name)).contains(&search) {
            outside
                .push((!needs_help, Outsider { person, obstacle, state, is_blocked, is_used_up, can_scan }));
        }
    }

    outside.sort_by_key(|(is_on_its_way, _)| *is_on_its_way);
    let outside = outside.into_iter().map(|(_, outsider)| outsider).take(LISTED_MAX).collect();
    Ok(EntryOverview {
        opening,
        waiting_seconds: sender::expected_time(alerts, found.waiting).as_secs(),
        // One attempt can be under way.
        has_failures: open_attempts > 1,
        outside,
        ..found
    })
}

async fn get(Request { session, query, .. }: Request<(), EntryQuery>) -> Result<EntryOverview> {
    session.limit("alert overview")?;
    let alerts = session.alerts.clone();
    session.read(move |reader, _| overview(reader, &alerts, &query)).await
}

/// An opening.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewOpening {
    /// The ids of the groups.
    groups: Vec<String>,
    /// How long entry stays open: at most 24.
    hours: u8,
    /// The name of the Wi-Fi in which phones reach the server, if mobile data does not.
    #[serde(default)]
    wifi: String,
}

/// More groups for the opening.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct EntryGroups {
    /// Their ids.
    groups: Vec<String>,
}

fn current(reader: &Reader<'_>, alerts: &Alerts) -> Result<Opening, ReadError> {
    let opening = Opening::current(reader, alerts.engine.now_ms())?;
    Ok(opening.ok_or_else(|| conflict("entry is closed: an administrator can open it"))?)
}

/// Stores the opening that `next` returns, if the groups `added` exist.
async fn store(
    session: &Session,
    (added, action): (Vec<String>, AuditAction),
    next: impl Fn(&Reader<'_>) -> Result<Option<Opening>, ReadError> + Send + Sync + 'static,
) -> Result<Empty> {
    let engine = session.alerts.engine.without_fallback();
    let decision = engine.decide(Aggregate::Server, move |reader| {
        if reader.feature_level()? < SIXTH {
            let message = "this needs a finalised upgrade: see `alphorn upgrade status`";
            return Err(Refusal::new(ErrorCode::UpgradeNotFinalised, message).into());
        }
        for id in &added {
            reader
                .group(id)?
                .ok_or_else(|| Refusal::not_found(format!("there is no group with the id {id:.100}")))?;
        }

        let changes = Map::from_iter([(SETTING.to_owned(), json!(next(reader)?))]);
        Ok((
            vec![
                Fact::Administration(AdministrationFact::SettingsChanged { changes }),
                audit(action.clone()),
            ],
            Empty {},
        ))
    });
    Ok(decision.await?)
}

async fn open(Request { session, body, .. }: Request<(), Empty, NewOpening>) -> Result<Empty> {
    session.limit("alert")?;
    let NewOpening { groups, hours, wifi } = body;
    check_range("the number of groups", groups.len(), 1..=GROUPS_MAX)?;
    check_range("the number of hours", hours.into(), 1..=HOURS_MAX)?;
    check_line("the name of the Wi-Fi", wifi.trim(), 0..=WIFI_CHARS_MAX)?;
    if session.alerts.settings.base_url.is_empty() {
        return Err(conflict("the links need the server's address: set `public_base_url`").into());
    }

    let action =
        AuditAction::new(session.actor(), "entry.open").with("groups", groups.clone()).with("hours", hours);
    let opened_at = session.alerts.engine.now_ms();
    let until = opened_at + TimestampMs::from(hours) * HOUR_MS;
    let (wifi, by) = (wifi.trim().to_owned(), session.user());
    let opening = Opening { groups: groups.clone(), wifi, by, opened_at, until };
    store(&session, (groups, action), move |_| Ok(Some(opening.clone()))).await
}

async fn add_groups(Request { session, body, .. }: Request<(), Empty, EntryGroups>) -> Result<Empty> {
    session.limit("alert")?;
    let (groups, alerts) = (body.groups, session.alerts.clone());
    check_range("the number of groups", groups.len(), 1..=GROUPS_MAX)?;

    let action = AuditAction::new(session.actor(), "entry.open").with("groups", groups.clone());
    store(&session, (groups.clone(), action), move |reader| {
        let mut opening = current(reader, &alerts)?;
        opening.groups.retain(|id| !groups.contains(id));
        opening.groups.extend_from_slice(&groups);
        check_range("the number of groups", opening.groups.len(), 1..=GROUPS_MAX)?;
        Ok(Some(opening))
    })
    .await
}

async fn close(Request { session, .. }: Request) -> Result<Empty> {
    session.limit("alert setup")?;
    store(&session, (Vec::new(), AuditAction::new(session.actor(), "entry.close")), |_| Ok(None)).await
}

/// The link for a newcomer. It is not shown again.
#[derive(Serialize, JsonSchema)]
struct EntryLink {
    link: String,
    expires_at: TimestampMs,
}

async fn create_link(Request { session, path: user, .. }: Request<String>) -> Result<EntryLink> {
    session.limit("alert setup")?;
    let alerts = session.alerts.clone();
    let action = AuditAction::new(session.actor(), "entry.show_code").on_target(&user);
    let engine = alerts.engine.without_fallback();
    let decision = engine.decide(Aggregate::User(user.clone()), move |reader| {
        let opening = current(reader, &alerts)?;
        if !opening.includes(reader, &user)? || bar(reader, &alerts, &user)?.is_some() {
            return Err(conflict(
                "this person is no newcomer in the open groups: issue a one-time code instead",
            )
            .into());
        }

        let (link, code) = new_link(&alerts, &opening, EntryState::Shown);
        let link = EntryLink { link, expires_at: code.expires_at };
        Ok((vec![changed(code), audit(action.clone())], link))
    });
    Ok(decision.await?)
}

/// A newcomer's sign-in.
#[derive(Deserialize, JsonSchema)]
struct EntryRequest {
    /// The end of the link.
    code: String,
    /// Her username, user id or work e-mail address.
    name: String,
    /// The display name of the new device.
    #[serde(default)]
    initial_device_display_name: Option<String>,
}

/// A new session, as `POST /_matrix/client/v3/login` returns it.
#[derive(Serialize, JsonSchema)]
struct EntrySession {
    user_id: String,
    device_id: String,
    access_token: String,
}

type Stranger = (State<App>, Extension<Alerts>, PeerAddr);

async fn enter(
    (State(app), Extension(alerts), peer): Stranger,
    _: Empty,
    body: EntryRequest,
) -> Result<EntrySession> {
    let attempt = app.start_login_attempt(peer.ip(), None)?;
    let EntryRequest { code, name, initial_device_display_name: display_name } = body;
    for text in [&code, &name].into_iter().chain(&display_name) {
        check_line("the code, the name and the name of the device", text.trim(), 1..=TEXT_CHARS_MAX)?;
    }

    let refuse = |reason: &str, message: &str| Err(Refusal::forbidden(message).with(REASON, reason).into());
    let invalid = || refuse("invalid_link", "the link does not work: ask a duty officer");
    let (user, admission) = match admit(&alerts, code.trim(), name, peer.ip()).await? {
        Verdict::Recognised(user, admission) => (user, admission),
        Verdict::WrongName => return refuse("wrong_name", "the link is for somebody with another name"),
        Verdict::Invalid => return invalid(),
    };

    // She has not guessed, so her colleagues in the same network must not be limited for it.
    attempt.record_success(user.as_str());
    match admission {
        Admission::Granted => {}
        Admission::WrongNetwork => {
            return refuse(
                WRONG_NETWORK,
                "this account cannot be used from this network: open the link in another",
            );
        }
        Admission::SentAgain => {
            return refuse("sent_again", "the link has expired, and a new one is on its way");
        }
        Admission::Expired => return invalid(),
    }

    let new = NewSession { device: None, display_name, refreshable: false };
    let session = app.engine().account(&user).create_session(new).await?;
    Ok(EntrySession {
        user_id: user.to_string(),
        device_id: session.device,
        access_token: session.access_token,
    })
}
