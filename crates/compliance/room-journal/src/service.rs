//! The journal service: what every node does.

use std::{sync::Arc, time::Duration};

use alphorn_engine::{AdministratorAlerts, Engine, OtherClocks};
use alphorn_media::storage::Storage;
use alphorn_model::{
    Aggregate, Fact,
    fact::{Actor, AdministrationFact, AuditAction, JOURNAL_SETTING},
};
use alphorn_room_journal_format::SigningKey;
use alphorn_worker::{Cursors, NextRound, Worker};
use serde_json::Map;
use tokio::sync::watch;

use crate::{
    error::{JournalError, Result},
    plan::{self, PLAN, Plan, PlanRequest},
    session::Session,
    status::{Progress, Status},
};

/// How often the status is read while there is a plan.
const POLL_INTERVAL: Duration = Duration::from_secs(5);

/// The most rounds of a flush. Another one follows only if a room or the uploads have more than a round copies.
const FLUSH_ROUNDS_MAX: usize = 100;

/// The journal of archived rooms. Cheap to clone.
#[derive(Clone)]
pub struct Journal {
    pub(crate) engine: Engine,
    pub(crate) cursors: Arc<dyn Cursors>,
    pub(crate) alerts: Arc<dyn AdministratorAlerts>,
    pub(crate) other_clocks: OtherClocks,
    storage: Storage,
    /// The session of the latest plan. Preparing a client for HTTPS takes long.
    session: Arc<parking_lot::Mutex<Option<Arc<Session>>>>,
    /// Changes with the plan, and with restores.
    pub(crate) changes: watch::Receiver<()>,
}

impl Journal {
    /// Creates the service.
    #[must_use]
    pub fn new(
        engine: Engine,
        storage: Storage,
        cursors: Arc<dyn Cursors>,
        alerts: Arc<dyn AdministratorAlerts>,
        other_clocks: OtherClocks,
    ) -> Self {
        Self {
            changes: engine.changes(|fact| matches!(fact, Fact::Administration(_) | Fact::Log(_))),
            engine,
            cursors,
            alerts,
            other_clocks,
            storage,
            session: Arc::default(),
        }
    }

    /// The key is derived, so that every restored copy of the server has it.
    fn key(&self) -> SigningKey {
        SigningKey::from_seed(&self.engine.signer().secrets().derive("journal signing key"))
    }

    /// Returns the plan, and whether a restore has paused it.
    pub(crate) async fn plan(&self) -> Result<Option<(Plan, bool)>> {
        let read = self.engine.read(|reader| {
            let Some(plan) = Plan::read(reader)? else { return Ok(None) };
            Ok(Some((plan, plan::is_paused(reader)?)))
        });
        Ok(read.await?)
    }

    /// Returns the access to the target of the current plan, and whether that is paused.
    pub(crate) async fn session(&self) -> Result<(Arc<Session>, bool)> {
        let none =
            || JournalError::impossible("there is no journal: `alphorn journal plan --to TARGET` starts it");
        let (plan, is_paused) = self.plan().await?.ok_or_else(none)?;
        let known = self.session.lock().clone().filter(|session| session.plan == plan);
        let session = match known {
            Some(session) => session,
            None => Arc::new(self.open(plan)?),
        };
        *self.session.lock() = Some(Arc::clone(&session));
        Ok((session, is_paused))
    }

    fn open(&self, plan: Plan) -> Result<Session> {
        Session::new(self.engine.clone(), self.storage.clone(), plan, self.key())
    }

    /// Starts the journal, or changes or confirms its plan.
    ///
    /// # Errors
    /// If the request is incomplete, the target does not work or lacks earlier segments, or nothing can be written.
    pub async fn set_plan(&self, request: PlanRequest) -> Result<()> {
        self.engine.read_barrier().await?;
        let current = self.plan().await?.map(|(plan, _)| plan);
        let mut plan = request.merge(&self.engine, current.as_ref())?;
        plan.object_lock = Box::pin(self.open(plan.clone())?.claim()).await?;
        let action = AuditAction::new(Actor::command_line(), PLAN).on_target(plan.target.as_str());
        let action = action.with("object_lock", plan.object_lock).with("authority", plan.authority.clone());
        let changes = Map::from_iter([(JOURNAL_SETTING.to_owned(), serde_json::to_value(plan)?)]);
        let fact = Fact::Administration(AdministrationFact::SettingsChanged { changes });
        let admin = self.engine.admin(Actor::command_line());
        admin.execute(Aggregate::Server, action, move |_| Ok((vec![fact.clone()], ()))).await?;
        Ok(())
    }

    /// Writes what the journal lacks, without waiting for the interval. Any node may do so.
    ///
    /// # Errors
    /// If the journal is paused, or the target or the log fails.
    pub async fn write_now(&self) -> Result<()> {
        self.engine.read_barrier().await?;
        let (session, is_paused) = self.session().await?;
        if is_paused || alphorn_egress::check_unmuted().is_err() {
            return Err(JournalError::impossible(
                "this server was restored: unmute it, and confirm the journal with `alphorn journal plan --to TARGET`",
            ));
        }
        let started_at_ms = self.engine.now_ms();
        for _ in 0..FLUSH_ROUNDS_MAX {
            if !Box::pin(session.write_round()).await? {
                if let Ok(progress) = Progress::load(&*self.cursors).await {
                    let progress = Progress { complete_until_ms: Some(started_at_ms), ..progress };
                    drop(progress.save(&*self.cursors).await);
                }
                // The node with the lease reports a failure, and tries again.
                drop(Box::pin(session.fetch_timestamps()).await);
                return Ok(());
            }
        }
        Err(JournalError::impossible("the journal still lacks many entries: try again later"))
    }

    /// Returns the status.
    ///
    /// # Errors
    /// If the store or the progress of the follower cannot be read.
    pub async fn status(&self) -> Result<Status> {
        let Some((plan, is_paused)) = self.plan().await? else { return Ok(Status::default()) };
        let progress = Progress::load(&*self.cursors).await?;
        let (key, now) = (self.key().public(), self.engine.now_ms());
        let read =
            self.engine.read(move |reader| Ok(Status::read(reader, plan, is_paused, &key, &progress, now)?));
        Ok(read.await?)
    }

    /// Passes the status to a function every few seconds, until the future is dropped.
    pub async fn observe<F: Future<Output = ()> + Send>(
        &self,
        name: &'static str,
        observer: impl Fn(Status) -> F + Sync,
    ) {
        let round = || async {
            let status = self.status().await?;
            let next =
                if status.plan.is_some() { NextRound::Every(POLL_INTERVAL) } else { NextRound::OnTrigger };
            observer(status).await;
            Ok(next)
        };
        Worker::new(name).on_change(&self.changes).run(round).await;
    }
}
