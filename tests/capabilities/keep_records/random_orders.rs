//! Random orders of holds, joins, expiry, deletions, purges and crashes: nothing that is held is lost, and nothing else
//! stays. `ALPHORN_HOLD_ORDERS` sets the number of orders, and `ALPHORN_HOLD_SEED` repeats their steps.

use alphorn_tests::{User, binary::environment};
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng, seq::SliceRandom as _};
use serde_json::json;

use super::{ADMIN, Attachment, Office, expire, has_message, segment, stream};

/// The orders that share a server. Their steps alternate.
const ORDERS_PER_SERVER: usize = 50;

/// How often a server is killed between steps. Each start also starts a round of retention.
const CRASHES_PER_SERVER: usize = 3;

#[derive(Debug, Clone, Copy)]
enum Step {
    Send,
    Join,
    HoldRoom,
    HoldPerson,
    Release,
    Expire,
    Redact,
    DeleteFile,
    Erase,
    Purge,
}

struct Message {
    sent: Attachment,
    is_file_deleted: bool,
    /// Whether its text was due for destruction at a moment without a hold.
    may_be_lost: bool,
    may_file_be_lost: bool,
}

/// One order of steps, with its own room and person, and what must be true afterwards.
struct Order {
    name: String,
    steps: Vec<Step>,
    room: String,
    person: User,
    messages: Vec<Message>,
    /// The ids of the holds in force, and whether they name the room.
    holds: Vec<(String, bool)>,
    has_joined: bool,
    is_erased: bool,
    is_expiring: bool,
    is_purged: bool,
}

impl Order {
    async fn new(office: &Office, owner: &User, name: String, random: &mut StdRng) -> Self {
        use Step::{DeleteFile, Erase, Expire, HoldPerson, HoldRoom, Join, Purge, Redact, Release, Send};
        let mut steps =
            vec![Send, Send, Join, HoldRoom, HoldPerson, Release, Expire, Redact, DeleteFile, Erase, Purge];
        steps.retain(|_| random.random_bool(0.75));
        steps.shuffle(random);
        steps.insert(0, Send);
        Self {
            room: owner.create_room(json!({ "preset": "public_chat" })).await,
            person: office.server.register(&name).await,
            name,
            steps,
            messages: Vec::new(),
            holds: Vec::new(),
            has_joined: false,
            is_erased: false,
            is_expiring: false,
            is_purged: false,
        }
    }

    fn covering_hold(&self) -> Option<&str> {
        self.holds.iter().find(|(_, names_room)| *names_room || self.has_joined).map(|(id, _)| id.as_str())
    }

    const fn is_due(&self) -> bool {
        self.is_expiring || self.is_purged
    }

    /// Takes a step, unless it is not possible any more.
    async fn take(&mut self, office: &Office, owner: &User, index: usize) {
        let id = format!("{}-{index}-end", self.name);
        match self.steps[index] {
            Step::Send if !self.is_purged => {
                let sender = if self.has_joined && !self.is_erased { &self.person } else { owner };
                let sent = Attachment::send(sender, &self.room, &format!("word-{id}")).await;
                self.messages.push(Message {
                    sent,
                    is_file_deleted: false,
                    may_be_lost: false,
                    may_file_be_lost: false,
                });
            }
            Step::Join if !self.is_purged && !self.is_erased => {
                self.person.join(&self.room).await;
                self.has_joined = true;
            }
            step @ (Step::HoldRoom | Step::HoldPerson) => {
                let names_room = matches!(step, Step::HoldRoom);
                let hold = if names_room {
                    json!({ "rooms": [self.room] })
                } else {
                    json!({ "people": [self.person.user_id] })
                };
                office.hold(&id, hold).await;
                self.holds.push((id, names_room));
            }
            Step::Release if !self.holds.is_empty() => office.release(&self.holds.remove(0).0).await,
            Step::Expire if !self.is_purged => {
                expire(owner, &self.room).await;
                self.is_expiring = true;
            }
            Step::Redact if !self.is_due() => {
                let message = self.messages.last_mut().unwrap();
                owner.redact(&self.room, &message.sent.event).await;
                message.is_file_deleted = true;
            }
            Step::DeleteFile => {
                let may_be_gone = self.is_due() || self.messages[0].is_file_deleted;
                let response =
                    office.root.delete(&format!("{ADMIN}/media/{}", self.messages[0].sent.media)).await;
                assert!(
                    response.status == 200 || (may_be_gone && response.status == 404),
                    "{}",
                    response.summary()
                );
                self.messages[0].is_file_deleted = true;
            }
            Step::Erase => {
                let path = format!("{ADMIN}/people/{}/deactivate", segment(&self.person.user_id));
                office.root.post(&path, json!({ "erase": true })).await.expect_ok();
                self.is_erased = true;
            }
            Step::Purge => {
                office.purge(&self.room).await.expect_ok();
                self.is_purged = true;
            }
            _ => {}
        }
        let (is_due, is_held) = (self.is_due(), self.covering_hold().is_some());
        for message in self.messages.iter_mut().filter(|_| !is_held) {
            message.may_be_lost |= is_due;
            message.may_file_be_lost |= is_due || message.is_file_deleted;
        }
    }

    /// Returns true if what is due is hidden, and destroyed unless it is held.
    fn is_settled(&self, listed: &str, log: &str, files: &str) -> bool {
        let is_held = self.covering_hold().is_some();
        self.messages.iter().all(|Message { sent, is_file_deleted, .. }| {
            let is_text_gone = !listed.contains(&sent.event) && (is_held || !log.contains(&sent.word));
            let is_file_gone = !listed.contains(&sent.media) && (is_held || !files.contains(&sent.media));
            (is_text_gone || !self.is_due()) && (is_file_gone || !(self.is_due() || *is_file_deleted))
        })
    }

    /// Checks that a records manager gets everything that was never due without a hold.
    async fn assert_nothing_is_lost(&self, office: &Office) {
        let Some(hold) = self.covering_hold() else { return };
        let export = office.export(hold).await;
        for Message { sent, may_be_lost, may_file_be_lost, .. } in &self.messages {
            assert!(*may_be_lost || has_message(&export, &sent.word), "{} after {:?}", sent.word, self.steps);
            let is_kept = *may_file_be_lost || office.held_file(hold, sent).await.bytes == sent.word;
            assert!(is_kept, "the file of {} after {:?}", sent.word, self.steps);
        }
    }
}

async fn settle(office: &Office, orders: &[Order], what: &str) {
    let is_settled = |office: &Office| {
        let (listed, log, files) = (office.listed(), office.log(), office.stored_files());
        orders.iter().all(|order| order.is_settled(&listed, &log, &files))
    };
    office.wait_for(what, is_settled).await;
}

/// The stream of a cluster keeps all that was destroyed, until a backup has the log and the stream is trimmed.
async fn trim_the_stream(office: &Office, orders: &[Order]) {
    let records = stream::records(&office.server);
    for message in orders.iter().flat_map(|order| &order.messages) {
        assert!(records.contains(&message.sent.word), "the search must find {}", message.sent.word);
    }
    let folder = tempfile::tempdir().unwrap();
    office.run(&["backup", folder.path().join("backup").to_str().unwrap()]);
    let is_trimmed = |office: &Office| {
        office.run(&["cluster", "trim", "--keep-days", "0"]);
        let records = stream::records(&office.server);
        let mut destroyed = orders.iter().filter(|order| order.is_due()).flat_map(|order| &order.messages);
        !destroyed.any(|message| records.contains(&message.sent.word))
    };
    office.wait_for("the stream has nothing that was destroyed", is_trimmed).await;
}

async fn run_on_one_server(count: usize, random: &mut StdRng) {
    let mut office = Office::open().await;
    let (owner, mut orders) = (office.server.register("owner").await, Vec::new());
    for number in 0..count {
        orders.push(Order::new(&office, &owner, format!("person{number}"), random).await);
    }
    let turns = orders.iter().enumerate().flat_map(|(number, order)| vec![Some(number); order.steps.len()]);
    let mut turns: Vec<_> = turns.chain([None; CRASHES_PER_SERVER]).collect();
    turns.shuffle(random);
    let mut taken = vec![0; count];
    for turn in turns {
        match turn {
            None => office.crash().await,
            Some(number) => {
                orders[number].take(&office, &owner, taken[number]).await;
                taken[number] += 1;
            }
        }
    }
    office.crash().await;
    settle(&office, &orders, "what is due is hidden, and destroyed unless it is held").await;
    for order in &mut orders {
        order.assert_nothing_is_lost(&office).await;
        for (id, _) in order.holds.drain(..) {
            office.release(&id).await;
        }
    }
    office.crash().await;
    settle(&office, &orders, "what the holds kept is destroyed").await;
    if office.server.cluster_name().is_some() {
        trim_the_stream(&office, &orders).await;
    }
    let (log, files) = (office.log(), office.stored_files());
    for message in orders.iter().filter(|order| !order.is_due()).flat_map(|order| &order.messages) {
        assert!(log.contains(&message.sent.word), "{} was not due", message.sent.word);
        assert_eq!(files.contains(&message.sent.media), !message.is_file_deleted, "{}", message.sent.word);
    }
    office.check_store().await;
}

#[tokio::test]
async fn in_any_order_nothing_held_is_lost_and_nothing_else_stays() {
    let seed = environment("ALPHORN_HOLD_SEED").map_or_else(rand::random, |seed| seed.parse().unwrap());
    let count: usize = environment("ALPHORN_HOLD_ORDERS").map_or(12, |count| count.parse().unwrap());
    println!("ALPHORN_HOLD_SEED={seed} ALPHORN_HOLD_ORDERS={count}");
    let mut random = StdRng::seed_from_u64(seed);
    for done in (0..count).step_by(ORDERS_PER_SERVER) {
        Box::pin(run_on_one_server(ORDERS_PER_SERVER.min(count - done), &mut random)).await;
        println!("{} orders passed", count.min(done + ORDERS_PER_SERVER));
    }
}
