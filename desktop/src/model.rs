//! Decides what is shown and heard. It has neither a clock nor a network.

mod messages;
#[cfg(test)]
mod tests;

use std::{
    collections::HashMap,
    time::{Duration, Instant},
};

use crate::{
    protocol::{Call, Failure, State},
    sound::Sound,
    texts::Texts,
    view::{Action, Colour, View},
};

pub const POSTPONEMENT: Duration = Duration::from_secs(120);
/// Longer than any alert lasts.
pub const FOR_GOOD: Duration = Duration::from_secs(31 * 86_400);

/// A restart of the server, or a change of networks, opens no window.
const OUTAGE_PATIENCE: Duration = Duration::from_secs(60);
const REQUEST_PATIENCE: Duration = Duration::from_secs(2);

/// What the user has sent to the server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RequestKind {
    Answer,
    CallForHelp,
}

impl RequestKind {
    const fn late_heading(self, texts: &Texts) -> &'static str {
        match self {
            Self::Answer => texts.answer_waits,
            Self::CallForHelp => texts.help_waits,
        }
    }

    pub const fn failure_heading(self, texts: &Texts) -> &'static str {
        match self {
            Self::Answer => texts.answer_failed,
            Self::CallForHelp => texts.help_failed,
        }
    }
}

/// A request of the user that the server has not confirmed yet.
pub struct Pending {
    pub key: String,
    pub since: Instant,
    pub kind: RequestKind,
}

pub struct Model {
    pub texts: &'static Texts,
    pub is_place: bool,
    /// The address that the user can change. `None` if the administrator has set it.
    pub address: Option<String>,
    /// The code of a pairing that is under way.
    pub code: Option<String>,
    pub can_sound: bool,
    pub spares_screen: bool,
    /// The time by this computer's clock, and how a time of day is written here.
    pub clock_ms: i64,
    pub time_of_day: fn(i64) -> Option<String>,
    /// Whether the last decision has found something new that is worth waking the display.
    pub has_news: bool,
    pub is_window_open: bool,
    pub notice: Option<(&'static str, String)>,
    pub pending: Vec<Pending>,
    /// Until when alerts and calls are hidden, by their keys.
    pub hidden: HashMap<String, Instant>,
    pub state: Option<State>,
    failure: Option<Failure>,
    /// When the window reports the failure, unless the user has seen it.
    warn_at: Option<Instant>,
    /// Since when each message has been on the screen.
    shown_since: HashMap<String, Instant>,
}

fn call_key(call: &Call) -> String {
    format!("{} {}", call.room_id, call.started_at)
}

impl Model {
    pub fn new(texts: &'static Texts, is_place: bool, address: Option<String>) -> Self {
        Self {
            texts,
            is_place,
            address,
            code: None,
            can_sound: true,
            spares_screen: false,
            clock_ms: 0,
            time_of_day: |_| None,
            has_news: false,
            is_window_open: false,
            notice: None,
            pending: Vec::new(),
            hidden: HashMap::new(),
            state: None,
            failure: None,
            warn_at: None,
            shown_since: HashMap::new(),
        }
    }

    /// Alerts stay while the server cannot be reached.
    pub fn receive(&mut self, result: Result<State, Failure>, now: Instant) {
        match &result {
            Ok(state) => (self.state, self.code, self.warn_at) = (Some(state.clone()), None, None),
            Err(Failure::Unpaired) if self.failure != Some(Failure::Unpaired) => {
                (self.state, self.warn_at) = (None, Some(now))
            }
            Err(_) if self.failure.is_none() => self.warn_at = Some(now + OUTAGE_PATIENCE),
            Err(_) => {}
        }
        if let Some(state) = self.state.as_mut().filter(|_| result.is_err()) {
            state.call = None;
        }
        self.failure = result.err();
    }

    pub fn close(&mut self) {
        if self.notice.take().is_none() {
            (self.is_window_open, self.warn_at) = (false, None);
            self.pending.clear();
        }
    }

    /// Whether a restart would lose something that the server cannot give back.
    pub fn is_busy(&self) -> bool {
        !self.pending.is_empty()
            || self.code.is_some()
            || (self.failure.is_some() && !self.shown_since.is_empty())
    }

    /// Whether alerts ring, and the same in words.
    pub fn status(&self) -> (bool, &'static str) {
        match (&self.failure, &self.state) {
            (Some(Failure::Unpaired), _) => (false, self.texts.unpaired),
            (Some(_), _) => (false, self.texts.not_connected),
            (None, None) => (false, self.texts.connecting),
            _ if self.can_sound => (true, self.texts.connected),
            _ => (false, self.texts.no_sound),
        }
    }

    pub fn decide(&mut self, now: Instant) -> (Option<View>, Option<Sound>) {
        self.hidden.retain(|_, until| now < *until);
        let messages = self.messages();
        self.shown_since.retain(|key, _| messages.iter().any(|message| message.key == *key));
        self.has_news = messages
            .iter()
            .any(|message| message.wakes_display() && !self.shown_since.contains_key(&message.key));

        let mut sound = None;
        let mut is_fresh = false;
        for message in &messages {
            let since = *self.shown_since.entry(message.key.clone()).or_insert(now);
            if now - since < message.fresh_for {
                sound = sound.max(message.sound);
                is_fresh = true;
            }
        }

        let call = self
            .state
            .as_ref()
            .and_then(|state| state.call.as_ref())
            .filter(|call| !self.hidden.contains_key(&call_key(call)));
        let alert = messages.first().map(|message| self.message_view(message, messages.len() - 1));
        let wants_status = self.is_window_open || self.warn_at.is_some_and(|at| at <= now);
        let view = (alert.clone().filter(|view| view.covers_screen))
            .or_else(|| call.map(|call| self.call_view(call)))
            .or_else(|| self.problem_view(now))
            // The button for help must not wait behind an alert that has stopped sounding.
            .or(alert.filter(|_| !self.is_window_open || is_fresh))
            .or_else(|| wants_status.then(|| self.status_view()));

        // On a clinical display, a critical alert keeps its precedence and loses only its size.
        let view = view.map(|view| View { covers_screen: view.covers_screen && !self.spares_screen, ..view });
        (view.map(|view| self.with_keys(view)), sound.max(call.map(|_| Sound::Ring)))
    }

    fn with_keys(&self, mut view: View) -> View {
        for (digit, (label, _)) in (1..=9).zip(&mut view.buttons).filter(|_| view.is_unasked) {
            *label += &format!("   ({}+{digit})", self.texts.keys);
        }
        view
    }

    fn call_view(&self, call: &Call) -> View {
        let open = Action::OpenCall { key: call_key(call), room: call.room_id.clone() };
        let buttons = vec![
            (self.texts.open.to_owned(), open),
            (self.texts.close.to_owned(), Action::Dismiss(call_key(call))),
        ];
        View {
            is_unasked: true,
            heading: call.caller.clone(),
            text: self.texts.incoming_call.to_owned(),
            buttons,
            ..View::default()
        }
    }

    fn problem_view(&self, now: Instant) -> Option<View> {
        let late = self.pending.iter().find(|pending| now - pending.since > REQUEST_PATIENCE);
        let warning = late.map(|pending| (pending.kind.late_heading(self.texts), String::new()));
        let (heading, text) = self.notice.clone().or(warning)?;

        let buttons = vec![(self.texts.close.to_owned(), Action::Close)];
        Some(View {
            colour: Colour::Urgent,
            is_unasked: true,
            heading: heading.to_owned(),
            text,
            buttons,
            ..View::default()
        })
    }

    fn status_view(&self) -> View {
        let (texts, (rings, status)) = (self.texts, self.status());
        let colour = if rings { Colour::Plain } else { Colour::Urgent };
        let mut view =
            View { colour, is_unasked: !self.is_window_open, heading: status.to_owned(), ..View::default() };
        if let Some(Failure::Unreachable(cause) | Failure::Refused(cause)) = &self.failure {
            let is_untrusted = cause.contains("UnknownIssuer");
            view.note = if is_untrusted { format!("{} {cause}", texts.untrusted) } else { cause.clone() };
        }
        let mut add = |label: &str, action| view.buttons.push((label.to_owned(), action));
        match (&self.state, &self.failure) {
            (Some(state), _) => {
                view.text.clone_from(&state.name);
                if let Some(help) = state.help.as_ref().filter(|_| self.is_window_open) {
                    add(&format!("{} {}", texts.help, help.title), Action::CallForHelp);
                    if let Some(progress) = help.progress.as_ref().filter(|_| self.failure.is_none()) {
                        (view.heading, view.text) = (
                            texts.help_sent.to_owned(),
                            format!("{}: {} / {}", progress.answer, progress.accepted, progress.recipients),
                        );
                    }
                }
                add(texts.open, Action::OpenClient);
                add(texts.test_sound, Action::TestSound);
            }
            (None, Some(Failure::Unpaired)) if self.is_place => {
                texts.place_unpaired.clone_into(&mut view.text)
            }
            (None, Some(failure)) if !self.is_place => {
                add(texts.pair, Action::Pair);
                if let Some(code) = self.code.clone().filter(|_| *failure == Failure::Unpaired) {
                    (view.heading, view.text, view.colour) = (code, texts.confirm.to_owned(), Colour::Plain);
                } else if self.address.is_some() {
                    (view.text, view.field) = (texts.address.to_owned(), self.address.clone());
                }
            }
            (None, _) => {}
        }
        add(texts.close, Action::Close);
        view
    }
}
