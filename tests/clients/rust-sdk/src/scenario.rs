//! The complete scenario: accounts, keys, a room, a conversation, more devices, sliding sync requests,
//! leaving.
use anyhow::{Context, ensure};
use matrix_sdk::ruma::OwnedRoomId;

use crate::{
    account, conversation,
    device::{Account, Device, Environment},
    keys,
    outage::{self, Control},
    protocol,
    report::{Aborted, Report},
    rooms, verification,
    view::View,
    wait::STEP_TIMEOUT,
};

const ROOM: &str = "Holiday plans";
const FIRST_MESSAGES: [&str; 2] = ["Hello Bob, can you read this?", "Hello Alice, loud and clear"];

/// A user with an account and a first device.
struct TestUser {
    account: Account,
    device: Device,
}

/// Runs all steps.
///
/// # Errors
/// `Aborted` if a step failed that all later ones depend on.
pub async fn run(
    report: &mut Report,
    environment: &Environment,
    secret: Option<&str>,
    control: Option<&Control>,
) -> Result<(), Aborted> {
    let alice = create_user(report, environment, "alice", None).await?;
    let bob = create_user(report, environment, "bob", secret).await?;
    report
        .check(
            "a username that is taken cannot be registered",
            STEP_TIMEOUT,
            account::taken_name(environment, &alice.account),
        )
        .await;
    report
        .check(
            "a wrong password is refused",
            STEP_TIMEOUT,
            account::wrong_password(environment, &alice.account),
        )
        .await;
    report
        .check(
            "a password and an app password sign in",
            STEP_TIMEOUT,
            account::both_passwords(environment, &format!("{}-web", alice.account.name)),
        )
        .await;
    report
        .check(
            "replacing cross-signing keys requires the password",
            STEP_TIMEOUT,
            keys::check_replacing_requires_password(&bob.device),
        )
        .await;

    let room_id = create_shared_room(report, &alice, &bob).await?;
    let (alice_view, bob_view) = open(report, &alice, &bob, &room_id).await?;
    converse(report, &alice_view, &bob_view).await?;
    let alice = more_devices(report, environment, alice, &bob_view, &room_id).await?;
    sliding_sync_requests(report, &alice.device, &bob, &room_id).await;
    if let Some(control) = control {
        let outage = outage::outage(control, &alice.device, &bob.device, &room_id);
        report
            .check(
                "after a kill and restart of the server, no message is lost or duplicated",
                STEP_TIMEOUT,
                outage,
            )
            .await;
    }
    leave_rooms(report, &alice, &bob, &bob_view).await;
    Ok(())
}

async fn create_user(
    report: &mut Report,
    environment: &Environment,
    name: &str,
    secret: Option<&str>,
) -> Result<TestUser, Aborted> {
    // Usernames are unique, so that the same server can be used for several runs.
    let username = format!("{name}{:06x}", rand::random::<u32>() & 0x00ff_ffff);
    let password = format!("{username} has a long password");
    let account = match secret {
        Some(secret) => {
            let work = account::register_with_secret(environment, secret, &username, &password);
            report
                .require(&format!("{name} is registered with the shared secret"), STEP_TIMEOUT, work)
                .await?
        }
        None => {
            let work = account::register(environment, &username, &password);
            report.require(&format!("{name} registers"), STEP_TIMEOUT, work).await?
        }
    };
    let work = Device::login(environment, &account, "phone");
    let device = report
        .require(&format!("{name} signs in with a password and the room list loads"), STEP_TIMEOUT, work)
        .await?;
    report
        .require(
            &format!("{name} creates cross-signing keys"),
            STEP_TIMEOUT,
            keys::bootstrap_cross_signing(&device, &account),
        )
        .await?;
    Ok(TestUser { account, device })
}

async fn create_shared_room(
    report: &mut Report,
    alice: &TestUser,
    bob: &TestUser,
) -> Result<OwnedRoomId, Aborted> {
    let room_id = report
        .require(
            "alice creates an encrypted room",
            STEP_TIMEOUT,
            rooms::create_encrypted(&alice.device, ROOM),
        )
        .await?;
    let invite = rooms::invite(&alice.device, &bob.device, &bob.account, &room_id, ROOM);
    report.require("bob receives an invite with inviter and room name", STEP_TIMEOUT, invite).await?;
    report
        .require(
            "bob joins and both count two members",
            STEP_TIMEOUT,
            rooms::join(&alice.device, &bob.device, &room_id),
        )
        .await?;
    Ok(room_id)
}

async fn open(
    report: &mut Report,
    alice: &TestUser,
    bob: &TestUser,
    room_id: &OwnedRoomId,
) -> Result<(View, View), Aborted> {
    let work = async {
        Ok((
            View { name: "alice", timeline: alice.device.open(room_id).await? },
            View { name: "bob", timeline: bob.device.open(room_id).await? },
        ))
    };
    report.require("both open the room", STEP_TIMEOUT, work).await
}

async fn converse(report: &mut Report, alice: &View, bob: &View) -> Result<(), Aborted> {
    let [hello, response] = FIRST_MESSAGES;
    let text = conversation::exchange_text(alice, bob, hello);
    let first = report.require("bob decrypts a message of alice", STEP_TIMEOUT, text).await?;
    let text = conversation::exchange_text(bob, alice, response);
    report.require("alice decrypts a message of bob", STEP_TIMEOUT, text).await?;
    report.check("a reply arrives", STEP_TIMEOUT, conversation::reply(bob, alice, &first)).await;
    report
        .check(
            "a thread of two messages has a summary",
            STEP_TIMEOUT,
            conversation::thread(bob, alice, &first),
        )
        .await;
    report
        .check(
            "the server lists the thread with its summary",
            STEP_TIMEOUT,
            conversation::thread_is_listed(alice, &first),
        )
        .await;
    report
        .check("a reaction is added and removed", STEP_TIMEOUT, conversation::reaction(bob, alice, &first))
        .await;
    report.check("an edit arrives", STEP_TIMEOUT, conversation::edit(alice, bob)).await;
    report.check("a redaction arrives", STEP_TIMEOUT, conversation::redaction(alice, bob)).await;
    report
        .check(
            "an encrypted file of 300 kB arrives unchanged",
            STEP_TIMEOUT,
            conversation::file(alice, bob, 300_000),
        )
        .await;
    report
        .check(
            "an encrypted file of one byte arrives unchanged",
            STEP_TIMEOUT,
            conversation::file(bob, alice, 1),
        )
        .await;
    report
        .check(
            "messages are counted as unread until they are read",
            STEP_TIMEOUT,
            conversation::receipt(bob, alice),
        )
        .await;
    report
        .check(
            "a private read receipt is not sent to others",
            STEP_TIMEOUT,
            conversation::private_receipt(bob, alice),
        )
        .await;
    report.check("typing notifications arrive", STEP_TIMEOUT, conversation::typing(alice, bob)).await;
    Ok(())
}

/// Alice's other devices: emoji verification, recovery, and reopening a device.
async fn more_devices(
    report: &mut Report,
    environment: &Environment,
    alice: TestUser,
    bob: &View,
    room_id: &OwnedRoomId,
) -> Result<TestUser, Aborted> {
    let TestUser { account, device: phone } = alice;
    let work = Device::login(environment, &account, "laptop");
    let laptop = report.require("alice signs in on a second device", STEP_TIMEOUT, work).await?;
    let unreadable = keys::history_is_unreadable(&laptop, room_id, FIRST_MESSAGES[0]);
    report.check("it cannot decrypt earlier messages without the keys", STEP_TIMEOUT, unreadable).await;
    let verify = verification::verify_own_device(&laptop, &phone);
    report.check("both devices are verified with emojis", STEP_TIMEOUT, verify).await;
    report.check("it receives the private keys", STEP_TIMEOUT, verification::wait_for_secrets(&laptop)).await;
    let work = async {
        let view = View { name: "alice's laptop", timeline: laptop.open(room_id).await? };
        conversation::exchange_text(bob, &view, "for both of your devices").await.map(drop)
    };
    report.check("the second device decrypts a new message", STEP_TIMEOUT, work).await;

    let key = report
        .require("alice creates key backup and secret storage", STEP_TIMEOUT, keys::enable_recovery(&phone))
        .await?;
    let work = Device::login(environment, &account, "tablet");
    let tablet = report.require("alice signs in on a third device", STEP_TIMEOUT, work).await?;
    report.check("a wrong recovery key is refused", STEP_TIMEOUT, keys::wrong_recovery_key(&tablet)).await;
    let mut old = FIRST_MESSAGES.to_vec();
    old.push("for both of your devices");
    let restore = keys::restore(&tablet, room_id, &key, &old);
    report.check("it decrypts all messages after recovery", STEP_TIMEOUT, restore).await;

    report.check("alice signs out the second device", STEP_TIMEOUT, logout(&laptop, &phone)).await;
    let refreshed =
        report.require("access tokens are refreshed and used", STEP_TIMEOUT, refresh(&phone)).await;
    let phone = report
        .require(
            "alice reopens her phone after a pause",
            STEP_TIMEOUT,
            reopen(environment, phone, bob, room_id),
        )
        .await?;
    refreshed.map(|()| TestUser { account, device: phone })
}

/// Signs a device out, and checks that its token is refused and that it disappears from the device list.
async fn logout(leaving: &Device, other: &Device) -> anyhow::Result<()> {
    let user = other.client.user_id().context("not logged in")?.to_owned();
    let id = leaving.client.device_id().context("not logged in")?.to_owned();
    ensure!(
        other.client.encryption().get_device(&user, &id).await?.is_some(),
        "the other device never knew {id}"
    );
    leaving.sync.stop().await;
    leaving.client.logout().await?;
    ensure!(leaving.client.whoami().await.is_err(), "the access token still works after logout");
    crate::wait::wait_until("the logged-out device to disappear from the device list", || async {
        match other.client.encryption().get_device(&user, &id).await {
            Ok(None) => Ok(()),
            Ok(Some(_)) => Err("still listed".to_owned()),
            Err(error) => Err(error.to_string()),
        }
    })
    .await
}

async fn refresh(device: &Device) -> anyhow::Result<()> {
    let before = device.client.session_tokens().context("no tokens")?;
    ensure!(
        before.refresh_token.is_some(),
        "the server returned no refresh token although one was requested"
    );
    device.client.refresh_access_token().await.context("POST /refresh")?;
    let after = device.client.session_tokens().context("no tokens")?;
    ensure!(after.access_token != before.access_token, "the access token is the same");
    device.client.whoami().await.context("using the new token")?;
    device.check_syncing()
}

/// Closes the phone, sends a message, and checks that the phone receives it after reopening from its store.
async fn reopen(
    environment: &Environment,
    phone: Device,
    bob: &View,
    room_id: &OwnedRoomId,
) -> anyhow::Result<Device> {
    let (store, session) = phone.close().await?;
    bob.say("you were offline").await?;
    let phone = Device::reopen(environment, &store, session).await?;
    let view = View { name: "alice after the pause", timeline: phone.open(room_id).await? };
    view.message("you were offline").await?;
    conversation::exchange_text(&view, bob, "I am back").await?;
    Ok(phone)
}

async fn sliding_sync_requests(report: &mut Report, alice: &Device, bob: &TestUser, room_id: &OwnedRoomId) {
    let TestUser { account: bob_account, device: bob } = bob;
    let (client, other) = (&alice.client, &bob.client);
    let pages = conversation::pagination(alice, bob, bob_account, 30);
    report.check("a new member loads 30 earlier messages in order", STEP_TIMEOUT, pages).await;
    report.check("sync: an idle long poll waits", STEP_TIMEOUT, protocol::idle_poll_waits(client)).await;
    report
        .check(
            "sync: the first request is answered immediately",
            STEP_TIMEOUT,
            protocol::first_request_is_immediate(client),
        )
        .await;
    report
        .check(
            "sync: a message ends a long poll",
            STEP_TIMEOUT,
            protocol::message_ends_poll(client, other, room_id),
        )
        .await;
    report
        .check(
            "sync: a lost response is repeated",
            STEP_TIMEOUT,
            protocol::lost_response_is_repeated(client, room_id),
        )
        .await;
    let open = protocol::subscription_is_immediate(client, room_id);
    report.check("sync: a subscription immediately returns 20 events", STEP_TIMEOUT, open).await;
    report
        .check("sync: an invalid position is refused", STEP_TIMEOUT, protocol::unknown_position(client))
        .await;
    report
        .check(
            "sync: a position of another user is refused",
            STEP_TIMEOUT,
            protocol::foreign_position(client, other),
        )
        .await;
    report
        .check(
            "sync: an old position loses no changes",
            STEP_TIMEOUT,
            protocol::old_position(client, room_id),
        )
        .await;
    report
        .check("sync: changes outside of the range are not lost", STEP_TIMEOUT, async {
            let rooms = [
                rooms::create_plain(alice, "one").await?,
                rooms::create_plain(alice, "two").await?,
                rooms::create_plain(alice, "three").await?,
            ];
            protocol::out_of_range_is_not_lost(client, &rooms).await
        })
        .await;
}

async fn leave_rooms(report: &mut Report, alice: &TestUser, bob: &TestUser, bob_view: &View) {
    report
        .check(
            "a declined invite disappears",
            STEP_TIMEOUT,
            rooms::decline(&alice.device, &bob.device, &bob.account),
        )
        .await;
    report
        .check(
            "a kicked user sees the kick",
            STEP_TIMEOUT,
            rooms::kick(&alice.device, &bob.device, &bob.account),
        )
        .await;
    report
        .check(
            "bob leaves and both see it",
            STEP_TIMEOUT,
            conversation::leave(&bob.device, bob_view, &alice.device),
        )
        .await;
    report
        .check("alice's sync was never interrupted", STEP_TIMEOUT, async { alice.device.check_syncing() })
        .await;
    report
        .check("bob's sync was never interrupted", STEP_TIMEOUT, async { bob.device.check_syncing() })
        .await;
}
