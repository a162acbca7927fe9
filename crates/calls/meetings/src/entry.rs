//! What a link is good for: guests and colleagues ask to join with it.

use alphorn_client_calls::rules::is_town_hall;
use alphorn_domain::MembershipChange;
use alphorn_engine::{NewSession, RoomCommand, budget::Caller, budget::Subject};
use alphorn_http::{App, Client, Json, JsonBody, Registration, Result};
use alphorn_model::compliance::Archiving;
use alphorn_model::fact::AccountFact;
use alphorn_model::meeting::Meeting;
use alphorn_model::{Aggregate, Fact, OwnedRoomId, OwnedUserId, RawJson, Refusal, UserId};
use alphorn_store::Membership;
use axum::{Extension, extract::State};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::changes::one_line;
use crate::door::Door;
use crate::guests::{GUESTS_MAX, LIFETIME_MS};
use crate::queries::Queries as _;
use crate::schedule::Occurrence;
use crate::service::{Meetings, name_of};
use crate::telephones::{DialIn, TelephoneAccess};
use crate::texts::Texts;

const NAME_CHARS_MAX: usize = 60;
const DEVICE: &str = "GUEST";

/// A link. Its code is sent in the body, because logs of proxies contain paths.
#[derive(Deserialize, JsonSchema)]
pub(crate) struct Link {
    /// What follows `/#/meet/`.
    code: String,
}

/// What everybody with the link learns.
#[derive(Serialize, JsonSchema)]
pub(crate) struct LinkInfo {
    title: String,
    /// The name of the organiser.
    organiser: String,
    organisation: Option<String>,
    next: Option<Occurrence>,
    door: Door,
    /// Whether the chat is archived.
    archive: Archiving,
    /// Whether only presenters speak.
    town_hall: bool,
    telephones: TelephoneAccess,
    dial_in: Option<DialIn>,
}

/// Finds the meeting of a link. From now on the meeting pays for the request, so a flood uses nobody else's budget.
async fn open(app: &App, meetings: &Meetings, code: &str) -> Result<(String, Meeting, Door)> {
    app.limits().check_caller("meeting link")?;
    let (id, meeting) = meetings.find_by_code(code).await?;
    Caller::identify(&format!("meeting {id}"));
    let (found, now) = (meeting.clone(), app.engine().now_ms());
    let door = app.engine().read(move |reader| Door::of(reader, &found, now)).await?;
    Ok((id, meeting, door))
}

/// Creates nothing, because mail scanners open links.
pub(crate) async fn describe(
    State(app): State<App>,
    Extension(meetings): Extension<Meetings>,
    JsonBody(link): JsonBody<Link>,
) -> Result<Json<LinkInfo>> {
    let (id, meeting, door) = open(&app, &meetings, &link.code).await?;
    let (organisation, now) = (app.settings().string("organisation_name"), app.engine().now_ms());
    let read = app.engine().read(move |reader| {
        let room = reader.room(meeting.room.as_str())?.map(|room| room.nid);
        let class = room.map(|room| reader.room_class(room)).transpose()?.flatten();
        Ok(LinkInfo {
            telephones: meetings.telephone_access(reader, &meeting)?,
            dial_in: meetings.dial_in(reader, &id, &meeting)?,
            next: Occurrence::next(&meeting, now),
            organiser: name_of(reader, &meeting.organiser)?,
            title: meeting.title,
            organisation,
            door,
            archive: class.map(|stored| stored.class.archive).unwrap_or_default(),
            town_hall: room.map_or(Ok(false), |room| is_town_hall(reader, room))?,
        })
    });
    Ok(Json(read.await?))
}

/// Somebody without an account who asks to join.
#[derive(Deserialize, JsonSchema)]
pub(crate) struct NewGuest {
    /// What follows `/#/meet/`.
    code: String,
    /// At most 60 characters. The server adds the word "guest".
    name: String,
    /// A random secret of 16 to 128 characters. A repeated request with the same one returns the same account.
    transaction_id: String,
}

/// The account of a guest, who has knocked on the room.
#[derive(Serialize, JsonSchema)]
pub(crate) struct GuestSession {
    user_id: String,
    device_id: String,
    access_token: String,
    room_id: String,
}

pub(crate) async fn register_guest(
    State(app): State<App>,
    Extension(meetings): Extension<Meetings>,
    JsonBody(new): JsonBody<NewGuest>,
) -> Result<Json<GuestSession>> {
    let name = one_line(&new.name);
    if !name.contains(char::is_alphanumeric) || name.chars().count() > NAME_CHARS_MAX {
        return Err(Refusal::invalid_param(format!(
            "expected a name of at most {NAME_CHARS_MAX} characters"
        ))
        .into());
    }
    if !(16..=128).contains(&new.transaction_id.len()) {
        return Err(Refusal::invalid_param("expected a `transaction_id` of 16 to 128 characters").into());
    }
    let (id, meeting, door) = open(&app, &meetings, &new.code).await?;
    if door != Door::Open {
        return Err(door.refusal().into());
    }
    app.limits().check("meeting guest", Subject::User(id.clone()))?;
    let localpart = meetings.derive(&format!("guest {id} {}", new.transaction_id), 20);
    let user = UserId::parse(format!("@_guest_{localpart}:{}", app.engine().server_name()));
    let user = user.map_err(|error| Refusal::caused_by(&error))?;
    meetings
        .create_guest(&user, &meeting.room, &Texts::of(meeting.language).guest.replace("{name}", &name))
        .await?;
    let device = NewSession { device: Some(DEVICE.to_owned()), ..NewSession::default() };
    let session = app.engine().account(&user).create_session(device).await?;
    if let (None, details) = meetings.member(&meeting.room, &user).await? {
        meetings
            .change_membership(&meeting.room, MembershipChange::Knock { user: user.clone(), details })
            .await?;
    }
    let (user_id, room_id) = (user.to_string(), meeting.room.to_string());
    Ok(Json(GuestSession { user_id, device_id: session.device, access_token: session.access_token, room_id }))
}

/// The result of a colleague's request to join.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Entry {
    room_id: String,
    /// Whether a host has to admit them.
    waits: bool,
}

impl Meetings {
    pub(crate) async fn create_guest(
        &self,
        user: &OwnedUserId,
        room: &OwnedRoomId,
        name: &str,
    ) -> Result<(), Refusal> {
        let value = Some(RawJson::of(&name).map_err(|error| Refusal::caused_by(&error))?);
        let facts = [
            AccountFact::Registered { password_hash: None, admin: false, guest: true, appservice: None },
            AccountFact::Confined { room: room.clone(), until: self.engine.now_ms() + LIFETIME_MS },
            AccountFact::ProfileChanged { key: "displayname".to_owned(), value },
        ];
        let user = user.to_string();
        let decision =
            self.engine.decide(Aggregate::User(user.clone()), move |reader| match reader.account(&user)? {
                Some(account) if account.confined_to.is_some() => Ok((Vec::new(), ())),
                None if reader.guest_count()? < GUESTS_MAX => {
                    Ok((facts.clone().map(Fact::Account).into(), ()))
                }
                _ => Err(Door::Full.refusal().into()),
            });
        decision.await
    }

    /// Lets a colleague in. Where anybody can register, an account proves nothing, so they wait like guests.
    pub(crate) async fn enter(&self, app: &App, client: &Client, link: &Link) -> Result<Entry> {
        let (_, Meeting { room, .. }, door) = open(app, self, &link.code).await?;
        let (user, is_trusted) = (client.user.clone(), app.registration() != Registration::Open);
        let (membership, details) = self.member(&room, &user).await?;
        let entry = |waits| Ok(Entry { room_id: room.to_string(), waits });
        match (membership, door) {
            (_, Door::Over) => return Err(door.refusal().into()),
            (Some(Membership::Join), _) => return entry(false),
            (Some(Membership::Ban), _) => {
                return Err(Refusal::forbidden("a host has removed you from this meeting").into());
            }
            (Some(Membership::Invite), _) => {}
            (Some(Membership::Knock), _) => return entry(true),
            (_, Door::Locked) => return Err(door.refusal().into()),
            _ if is_trusted => {
                self.engine
                    .room(&room)
                    .execute(RoomCommand::Admit { user: user.clone(), details: details.clone() })
                    .await?;
            }
            (_, Door::Full) => return Err(door.refusal().into()),
            _ => {
                self.change_membership(&room, MembershipChange::Knock { user, details }).await?;
                return entry(true);
            }
        }
        self.engine.room(&room).execute(RoomCommand::Join { user, details }).await?;
        entry(false)
    }
}
