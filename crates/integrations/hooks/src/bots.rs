//! Bots: accounts without a password, whose access tokens an administrator creates. They use the Client-Server API.

use alphorn_engine::{NewAccount, NewSession, RoomCommand, member_details};
use alphorn_http::{Result, usernames};
use alphorn_model::{
    Aggregate, Fact, OwnedUserId, Refusal, TimestampMs, fact::AdministrationFact, hook::BOT_OWNER,
};
use alphorn_payloads::Markup;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    service::{is_encrypted, joined, parse_room},
    setup::{Principal, check_text, conflict},
};

const BOTS_MAX: usize = 200;
const TOKENS_MAX: usize = 5;

/// A bot to create.
#[derive(Deserialize, JsonSchema)]
pub(crate) struct NewBot {
    username: String,
    /// The display name.
    name: String,
}

/// An access token of a bot. It is returned only once.
#[derive(Serialize, JsonSchema)]
pub(crate) struct BotToken {
    user_id: String,
    device_id: String,
    access_token: String,
}

/// A device of a bot. Each has one access token.
#[derive(Serialize, JsonSchema)]
struct BotDevice {
    device_id: String,
    created_at: TimestampMs,
}

/// A bot.
#[derive(Serialize, JsonSchema)]
struct Bot {
    user_id: String,
    name: String,
    devices: Vec<BotDevice>,
}

/// The bots, ordered by user id.
#[derive(Serialize, JsonSchema)]
pub(crate) struct BotList {
    bots: Vec<Bot>,
}

/// A message of a bot.
#[derive(Deserialize, JsonSchema)]
pub(crate) struct BotMessage {
    /// The text, in Markdown.
    text: String,
    /// Requests with the same id within two days post once.
    id: Option<String>,
}

/// The message that was posted.
#[derive(Serialize, JsonSchema)]
pub(crate) struct BotEvent {
    event_id: String,
}

impl Principal {
    pub(crate) async fn bots(&self) -> Result<BotList> {
        self.require_admin()?;
        let read = self.hooks.engine().read(|reader| {
            let mut bots = Vec::new();
            // Bots that are created at the same time can exceed the limit.
            for user_id in reader.bots(2 * BOTS_MAX)? {
                let devices = reader.devices(&user_id)?.into_iter();
                let devices = devices
                    .map(|device| BotDevice { device_id: device.device, created_at: device.created_at });
                let name = member_details(reader, &user_id)?.displayname.unwrap_or_default();
                bots.push(Bot { user_id, name, devices: devices.collect() });
            }
            Ok(BotList { bots })
        });
        Ok(read.await?)
    }

    /// Returns the number of a bot's devices, or `None` if the user is not a bot.
    async fn bot_devices(&self, user: &OwnedUserId) -> Result<Option<usize>, Refusal> {
        let user = user.to_string();
        let read = self.hooks.engine().read(move |reader| {
            let account = reader.account(&user)?.filter(|account| !account.deactivated);
            let is_bot = account.is_some_and(|account| account.appservice.as_deref() == Some(BOT_OWNER));
            Ok(if is_bot { Some(reader.devices(&user)?.len()) } else { None })
        });
        read.await
    }

    /// These endpoints must never give an administrator the token of a person.
    async fn require_bot(&self, user: &OwnedUserId) -> Result<usize, Refusal> {
        self.require_admin()?;
        self.bot_devices(user).await?.ok_or_else(|| Refusal::not_found("bot not found"))
    }

    pub(crate) async fn create_bot(&self, NewBot { username, name }: NewBot) -> Result<BotToken> {
        self.require_admin()?;
        check_text("the name", &name, 60, "")?;
        let user = usernames::parse_username(&self.hooks.app, &username)?;
        usernames::check_available(&self.hooks.app, &user).await?;
        if self.hooks.engine().read(|reader| Ok(reader.bots(BOTS_MAX)?)).await?.len() >= BOTS_MAX {
            return Err(conflict("there are too many bots: delete some of them").into());
        }
        let display_name = Some(name).filter(|name| !name.trim().is_empty());
        let account =
            NewAccount { appservice: Some(BOT_OWNER.to_owned()), display_name, ..NewAccount::default() };
        self.admin().create_account(&user, account).await?;
        self.create_bot_token(&user).await
    }

    pub(crate) async fn create_bot_token(&self, user: &OwnedUserId) -> Result<BotToken> {
        if self.require_bot(user).await? >= TOKENS_MAX {
            return Err(conflict("the bot has too many tokens: revoke one of them").into());
        }
        // The entry comes first, so that no token exists without one.
        let action = self.admin().action("hooks.bot_token").on_target(user.as_str());
        let entry = Fact::Administration(AdministrationFact::Acted(action));
        self.hooks.engine().append_facts(Aggregate::Server, vec![entry]).await?;
        let session = self.hooks.engine().account(user).create_session(NewSession::default()).await?;
        Ok(BotToken {
            user_id: user.to_string(),
            device_id: session.device,
            access_token: session.access_token,
        })
    }

    pub(crate) async fn revoke_bot_token(&self, user: &OwnedUserId, device: String) -> Result<(), Refusal> {
        self.require_bot(user).await?;
        self.admin().sign_out(user, Some(device)).await.map(drop)
    }

    pub(crate) async fn delete_bot(&self, user: &OwnedUserId) -> Result<(), Refusal> {
        self.require_bot(user).await?;
        self.admin().deactivate(user, false).await
    }

    /// Posts a message as the calling bot, which first joins the room if it is invited or the room is public.
    pub(crate) async fn post_as_bot(
        &self,
        room: String,
        BotMessage { text, id }: BotMessage,
    ) -> Result<BotEvent> {
        let (engine, user, room_id) = (self.hooks.engine(), &self.client.user, parse_room(&room)?);
        self.bot_devices(user).await?.ok_or_else(|| Refusal::forbidden("only bots can use this endpoint"))?;
        self.hooks.check_rate("message", user.as_str())?;
        let text = Markup::Markdown.parse(&text);
        if text.is_blank() {
            return Err(Refusal::invalid_param("expected a text").into());
        }
        let (name, member) = (room.clone(), user.to_string());
        let read = engine
            .read(move |reader| Ok((joined(reader, &name, &member)?, member_details(reader, &member)?)));
        if let (None, details) = read.await? {
            engine.room(&room_id).execute(RoomCommand::Join { user: user.clone(), details }).await?;
        }
        if engine.read(move |reader| is_encrypted(reader, &room)).await? {
            return Err(
                conflict("the room is encrypted: use a Matrix library that supports encryption").into()
            );
        }
        let event = self.hooks.send(user, &room_id, id.as_deref(), &text.content(false)).await?;
        Ok(BotEvent { event_id: event.to_string() })
    }
}
