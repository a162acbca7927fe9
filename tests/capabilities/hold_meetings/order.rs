//! The server enforces what hosts decide. The participants here ignore every request to be quiet.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use alphorn_tests::alerts::until;
use alphorn_tests::caller::{Caller, Role};
use alphorn_tests::user::room_path;
use alphorn_tests::{Server, User};
use serde_json::json;

use super::{Meeting, RULES, start};

/// A participant, with the number of packets received from each identity.
struct Participant {
    caller: Caller,
    identity: String,
    packets: Arc<Mutex<HashMap<String, usize>>>,
}

impl Participant {
    async fn join(server: &Server, meeting: &Meeting, user: &User, role: Role) -> Self {
        let token = meeting.try_call(user).await.expect_ok()["jwt"].as_str().unwrap().to_owned();
        let packets = Arc::<Mutex<HashMap<String, usize>>>::default();
        let counted = Arc::clone(&packets);
        let caller = Caller::join(server.address(), &token, role, move |arrival| {
            *counted.lock().unwrap().entry(arrival.sender.to_owned()).or_default() += 1;
        });
        Self { caller: caller.await, identity: format!("{}:{}", user.user_id, user.device_id), packets }
    }

    fn count(&self, sender: &Self) -> usize {
        self.packets.lock().unwrap().get(&sender.identity).copied().unwrap_or(0)
    }

    async fn hears(&self, sender: &Self) {
        let before = self.count(sender);
        until("a voice", async || self.count(sender) >= before + 25).await;
    }

    /// Waits until half a second of another voice passes without a packet from `muted`.
    async fn hears_only(&self, sender: &Self, muted: &Self) {
        until("silence", async || {
            let before = self.count(muted);
            self.hears(sender).await;
            self.count(muted) == before
        })
        .await;
    }

    async fn is_disconnected(&self) {
        until("the end of the connection", async || self.caller.has_ended()).await;
    }
}

#[tokio::test]
async fn hosts_mute_remove_and_end() {
    let (server, hanna) = start("").await;
    let (meeting, ben) = (Meeting::create(&hanna, json!({})).await, server.register("ben").await);
    meeting.enter(&ben).await.expect_ok();
    meeting.admit(&hanna, &ben).await;
    let (ada, bo) = (meeting.guest(&server, &hanna, "Ada").await, meeting.guest(&server, &hanna, "Bo").await);
    let join = async |user, role| Participant::join(&server, &meeting, user, role).await;
    let set = async |user: &User, rules| user.send_state(&meeting.room, RULES, "", rules).await;
    let (host, noisy) = (join(&hanna, Role::Speaker).await, join(&ada, Role::Speaker).await);
    let listener = join(&ben, Role::Listener).await;
    listener.hears(&noisy).await;

    set(&hanna, json!({ "people": { &ada.user_id: false } })).await;
    listener.hears_only(&host, &noisy).await;
    noisy.hears(&host).await;

    ben.put(&room_path(&meeting.room, &format!("state/{RULES}/")), json!({})).await.expect_status(403);
    let mut levels = hanna.state(&meeting.room, "m.room.power_levels", "").await;
    levels["users"][&ben.user_id] = 50.into();
    hanna.send_state(&meeting.room, "m.room.power_levels", "", levels).await;
    set(&ben, json!({ "mode": "muted", "people": { &ada.user_id: true } })).await;
    listener.hears(&noisy).await;
    let late = join(&bo, Role::Speaker).await;
    late.hears(&host).await;
    listener.hears(&host).await;
    assert_eq!(listener.count(&late), 0);

    ben.post(&room_path(&meeting.room, "ban"), json!({ "user_id": ada.user_id })).await.expect_ok();
    noisy.is_disconnected().await;
    set(&hanna, json!({ "ended": true })).await;
    for participant in [&host, &listener, &late] {
        participant.is_disconnected().await;
    }
}

#[tokio::test]
async fn a_town_hall_has_room_for_more_listeners_than_a_call() {
    let (server, hanna) = start("[calls]\nmax_participants = 2").await;
    let meeting = Meeting::create(&hanna, json!({ "town_hall": true })).await;
    let presenter = Participant::join(&server, &meeting, &hanna, Role::Speaker).await;
    let mut audience = Vec::new();
    for role in [Role::Camera, Role::Listener, Role::Listener, Role::Listener] {
        let guest = meeting.guest(&server, &hanna, "Listener").await;
        let listener = Participant::join(&server, &meeting, &guest, role).await;
        listener.hears(&presenter).await;
        audience.push((guest, listener));
    }
    let (guest, eager) = &audience[0];
    assert_eq!(presenter.count(eager) + audience[1].1.count(eager), 0);

    let rules = json!({ "mode": "presenters", "people": { &guest.user_id: true } });
    hanna.send_state(&meeting.room, RULES, "", rules).await;
    eager.is_disconnected().await;
    let asking = Participant::join(&server, &meeting, guest, Role::Speaker).await;
    audience[1].1.hears(&asking).await;
}
