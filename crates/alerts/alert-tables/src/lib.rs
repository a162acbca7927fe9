//! Layer 4: the tables of alerts, rotas, sources and incidents. Timers and the messages that still have to be sent are derived
//! from the log, too, so that a crash loses neither.

mod additions;
mod answers;
mod apply;
mod cap;
mod check_ins;
mod deliveries;
mod entry;
mod follow_ups;
mod holdings;
mod incidents;
mod languages;
mod merge;
mod overlay;
mod priority;
mod problem;
mod providers;
mod receipts;
mod recipients;
mod replies;
mod rotas;
mod schema;
mod setup;
mod signals;
mod sites;
mod source_inbox;
mod sources;
mod state;
mod webhooks;

use alphorn_model::{
    Aggregate, Fact, Position, Record, Role, Seq, fact::AlertSetupFact, holding::HoldingKind,
};
use alphorn_store::{Held, Reader, Result, Schema, TableSet, Write};

pub use cap::StoredCapSource;
pub use deliveries::{Delivery, outcome_at_level};
pub use incidents::{Incident, IncidentRole, IncidentTask};
pub use overlay::AlertOverlay;
pub use priority::Priority;
pub use problem::Custody;
pub use providers::{REFUSES_ALL, day_before, exemption, needs_no_budget};
pub use recipients::{Recipient, RemoteDetails, recipient_handle};
pub use rotas::StoredRota;
pub use setup::{RoleHolder, StoredPlace};
pub use sites::{SiteLink, StandInState};
pub use source_inbox::{StoredSourceMessage, StoredSourceRule};
pub use sources::{SIGNALS, StoredSignal, StoredSource};
pub use state::{Alert, StoredUpdate};
pub use webhooks::StoredWebhook;

/// The queries, as methods of [`alphorn_store::Reader`].
pub mod prelude {
    pub use crate::{
        cap::CapQueries as _, deliveries::DeliveryQueries as _, entry::EntryQueries as _,
        incidents::IncidentQueries as _, languages::LanguageQueries as _, merge::RecordQueries as _,
        providers::BudgetQueries as _, recipients::RecipientQueries as _, rotas::RotaQueries as _,
        setup::SetupQueries as _, sources::SourceQueries as _, state::AlertQueries as _,
        webhooks::WebhookQueries as _,
    };
}

/// The tables, for the store.
pub struct AlertTables;

impl TableSet for AlertTables {
    fn schema(&self) -> Schema {
        schema::SCHEMA
    }

    fn take_record(&self, write: &Write<'_>, record: &Record) -> Result<bool> {
        match record.aggregate {
            Aggregate::Journal => merge::apply_journal(*write, record).map(|()| true),
            // A record can arrive twice: itself, and as an entry of an emergency journal.
            Aggregate::Alert(_) | Aggregate::AlertProgress => Ok(!merge::note_record(write, &record.id.0)?),
            _ => Ok(false),
        }
    }

    fn apply(&self, write: &Write<'_>, _: &Record, fact: &Fact) -> Result<()> {
        match fact {
            Fact::Alert(fact) => apply::apply_alert(write, fact),
            Fact::AlertProgress(fact) => apply::apply_progress(write, fact),
            Fact::Account(fact) => entry::apply_account(write, fact),
            Fact::AlertSetup(AlertSetupFact::EntryChanged(code)) => entry::set_code(write, code).map(drop),
            Fact::AlertSetup(fact @ AlertSetupFact::ContactChanged(_)) => {
                entry::note_change(write).and_then(|()| setup::apply_setup(write, fact))
            }
            Fact::AlertSetup(fact) => setup::apply_setup(write, fact),
            Fact::Cap(fact) => cap::apply_cap(write, fact),
            Fact::Incident(fact) => incidents::apply_incident(write, fact),
            Fact::Rota(fact) => rotas::apply_rota(write, fact),
            Fact::Source(fact) => {
                sources::apply_source(write, fact).and_then(|()| signals::apply(write, fact))
            }
            Fact::Webhook(fact) => webhooks::apply_webhook(write, fact),
            _ => Ok(()),
        }
    }

    fn roles(&self, reader: &Reader<'_>, user: &str) -> Result<Vec<Role>> {
        let roles = setup::SetupQueries::alert_roles(reader, user)?.roles;
        let all = [
            (Role::AlertSender, roles.sender.is_some()),
            (Role::AlertOfficer, roles.officer),
            (Role::AlertPlanner, roles.planner),
            (Role::AlertAuditor, roles.auditor),
        ];
        Ok(all.into_iter().filter_map(|(role, has)| has.then_some(role)).collect())
    }

    fn held(&self, reader: &Reader<'_>, kind: HoldingKind, id: &str) -> Result<Option<Held>> {
        holdings::held(reader, kind, id)
    }

    fn awaits_record(&self, reader: &Reader<'_>, seq: Seq) -> Result<bool> {
        let range = (Position::new(seq, 0).0, Position::end_of(seq).0);
        Ok(reader
            .one("SELECT 1 FROM alert_replies WHERE pos BETWEEN ?1 AND ?2", range, |_| Ok(()))?
            .is_some())
    }

    fn erase_fact(&self, write: &Write<'_>, position: Position, _: &Fact) -> Result<()> {
        write.run("DELETE FROM alert_replies WHERE pos = ?1", [position.0]).map(drop)
    }

    fn note_activity(&self, write: &Write<'_>, room: i64, user: &str, read: Option<Position>) -> Result<()> {
        replies::note_reply(write, room, user, read)
    }
}
