//! The call of one telephone, from dialling to hanging up.
//!
//! Three things run side by side: the conversation ([`dialling`], then [`attendance`]), a watch on the log that ends it when the
//! telephone must go, and the reporting of its state. So neither a long prompt nor a log that is away delays the others.

mod attendance;
mod dialling;

use std::convert::Infallible;
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use alphorn_alert_channels::voice::SipCall;
use alphorn_engine::{ReadError, Topic};
use alphorn_meetings::{membership, telephones::meeting};
use alphorn_model::meeting::Meeting;
use alphorn_model::telephone::{Telephone, TelephoneOrigin, TelephoneState};
use alphorn_model::{OwnedUserId, Refusal};
use alphorn_store::{Membership, Reader};
use futures_util::future::BoxFuture;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use crate::handle::Handle;
use crate::ledger::is_dialled;
use crate::peers::Reservation;
use crate::queries::Queries as _;
use crate::service::Conferences;
use crate::texts::Texts;

/// The shortest and the longest time between two looks at the log.
const WATCH_PAUSE: Duration = Duration::from_millis(200);
const WATCH_INTERVAL: Duration = Duration::from_secs(2);

/// How often an unchanged state is confirmed, so that a successor knows whether the call was recent.
const CONFIRM_INTERVAL: Duration = Duration::from_secs(300);

const RETRY_INTERVAL: Duration = Duration::from_secs(1);
const FAREWELL_TIME_MAX: Duration = Duration::from_secs(8);

/// Why a call leaves its meeting.
enum End {
    /// For good, or with [`TelephoneState::CallingBack`] for a while.
    State(TelephoneState),
    /// It cannot join the room or the call, for this reason.
    Failed(String),
    /// An alert has to call the phone.
    Released,
    /// The person goes to the conference of another alert.
    Moved(Box<Telephone>),
}

pub(crate) struct Line {
    service: Arc<Conferences>,
    telephone: Telephone,
    meeting: Meeting,
    account: OwnedUserId,
    texts: &'static Texts,
    handle: Arc<Handle>,
    state: watch::Sender<TelephoneState>,
    is_admitted: watch::Sender<bool>,
}

impl Conferences {
    /// Takes a call that is up into its meeting, or tells the caller why that is impossible.
    pub(crate) fn connect(
        self: Arc<Self>,
        mut call: SipCall,
        telephone: Telephone,
        reservation: Reservation,
    ) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let language = telephone.language;
            let added = async {
                let line = Line::new(&self, telephone.clone(), TelephoneState::Confirming).await?;
                self.add(telephone, None).await.map(|()| line)
            };

            match added.await {
                Ok(line) => line.start(Some(call)),
                Err(refusal) => {
                    self.say(
                        &mut call,
                        language,
                        self.explain(&refusal, Texts::of(language)),
                        Duration::ZERO,
                    )
                    .await;
                }
            }
            drop(reservation);
        })
    }

    /// Returns what a caller hears of a refusal. Administrators learn of those that no host has intended.
    pub(crate) fn explain(&self, refusal: &Refusal, texts: &Texts) -> &'static str {
        match refusal.extra.get("reason").and_then(|reason| reason.as_str()) {
            Some("locked") => texts.locked,
            Some("no_line" | "full") => texts.full,
            Some(_) => texts.closed,
            None => {
                self.note_failure(&refusal.message);
                texts.failed
            }
        }
    }
}

impl Line {
    /// From now on, the dispatcher leaves the telephone alone.
    pub(crate) async fn new(
        service: &Arc<Conferences>,
        telephone: Telephone,
        state: TelephoneState,
    ) -> Result<Self, Refusal> {
        let id = telephone.meeting.clone();
        let meeting = service.engine.read(move |reader| meeting(reader, &id)).await?;

        let handle =
            Arc::new(Handle { is_dialled: is_dialled(telephone.origin).into(), ..Handle::default() });
        let mut handles = service.handles.lock();
        handles.retain(|_, other| other.strong_count() > 0);
        handles.insert(telephone.id.clone(), Arc::downgrade(&handle));

        Ok(Self {
            service: Arc::clone(service),
            account: service.account_of(&telephone.id)?,
            texts: Texts::of(telephone.language),
            state: watch::Sender::new(state),
            is_admitted: watch::Sender::new(false),
            telephone,
            meeting,
            handle,
        })
    }

    /// Without a call, it dials.
    pub(crate) fn start(self, call: Option<SipCall>) {
        self.handle.is_dialled.fetch_or(call.is_none(), SeqCst);
        tokio::spawn(Box::pin(Arc::new(self).run(call)));
    }

    fn is_direct(&self) -> bool {
        self.telephone.origin == TelephoneOrigin::Direct
    }

    /// `call` is `None` while nobody listens, or an alert has the call.
    async fn run(self: Arc<Self>, mut call: Option<SipCall>) {
        let states = self.state.subscribe();
        let conversation = Box::pin(async {
            if call.is_none() {
                match self.reach().await {
                    Ok(reached) => call = Some(reached),
                    Err(state) => return End::State(state),
                }
            }
            self.attend(&mut call).await
        });

        let end = tokio::select! {
            state = self.watch() => End::State(state),
            end = conversation => end,
            () = self.handle.release.notified() => End::Released,
            never = self.report(states) => match never {},
        };
        self.finish(call, end).await;
    }

    async fn finish(self: &Arc<Self>, call: Option<SipCall>, end: End) {
        let (state, farewell) = match end {
            End::Released => (TelephoneState::CallingBack, Some(self.texts.alert_follows)),
            End::State(state) => {
                // The media server can notice a removal first, and does not know its cause.
                let known = if state == TelephoneState::HungUp { None } else { self.look().await };
                let state = known.unwrap_or(state);
                (state, self.farewell(state))
            }
            End::Failed(why) => {
                // Joining also fails if a host has removed the telephone meanwhile, which is no fault.
                let state = self.look().await.unwrap_or_else(|| self.fail(&why));
                (state, self.farewell(state))
            }
            End::Moved(telephone) => {
                let reservation = self.service.peers.reserve();
                self.give_up(TelephoneState::HungUp).await;
                if let Some(call) = call {
                    tokio::spawn(Arc::clone(&self.service).connect(call, *telephone, reservation));
                }
                return;
            }
        };

        let hang_up = async {
            if let Some((mut call, text)) = call.zip(farewell) {
                let _line = (!state.has_line()).then(|| self.service.peers.reserve());
                let speech = self.service.say(&mut call, self.telephone.language, text, Duration::ZERO);
                let _ended_or_late = timeout(FAREWELL_TIME_MAX, speech).await;
            }
        };

        // Whoever calls next must not find the phone busy.
        if state.has_line() {
            hang_up.await;
            self.give_up(state).await;
        } else {
            tokio::join!(hang_up, self.give_up(state));
        }
    }

    fn fail(&self, why: &str) -> TelephoneState {
        self.service.note_failure(why);
        let was_there =
            matches!(*self.state.borrow(), TelephoneState::Connected | TelephoneState::CallingBack);
        if was_there { TelephoneState::Lost } else { TelephoneState::Failed }
    }

    fn farewell(&self, state: TelephoneState) -> Option<&'static str> {
        match state {
            TelephoneState::CallingBack if self.service.sip().allows(&self.telephone.number) => {
                Some(self.texts.interrupted)
            }
            TelephoneState::CallingBack | TelephoneState::Failed | TelephoneState::Lost => {
                Some(self.texts.failed)
            }
            _ if self.is_direct() => None,
            TelephoneState::Removed | TelephoneState::TimedOut if !*self.is_admitted.borrow() => {
                Some(self.texts.not_admitted)
            }
            TelephoneState::Removed | TelephoneState::Cancelled => Some(self.texts.removed),
            TelephoneState::Closed => Some(self.texts.closed),
            TelephoneState::TimedOut => Some(self.texts.timed_out),
            _ => None,
        }
    }

    /// Returns when the telephone must go.
    async fn watch(self: &Arc<Self>) -> TelephoneState {
        let room = self.service.engine.notifier().subscribe(vec![Topic::room(self.meeting.room.as_str())]);
        let mut changes = self.service.changes.clone();

        loop {
            changes.mark_unchanged();
            if let Some(state) = self.look().await {
                return state;
            }

            sleep(WATCH_PAUSE).await;
            tokio::select! {
                () = room.changed() => {}
                _ = changes.changed() => {}
                () = sleep(WATCH_INTERVAL) => {}
            }
        }
    }

    /// Notes an admission, and returns why the telephone must go. A failed read ends no call.
    async fn look(self: &Arc<Self>) -> Option<TelephoneState> {
        let line = Arc::clone(self);
        self.service.engine.read(move |reader| line.read_verdict(reader)).await.ok().flatten()
    }

    fn read_verdict(&self, reader: &Reader<'_>) -> Result<Option<TelephoneState>, ReadError> {
        let Some(stored) = reader.telephone(&self.telephone.id)? else {
            return Ok(Some(TelephoneState::Failed));
        };
        if stored.process.as_ref() != Some(&self.service.peers.process) {
            return Ok(Some(if stored.state.has_line() {
                TelephoneState::CallingBack
            } else {
                stored.state
            }));
        }

        let meeting = meeting(reader, &self.telephone.meeting)?;
        if self.service.meetings.obstacle_to_staying(reader, &meeting, stored.added_at)?.is_some() {
            return Ok(Some(TelephoneState::Closed));
        }

        let membership = membership(reader, &meeting.room, self.account.as_str())?;
        if matches!(membership, Some(Membership::Invite | Membership::Join)) {
            self.is_admitted.send_replace(true);
        }
        Ok(matches!(membership, Some(Membership::Leave | Membership::Ban)).then_some(TelephoneState::Removed))
    }

    async fn report(&self, mut states: watch::Receiver<TelephoneState>) -> Infallible {
        loop {
            let _changed_or_due = timeout(CONFIRM_INTERVAL, states.changed()).await;
            let state = *states.borrow_and_update();
            self.record(state, Some(self.service.peers.process.clone())).await;
        }
    }

    async fn give_up(&self, state: TelephoneState) {
        self.record(state, None).await;
    }

    /// Tries until the log has it. Otherwise, somebody who has hung up would be called back.
    async fn record(&self, state: TelephoneState, process: Option<String>) {
        loop {
            let own = Some(self.service.peers.process.clone());
            let process = process.clone();
            let change = self.service.change(&self.telephone.id, move |stored| {
                (stored.process == own).then(|| (state, process.clone()))
            });

            let Err(error) = change.await else { return };
            tracing::debug!(%error, "could not record the state of a telephone, retrying");
            sleep(RETRY_INTERVAL).await;
        }
    }
}
