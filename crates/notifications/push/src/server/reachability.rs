//! Which devices of a person ring, and which people have none.

use alphorn_engine::{
    ReadError, member_details,
    push::{Pusher, PusherKind},
};
use alphorn_http::{Client, Result};
use alphorn_model::{
    TimestampMs,
    alert::Channel,
    reach::{Cause, Obstacle},
};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use crate::server::{
    PushServer,
    status::{Status, status_key},
};

/// Accounts that are examined for one page, and the pushers after which it ends early.
const ACCOUNTS_PER_PAGE: usize = 500;
const PUSHERS_PER_PAGE_MAX: usize = 2_000;

/// How notifications reach a device.
#[derive(Clone, Copy, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum Way {
    /// An app receives them through the ntfy app, which connects to this server.
    Ntfy,
    /// The ntfy app displays alerts itself.
    AlertTopic,
    /// A browser connects to this server.
    Browser,
    /// The push service of a browser's maker carries them. It needs the internet.
    WebPush,
    /// The gateway of an app's maker carries them. It needs the internet.
    Gateway,
}

/// A device that receives notifications.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Device {
    /// The id of its session; empty for the alert topic.
    device_id: String,
    app_name: String,
    device_name: String,
    way: Way,
    /// False while a browser has not confirmed its subscription.
    active: bool,
    /// Whether it is connected now. It is unknown for devices that do not connect to this server.
    connected: Option<bool>,
    /// When its last connection ended, as far as the running nodes know.
    connected_at: Option<TimestampMs>,
    /// When it last reacted to a notification, as far as the running nodes know.
    confirmed_at: Option<TimestampMs>,
}

pub(crate) async fn devices(server: &PushServer, client: &Client) -> Result<Vec<Device>> {
    let user = client.user.to_string();
    let pushers = server.engine().read(move |reader| Pusher::of_user(reader, &user)).await?;
    let statuses = server.cluster_statuses(pushers.iter().map(status_key).collect()).await;
    let device = |pusher: Pusher| {
        // Knowing the address of a subscription must not be enough to watch its browser.
        let status = statuses.get(&status_key(&pusher)).filter(|_| !pusher.needs_activation());
        let status = status.copied().unwrap_or_default();
        Device {
            way: match (pusher.kind, &pusher.channel, &pusher.subscription) {
                (PusherKind::AlertTopic, ..) => Way::AlertTopic,
                (_, Some(_), Some(_)) => Way::Browser,
                (_, Some(_), None) => Way::Ntfy,
                (PusherKind::WebPush, None, _) => Way::WebPush,
                (PusherKind::Http, None, _) => Way::Gateway,
            },
            active: !pusher.needs_activation(),
            connected: pusher.channel.is_some().then_some(status.is_connected),
            connected_at: status.connected_ms,
            confirmed_at: status.confirmed_ms,
            device_id: pusher.device,
            app_name: pusher.app_display_name,
            device_name: pusher.device_display_name,
        }
    };
    Ok(pushers.into_iter().map(device).collect())
}

/// Why a person may not be reached.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum Reason {
    /// No device receives notifications.
    NoDevice,
    /// No device is connected now.
    Disconnected,
    /// A device only rings while this server and the device have internet access.
    NeedsInternet,
    /// A policy has ended the session of the person's device.
    SessionEnded,
    /// The push gateways of the person's devices fail.
    GatewayFailing,
}

/// A person without a device that is connected to this server.
#[derive(Serialize, JsonSchema)]
struct Person {
    user_id: String,
    display_name: Option<String>,
    reason: Reason,
    /// Whether "Are we ready?" counts on a device or a desktop program of the person to ring.
    rings: bool,
    /// The other channels by which alerts reach the person.
    channels: Vec<Channel>,
    /// Why the remaining ones do not.
    obstacles: Vec<Obstacle>,
    /// When a device was last connected, as far as the running nodes know.
    connected_at: Option<TimestampMs>,
}

/// A part of the list. It can be empty although more follow.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Unreachable {
    entries: Vec<Person>,
    /// The value of `from` for the next part.
    next: Option<String>,
}

/// A user id, the display name, and the pushers that receive notifications.
type Candidate = (String, Option<String>, Vec<Pusher>);

fn read_page(reader: &Reader<'_>, from: &str) -> Result<(Vec<Candidate>, Option<String>), ReadError> {
    let accounts = reader.accounts_after(from, ACCOUNTS_PER_PAGE)?;
    let next = accounts.last().filter(|_| accounts.len() == ACCOUNTS_PER_PAGE).map(|last| last.user.clone());
    let (mut people, mut pusher_count) = (Vec::new(), 0);
    for account in accounts {
        if account.deactivated || account.locked || account.guest || account.appservice.is_some() {
            continue;
        }
        let mut pushers = Pusher::of_user(reader, &account.user)?;
        pushers.retain(|pusher| !pusher.needs_activation());
        pusher_count += pushers.len();
        people.push((account.user.clone(), member_details(reader, &account.user)?.displayname, pushers));
        if pusher_count >= PUSHERS_PER_PAGE_MAX {
            return Ok((people, Some(account.user)));
        }
    }
    Ok((people, next))
}

pub(crate) async fn unreachable(server: &PushServer, from: String) -> Result<Unreachable> {
    let inner = server.clone();
    let read = server.engine().read(move |reader| {
        let (people, next) = read_page(reader, &from)?;
        let users: Vec<_> = people.iter().map(|(user, ..)| user.as_str()).collect();
        Ok((inner.alerts.obstacles(reader, &users)?, people, next))
    });
    let ((all_channels, obstacles), people, next) = read.await?;
    let channels =
        people.iter().flat_map(|(.., pushers)| pushers).filter_map(|pusher| pusher.channel.clone());
    let statuses = server.cluster_statuses(channels.collect()).await;
    let person = |((user_id, display_name, pushers), mut obstacles): (Candidate, Vec<Obstacle>)| {
        let mut status = Status::default();
        pushers
            .iter()
            .filter_map(|pusher| statuses.get(pusher.channel.as_ref()?))
            .for_each(|one| status.merge(*one));
        let chat = obstacles
            .extract_if(.., |obstacle| obstacle.channel == Channel::Chat)
            .next()
            .map(|obstacle| obstacle.cause);
        let is_open = |channel: &Channel| {
            *channel != Channel::Chat && obstacles.iter().all(|obstacle| obstacle.channel != *channel)
        };
        let reason = match pushers.iter().any(|pusher| pusher.channel.is_none()) {
            _ if chat == Some(Cause::SessionEnded) => Reason::SessionEnded,
            _ if chat == Some(Cause::GatewayFailing) => Reason::GatewayFailing,
            true => Reason::NeedsInternet,
            false if pushers.is_empty() => Reason::NoDevice,
            false => Reason::Disconnected,
        };
        (!status.is_connected || chat == Some(Cause::SessionEnded)).then_some(Person {
            channels: all_channels.iter().copied().filter(is_open).collect(),
            obstacles,
            user_id,
            display_name,
            reason,
            rings: chat.is_none(),
            connected_at: status.connected_ms,
        })
    };
    Ok(Unreachable { entries: people.into_iter().zip(obstacles).filter_map(person).collect(), next })
}
