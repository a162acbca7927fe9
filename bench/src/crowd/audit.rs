//! Checks after a run that the server has everything that it has acknowledged.

use alphorn_tests::alerts::ALERTS;
use anyhow::{Result, ensure};

use super::organisation::OFFICER;
use super::person::Person;
use super::world::World;
use crate::population::all;

pub(super) async fn check(world: &World) -> Result<()> {
    all((0..world.rooms.len()).map(|room| check_messages(world, room))).await?;
    all(world.people.iter().map(|person| check_account(world, person))).await
}

/// Each message is stored exactly once.
async fn check_messages(world: &World, number: usize) -> Result<()> {
    let room = &world.rooms[number];
    let reader = &world.people[room.members.start].connection;
    let mut stored: Vec<usize> = Vec::new();
    let mut from = String::new();
    loop {
        let page = reader.get(&format!("rooms/{}/messages?dir=b&limit=100{from}", room.id)).await?;
        let events = page["chunk"].as_array().into_iter().flatten();
        stored.extend(
            events.filter_map(|event| event["content"]["session_id"].as_str()?.parse::<usize>().ok()),
        );
        let Some(end) = page["end"].as_str() else { break };
        from = format!("&from={end}");
    }
    stored.sort_unstable();

    let messages = world.messages.borrow();
    let sent: Vec<_> = (0..messages.len()).filter(|index| messages[*index].room == number).collect();
    ensure!(stored == sent, "{} has the messages {stored:?} instead of {sent:?}", room.id);
    Ok(())
}

/// The backed-up keys, the read marks and the answer to the alert are stored.
async fn check_account(world: &World, person: &Person) -> Result<()> {
    let _pause = person.chores.lock().await;
    let Person { connection, user, .. } = person;

    let backup = connection.get("room_keys/version").await?;
    ensure!(backup["count"] == person.backed_up_keys.get(), "{user} has lost backed-up keys");

    let read = person.read_up_to.borrow().clone();
    for (room, event) in read {
        let marker = connection
            .get(&format!("user/{user}/rooms/{}/account_data/m.fully_read", world.rooms[room].id))
            .await?;
        ensure!(marker["event_id"] == event, "{user} has lost a read mark");
    }

    let inbox = connection.get(&format!("{ALERTS}/inbox")).await?;
    let mut entries = inbox["entries"].as_array().into_iter().flatten();
    let has_answered =
        entries.any(|entry| entry["alert"]["id"] == world.alert.borrow().id && !entry["answer"].is_null());
    ensure!(has_answered || person.index == OFFICER, "{user} has lost the answer to the alert");
    Ok(())
}
