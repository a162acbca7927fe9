//! A seeded history of everything that compaction removes or has to keep.

use alphorn_tests::user::{new_transaction_id, room_path};
use alphorn_tests::{Server, User, segment};
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};
use serde_json::{Map, Value, json};

const API: &str = "/_matrix/client/v3";
const DEHYDRATED: &str = "/_matrix/client/unstable/org.matrix.msc3814.v1/dehydrated_device";
const NAMES: [&str; 3] = ["ida", "jan", "kim"];

pub(crate) struct RandomWork {
    random: StdRng,
    /// Each person, with the sync tokens of their device.
    people: Vec<(User, Vec<String>)>,
    room: String,
    events: Vec<String>,
}

pub(crate) async fn send_to_devices(sender: &User, messages: Value) {
    let path = format!("{API}/sendToDevice/m.room.encrypted/{}", new_transaction_id());
    sender.put(&path, json!({ "messages": messages })).await.expect_ok();
}

impl RandomWork {
    pub(crate) async fn begin(server: &Server, seed: u64) -> Self {
        let mut people = Vec::new();
        for name in NAMES {
            people.push((server.register(name).await, Vec::new()));
        }
        let room = people[0].0.create_room(json!({ "preset": "public_chat" })).await;
        for (user, _) in &people {
            user.join(&room).await;
            let backup = json!({ "algorithm": "m.megolm_backup.v1.curve25519-aes-sha2", "auth_data": {} });
            user.post(&format!("{API}/room_keys/version"), backup).await.expect_ok();
        }
        let events = vec![people[0].0.send_text(&room, "first").await];
        Self { random: StdRng::seed_from_u64(seed), people, room, events }
    }

    pub(crate) async fn work(&mut self, server: &Server) {
        for _ in 0..self.random.random_range(60..240) {
            let [index, action, number] = [3, 24, 1 << 30].map(|limit| self.random.random_range(0..limit));
            let (user, tokens) = &mut self.people[index];
            match action {
                0..4 => self.events.push(user.send_text(&self.room, "text").await),
                4..7 => tokens.push(
                    user.sync(tokens.last().map(String::as_str)).await["next_batch"]
                        .as_str()
                        .unwrap()
                        .to_owned(),
                ),
                7 if number % 3 == 0 => {
                    user.post(&format!("{API}/logout"), json!({})).await.expect_ok();
                    self.people[index] = (server.login(NAMES[index]).await, Vec::new());
                }
                _ => self.request(&self.people[index].0, action, number).await,
            }
        }
    }

    async fn request(&self, user: &User, action: usize, number: usize) {
        let (other, event) =
            (&self.people[number % 3].0, &self.events[self.events.len().saturating_sub(1 + number % 5)]);
        let (own, content) = (format!("{API}/user/{}", segment(&user.user_id)), json!({ "number": number }));
        let keys = |name: &str| json!({ format!("signed_curve25519:{name}{number}"): { "key": "k", "signatures": {} } });
        let backup = format!("{API}/room_keys/keys/!room{}:example.org", number % 2);
        let response = match action {
            7..11 => {
                let path = format!("receipt/{}/{}", ["m.read", "m.read.private"][number % 2], segment(event));
                user.post(
                    &room_path(&self.room, &path),
                    if number % 7 < 3 { json!({}) } else { json!({ "thread_id": "main" }) },
                )
                .await
            }
            11 => {
                user.post(
                    &room_path(&self.room, "read_markers"),
                    json!({ "m.fully_read": event, "m.read": event }),
                )
                .await
            }
            12 => user.put(&format!("{own}/account_data/org.example.{}", number % 2), content).await,
            13 => {
                let lock =
                    json!({ "master_key": (number % 2).to_string(), "encrypted": { "password": content } });
                user.put(&format!("{own}/account_data/io.alphorn.keyring.password"), lock).await
            }
            14..17 => {
                let inboxes = json!({ "*": content, format!("DRY{}", number % 2): content });
                return send_to_devices(user, json!({ &user.user_id: inboxes, &other.user_id: inboxes }))
                    .await;
            }
            17 => {
                user.post(
                    &format!("{API}/keys/upload"),
                    json!({ "one_time_keys": keys("a"), "fallback_keys": keys("b") }),
                )
                .await
            }
            18 => {
                let wanted = json!({ &other.user_id: { &other.device_id: "signed_curve25519" } });
                user.post(&format!("{API}/keys/claim"), json!({ "one_time_keys": wanted })).await
            }
            19 => {
                let id = format!("DRY{}", number % 2);
                let keys = json!({ "user_id": user.user_id, "device_id": id, "algorithms": [], "keys": {}, "signatures": {}, "dehydrated": true });
                user.put(DEHYDRATED, json!({ "device_id": id, "device_data": { "algorithm": "a", "number": number }, "device_keys": keys })).await
            }
            20..23 => {
                let key = json!({ "first_message_index": number % 11, "forwarded_count": 0, "is_verified": false, "session_data": content });
                let count = [1, 1, 1, 2, 2, 20, 260][number % 7];
                let sessions: Map<_, _> =
                    (0..count).map(|index| (format!("s{}", index + number % 3), key.clone())).collect();
                user.put(&format!("{backup}?version=1"), json!({ "sessions": sessions })).await
            }
            _ => user.delete(&format!("{backup}{}?version=1", ["", "/s1", "/s2"][number % 3])).await,
        };
        response.expect_ok();
    }

    /// Returns each person with the paths that show their data. A sync acknowledges messages, so the tokens are in order.
    pub(crate) fn reads(&self, with_syncs: bool) -> Vec<(User, Vec<String>)> {
        let of = |(user, tokens): &(User, Vec<String>)| {
            let mut paths = ["room_keys/version", "room_keys/keys?version=1"]
                .map(|path| format!("{API}/{path}"))
                .to_vec();
            paths.push(room_path(&self.room, "messages?dir=b&limit=100"));
            if with_syncs {
                paths.extend([DEHYDRATED.to_owned(), format!("{API}/notifications"), format!("{API}/sync")]);
                paths.extend(
                    tokens.iter().map(|token| format!("{API}/sync?timeout=0&since={}", segment(token))),
                );
            }
            (user.clone(), paths)
        };
        self.people.iter().map(of).collect()
    }
}
