//! Follows the log while devices are connected to this node, and passes their notifications to the hub. It has no cursor:
//! each connection reads what it has missed itself.

use std::{net::Ipv4Addr, sync::Arc, time::Duration};

use alphorn_engine::{
    ReadError,
    budget::{Caller, Subject},
    push::{Badges, PushRecords, Pusher, PusherKind, read_records, record_notifications},
    skip_record,
};
use alphorn_model::{Fact, Record, Refusal, Seq, fact::AccountFact};
use alphorn_store::{PushRoute, Reader};
use serde_json::Value;

use crate::server::{PushServer, message::Message};

const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// Runs until it is dropped.
pub(crate) async fn follow(server: &PushServer) {
    // The reads have their own share of the store, and do not wait for other background work.
    Caller::scope(Ipv4Addr::LOCALHOST.into(), async {
        Caller::identify("push server");
        let mut start = server.hub.start.subscribe();
        loop {
            let position = *start.borrow_and_update();
            let following = async {
                match position {
                    Some(position) => follow_from(server, position).await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                () = following => {}
                _ = start.changed() => {}
            }
        }
    })
    .await;
}

async fn follow_from(server: &PushServer, mut position: Seq) {
    let (engine, badges) = (server.engine(), Arc::new(Badges::new(PushRoute::Local, position)));
    // The record at which no device had a pusher, if none had one at the last look.
    let mut without_pushers_at = None;
    loop {
        engine.notifier().wait_applied_after(position).await;
        let applied = engine.notifier().applied();
        if without_pushers_at.is_some_and(|seq| engine.store().are_pushers_unchanged(seq)) {
            position = applied;
            continue;
        }
        match process_batch(server, &badges, position).await {
            Ok((up_to, has_pushers)) => {
                (position, without_pushers_at) = (up_to, (!has_pushers).then_some(up_to));
            }
            Err(error) => {
                tracing::warn!(%error, "the push server could not read the log: devices will connect again");
                tokio::time::sleep(RETRY_INTERVAL).await;
                position = engine.notifier().applied();
                server.hub.close_all();
            }
        }
    }
}

async fn process_batch(
    server: &PushServer,
    badges: &Arc<Badges>,
    position: Seq,
) -> Result<(Seq, bool), Refusal> {
    let read = server.engine().read_short(move |reader| read_records(reader, PushRoute::Local, position, 0));
    let PushRecords { records, up_to, has_pushers } = read.await?;
    // Each record has a read of its own, so that a batch of large rooms does not reach the time limit.
    for (seq, record) in records.iter() {
        let (inner, badges, seq, record) = (server.clone(), Arc::clone(badges), *seq, Arc::clone(record));
        if server
            .engine()
            .read(move |reader| process_record(&inner, reader, &badges, seq, &record))
            .await
            .is_err()
        {
            skip_record("push server", seq);
            server.hub.close_all();
        }
    }
    Ok((up_to, has_pushers))
}

fn process_record(
    server: &PushServer,
    reader: &Reader<'_>,
    badges: &Badges,
    seq: Seq,
    record: &Record,
) -> Result<(), ReadError> {
    let (engine, hub) = (server.engine(), &server.hub);
    for fact in &record.facts {
        // Phones connect before their pusher exists.
        if let Fact::Account(AccountFact::PusherSet { pusher, .. }) = fact
            && let Ok(pusher) = serde_json::from_str::<Value>(pusher.get())
            && let Some(channel) = pusher["io.alphorn.channel"].as_str()
        {
            hub.request_catch_up(channel);
        }
    }
    let is_wanted =
        |pusher: &Pusher| pusher.channel.as_ref().is_some_and(|channel| hub.needs_messages(channel));
    for notification in record_notifications(engine, reader, badges, &is_wanted, (seq, record))? {
        let Pusher { user, kind, channel: Some(channel), .. } = &*notification.pusher else { continue };
        // All accounts share this follower. Beyond its part, an account reads the store at its own expense.
        if *kind != PusherKind::AlertTopic
            && server.app.limits().check("push notification", Subject::User(user.clone())).is_err()
        {
            hub.request_catch_up(channel);
        } else if let Some(message) = Message::of(engine, server.alerts.lookup(), reader, &notification)? {
            hub.send(&Arc::new(message));
        }
    }
    Ok(())
}
