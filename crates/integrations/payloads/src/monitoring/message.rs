//! The lines of a notification that was written for people.

use alphorn_model::json::{items, text_at};

use crate::{body::Body, formats::notification_text, pattern::Pattern};

pub(super) struct Message {
    /// At least one, and none is empty.
    pub(super) lines: Vec<String>,
    /// Where its title leads.
    pub(super) link: String,
}

impl Message {
    pub(super) fn of(body: &Body) -> Option<Self> {
        // The APIs of Mattermost and Rocket.Chat wrap a message.
        let json = ["props", "message"]
            .iter()
            .map(|name| &body.json[name])
            .find(|inner| inner["attachments"].is_array())
            .unwrap_or(&body.json);
        let first = |pointers: &[&str]| pointers.iter().find_map(|pointer| text_at(json, pointer));
        let subject = first(&["/subject", "/Subject", "/alert_subject", "/embeds/0/title"]).map(|subject| {
            let fields = items(&json["embeds"][0], "fields").filter_map(|field| {
                Some(format!("{}: {}", text_at(field, "/name")?, text_at(field, "/value")?))
            });
            let text = first(&["/message", "/Message", "/alert_message", "/text", "/embeds/0/description"]);
            [subject].into_iter().chain(text).chain(fields).collect::<Vec<_>>().join("\n")
        });
        let text = subject.or_else(|| Some(notification_text(json)).filter(|text| !text.is_empty()));
        let text = text.or_else(|| first(&["/msg", "/content"])).unwrap_or_else(|| body.readable_text());
        let lines = text
            .lines()
            .map(|line| format!("{:.600}", line.split_whitespace().collect::<Vec<_>>().join(" ")));
        let lines: Vec<_> = lines.filter(|line| !line.is_empty()).take(1_000).collect();
        (!lines.is_empty()).then(|| Self {
            lines,
            link: first(&["/attachments/0/title_link", "/embeds/0/url"]).unwrap_or_default(),
        })
    }

    pub(super) fn headline(&self) -> &str {
        &self.lines[0]
    }

    /// Returns the value in the first line such as "Host: db1".
    pub(super) fn field(&self, name: &str) -> Option<&str> {
        let mut fields = self.lines.iter().filter_map(|line| line.split_once(':'));
        fields.find(|(label, _)| label.trim().eq_ignore_ascii_case(name)).map(|(_, value)| value.trim())
    }

    /// Returns the lines that add something to a title. The measured value comes first, because text messages are cut.
    pub(super) fn details(&self, title: &str) -> String {
        static NOISE: Pattern = Pattern::new(
            r"^(\*{3}.*|-{3,}|Uptime Kuma( Alert)?|Message|Additional Info:?|(Problem name|Notification Type):.*|[\w ]+:)$",
        );
        static VALUE: Pattern =
            Pattern::new(r"^(Operational data|Opdata|Output|Info|Description|Last Value):");
        let mut lines: Vec<_> = self
            .lines
            .iter()
            .skip(1)
            .filter(|line| !title.contains(*line) && !NOISE.matches(line))
            .take(40)
            .cloned()
            .collect();
        lines.sort_by_cached_key(|line| !VALUE.matches(line));
        lines.push(self.link.clone());
        lines.join("\n")
    }
}
