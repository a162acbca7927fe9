//! What all people share: the rooms, and what was sent and has arrived.

use std::cell::{Cell, RefCell};
use std::collections::{HashMap, HashSet};
use std::rc::Rc;
use std::time::Duration;

use alphorn_tests::alerts::ALERTS;
use alphorn_tests::sms::SmsGateway;
use alphorn_tests::user::new_transaction_id;
use anyhow::{Result, ensure};
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::deployment::Deployment;
use super::organisation::{OFFICER, Organisation, Room, RoomKind, TEAM_SIZE};
use super::person::Person;
use crate::latency::{Latencies, as_float};
use crate::population::text;

/// The share of the messages that go to a department instead of a team.
const DEPARTMENT_SHARE: f64 = 0.02;

/// Some people write much more than others. With this exponent, a fifth of a team writes more than half of its messages.
const TALKATIVENESS: i32 = 3;

/// A condition that does not hold after this time never will.
const TIMEOUT: Duration = Duration::from_secs(300);
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

pub(super) struct Message {
    pub(super) room: usize,
    pub(super) sender: usize,
    /// The path of its file.
    pub(super) file: Option<String>,
    /// When its sender had shared the key, and sent it.
    pub(super) sent_at: Instant,
    pub(super) is_acknowledged: bool,
    /// The members who were online then, and have neither received it nor been told of a gap.
    pub(super) awaited_by: HashSet<usize>,
    pub(super) deliveries: Latencies,
}

/// The latest alert.
#[derive(Default)]
pub(super) struct Alert {
    pub(super) id: String,
    /// When it reached each person.
    pub(super) arrivals: HashMap<usize, Instant>,
    /// How long each answer took to be acknowledged.
    pub(super) answers: Latencies,
}

pub(super) struct World {
    pub(super) people: Vec<Person>,
    pub(super) rooms: Vec<Room>,
    pub(super) room_numbers: HashMap<String, usize>,
    pub(super) messages: RefCell<Vec<Message>>,
    pub(super) alert: RefCell<Alert>,
    pub(super) sign_ins: RefCell<Latencies>,
    pub(super) read_marks: RefCell<Latencies>,
    /// Timelines with a gap, which a client fills when the room is opened.
    pub(super) gaps: Cell<usize>,
    /// What the server has told its administrator.
    pub(super) notices: RefCell<Vec<String>>,
    /// How many messages everybody together begins to write in a second.
    pub(super) message_rate: Cell<f64>,
    /// Where the newcomers' text messages arrive, if there are any.
    pub(super) gateway: Option<Rc<SmsGateway>>,
    failure: RefCell<Option<anyhow::Error>>,
}

impl World {
    pub(super) async fn create(deployment: &mut Deployment, people: usize) -> Result<Rc<Self>> {
        ensure!(
            people > 0 && people.is_multiple_of(TEAM_SIZE),
            "--people must be a positive multiple of {TEAM_SIZE}"
        );
        eprintln!("creating {people} accounts and their rooms");
        let Organisation { rooms, signing_keys } = Organisation::create(deployment, people).await?;
        deployment.use_defaults().await?;

        let addresses = deployment.addresses();
        addresses.iter().for_each(|address| eprintln!("people sign in at http://{address}"));
        let world = Rc::new(Self {
            people: signing_keys
                .into_iter()
                .enumerate()
                .map(|(index, key)| Person::new(index, key, &addresses))
                .collect(),
            room_numbers: rooms.iter().enumerate().map(|(number, room)| (room.id.clone(), number)).collect(),
            rooms,
            messages: RefCell::default(),
            alert: RefCell::default(),
            sign_ins: RefCell::default(),
            read_marks: RefCell::default(),
            gaps: Cell::default(),
            notices: RefCell::default(),
            message_rate: Cell::default(),
            gateway: deployment.gateway.clone(),
            failure: RefCell::default(),
        });
        tokio::task::spawn_local(Rc::clone(&world).chat());
        Ok(world)
    }

    /// Lets a person do something in a task of its own. A failure ends the run.
    pub(super) fn spawn(
        self: &Rc<Self>,
        person: usize,
        action: impl AsyncFnOnce(&Rc<Self>, &Person) -> Result<()> + 'static,
    ) {
        let world = Rc::clone(self);
        tokio::task::spawn_local(async move {
            if let Err(error) = action(&world, &world.people[person]).await {
                world.failure.borrow_mut().get_or_insert(error.context(format!("person {person}")));
            }
        });
    }

    /// Waits for a condition, and samples the servers meanwhile.
    pub(super) async fn until(
        &self,
        deployment: &mut Deployment,
        what: &str,
        holds: impl Fn() -> bool,
    ) -> Result<()> {
        let deadline = Instant::now() + TIMEOUT;
        while !holds() {
            ensure!(Instant::now() < deadline, "waited in vain until {what}");
            self.run_until(deployment, Instant::now() + CHECK_INTERVAL).await?;
        }
        Ok(())
    }

    pub(super) async fn run_until(&self, deployment: &mut Deployment, end: Instant) -> Result<()> {
        while Instant::now() < end {
            sleep(CHECK_INTERVAL).await;
            deployment.sample();
            self.failure.take().map_or(Ok(()), Err)?;
        }
        Ok(())
    }

    /// Lets the officer sign in now, and all others at random times.
    pub(super) fn open_doors(self: &Rc<Self>, period: Duration) {
        for index in 0..self.people.len() {
            self.spawn(index, async move |world, person| {
                sleep(if index == OFFICER { Duration::ZERO } else { period.mul_f64(rand::random()) }).await;
                person.sign_in(world).await
            });
        }
    }

    pub(super) fn room_of(&self, person: usize, kind: RoomKind) -> usize {
        self.rooms
            .iter()
            .position(|room| room.kind == kind && room.members.contains(&person))
            .unwrap_or_default()
    }

    /// Begins messages at random times, however many are still on their way.
    async fn chat(self: Rc<Self>) {
        let mut next = Instant::now();
        loop {
            let rate = self.message_rate.get();
            let pause_s = -(1.0 - rand::random::<f64>()).ln() / rate;
            next += Duration::try_from_secs_f64(pause_s).unwrap_or(CHECK_INTERVAL);
            tokio::time::sleep_until(next).await;

            let team = rand::random_range(0..self.people.len() / TEAM_SIZE);
            let rank = (rand::random::<f64>().powi(TALKATIVENESS) * as_float(TEAM_SIZE)) as usize;
            let writer = (team + 1) * TEAM_SIZE - 1 - rank;
            if self.message_rate.get() > 0.0 && self.people[writer].is_ready.get() {
                let kind =
                    if rand::random_bool(DEPARTMENT_SHARE) { RoomKind::Department } else { RoomKind::Team };
                self.spawn(writer, async move |world, person| person.write(world, kind, None).await);
            }
        }
    }

    /// Raises a critical alert, and waits until all have answered. Returns when it had reached the last person.
    pub(super) async fn alert_everybody(&self, deployment: &mut Deployment) -> Result<Duration> {
        let officer = &self.people[OFFICER].connection;
        let plan = json!({
            "severity": "critical", "title": "The network is down", "answers": ["Understood", "I need help"],
            "lifetime_seconds": 7_200, "steps": [{ "audience": [{ "kind": "everybody" }], "wait_seconds": 3_600 }],
        });
        self.alert.take();
        let raised_at = Instant::now();
        let alert =
            officer.post(ALERTS, json!({ "transaction_id": new_transaction_id(), "plan": plan })).await?;

        let others = self.people.len() - 1;
        self.until(deployment, "all had answered the alert", || {
            self.alert.borrow().answers.count() >= others
        })
        .await?;
        let id = text(&alert, "id")?;
        self.alert.borrow_mut().id = id;
        Ok(self.alert.borrow().arrivals.values().max().map_or(Duration::ZERO, |last| *last - raised_at))
    }

    /// Returns the times from sending to receiving of the messages in a kind of room that were sent at selected times.
    pub(super) fn deliveries(&self, kind: RoomKind, is_selected: impl Fn(Instant) -> bool) -> Latencies {
        let mut all = Latencies::default();
        for message in self.messages.borrow().iter() {
            if self.rooms[message.room].kind == kind && is_selected(message.sent_at) {
                all.append(message.deliveries.clone());
            }
        }
        all
    }

    /// Ends the chat, and waits until every message has arrived.
    pub(super) async fn fall_silent(&self, deployment: &mut Deployment) -> Result<()> {
        self.message_rate.set(0.0);
        self.until(deployment, "all messages were sent", || {
            self.people.iter().all(|person| person.writer.try_lock().is_ok())
        })
        .await?;
        let has_arrived = |message: &Message| message.is_acknowledged && message.awaited_by.is_empty();
        self.until(deployment, "all messages had arrived", || self.messages.borrow().iter().all(has_arrived))
            .await
    }
}
