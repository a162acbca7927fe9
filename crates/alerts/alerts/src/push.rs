//! What the push server asks of the alert service: test messages, and receipts and answers from notifications.

use alphorn_alert_tables::prelude::*;
use alphorn_model::{
    Refusal,
    alert::{Answer, AnswerWay, Language, Stage},
    fact::AlertProgressFact,
    secret,
};
use serde_json::json;

use crate::{answers, rooms, service::Alerts};

impl Alerts {
    /// Sends a message to a person's alert room that reaches their devices in the same way as an urgent alert.
    ///
    /// # Errors
    /// If nothing can be written now.
    pub async fn send_ring_test(&self, user: &str, language: Language) -> Result<(), Refusal> {
        let body = crate::texts::PhoneTexts::of(language).ring_test;
        let (service, name) = (self.user.clone(), user.to_owned());
        let found = self.read(move |reader| rooms::find(reader, &service, &name)).await?;
        let room = rooms::open(self, user, found).await?;
        let content = json!({
            "msgtype": "m.text",
            "body": body,
            "m.mentions": { "user_ids": [user] },
            "io.alphorn.priority": "urgent",
            "io.alphorn.ring_test": true,
        });
        let id = format!("ring test {}", secret::alphanumeric(self.engine.entropy(), 16));
        rooms::send(self, &room, "m.room.message", id, &content).await.map(drop)
    }

    /// Records that an alert is on a person's device. It does nothing if the person is not a recipient.
    ///
    /// # Errors
    /// If nothing can be written now.
    pub async fn confirm_from_notification(&self, alert: &str, user: &str) -> Result<(), Refusal> {
        let (alert, user, now) = (alert.to_owned(), user.to_owned(), self.engine.now_ms());
        let read = self.engine.read(move |reader| {
            let stage = Stage::OnDevice;
            let found = reader.alert(&alert)?.zip(reader.recipient(&alert, &user)?);
            let is_news =
                found.is_some_and(|(alert, recipient)| alert.is_open(now) && recipient.stage < stage);
            Ok(is_news.then_some(AlertProgressFact::Reached { alert, user, stage }))
        });
        self.record(read.await?.into_iter().collect()).await
    }

    /// Records the answer that a person has given with a button of a notification.
    ///
    /// # Errors
    /// If the person is not a recipient, the alert is over, or nothing can be written now.
    pub async fn answer_from_notification(&self, alert: &str, user: &str, choice: u8) -> Result<(), Refusal> {
        let answer = Answer { choice, way: AnswerWay::App, at: self.engine.now_ms(), by: None };
        answers::record(&self.engine, alert, user, answer, Vec::new()).await
    }
}
