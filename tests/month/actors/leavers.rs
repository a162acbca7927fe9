//! People who join the IT department, issue everything that they can, and then move on or leave.
//!
//! Each loses their rights first, as when a directory reports it. The hand-over follows a day later.

use std::rc::Rc;

use alphorn_tests::holdings::{CONTINUING, Issued, STOPPING, empower, person_path};
use alphorn_tests::{User, segment};
use rand::RngExt as _;
use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use serde_json::{Value, json};

use crate::hospital::{ADMIN_API, ADMINISTRATOR, Name};
use crate::month::Month;

/// Stays, has all roles of the others, and takes over from them.
pub(crate) const SUCCESSOR: Name = "tim";

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Exit {
    Move,
    Lock,
    Removal,
}

pub(crate) struct Successor(pub(crate) User);

pub(crate) struct Joined {
    pub(crate) name: Name,
    pub(crate) user: User,
    pub(crate) issued: Rc<Issued>,
}

pub(crate) struct LostRights {
    pub(crate) name: Name,
    pub(crate) exit: Exit,
    /// The requests that their webhook and command had received until then.
    pub(crate) received: usize,
}

pub(crate) struct HandedOver {
    pub(crate) name: Name,
    /// The kinds that the successor has adopted. All others were ended.
    pub(crate) adopted: Vec<&'static str>,
    pub(crate) outcomes: Value,
}

pub(crate) fn plan(month: &mut Month, random: &mut StdRng) {
    month.at_first(async |month| {
        let user = month.hospital.server.register(SUCCESSOR).await;
        empower(&month.hospital.server, SUCCESSOR).await;
        month.history.add(Successor(user));
    });

    let calendar = month.hospital.calendar.clone();
    let mut exits = [Exit::Move, Exit::Lock, Exit::Removal];
    exits.shuffle(random);
    for ((name, exit), day) in ["jana", "kurt", "mila"].into_iter().zip(exits).zip([4, 7, 10]) {
        // Accounts can be registered only on day 0, before invitation codes are required.
        month.at_first(async move |month| drop(month.hospital.server.register(name).await));
        month.at(calendar.at(day, 9, 30), async move |month| join(month, name).await);

        let last_day = day + random.random_range(2..=4);
        month.at(calendar.at(last_day, 17, 0), async move |month| lose_rights(month, name, exit).await);

        // A webhook and a command lead to the leaver, and the computer of their place is switched off. Nobody adopts those.
        let adoptable = STOPPING
            .into_iter()
            .chain(CONTINUING)
            .filter(|kind| !["webhook", "command", "place_link"].contains(kind));
        let adopted = Vec::from_iter(adoptable.filter(|_| random.random_bool(0.4)));
        month.at(calendar.at(last_day + 1, 10, 0), async move |month| hand_over(month, name, adopted).await);
    }
}

fn joined(month: &Month, name: Name) -> &Joined {
    month.history.all::<Joined>().iter().find(|joined| joined.name == name).unwrap()
}

fn successor(month: &Month) -> &User {
    &month.history.all::<Successor>()[0].0
}

async fn join(month: &mut Month, name: Name) {
    month.hospital.change_settings(json!({ "registration_mode": "token" })).await;
    empower(&month.hospital.server, name).await;

    let user = month.hospital.server.login(name).await;
    let issued = Rc::new(Issued::create(&user, successor(month)).await);
    month.history.add(Joined { name, user, issued });
}

async fn lose_rights(month: &mut Month, name: Name, exit: Exit) {
    let Joined { user, issued, .. } = joined(month, name);
    let root = month.hospital.user(ADMINISTRATOR);
    let path = format!("{ADMIN_API}/people/{}", segment(&user.user_id));

    root.put(&format!("{path}/administrator"), json!({ "administrator": false })).await.expect_ok();
    match exit {
        Exit::Move => month.hospital.run(&format!("alert roles {name} --sender information")).await,
        Exit::Lock => root.put(&format!("{path}/lock"), json!({ "locked": true })).await.expect_ok(),
        Exit::Removal => root.post(&format!("{path}/deactivate"), json!({})).await.expect_ok(),
    };

    month.hospital.server.settle().await;
    let received = issued.receiver.calls("").len();
    month.history.add(LostRights { name, exit, received });
}

async fn hand_over(month: &mut Month, name: Name, adopted: Vec<&'static str>) {
    let decide =
        |kind| json!({ "kind": kind, "action": if adopted.contains(&kind) { "hand_over" } else { "end" } });
    let decisions =
        Vec::from_iter(STOPPING.into_iter().chain(CONTINUING).chain(["administrator"]).map(decide));
    let body = json!({ "successor": successor(month).user_id, "decisions": decisions });

    let path = format!("{}/leave", person_path(&joined(month, name).user));
    let outcomes = month.hospital.user(ADMINISTRATOR).post(&path, body).await.expect_ok()["outcomes"].take();
    month.history.add(HandedOver { name, adopted, outcomes });
}
