//! Runs the dispatcher and the tasks of destinations, and saves the checkpoint.

use std::{sync::Arc, time::Duration};

use alphorn_engine::{CursorError, supervise};
use tokio::{task::JoinSet, time::sleep};

use crate::sender::{
    checkpoint::Checkpoint, destination, dispatcher, ephemeral, queues::Queues, state::Sender, trimming,
};

/// The shortest time between two checkpoints. After a crash, what was sent since the last one is sent again.
const SAVE_INTERVAL: Duration = Duration::from_millis(500);

/// The wait after the store or the cursors failed.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Sends transactions to all servers until it is dropped. In a cluster, one node at a time runs this.
pub(crate) async fn send_transactions(sender: Arc<Sender>) {
    let checkpoint = loop {
        match Checkpoint::resume(&sender.engine, &*sender.cursors).await {
            Ok(checkpoint) => break checkpoint,
            Err(error) => tracing::warn!(%error, "could not load the cursors of federation, retrying"),
        }
        sleep(RETRY_DELAY).await;
    };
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
            tasks.spawn(
                async move { supervise("destination", || destination::serve(&queues, &server)).await },
            );
        }
        queues.added.notified().await;
    }
}

async fn save_checkpoints(queues: &Queues) {
    let mut revision = None;
    loop {
        match save(queues, revision.take()).await {
            Ok(saved) => {
                revision = Some(saved);
                sleep(SAVE_INTERVAL).await;
                queues.moved.notified().await;
            }
            Err(error) => {
                tracing::warn!(%error, "could not save the cursors of federation, retrying");
                sleep(RETRY_DELAY).await;
            }
        }
    }
}

async fn save(queues: &Queues, revision: Option<u64>) -> Result<u64, CursorError> {
    let cursors = &*queues.sender.cursors;
    let revision = match revision {
        Some(revision) => revision,
        None => Checkpoint::load(cursors).await?.1,
    };
    queues.checkpoint().save(cursors, revision).await
}
