//! What a message costs when all members wait in `/sync`, and some of them read it. It works with any Matrix server.

use std::cell::Cell;
use std::time::Duration;

use alphorn_tests::user::{new_transaction_id, room_path};
use alphorn_tests::{User, segment};
use anyhow::{Result, ensure};
use clap::Args;
use futures_util::future::try_join_all;
use http::Method;
use serde::Deserialize;
use serde_json::json;
use tokio::time::sleep;

use crate::TargetArgs;
use crate::crowd::keys;
use crate::latency::as_float;
use crate::population::{self, get, ok, post, text};
use crate::report::Report;
use crate::target::Target;

const FILTER: &str = r#"{"room":{"state":{"lazy_load_members":true}}}"#;

#[derive(Args, Debug)]
pub(crate) struct ReadersArgs {
    /// The members of each room.
    #[arg(long, default_value_t = 200)]
    members: usize,
    /// The number of rooms. They take turns.
    #[arg(long, default_value_t = 1)]
    rooms: usize,
    /// The members who read each message. Default: half of them.
    #[arg(long)]
    readers: Option<usize>,
    /// The time within which they do.
    #[arg(long, default_value_t = 60)]
    reading_seconds: u64,
    /// The pause before the first message and after the last reader of each, in which gathered changes arrive.
    #[arg(long, default_value_t = 21)]
    pause_seconds: u64,
    /// The messages in each room.
    #[arg(long, default_value_t = 1)]
    messages: usize,
}

#[derive(Deserialize)]
struct SyncResponse {
    next_batch: String,
}

pub(crate) async fn run(target: &TargetArgs, arguments: &ReadersArgs) -> Result<Report> {
    let ReadersArgs { members, rooms, messages, .. } = *arguments;
    ensure!(
        members > arguments.readers.unwrap_or(1),
        "a room needs more members than readers, and at least two"
    );
    ensure!(rooms > 0 && messages > 0, "--rooms and --messages must be at least 1");
    let target = Target::open(target).await?;
    let users =
        population::users(target.client(), &population::fresh_prefix("reader"), members * rooms).await?;
    let users: Vec<_> = users.iter().map(|user| user.with_client(user.client().separate())).collect();
    let authors: Vec<_> = users.iter().step_by(members).cloned().collect();
    let ids = population::public_rooms(&authors, rooms).await?;
    population::join(users.iter().enumerate().map(|(index, user)| (user, ids[index / members].as_str())))
        .await?;

    let tokens = try_join_all(users.iter().map(|user| sync(user, None))).await?;
    let responses = Cell::new(0);
    let waiting =
        try_join_all(users.iter().zip(tokens).map(|(user, token)| keep_syncing(user, token, &responses)));
    let measuring = async {
        sleep(Duration::from_secs(arguments.pause_seconds)).await;
        responses.set(0);
        let before = target.cpu_time()?;
        let rooms = users.chunks(members).zip(&ids).enumerate();
        try_join_all(rooms.map(|(number, (members, id))| converse(arguments, number, members, id))).await?;
        anyhow::Ok(target.cpu_time()? - before)
    };
    let cpu_time = tokio::select! {
        Err(error) = waiting => return Err(error),
        measured = measuring => measured?,
    };

    let mut report = Report::new("A message and its readers");
    let messages = as_float(messages * rooms);
    report.add_setting("members", members);
    report.add_setting("messages", messages);
    report.add_measurement("processor time of a message", cpu_time.as_secs_f64() * 1_000.0 / messages, "ms");
    report.add_measurement(
        "responses of /sync for each member",
        as_float(responses.get()) / messages / as_float(members),
        "",
    );
    Ok(report)
}

async fn sync(user: &User, since: Option<&str>) -> Result<String> {
    let waiting = since.map(|since| format!("&timeout=30000&since={since}")).unwrap_or_default();
    let response = get(user, &format!("/_matrix/client/v3/sync?filter={}{waiting}", segment(FILTER))).await?;
    ensure!(response.status == 200, "a sync failed: {}", response.summary());
    Ok(serde_json::from_slice::<SyncResponse>(&response.bytes)?.next_batch)
}

async fn keep_syncing(user: &User, mut since: String, responses: &Cell<usize>) -> Result<()> {
    loop {
        since = sync(user, Some(&since)).await?;
        responses.update(|count| count + 1);
    }
}

async fn converse(arguments: &ReadersArgs, number: usize, members: &[User], room: &str) -> Result<()> {
    let reading_time = Duration::from_secs(arguments.reading_seconds);
    let pause = Duration::from_secs(arguments.pause_seconds);
    let readers = &members[1..=arguments.readers.unwrap_or(members.len() / 2)];
    let author = &members[0];
    sleep((reading_time + pause).mul_f64(as_float(number) / as_float(arguments.rooms))).await;

    for _ in 0..arguments.messages {
        let path = room_path(room, &format!("send/m.room.encrypted/{}", new_transaction_id()));
        let content = keys::message(&author.device_id, "session");
        let sent = author.client().json(Method::PUT, Some(&author.access_token), &path, &content).await?;
        let event = &text(&ok(sent)?, "event_id")?;

        let reading = readers.iter().enumerate().map(|(index, reader)| async move {
            sleep(reading_time.mul_f64(as_float(index + 1) / as_float(readers.len()))).await;
            let receipt = room_path(room, &format!("receipt/m.read/{}", segment(event)));
            ok(post(reader, &receipt, &json!({ "thread_id": "main" })).await?)?;
            ok(post(reader, &room_path(room, "read_markers"), &json!({ "m.fully_read": event })).await?)
        });
        try_join_all(reading).await?;
        sleep(pause).await;
    }
    Ok(())
}
