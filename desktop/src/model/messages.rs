//! Alerts and notices in one queue: which comes first, how it looks, and how it sounds.

use std::{cmp::Reverse, time::Duration};

use super::Model;
use crate::{
    protocol::{Alert, Notice, NoticeKind, Severity, State},
    sound::Sound,
    view::{Action, Colour, View},
};

const CRITICAL_TIME: Duration = Duration::from_secs(300);
const URGENT_TIME: Duration = Duration::from_secs(30);
const ONE_CHIME: Duration = Duration::from_secs(1);

/// The most important one is the first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    Alert,
    Update,
    Drill,
    End,
    Information,
}

pub struct Message {
    pub key: String,
    pub sound: Option<Sound>,
    /// For how long it sounds, or would if it were not silent.
    pub fresh_for: Duration,
    rank: Rank,
    view: View,
}

impl Message {
    pub fn wakes_display(&self) -> bool {
        self.rank != Rank::Information
    }
}

fn join(parts: &[(bool, &str)]) -> String {
    Vec::from_iter(parts.iter().filter(|(is_shown, _)| *is_shown).map(|(_, text)| *text)).join(" · ")
}

impl Model {
    /// Within a rank, alerts keep the server's order, and the newest notice is the first.
    pub(super) fn messages(&self) -> Vec<Message> {
        let Some(state) = &self.state else { return Vec::new() };
        let alerts =
            state.alerts.iter().filter(|alert| alert.withdrawn || !self.hidden.contains_key(&alert.id));
        let mut notices = Vec::from_iter(&state.notices);
        notices.sort_by_key(|notice| Reverse(notice.at));

        let mut messages = Vec::from_iter(alerts.map(|alert| self.alert_message(state, alert)));
        messages.extend(notices.into_iter().map(|notice| self.notice_message(state, notice)));
        messages.retain(|message| !self.hidden.contains_key(&message.key));
        messages.sort_by_key(|message| message.rank);
        messages
    }

    pub(super) fn message_view(&self, message: &Message, others: usize) -> View {
        let (rings, status) = self.status();
        let more = format!("{} {others}", self.texts.more);
        let note = join(&[(true, &message.view.note), (others > 0, &more), (!rings, status)]);

        View { note, is_unasked: true, ..message.view.clone() }
    }

    /// The age goes by the server's clock, because that of the computer may be wrong.
    fn time_and_age(&self, state: &State, at_ms: i64) -> String {
        let age = self.texts.age(self.clock_ms.saturating_add(state.clock_offset_ms).saturating_sub(at_ms));
        match (self.time_of_day)(at_ms) {
            Some(time) => format!("{time} ({age})"),
            None => age,
        }
    }

    fn alert_message(&self, state: &State, alert: &Alert) -> Message {
        let texts = self.texts;
        let key = if alert.withdrawn {
            format!("{} withdrawn", alert.id)
        } else {
            format!("{} {}", alert.id, alert.round)
        };
        let (rank, colour, sound, fresh_for) = match alert.severity {
            _ if alert.withdrawn => (Rank::End, Colour::Plain, Sound::Chime, ONE_CHIME),
            Severity::Information => (Rank::Information, Colour::Plain, Sound::Chime, ONE_CHIME),
            Severity::Urgent if alert.drill => (Rank::Drill, Colour::Drill, Sound::Chime, URGENT_TIME),
            Severity::Urgent => (Rank::Alert, Colour::Urgent, Sound::Chime, URGENT_TIME),
            Severity::Critical if alert.drill => (Rank::Drill, Colour::Drill, Sound::Drill, CRITICAL_TIME),
            Severity::Critical => (Rank::Alert, Colour::Critical, Sound::Siren, CRITICAL_TIME),
        };
        let is_pressing = matches!(rank, Rank::Alert | Rank::Drill);

        let answers = (1..=9)
            .zip(&alert.answers)
            .filter(|_| !alert.withdrawn)
            .map(|(choice, label)| (label.clone(), Action::Answer { alert: alert.id.clone(), choice }));
        let last = if is_pressing {
            (texts.later.to_owned(), Action::Postpone(key.clone()))
        } else {
            (texts.close.to_owned(), Action::Dismiss(key.clone()))
        };

        let raised = alert.raised_at.map(|at| format!("{} {}\n", texts.raised, self.time_and_age(state, at)));
        let origin = format!("{}{} → {}", raised.unwrap_or_default(), alert.sender, state.name);
        let view = View {
            colour,
            covers_screen: is_pressing && alert.severity == Severity::Critical,
            heading: join(&[
                (alert.drill, texts.drill),
                (alert.withdrawn, texts.withdrawn),
                (true, &alert.title),
            ]),
            text: alert.text.clone(),
            note: join(&[(true, &origin), (alert.silent, texts.silent)]),
            buttons: answers.chain([last]).collect(),
            ..View::default()
        };
        Message { key, sound: (!alert.silent).then_some(sound), fresh_for, rank, view }
    }

    fn notice_message(&self, state: &State, notice: &Notice) -> Message {
        let texts = self.texts;
        let key = format!("notice {}", notice.key);
        let (label, rank, colour, fresh_for) = match notice.kind {
            NoticeKind::Update if notice.drill => (texts.update, Rank::Drill, Colour::Drill, URGENT_TIME),
            NoticeKind::Update => (texts.update, Rank::Update, Colour::Urgent, URGENT_TIME),
            NoticeKind::Help => (texts.help_news, Rank::Update, Colour::Plain, ONE_CHIME),
            NoticeKind::Ended => (texts.ended, Rank::End, Colour::Plain, ONE_CHIME),
        };

        let view = View {
            colour,
            heading: join(&[(notice.drill, texts.drill), (true, label), (true, &notice.title)]),
            text: notice.text.clone(),
            note: self.time_and_age(state, notice.at),
            buttons: vec![(texts.close.to_owned(), Action::Dismiss(key.clone()))],
            ..View::default()
        };
        Message { key, sound: (!notice.silent).then_some(Sound::Chime), fresh_for, rank, view }
    }
}
