//! People who have never signed in, and enter with the link in a text message.

use std::rc::Rc;
use std::time::Duration;

use alphorn_tests::alerts::{ALERTS, number};
use alphorn_tests::sms::SmsGateway;
use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::organisation::{is_newcomer, user_id};
use super::person::Person;
use super::world::World;
use crate::population::text;

const ADMIN: &str = "/_alphorn/admin/v1";
const LINK: &str = "/#/enter/";

const MEMBERS_PER_REQUEST: usize = 200;

/// How often a newcomer looks at her phone, and how long she waits for her message.
const LOOK_INTERVAL: Duration = Duration::from_secs(1);
const PATIENCE: Duration = Duration::from_secs(600);

impl Person {
    /// As the administrator, lets the server send all newcomers their links.
    pub(super) async fn open_entry(&self, world: &Rc<World>) -> Result<()> {
        let group = self.connection.post(&format!("{ADMIN}/groups"), json!({ "name": "Newcomers" })).await?;
        let group = text(&group["group"], "group_id")?;
        let members = Vec::from_iter((0..world.people.len()).filter(|one| is_newcomer(*one)).map(user_id));
        for batch in members.chunks(MEMBERS_PER_REQUEST) {
            self.connection.post(&format!("{ADMIN}/groups/{group}/members"), json!({ "add": batch })).await?;
        }

        self.connection.put(&format!("{ALERTS}/entry"), json!({ "groups": [group], "hours": 1 })).await?;
        Ok(())
    }

    /// Waits for the text message, and returns the session that its link opens.
    pub(super) async fn enter(&self, gateway: &SmsGateway) -> Result<Value> {
        let own_number = number(self.index);
        let deadline = Instant::now() + PATIENCE;
        let message = loop {
            if let Some(message) = gateway.messages(LINK).into_iter().rfind(|sms| sms.to == own_number) {
                break message;
            }
            ensure!(Instant::now() < deadline, "no text message has arrived");
            sleep(LOOK_INTERVAL).await;
        };

        let (_, code) = message.text.split_once(LINK).context("a text message without a link")?;
        self.connection
            .post(&format!("{ALERTS}/entry/session"), json!({ "code": code, "name": self.user }))
            .await
    }
}
