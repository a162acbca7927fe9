//! The follower that reminds people of deadlines. A reminder and its messages are one record, so each is sent once.

use std::{collections::BTreeSet, time::Duration};

use alphorn_alert_tables::prelude::*;
use alphorn_engine::ReadError;
use alphorn_host::show::readable_time;
use alphorn_model::{
    Aggregate, Fact, Refusal, TimestampMs,
    evidence::DeadlineReminder,
    fact::{EvidenceFact, RotaFact},
};
use alphorn_store::Reader;
use alphorn_worker::{NextRound, Worker};

use super::{
    deadlines,
    texts::{Texts, regime_name},
};
use crate::queries::Queries as _;
use crate::tables::{EvidenceQueries as _, IncidentReporting};
use crate::{quarter::HOUR_MS, service::Evidence};

const INTERVAL: Duration = Duration::from_secs(15);

/// The number of incidents that are read at once.
const PAGE: usize = 100;

/// Most officers who are reminded.
const OFFICERS_MAX: usize = 100;

/// The levels of reminders. From the second on, the officers are reminded, too.
const HALF_TIME: u8 = 1;
const LAST_HOUR: u8 = 2;
const OVERDUE: u8 = 3;

/// Returns the first reminder that is due and was not sent.
fn next_reminder(reporting: &IncidentReporting, now: TimestampMs) -> Option<DeadlineReminder> {
    deadlines(reporting).into_iter().find_map(|deadline| {
        let due_at_ms = deadline.due_at_ms.filter(|_| deadline.sent_at_ms.is_none())?;
        let levels = [
            (OVERDUE, due_at_ms),
            (LAST_HOUR, due_at_ms.saturating_sub(HOUR_MS)),
            (HALF_TIME, deadline.start_ms.midpoint(due_at_ms)),
        ];
        let (level, _) = levels.into_iter().find(|(_, from)| now >= *from)?;
        let new = DeadlineReminder { regime: deadline.regime, stage: deadline.stage, due_at_ms, level };
        let covers = |old: &DeadlineReminder| old.level >= level && DeadlineReminder { level, ..*old } == new;
        (!reporting.reminders.iter().any(covers)).then_some(new)
    })
}

impl Evidence {
    /// Reminds people until the future is dropped. Only one node at a time should.
    pub async fn remind(self) {
        let round = || async {
            self.remind_all().await?;
            Ok(NextRound::Every(INTERVAL))
        };
        Worker::new("reminders of deadlines").on_notify(&self.deadline_changes).run(round).await;
    }

    async fn remind_all(&self) -> Result<(), Refusal> {
        let mut after = Some(String::new());
        while let Some(from) = after {
            let page =
                self.engine.read(move |reader| Ok(reader.open_incident_reporting(&from, PAGE)?)).await?;
            after = page.last().filter(|_| page.len() == PAGE).map(|last| last.incident.clone());
            for reporting in page {
                let mut is_due = next_reminder(&reporting, self.engine.now_ms()).is_some();
                while is_due {
                    let (service, id) = (self.clone(), reporting.incident.clone());
                    let decision = self.engine.decide(Aggregate::Incident(id.clone()), move |reader| {
                        let facts = service.reminder_facts(reader, &id)?;
                        let has_facts = !facts.is_empty();
                        Ok((facts, has_facts))
                    });
                    is_due = decision.await?;
                }
            }
        }
        Ok(())
    }

    fn reminder_facts(&self, reader: &Reader<'_>, id: &str) -> Result<Vec<Fact>, ReadError> {
        let Some((incident, reporting)) = reader.incident(id)?.zip(reader.incident_reporting(id)?) else {
            return Ok(Vec::new());
        };
        let Some(reminder) = next_reminder(&reporting, self.engine.now_ms()) else { return Ok(Vec::new()) };
        let mut people = BTreeSet::from([incident.opening.by.clone(), reporting.by]);
        people.extend(incident.holder(0).map(str::to_owned));
        if reminder.level >= LAST_HOUR {
            people.extend(self.host.officers(reader)?.into_iter().take(OFFICERS_MAX));
        }
        let texts = Texts::of(incident.opening.template.language);
        let text = format!(
            "{} · {} · {} · {} {}",
            texts.heading(&incident),
            regime_name(reminder.regime),
            texts.stage(reminder.stage),
            if reminder.level == OVERDUE { texts.overdue } else { texts.due },
            readable_time(reminder.due_at_ms)
        );
        // The queue of rotas sends messages to the alert rooms of people.
        let messages =
            people.into_iter().map(|user| Fact::Rota(RotaFact::MessageQueued { user, text: text.clone() }));
        Ok(messages.chain([Fact::Evidence(EvidenceFact::DeadlineReminded { reminder })]).collect())
    }
}
