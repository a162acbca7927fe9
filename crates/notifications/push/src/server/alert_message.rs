//! The messages of alert topics, with their buttons.

use alphorn_engine::{
    Engine, ReadError,
    push::{Notification, is_quiet},
};
use alphorn_model::{TimestampMs, alert::Severity};
use alphorn_store::Reader;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::alerts::AlertLookup;

/// The path of the buttons' requests, without the token.
pub(crate) const ANSWER_PATH: &str = "/_alphorn/v1/push/answer/";

pub(crate) const ANSWER_PURPOSE: &str = "push alert answer";

/// Android shows no more buttons. An alert with more answers gets none, so that no answer is hidden.
const BUTTONS_MAX: usize = 3;

/// A test does not ring later than this.
const TEST_AGE_MS_MAX: TimestampMs = 60_000;

/// The last message of a topic. The server does not know the language of its owner.
const END_TEXT: &str = "Alphorn\n\
    This link for loud alerts has ended. Set up a new one in Alphorn.\n\
    Dieser Link für laute Alarme gilt nicht mehr. Richten Sie in Alphorn einen neuen ein.\n\
    Ce lien pour les alertes sonores n’est plus valable. Créez-en un nouveau dans Alphorn.\n\
    Questo link per gli allarmi sonori non è più valido. Creane uno nuovo in Alphorn.";

/// A message of the alert service.
#[derive(Debug, Clone)]
pub(crate) struct AlertMessage {
    /// The id of the alert. A later message replaces the notification of an earlier one.
    alert: Option<String>,
    /// The text; `None` removes the notification.
    text: Option<String>,
    /// From 1 to 5.
    priority: u8,
    /// The label and token of each button.
    buttons: Vec<(String, String)>,
}

/// What the token of a button contains.
#[derive(Serialize, Deserialize)]
pub(crate) struct Button {
    pub(crate) channel: String,
    pub(crate) alert: String,
    pub(crate) choice: u8,
}

impl AlertMessage {
    pub(crate) fn end_of_topic() -> Self {
        Self { alert: None, text: Some(END_TEXT.to_owned()), priority: 4, buttons: Vec::new() }
    }

    /// Returns the message for an event of the alert service; `None` if it should not be displayed any more.
    pub(crate) fn of(
        engine: &Engine,
        alerts: &'static dyn AlertLookup,
        reader: &Reader<'_>,
        notification: &Notification,
    ) -> Result<Option<Self>, ReadError> {
        let (content, pusher, now) = (&notification.fields["content"], &notification.pusher, engine.now_ms());
        let text = content["body"].as_str().filter(|_| content["msgtype"] == "m.text").map(str::to_owned);
        let about = &content["io.alphorn.alert"];
        let Some(alert) =
            about["id"].as_str().map(|id| alerts.alert(reader, id, &pusher.user, now)).transpose()?.flatten()
        else {
            let is_test =
                content["io.alphorn.ring_test"] == true && now < notification.time_ms + TEST_AGE_MS_MAX;
            return Ok(is_test.then_some(Self { alert: None, text, priority: 5, buttons: Vec::new() }));
        };
        let mut buttons = Vec::new();
        // An update replaces the notification of the alert, so it needs the buttons too.
        let asks = about["notice"] == "alert" || (about["notice"] == "update" && alert.awaits_answer);
        if asks {
            if !alert.awaits_answer {
                return Ok(None);
            }
            for (choice, label) in
                (1..).zip(&alert.plan.answers).filter(|_| alert.plan.answers.len() <= BUTTONS_MAX)
            {
                let button = Button { channel: pusher.pushkey.clone(), alert: alert.id.clone(), choice };
                let button = serde_json::to_vec(&button).unwrap_or_default();
                buttons.push((
                    label.clone(),
                    engine.signer().secrets().seal(ANSWER_PURPOSE, &button, engine.entropy()),
                ));
            }
        }
        let priority = match notification.is_priority {
            _ if alert.plan.silent => 2,
            true if asks && alert.plan.severity == Severity::Critical => 5,
            true => 4,
            false if is_quiet(reader, &pusher.user, now)? => 2,
            false => 3,
        };
        Ok(Some(Self { alert: Some(alert.id), text, priority, buttons }))
    }

    /// Returns the fields of ntfy's event.
    pub(crate) fn render(&self, base_url: &str) -> Value {
        let Some(text) = &self.text else {
            return json!({ "event": "message_clear", "sequence_id": self.alert });
        };
        let (title, message) = text.split_once('\n').unwrap_or((text, text));
        let action = |(index, (label, token)): (usize, &(String, String))| {
            let url = format!("{base_url}{ANSWER_PATH}{token}");
            json!({ "id": format!("answer{index}"), "action": "http", "label": label, "url": url, "method": "POST", "clear": true })
        };
        json!({
            "event": "message",
            "sequence_id": self.alert,
            "title": title,
            "message": message,
            "priority": self.priority,
            "click": format!("{base_url}/alerts"),
            "actions": self.buttons.iter().enumerate().map(action).collect::<Vec<_>>(),
        })
    }
}
