//! The events of a site do not wait behind those of a server that floods. The wait is counted in transactions of the flood,
//! which slow down with the machine.

use std::{
    cell::{Cell, RefCell},
    time::Instant,
};

use alphorn_tests::alerts::until;
use futures_util::future::join_all;
use rand::RngExt as _;
use serde_json::json;

use super::network::{Exchange, Network, seeded};
use crate::federation::{
    forged_events::Member,
    outages::{has_event, shared_room},
    rooms::join_via,
};

/// The number of transactions that the flooding server has under way at all times.
const FLOOD_TRANSACTIONS: usize = 24;
const MESSAGES: usize = 5;

#[tokio::test]
async fn the_events_of_a_site_overtake_a_flood() {
    let mut random = seeded();
    let (sites, network) =
        Network::start(2, alphorn_tests::sites::SitesBuilder::with_peer, &mut random).await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    let eve = Member::join(&sites, &anna).await;
    join_via(&ben, "join", &eve.room, 0).await.expect_ok();
    let rooms = [eve.room.clone(), shared_room(&anna, &ben, json!([])).await];
    network.start_faults();

    let (is_over, responses, size) = (Cell::new(false), RefCell::new(Vec::new()), random.random_range(5..15));
    let flood = async |branch: usize| {
        let mut previous = eve.join.clone();
        while !is_over.get() {
            let mut events = Vec::new();
            for _ in 0..size {
                let (id, event) = eve.event(&previous, &format!("flood {branch}"), &json!({}));
                previous = id;
                events.push(event);
            }
            eve.send(&events.iter().collect::<Vec<_>>()).await;
            responses.borrow_mut().push(Instant::now());
        }
        assert!(has_event(&anna, &eve.room, &previous).await, "the flood was not processed");
    };
    let write = async {
        until("the flood has begun", async || responses.borrow().len() > 1).await;
        for number in 0..MESSAGES {
            for room in &rooms {
                let text = format!("<{room} {number}>");
                let event = ben.send_text(room, &text).await;
                let is_confirmed =
                    |exchange: &Exchange| exchange.delivers(0, &text) && exchange.accepted_at.is_some();
                until("the message is confirmed", async || network.exchanges().iter().any(is_confirmed))
                    .await;
                assert!(has_event(&anna, room, &event).await);
            }
        }
        is_over.set(true);
    };
    tokio::join!(join_all((0..FLOOD_TRANSACTIONS).map(&flood)), write);

    let (exchanges, responses) = (network.exchanges(), responses.take());
    for room in &rooms {
        let wait = |number: usize| {
            let mut attempts =
                exchanges.iter().filter(|exchange| exchange.delivers(0, &format!("<{room} {number}>")));
            let period = attempts.find_map(|exchange| Some(exchange.sent_at..exchange.accepted_at?)).unwrap();
            responses.iter().filter(|at| period.contains(*at)).count()
        };
        let mut waits: Vec<_> = (0..MESSAGES).map(wait).collect();
        waits.sort_unstable();
        println!("the messages waited for {waits:?} transactions");
        // In a shared queue, each would wait for all of them. A single one can meet a thread that the system has paused.
        assert!(waits[MESSAGES / 2] < FLOOD_TRANSACTIONS / 2);
    }
}
