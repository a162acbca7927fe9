//! Participants within the program.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use super::SECOND;
use super::client::{Sends, World};
use crate::{InternalClient, InternalStatus, Join, ParticipantId, ReceivedFrame, SentFrame, Voice};

#[derive(Default)]
struct Record {
    heard: BTreeSet<String>,
    status: InternalStatus,
}

impl InternalClient for Arc<Mutex<Record>> {
    fn receive(&self, frame: ReceivedFrame) {
        self.lock().unwrap().heard.insert(frame.identity);
    }

    fn update(&self, status: InternalStatus) {
        self.lock().unwrap().status = status;
    }

    fn has_left(&self) -> bool {
        Arc::strong_count(self) == 1
    }
}

struct Phone {
    id: ParticipantId,
    level_db: i8,
    sequence: u64,
    record: Arc<Mutex<Record>>,
}

impl Phone {
    fn join(world: &mut World, name: &str, level_db: i8) -> Self {
        let join = Join {
            conference: "call".to_owned(),
            identity: name.to_owned(),
            owner: name.to_owned(),
            can_publish: true,
            ..Join::default()
        };
        let record = Arc::<Mutex<Record>>::default();
        let id = world.nodes[0].join_internal(world.now, join, Box::new(Arc::clone(&record))).unwrap();
        Self { id, level_db, sequence: 0, record }
    }

    fn heard(&self) -> Vec<String> {
        self.record.lock().unwrap().heard.iter().cloned().collect()
    }
}

/// Lets all phones speak. They remember whom they have heard in the last second.
fn talk(world: &mut World, phones: &mut [Phone], seconds: u32) {
    for step in 0..50 * seconds {
        for Phone { id, level_db, sequence, record } in &mut *phones {
            if step % 50 == 0 {
                record.lock().unwrap().heard.clear();
            }

            *sequence += 1;
            let timestamp = 960 * *sequence as u32;
            let frame =
                SentFrame { sequence: *sequence, timestamp, level_db: *level_db, payload: [7; 40].into() };
            world.nodes[0].send_internal(world.now, *id, frame);
        }
        world.run(SECOND / 50);
    }
}

#[test]
fn each_phone_hears_the_three_loudest_others() {
    let mut world = World::new(1, 0);
    world.nodes[0].settings.participants_max = 5;
    let levels = [("e", -50), ("d", -40), ("c", -30), ("b", -20), ("a", -10)];
    let mut phones = levels.map(|(name, level_db)| Phone::join(&mut world, name, level_db));
    talk(&mut world, &mut phones, 2);
    assert_eq!(phones[0].heard(), ["a", "b", "c"]);
    assert_eq!(phones[4].heard(), ["b", "c", "d"]);

    world.nodes[0].set_voice(phones[4].id, Voice::Muted);
    talk(&mut world, &mut phones, 3);
    assert_eq!(phones[0].heard(), ["b", "c", "d"]);
    assert!(phones[4].record.lock().unwrap().status.is_muted);

    let last = phones.into_iter().next().unwrap();
    world.run(SECOND);
    assert!(last.record.lock().unwrap().status.is_alone);
}

#[test]
fn a_phone_talks_with_a_client_of_another_node() {
    let mut world = World::with_nodes(2, 1, 0);
    let anna = world.join_at(1, "anna", true, Sends::Voice);
    let mut phones = [Phone::join(&mut world, "phone", -20)];

    // Longer than the time after which a node gives up voices without subscribers.
    talk(&mut world, &mut phones, 7);
    assert_eq!(phones[0].heard(), ["anna"]);
    assert!(world.clients[anna].received_from("phone").len() > 100);
}
