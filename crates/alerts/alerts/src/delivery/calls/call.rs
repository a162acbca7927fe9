//! One call to one number, through the first phone system that can make it.

use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering::SeqCst},
};

use alphorn_alert_channels::{
    provider::{Provider as _, ProviderError},
    voice::{Call, NO_AUDIO, PhoneSystem, Reaction},
};
use alphorn_alert_tables::{exemption, needs_no_budget, prelude::*};
use alphorn_model::{
    alert::{Channel, DeliveryOutcome, Notice, Severity},
    fact::{AlertProgressFact, DeliveryKey},
};
use alphorn_sip::Dialling;
use futures_util::future::join_all;
use tokio::{sync::oneshot, time::sleep};

use super::call_log::CallLog;
use crate::{
    conferences::{Claim, Loan},
    conversation::Conversation,
    delivery::outbox::{Job, Outbox, POLL_INTERVAL},
    health::usage_fact,
    link::short_hash,
};

pub(super) struct OutgoingCall {
    pub(super) outbox: Outbox,
    pub(super) job: Job,
    pub(super) number: String,
    /// The people and places who have that number.
    pub(super) owners: Vec<String>,
    pub(super) systems: Vec<PhoneSystem>,
    /// Whether it has to end, because a more important call needs its line or its phone.
    pub(super) is_displaced: AtomicBool,
}

impl OutgoingCall {
    pub(super) async fn run(self: Arc<Self>, log: Arc<CallLog>) {
        let job = &self.job;
        let conversation =
            Conversation::prepare(&self.outbox.alerts, &job.alert, &job.message, &job.key.user, &self.owners)
                .await;
        let conversation = match conversation {
            Ok(conversation) => conversation,
            Err(error) => return tracing::warn!(%error, "could not prepare a call, retrying"),
        };
        self.record(vec![AlertProgressFact::AttemptStarted(job.key.clone())]).await;

        let mut facts = Vec::new();
        let Claim { loan, guard: _guard } = self.claim_phone().await;
        let outcome = match Box::pin(self.try_loan(&conversation, loan)).await {
            None => self.try_systems(&conversation, &log, &mut facts).await,
            outcome => outcome,
        };

        if self.is_displaced.load(SeqCst) && !conversation.has_key() {
            facts.push(job.ended(DeliveryOutcome::Throttled));
        } else if let Some(outcome) = outcome {
            log.note(job, &self.number, outcome);
            let is_pending = self.is_pending(vec![job.key.user.clone()]).await;
            let settled = if is_pending { log.settle(job) } else { log.best(job) };
            facts.extend(settled.map(|outcome| job.ended(outcome)));
        }
        self.record(facts).await;
    }

    async fn claim_phone(&self) -> Claim {
        match self.outbox.alerts.conferences().filter(|_| !self.systems.is_empty()) {
            Some(conferences) => conferences.claim(&self.number, self.job.alert.is_serious()).await,
            None => Claim::default(),
        }
    }

    /// Speaks the message to a phone in a conference. `None` if the phone has to be called.
    async fn try_loan(&self, conversation: &Conversation<'_>, loan: Option<Loan>) -> Option<DeliveryOutcome> {
        let Loan { call, back } = loan?;
        let mut call = Call::Sip(call);
        call.ignore_early_keys();

        let is_cut_off = tokio::select! {
            result = conversation.hold(&mut call) => matches!(result, Err(_) | Ok(Reaction::HungUp)),
            () = self.until_needless(conversation) => false,
        };
        if let Call::Sip(call) = call {
            let _has_left = back.send((call, conversation.offer(&self.number, true)));
        }
        (!is_cut_off || conversation.has_key()).then(|| conversation.outcome())
    }

    /// Somebody who is answering is not interrupted.
    async fn until_needless(&self, conversation: &Conversation<'_>) {
        sleep(POLL_INTERVAL).await;
        while self.is_wanted().await || conversation.has_key() {
            sleep(POLL_INTERVAL).await;
        }
    }

    /// The line stays occupied until the log has the result. Otherwise, the person would be called again.
    async fn record(&self, facts: Vec<AlertProgressFact>) {
        while let Err(error) = self.outbox.record(facts.clone()).await {
            tracing::warn!(%error, "could not record a call, retrying");
            sleep(POLL_INTERVAL).await;
        }
    }

    fn id(&self) -> String {
        let id = self.job.id();
        if self.job.addresses.first() == Some(&self.number) {
            id
        } else {
            short_hash(&(id + self.number.as_str()), 32)
        }
    }

    /// Adds what was learnt about the systems to `facts`. `None` if the call became needless before the phone rang.
    async fn try_systems(
        &self,
        conversation: &Conversation<'_>,
        log: &CallLog,
        facts: &mut Vec<AlertProgressFact>,
    ) -> Option<DeliveryOutcome> {
        let id = &self.id();
        let lookups = self.systems.iter().map(|system| async move {
            (system, if self.job.in_doubt { system.resume(id).await } else { None })
        });
        let mut attempts = join_all(lookups).await;
        attempts.sort_by_key(|(_, call)| call.is_none());

        let mut outcome = DeliveryOutcome::Refused;
        let mut was_silent = false;
        for (system, under_way) in attempts {
            let error = match Box::pin(self.try_system(conversation, system, under_way)).await.transpose()? {
                // It says nothing about the system, and costs nothing.
                Ok(Reaction::Busy) => {
                    outcome = DeliveryOutcome::Busy;
                    continue;
                }
                Ok(Reaction::NoAudio) => {
                    was_silent = true;
                    ProviderError::Unavailable(NO_AUDIO.to_owned())
                }
                Ok(reaction) => {
                    log.note_ring(system.name());
                    facts.push(usage_fact(Channel::Voice, system, &[Ok(())]));
                    facts.extend(self.exemption().await);
                    return Some(if reaction == Reaction::NoAnswer {
                        DeliveryOutcome::NoAnswer
                    } else {
                        conversation.outcome()
                    });
                }
                Err(error @ ProviderError::Refused(_)) => error,
                Err(error) => {
                    outcome = DeliveryOutcome::Retrying;
                    error
                }
            };
            if matches!(error, ProviderError::Unavailable(_))
                || log.note_refusal(system.name(), &self.job, &self.number)
            {
                facts.push(usage_fact(Channel::Voice, system, &[Err(error)]));
            }
        }
        // Further attempts would make the phone ring again and again, outside the budget.
        Some(if was_silent { DeliveryOutcome::Refused } else { outcome })
    }

    /// One attempt can make several calls or share one, so each call is exempted from the budget by itself.
    async fn exemption(&self) -> Option<AlertProgressFact> {
        let is_exempt = needs_no_budget(self.job.key.notice) || self.job.alert.inside.is_some();
        let level = self.outbox.alerts.engine.feature_level().await.ok()?;
        (is_exempt && level >= alphorn_model::feature_level::FIFTH).then(|| exemption(Channel::Voice))
    }

    /// Makes or continues the call, and returns the last reaction.
    async fn try_system(
        &self,
        conversation: &Conversation<'_>,
        system: &PhoneSystem,
        under_way: Option<Call>,
    ) -> Result<Option<Reaction>, ProviderError> {
        let mut call = match under_way {
            Some(call) => call,
            None if !self.is_wanted().await => return Ok(None),
            None => system.dial(&self.id(), self.dialling()).await?,
        };

        let (ringing, mut rings) = oneshot::channel();
        let mut is_picked_up = false;
        let talk = Box::pin(async {
            let pickup = call.wait_for_pickup(Some(ringing)).await?;
            is_picked_up = pickup == Reaction::Silence;
            if is_picked_up { conversation.hold(&mut call).await } else { Ok(pickup) }
        });
        let result = tokio::select! {
            biased;
            result = talk => Some(result),
            () = self.until_needless(conversation) => None,
        };

        let is_listening = matches!(result, Some(Ok(Reaction::Silence | Reaction::Key(_))));
        match (call, conversation.offer(&self.number, true).zip(self.outbox.alerts.conferences())) {
            (Call::Sip(call), Some((offer, conferences))) if is_listening => {
                conferences.offer(call, offer).await;
            }
            (call, _) => call.hang_up().await,
        }

        let interrupted = if is_picked_up {
            Some(Reaction::HungUp)
        } else {
            rings.try_recv().ok().map(|()| Reaction::NoAnswer)
        };
        Ok(result.transpose()?.or(interrupted))
    }

    /// A small display has room only for the title, but must not pass off a drill or an all-clear as an alert.
    fn dialling(&self) -> Dialling<'_> {
        let Job { key, alert, message, .. } = &self.job;
        let display =
            if key.notice == Notice::Alert && !alert.drill { &message.plan.title } else { &message.headline };
        let is_alarm = alert.plan.severity != Severity::Information
            && !matches!(key.notice, Notice::Closure | Notice::Filled);
        Dialling { number: &self.number, display, is_alarm }
    }

    async fn is_wanted(&self) -> bool {
        let people = [&self.job.key.user].into_iter().chain(&self.owners).cloned().collect();
        !self.is_displaced.load(SeqCst) && self.is_pending(people).await
    }

    /// Returns true if the message still has to be sent to one of these people.
    async fn is_pending(&self, people: Vec<String>) -> bool {
        let key = self.job.key.clone();
        let read = self.outbox.alerts.read(move |reader| {
            for user in people {
                if reader.is_delivery_pending(&DeliveryKey { user, ..key.clone() })? {
                    return Ok(true);
                }
            }
            Ok(false)
        });
        read.await.unwrap_or(true)
    }
}
