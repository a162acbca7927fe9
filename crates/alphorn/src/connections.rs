//! Connects features, which know each other only by traits.

use alphorn_alert_tables::{Incident, prelude::*};
use alphorn_alerts::Alerts;
use alphorn_client_sync::Connections;
use alphorn_cluster::ReplicatedConnections;
use alphorn_engine::{Engine, ReadError};
use alphorn_evidence::IncidentAccess;
use alphorn_incidents::incidents;
use alphorn_incidents::incidents::ReportKey;
use alphorn_model::alert::{Channel, Language};
use alphorn_model::reach::Obstacle;
use alphorn_model::{OwnedRoomId, Refusal, TimestampMs};
use alphorn_push::alerts::{AlertLookup, AlertView};
use alphorn_push::server::AlertService;
use alphorn_store::Reader;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;

/// The sliding sync connections of this node.
pub(crate) struct SlidingSyncConnections {
    pub(crate) connections: Connections,
    pub(crate) engine: Engine,
}

impl ReplicatedConnections for SlidingSyncConnections {
    fn next_updates(&self, limit: usize) -> Vec<Vec<u8>> {
        self.connections.next_updates(&self.engine, limit)
    }

    fn resend_all(&self) {
        self.connections.resend_all();
    }

    fn receive(&self, update: &[u8]) {
        self.connections.receive(update);
    }
}

pub(crate) struct DrillHost {
    pub(crate) alerts: Alerts,
    pub(crate) language: Language,
}

impl alphorn_self_drill::Host for DrillHost {
    fn language(&self) -> Language {
        self.language
    }

    fn duty_officers(
        &self,
        reader: &Reader<'_>,
        rota: Option<&str>,
        at: TimestampMs,
    ) -> Result<Vec<String>, ReadError> {
        alphorn_alerts::duty_officers(reader, rota, at)
    }

    fn has_proven_restore(&self, reader: &Reader<'_>, now: TimestampMs) -> Result<bool, ReadError> {
        Ok(alphorn_backup::has_proven_restore(reader, now)?)
    }

    fn check_watcher(&self, reader: &Reader<'_>, source: &str, token: &str) -> Result<(), ReadError> {
        alphorn_alert_sources::check_watcher(reader, source, token)
    }

    fn tell<'a>(&'a self, user: &'a str, key: &'a str, text: &'a str) -> BoxFuture<'a, Result<(), Refusal>> {
        self.alerts.tell(user, key, text).boxed()
    }

    fn open_room<'a>(
        &'a self,
        known: Option<OwnedRoomId>,
        name: &'a str,
    ) -> BoxFuture<'a, Result<OwnedRoomId, Refusal>> {
        self.alerts.open_room(known, name).boxed()
    }

    fn publish<'a>(
        &'a self,
        room: &'a OwnedRoomId,
        people: &'a [String],
        key: &'a str,
        text: &'a str,
    ) -> BoxFuture<'a, Result<(), Refusal>> {
        self.alerts.publish(room, people, key, text).boxed()
    }

    fn open_incident<'a>(
        &'a self,
        id: &'a str,
        title: &'a str,
        text: &'a str,
        rota: Option<&'a str>,
    ) -> BoxFuture<'a, Result<(), Refusal>> {
        alphorn_incidents::open_incident(&self.alerts, id, title, text, rota).boxed()
    }
}

pub(crate) struct EvidenceHost(pub(crate) ReportKey);

impl alphorn_evidence::Host for EvidenceHost {
    fn sign(&self, report: &str) -> String {
        self.0.sign(report)
    }

    fn public_key(&self) -> String {
        self.0.public()
    }

    fn check_watcher(&self, reader: &Reader<'_>, source: &str, token: &str) -> Result<(), ReadError> {
        alphorn_alert_sources::check_watcher(reader, source, token)
    }

    fn incident_access(
        &self,
        reader: &Reader<'_>,
        user: &str,
        incident: &Incident,
    ) -> Result<IncidentAccess, ReadError> {
        Ok(match incidents::leads(reader, user, incident)? {
            Some(true) => IncidentAccess::Lead,
            Some(false) => IncidentAccess::Read,
            None => IncidentAccess::Nothing,
        })
    }

    fn officers(&self, reader: &Reader<'_>) -> Result<Vec<String>, ReadError> {
        alphorn_alerts::officers(reader)
    }
}

pub(crate) struct StoredAlerts;

impl AlertLookup for StoredAlerts {
    fn room(&self, reader: &Reader<'_>, user: &str) -> Result<Option<i64>, ReadError> {
        Ok(reader.alert_room(user)?)
    }

    fn alert(
        &self,
        reader: &Reader<'_>,
        id: &str,
        user: &str,
        now: TimestampMs,
    ) -> Result<Option<AlertView>, ReadError> {
        let Some(alert) = reader.alert(id)? else { return Ok(None) };
        let alert = reader.translate(alert, user)?;
        let is_unanswered = reader.recipient(id, user)?.is_some_and(|recipient| recipient.answer.is_none());
        Ok(Some(AlertView {
            awaits_answer: is_unanswered && alert.is_open(now),
            id: alert.id,
            plan: alert.plan,
        }))
    }

    fn leaves_out(&self, reader: &Reader<'_>, id: &str, service: String) -> Result<bool, ReadError> {
        Ok(reader.alert(id)?.is_some_and(|alert| !alert.may_use(&service)))
    }
}

pub(crate) struct AlertAdapter(pub(crate) Alerts);

impl AlertService for AlertAdapter {
    fn lookup(&self) -> &'static dyn AlertLookup {
        &StoredAlerts
    }

    fn send_test<'a>(&'a self, user: &'a str, language: Language) -> BoxFuture<'a, Result<(), Refusal>> {
        self.0.send_ring_test(user, language).boxed()
    }

    fn obstacles(
        &self,
        reader: &Reader<'_>,
        users: &[&str],
    ) -> Result<(Vec<Channel>, Vec<Vec<Obstacle>>), ReadError> {
        let reach = self.0.reach(reader)?;
        let channels = reach.channels();
        let obstacles =
            users.iter().map(|user| reach.obstacles(reader, user, &channels)).collect::<Result<_, _>>()?;
        Ok((channels, obstacles))
    }

    fn answer<'a>(&'a self, alert: &'a str, user: &'a str, choice: u8) -> BoxFuture<'a, Result<(), Refusal>> {
        self.0.answer_from_notification(alert, user, choice).boxed()
    }

    fn confirm_receipt<'a>(&'a self, alert: &'a str, user: &'a str) -> BoxFuture<'a, Result<(), Refusal>> {
        self.0.confirm_from_notification(alert, user).boxed()
    }
}
