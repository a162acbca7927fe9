//! What the window shows, and which input it accepts.

use std::time::{Duration, Instant};

/// Input within this time was aimed at whatever stood there before.
const REACTION_TIME: Duration = Duration::from_secs(1);

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Action {
    Answer {
        alert: String,
        choice: u8,
    },
    /// Hides an alert or a call, by its key: for a while, or for good.
    Postpone(String),
    Dismiss(String),
    OpenCall {
        key: String,
        room: String,
    },
    CallForHelp,
    Pair,
    OpenClient,
    TestSound,
    Close,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Colour {
    #[default]
    Plain,
    Critical,
    Urgent,
    Drill,
}

impl Colour {
    /// The background of white text.
    pub const fn rgb(self) -> [u8; 3] {
        match self {
            Self::Plain => [0x22, 0x33, 0x44],
            Self::Critical => [0xb3, 0x14, 0x14],
            Self::Urgent => [0x8f, 0x4a, 0x00],
            Self::Drill => [0x4b, 0x36, 0x9e],
        }
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct View {
    pub colour: Colour,
    pub covers_screen: bool,
    /// It has appeared by itself. Then no button has the focus, and only Ctrl+Shift with a digit presses one.
    pub is_unasked: bool,
    pub heading: String,
    pub text: String,
    pub note: String,
    /// The initial text of a field.
    pub field: Option<String>,
    /// Closing a small window presses the last one.
    pub buttons: Vec<(String, Action)>,
}

/// The view on the screen, and since when its buttons mean what they do.
pub struct Screen {
    pub view: Option<View>,
    since: Instant,
}

impl Screen {
    pub const fn new(now: Instant) -> Self {
        Self { view: None, since: now }
    }

    /// Returns true if the window has to change.
    pub fn replace(&mut self, view: Option<View>, now: Instant) -> bool {
        if self.view.as_ref().map(|view| &view.buttons) != view.as_ref().map(|view| &view.buttons) {
            self.since = now;
        }
        std::mem::replace(&mut self.view, view) != self.view
    }

    pub fn press(&self, index: usize, now: Instant) -> Option<Action> {
        let view = self.view.as_ref()?;
        let is_early = view.is_unasked && now - self.since < REACTION_TIME;
        view.buttons.get(index).filter(|_| !is_early).map(|(_, action)| action.clone())
    }
}
