//! The conference of an alert, and how alerts reach a phone that is in a conference.

use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use alphorn_alert_channels::voice::SipCall;
use alphorn_alert_tables::{Alert, prelude::*};
use alphorn_alerts::conferences::{Claim, ConferenceHooks, DialIn, Loan, Offer};
use alphorn_alerts::meetings::{occasion_and_title, send_link};
use alphorn_alerts::officers;
use alphorn_alerts::people::{Person, is_active};
use alphorn_engine::ReadError;
use alphorn_meetings::telephones::{meeting, refusal};
use alphorn_model::alert::Ending;
use alphorn_model::fact::Actor;
use alphorn_model::place::is_place;
use alphorn_model::telephone::{Telephone, TelephoneOrigin, TelephoneState};
use alphorn_model::{OwnedUserId, Position, Refusal, TimestampMs, UserId};
use alphorn_store::Reader;
use alphorn_worker::NextRound;
use futures_util::future::BoxFuture;
use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};

use crate::handle::Command;
use crate::peers::Reservation;
use crate::queries::{Queries as _, StoredTelephone};
use crate::service::Conferences;
use crate::tables::DAY_MS;
use crate::texts::Texts;

const OPEN_ALERTS_MAX: usize = 1_000;
const OPEN_AGAIN_AFTER: Duration = Duration::from_secs(30);

/// While the log is away, each attempt to open a conference takes long. Phones must not queue up behind them in silence.
const TURN_TIMEOUT: Duration = Duration::from_secs(15);

/// How long an alert waits for a call that it borrows, and for one that has to end.
const LOAN_TIMEOUT: Duration = Duration::from_secs(3);
const RELEASE_TIMEOUT: Duration = Duration::from_secs(9);
const RELEASE_INTERVAL: Duration = Duration::from_millis(500);

/// The host is the sender. If that is a source or a phone, it is the duty officer, or else any officer.
fn host_of(reader: &Reader<'_>, alert: &Alert) -> Result<OwnedUserId, ReadError> {
    for candidate in
        [alert.sender.clone(), alert.duty_officer().to_owned()].into_iter().chain(officers(reader)?)
    {
        if let Ok(user) = UserId::parse(&candidate)
            && is_active(reader, &candidate)?
        {
            return Ok(user);
        }
    }
    Err(Refusal::forbidden("there is no alert officer who could be the host").into())
}

impl Conferences {
    /// Opens the conferences of new alerts.
    pub(crate) async fn open_all(&self) -> Result<NextRound, Refusal> {
        let alerts =
            self.engine.read(|reader| Ok(reader.alerts(true, Position::END, OPEN_ALERTS_MAX)?)).await?;
        let mut next_round = NextRound::OnTrigger;

        for alert in alerts.into_iter().filter(|alert| alert.plan.conference && alert.meeting.is_none()) {
            let Err(refusal) = self.open(alert.id.clone()).await else { continue };
            self.note_failure(&refusal.message);
            next_round = NextRound::Within(OPEN_AGAIN_AFTER);

            let text = Texts::of(alert.plan.language).not_opened.replace("{title}", &alert.plan.title);
            let key = format!("conference {}", alert.id);
            if let Ok(host) = self.engine.read(move |reader| host_of(reader, &alert)).await {
                self.alerts.tell(host.as_str(), &key, &format!("{text}\n{}", refusal.message)).await?;
            }
        }
        Ok(next_round)
    }

    /// Opens the conference of an alert unless it is open, and returns the id of its meeting.
    async fn open(&self, id: String) -> Result<String, Refusal> {
        let _turn = timeout(TURN_TIMEOUT, self.opening.lock())
            .await
            .map_err(|_| Refusal::writes_unavailable("opening a conference takes too long"))?;

        let alert = self.engine.read(move |reader| Ok(reader.alert(&id)?)).await?;
        let alert = alert.ok_or_else(|| Refusal::writes_unavailable("the alert is not on the log yet"))?;
        if alert.closure.as_ref().is_some_and(|closure| closure.ending == Ending::Withdrawn) {
            return Err(refusal("over", "the alert is withdrawn"));
        }

        if let Some((meeting, _)) = alert.meeting {
            // Somebody may have opened it by hand first.
            self.meetings.allow_telephones_by_default(meeting.clone()).await?;
            return Ok(meeting);
        }

        let id = alert.id.clone();
        let (occasion, title) = occasion_and_title(&alert);
        let about = (title.as_str(), alert.plan.language);
        let lifetime_ms = TimestampMs::from(alert.plan.lifetime_seconds) * 1_000 + DAY_MS;
        let host = self.engine.read(move |reader| host_of(reader, &alert)).await?;

        let meeting = Box::pin(self.meetings.open_conference(&occasion, &host, about, lifetime_ms)).await?;
        send_link(&self.alerts, Actor::server(), id, meeting.clone()).await?;
        Ok(meeting)
    }

    /// Returns the telephone that would join the conference of an alert.
    pub(crate) async fn telephone_for(&self, offer: Offer) -> Result<Telephone, Refusal> {
        let Offer { alert, recipient, number, language, is_dialled } = offer;
        let meeting_id = Box::pin(self.open(alert)).await?;
        let meetings = self.meetings.clone();
        let id = self.random_id();

        let read = self.engine.read(move |reader| {
            meetings.check_open_to_telephones(reader, &meeting(reader, &meeting_id)?)?;

            // Answering the alert again must not undo a removal.
            let earlier = reader.telephones_of(&meeting_id)?;
            let was_removed = earlier
                .iter()
                .any(|old| old.telephone.number == number && old.state == TelephoneState::Removed);

            Ok(Telephone {
                id,
                meeting: meeting_id,
                origin: if is_dialled { TelephoneOrigin::Alert } else { TelephoneOrigin::CallBack },
                number,
                name: Person::find(reader, &recipient)?.name,
                person: Some(recipient).filter(|recipient| !is_place(recipient)),
                language,
                needs_admission: was_removed,
            })
        });
        read.await
    }

    async fn make_offer(self: Arc<Self>, mut call: SipCall, offer: Offer, reservation: Reservation) {
        let language = offer.language;
        let texts = Texts::of(language);
        let id = offer.alert.clone();
        let is_drill =
            self.engine.read(move |reader| Ok(reader.alert(&id)?.is_some_and(|alert| alert.drill))).await;
        let question = if is_drill.unwrap_or(false) { texts.drill_offer } else { texts.offer };
        self.prepare(language, question);

        match self.telephone_for(offer).await {
            Ok(telephone) => {
                if self.ask_to_join(&mut call, language, question).await {
                    self.connect(call, telephone, reservation).await;
                }
            }
            Err(refusal) => {
                // The host's department can give the room a class that the template's author did not expect.
                if refusal.extra.get("reason").is_some_and(|reason| reason == "forbidden") {
                    self.note_failure(&refusal.message);
                }
                self.say(&mut call, language, self.explain(&refusal, texts), Duration::ZERO).await;
            }
        }
    }

    /// Returns true while an alert calls a number.
    pub(crate) fn is_claimed(&self, number: &str) -> bool {
        self.claims.lock().get(number).is_some_and(|claim| claim.strong_count() > 0)
    }

    async fn calls_with(&self, number: &str) -> Vec<StoredTelephone> {
        let mut found =
            self.alerts.read(|reader| Ok(reader.telephones_with_line()?)).await.unwrap_or_default();
        found.retain(|stored| stored.telephone.number == number && stored.process.is_some());
        found
    }

    /// A caller who has forged the number must not get the alert, so only calls that this server has dialled are lent.
    async fn borrow(&self, id: &str) -> Option<Loan> {
        let (borrower, loan) = oneshot::channel();
        self.handle(id).filter(|handle| handle.is_dialled.load(SeqCst))?.send(Command::Lend(borrower));
        timeout(LOAN_TIMEOUT, loan).await.ok()?.ok()
    }

    async fn make_way(&self, number: &str, is_serious: bool) -> Option<Loan> {
        let calls = self.calls_with(number).await;

        // A direct call needs no key, so it may have reached voicemail or a menu.
        for stored in calls.iter().filter(|stored| stored.telephone.origin != TelephoneOrigin::Direct) {
            if let Some(loan) = self.borrow(&stored.telephone.id).await {
                return Some(loan);
            }
        }
        if !is_serious || calls.is_empty() {
            return None;
        }

        for stored in calls {
            self.release(stored.telephone.id);
        }
        let released = async {
            while self
                .calls_with(number)
                .await
                .iter()
                .any(|stored| stored.state != TelephoneState::CallingBack)
            {
                sleep(RELEASE_INTERVAL).await;
            }
            // The phone system has to notice it, too.
            sleep(RELEASE_INTERVAL).await;
        };
        let _released_or_late = timeout(RELEASE_TIMEOUT, released).await;
        None
    }
}

impl ConferenceHooks for Conferences {
    fn claim<'a>(&'a self, number: &'a str, is_serious: bool) -> BoxFuture<'a, Claim> {
        Box::pin(async move {
            if self.line_count() == 0 {
                return Claim::default();
            }

            let guard = Arc::default();
            self.claims.lock().retain(|_, other| other.strong_count() > 0);
            self.claims.lock().insert(number.to_owned(), Arc::downgrade(&guard));
            Claim { loan: self.make_way(number, is_serious).await, guard }
        })
    }

    fn offer(&self, mut call: SipCall, offer: Offer) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let Some(service) = self.this.upgrade().filter(|_| self.line_count() > 0) else { return };

            if let Some(reservation) = self.reserve_line(&offer.number).await {
                tokio::spawn(Box::pin(service.make_offer(call, offer, reservation)));
            } else {
                self.note_shortage();
                self.say(&mut call, offer.language, Texts::of(offer.language).full, Duration::ZERO).await;
            }
        })
    }

    fn dial_in(&self, call: DialIn, number: String) {
        if let Some(service) = self.this.upgrade() {
            tokio::spawn(Box::pin(service.take_call(call, number)));
        }
    }
}
