//! Runs the dispatcher and the tasks of destinations, and saves the checkpoint.

use std::{sync::Arc, time::Duration};

use alphorn_worker::{Backoff, CursorError, NextRound, Worker};
use tokio::task::JoinSet;

use crate::sender::{
    checkpoint::Checkpoint, destination, dispatcher, ephemeral, queues::Queues, state::Sender, trimming,
};

/// The shortest time between two checkpoints. After a crash, what was sent since the last one is sent again.
const SAVE_INTERVAL: Duration = Duration::from_millis(500);

/// The wait after the store or the cursors failed.
const RETRY: Backoff = Backoff::constant(Duration::from_secs(1));

/// Sends transactions to all servers until it is dropped. In a cluster, one node at a time runs this.
pub(crate) async fn send_transactions(sender: Arc<Sender>) {
    let resume = || async { Ok(Checkpoint::resume(&sender.engine, &*sender.cursors).await?) };
    let checkpoint = Worker::new("cursors of federation").error_backoff(RETRY).until_ok(resume).await;
    let queues = Arc::new(Queues::new(sender, checkpoint));
    tokio::join!(
        dispatcher::follow(&queues),
        ephemeral::follow(&queues),
        start_destinations(&queues),
        save_checkpoints(&queues),
        trimming::trim_daily(&queues),
    );
}

async fn start_destinations(queues: &Arc<Queues>) {
    let mut tasks = JoinSet::new();
    loop {
        while tasks.try_join_next().is_some() {}
        // A server that the configuration no longer allows keeps its cursor.
        for server in
            queues.take_new().into_iter().filter(|server| queues.sender.federation.is_allowed(server))
        {
            let queues = Arc::clone(queues);
            tasks.spawn(async move { destination::serve(&queues, &server).await });
        }
        queues.added.notified().await;
    }
}

async fn save_checkpoints(queues: &Queues) {
    let worker = Worker::new("cursors of federation")
        .on_notify(&queues.moved)
        .gather(SAVE_INTERVAL)
        .error_backoff(RETRY);
    worker
        .run_with((queues, None), |(queues, revision)| {
            Box::pin(async move {
                *revision = Some(save(queues, revision.take()).await?);
                Ok(NextRound::OnTrigger)
            })
        })
        .await;
}

async fn save(queues: &Queues, revision: Option<u64>) -> Result<u64, CursorError> {
    let cursors = &*queues.sender.cursors;
    let revision = match revision {
        Some(revision) => revision,
        None => Checkpoint::load(cursors).await?.1,
    };
    queues.checkpoint().save(cursors, revision).await
}
