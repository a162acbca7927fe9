//! The guide, who gives one step at a time in a chat, and notices when it is done. His words are in `tour.toml`.

use std::time::Duration;

use anyhow::Result;
use http::StatusCode;
use serde_json::{Value, json};

use crate::api::{ALERTS, escape, items, string};
use crate::hospital::{GUIDE, Hospital, VISITOR, user_id};
use crate::servers::Servers;
use crate::staff::Activity;
use crate::terminal::report_failure;

const POLL_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Clone, Copy, PartialEq)]
enum Step {
    Chat,
    Evacuation,
    AllClear,
    Approval,
    Rehearsal,
    StopNode,
    KeepWriting,
    End,
}

impl Step {
    /// Its table in `tour.toml`.
    const fn name(self) -> &'static str {
        match self {
            Self::Chat => "chat",
            Self::Evacuation => "evacuation",
            Self::AllClear => "all_clear",
            Self::Approval => "approval",
            Self::Rehearsal => "rehearsal",
            Self::StopNode => "stop_node",
            Self::KeepWriting => "keep_writing",
            Self::End => "end",
        }
    }

    const fn next(self, is_cluster: bool) -> Self {
        match self {
            Self::Chat => Self::Evacuation,
            Self::Evacuation => Self::AllClear,
            Self::AllClear => Self::Approval,
            Self::Approval => Self::Rehearsal,
            Self::Rehearsal if is_cluster => Self::StopNode,
            _ => Self::End,
        }
    }
}

pub(crate) struct Tour<'a> {
    hospital: &'a Hospital,
    servers: &'a Servers,
    activity: &'a Activity,
    texts: Value,
    step: Step,
}

impl<'a> Tour<'a> {
    /// Writes the welcome and the first step.
    pub(crate) async fn start(
        hospital: &'a Hospital,
        servers: &'a Servers,
        activity: &'a Activity,
    ) -> Result<Self> {
        let texts = include_str!("tour.toml")
            .replace("{url}", &servers.public_url())
            .replace("{steps}", if servers.is_cluster() { "6" } else { "5" })
            .replace("{nurse_room}", &escape(&hospital.nurse_room))
            .replace("{approver_room}", &escape(&hospital.approver_room));
        let tour = Self { hospital, servers, activity, texts: toml::from_str(&texts)?, step: Step::Chat };

        tour.say("welcome").await?;
        tour.say("task").await?;
        Ok(tour)
    }

    /// Runs until it is dropped.
    pub(crate) async fn run(mut self) {
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            report_failure(GUIDE, self.advance().await).await;
        }
    }

    async fn advance(&mut self) -> Result<()> {
        let next = self.step.next(self.servers.is_cluster());
        if self.is_done().await? {
            self.say("done").await?;
            return self.begin(next).await;
        }

        let Some(message) = self.activity.tour_messages.borrow_mut().pop_front() else { return Ok(()) };
        let word = message.trim_matches(|character: char| !character.is_alphabetic()).to_lowercase();
        match (self.step, word.as_str()) {
            (Step::StopNode | Step::End, "stop") if self.servers.is_cluster() => {
                self.servers.kill_first_machine()?;
                self.begin(Step::KeepWriting).await
            }
            (Step::KeepWriting, "start" | "next") => {
                self.servers.restart_first_machine()?;
                self.say("done").await?;
                self.begin(next).await
            }
            (step, "next") if step != Step::End => self.begin(next).await,
            _ => self.say("reply").await,
        }
    }

    async fn begin(&mut self, step: Step) -> Result<()> {
        self.step = step;
        if step == Step::End && !self.servers.is_cluster() {
            self.say("without_cluster").await?;
        }
        self.say("task").await
    }

    async fn is_done(&self) -> Result<bool> {
        Ok(match self.step {
            Step::Chat => self.activity.replies.get() > 0,
            Step::Evacuation => self.has_check_in(false).await? || self.has_check_in(true).await?,
            Step::AllClear => self.has_check_in(true).await?,
            Step::Approval => self.activity.has_approved.get(),
            Step::Rehearsal => match self.hospital.guide.get(format!("{ALERTS}/readiness/rehearsal")).await {
                Err(error) if error.downcast_ref() == Some(&StatusCode::NOT_FOUND) => false,
                rehearsal => rehearsal?["reached"] != 0,
            },
            Step::StopNode | Step::KeepWriting | Step::End => false,
        })
    }

    async fn has_check_in(&self, is_closed: bool) -> Result<bool> {
        let list = self.hospital.guide.get(format!("{ALERTS}?closed={is_closed}")).await?;
        let is_visitors =
            |alert: &Value| alert["check_in"] == true && alert["sender"]["user_id"] == user_id(VISITOR);
        Ok(items(&list["alerts"]).iter().any(is_visitors))
    }

    /// Sends a text of the current step, or else the general one with this key.
    async fn say(&self, key: &str) -> Result<()> {
        let html = string(&self.texts[self.step.name()], key).or_else(|_| string(&self.texts, key))?;
        let html = html.trim().replace('\n', " ");
        let without_tags: String = html.split(['<', '>']).step_by(2).collect();

        let content = json!({ "msgtype": "m.text", "body": without_tags, "format": "org.matrix.custom.html", "formatted_body": html });
        self.hospital.guide.send_event(&self.hospital.tour_room, "m.room.message", &content).await.map(drop)
    }
}
