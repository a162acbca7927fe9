//! The guide, who gives one step at a time, and notices when it is done. His words are in `tour/`.
//!
//! The step is a state event of his chat with the visitor, which her client shows above every page
//! (`docs/decisions/0172-an-account-can-follow-a-tour.md`).

use std::time::Duration;

use anyhow::Result;
use http::StatusCode;
use serde_json::{Value, json};

use crate::api::{ALERTS, MATRIX, escape, items, string};
use crate::hospital::{GUIDE, Hospital, VISITOR, user_id};
use crate::servers::Servers;
use crate::staff::Activity;
use crate::terminal::report_failure;

/// The type of the account data that names the room, and of the state event with the step.
pub(crate) const TOUR: &str = "io.alphorn.tour";
/// The state event in which the visitor names the step whose button she has pressed.
const PRESSED: &str = "io.alphorn.tour.pressed";

const POLL_INTERVAL: Duration = Duration::from_millis(500);
const TEXTS: [(&str, &str); 4] = [
    ("en", include_str!("tour/en.toml")),
    ("fr", include_str!("tour/fr.toml")),
    ("de", include_str!("tour/de.toml")),
    ("it", include_str!("tour/it.toml")),
];

#[derive(Clone, Copy, PartialEq)]
enum Step {
    CatchUp,
    Chat,
    Evacuation,
    AllClear,
    Approval,
    Rehearsal,
    StopServer,
    KeepWriting,
    End,
}

impl Step {
    /// Its table in the texts.
    const fn name(self) -> &'static str {
        match self {
            Self::CatchUp => "catch_up",
            Self::Chat => "chat",
            Self::Evacuation => "evacuation",
            Self::AllClear => "all_clear",
            Self::Approval => "approval",
            Self::Rehearsal => "rehearsal",
            Self::StopServer => "stop_server",
            Self::KeepWriting => "keep_writing",
            Self::End => "end",
        }
    }

    const fn next(self, is_cluster: bool) -> Self {
        match self {
            Self::CatchUp => Self::Chat,
            Self::Chat => Self::Evacuation,
            Self::Evacuation => Self::AllClear,
            Self::AllClear => Self::Approval,
            Self::Approval => Self::Rehearsal,
            Self::Rehearsal if is_cluster => Self::StopServer,
            Self::StopServer => Self::KeepWriting,
            _ => Self::End,
        }
    }
}

#[derive(Clone, Copy, PartialEq)]
struct Progress {
    step: Step,
    is_done: bool,
}

pub(crate) struct Tour<'a> {
    hospital: &'a Hospital,
    servers: &'a Servers,
    activity: &'a Activity,
    /// By language.
    texts: Vec<(&'static str, Value)>,
    progress: Progress,
    /// It lags behind after a request has failed.
    shown: Option<Progress>,
    replies_before_step: usize,
}

impl<'a> Tour<'a> {
    /// Shows the first step.
    pub(crate) async fn start(
        hospital: &'a Hospital,
        servers: &'a Servers,
        activity: &'a Activity,
    ) -> Result<Self> {
        let parse = |(language, source): (&'static str, &str)| {
            let source = source
                .replace("{steps}", if servers.is_cluster() { "7" } else { "6" })
                .replace("{unread_room}", &escape(&hospital.unread_room))
                .replace("{nurse_room}", &escape(&hospital.nurse_room))
                .replace("{approver_room}", &escape(&hospital.approver_room));
            anyhow::Ok((language, toml::from_str::<Value>(&source)?))
        };
        let texts = TEXTS.into_iter().map(parse).collect::<Result<_>>()?;

        let progress = Progress { step: Step::CatchUp, is_done: false };
        let mut tour =
            Self { hospital, servers, activity, texts, progress, shown: None, replies_before_step: 0 };
        tour.show().await?;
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
        let pressed = self.find(self.state_path(PRESSED)).await?;
        if pressed["step"] == self.progress.step.name() && self.progress.step != Step::End {
            self.begin_next_step()?;
        }

        self.progress.is_done = self.progress.is_done || self.is_done().await?;
        if self.shown != Some(self.progress) {
            self.show().await?;
        }
        Ok(())
    }

    fn begin_next_step(&mut self) -> Result<()> {
        let step = self.progress.step;
        match step {
            Step::StopServer => self.servers.kill_first_machine()?,
            Step::KeepWriting => self.servers.restart_first_machine()?,
            _ => {}
        }

        self.progress = Progress { step: step.next(self.servers.is_cluster()), is_done: false };
        self.replies_before_step = self.activity.replies.get();
        Ok(())
    }

    async fn is_done(&self) -> Result<bool> {
        Ok(match self.progress.step {
            Step::Chat => self.activity.has_greeted.get(),
            Step::Evacuation => self.has_check_in(false).await? || self.has_check_in(true).await?,
            Step::AllClear => self.has_check_in(true).await?,
            Step::Approval => self.activity.has_approved.get(),
            Step::Rehearsal => {
                let rehearsal = self.find(format!("{ALERTS}/readiness/rehearsal")).await?;
                rehearsal["reached"].as_u64().is_some_and(|count| count > 0)
            }
            Step::KeepWriting => self.activity.replies.get() > self.replies_before_step,
            Step::CatchUp | Step::StopServer | Step::End => false,
        })
    }

    async fn has_check_in(&self, is_closed: bool) -> Result<bool> {
        let list = self.hospital.guide.get(format!("{ALERTS}?closed={is_closed}")).await?;
        let is_visitors =
            |alert: &Value| alert["check_in"] == true && alert["sender"]["user_id"] == user_id(VISITOR);
        Ok(items(&list["alerts"]).iter().any(is_visitors))
    }

    /// Returns null for something that does not exist yet.
    async fn find(&self, path: String) -> Result<Value> {
        match self.hospital.guide.get(path).await {
            Err(error) if error.downcast_ref() == Some(&StatusCode::NOT_FOUND) => Ok(Value::Null),
            response => response,
        }
    }

    async fn show(&mut self) -> Result<()> {
        let Progress { step, is_done } = self.progress;
        let mut content = json!({ "step": step.name(), "is_done": is_done });
        for (language, texts) in &self.texts {
            content["texts"][*language] = self.wording(texts)?;
        }

        self.hospital.guide.put(self.state_path(TOUR), &content).await?;
        self.shown = Some(self.progress);
        Ok(())
    }

    /// What the visitor reads now, from the texts of one language.
    fn wording(&self, texts: &Value) -> Result<Value> {
        let Progress { step, is_done } = self.progress;
        let own = &texts[step.name()];

        let mut text = string(own, if is_done { "done" } else { "task" })?.trim().to_owned();
        if step == Step::End && !self.servers.is_cluster() {
            text = format!("{text} {}", string(own, "without_cluster")?.trim());
        }

        let button = string(own, "button").or_else(|_| string(texts, "button"))?;
        Ok(json!({
            "title": string(own, "title")?,
            "text": text.replace('\n', " "),
            "button": (step != Step::End).then_some(button),
        }))
    }

    fn state_path(&self, kind: &str) -> String {
        format!("{MATRIX}/rooms/{}/state/{kind}/", escape(&self.hospital.tour_room))
    }
}
