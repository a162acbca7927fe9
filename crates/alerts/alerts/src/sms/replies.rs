//! What follows from a reply to a text message: an answer, a remark on the board, or both. Its sender can be forged, so only a
//! reply with the recipient's code is an answer.

use alphorn_alert_channels::sms::report::SmsReply;
use alphorn_alert_tables::{Alert, Recipient, prelude::*};
use alphorn_engine::ReadError;
use alphorn_model::{
    ErrorCode, Fact, Refusal, TimestampMs,
    alert::{Answer, AnswerWay},
    fact::AlertProgressFact,
    feature_level, phone,
    text::{fold, shorten},
};
use alphorn_store::Reader;

use crate::queries::Queries as _;
use crate::{
    answers::{self, take_named_answers},
    link::{self, short_hash},
    people::{is_active, numbers},
    plan::NOTE_CHARS_MAX,
    service::{Alerts, Settings},
    texts::{DeliveryTexts, Texts},
};

/// The digits of a code, with that of the answer.
const CODE_DIGITS: usize = 7;

/// Most codes of one reply that are looked up.
const CODES_MAX: usize = 4;

/// Most recipients whose codes are compared with a reply. One of 256 recipients of open alerts is a candidate.
const CANDIDATES_MAX: usize = 2_000;

/// Most people whose number is compared with the sender's, and most alerts of each.
const SENDERS_MAX: usize = 50;
const ALERTS_MAX: usize = 20;

/// How long after its end an alert receives remarks.
const AFTERMATH_MS: TimestampMs = 24 * 3_600_000;

/// How far the clock of a gateway can be behind.
const SKEW_MS: TimestampMs = 2_000;

/// Returns the numbers in a text that can be codes, each as it is written. People put blanks into long numbers.
fn codes_in(text: &str) -> Vec<(u32, &str)> {
    let mut codes = Vec::new();
    let is_start =
        |index: usize| !text.get(..index).unwrap_or_default().ends_with(|c: char| c.is_ascii_digit());
    for (start, _) in text.char_indices().filter(|(index, c)| c.is_ascii_digit() && is_start(*index)) {
        let rest = text.get(start..).unwrap_or_default();
        let mut digits = rest
            .char_indices()
            .take_while(|(_, c)| c.is_ascii_digit() || " .-'\u{a0}".contains(*c))
            .filter(|(_, c)| c.is_ascii_digit());
        let Some((written, after)) =
            digits.nth(CODE_DIGITS - 1).and_then(|(last, _)| rest.split_at_checked(last + 1))
        else {
            continue;
        };
        if !after.starts_with(|c: char| c.is_ascii_digit()) {
            codes.extend(
                written.replace(|c: char| !c.is_ascii_digit(), "").parse().ok().map(|code| (code, written)),
            );
        }
    }
    codes
}

/// What a reply says to one recipient's alert.
#[derive(Debug, PartialEq, Eq)]
struct Reading {
    /// The answer, if there plainly is one.
    choice: Option<u8>,
    /// The text, with the answers instead of their codes.
    text: String,
    /// Whether it says more than the answer.
    says_more: bool,
}

fn read_reply(text: &str, own_code: u32, answers: &[String]) -> Reading {
    let (mut choices, mut shown, mut rest, mut is_question) =
        (Vec::new(), text.to_owned(), text.to_owned(), false);
    for (number, written) in codes_in(text).into_iter().filter(|(number, _)| number / 10 == own_code) {
        let answer = (number as usize % 10).checked_sub(1).and_then(|index| answers.get(index));
        choices.push(answer.map(|_| (number % 10) as u8));
        is_question |= text.split(written).skip(1).any(|after| after.trim_start().starts_with('?'));
        shown = shown.replace(written, &format!("[{}]", answer.map_or("?", String::as_str)));
        rest = rest.replace(written, " ");
    }
    let (named, rest) = take_named_answers(&rest, answers);
    let first = choices.first().copied().flatten();
    let is_plain =
        !is_question && choices.into_iter().chain(named.into_iter().map(Some)).all(|choice| choice == first);
    // Phones quote the whole message in a reaction, and anybody who reads its link could answer.
    let words = shown.split_whitespace().map(|word| if word.contains(link::PATH) { "…" } else { word });
    let text = words
        .collect::<Vec<_>>()
        .join(" ")
        .replace(&own_code.to_string(), "…")
        .replace(char::is_control, " ");
    Reading { choice: first.filter(|_| is_plain), text, says_more: !rest.is_empty() }
}

/// The recipient whom a reply concerns.
struct Addressee {
    alert: Alert,
    recipient: Recipient,
    /// Whether the reply is from one of the recipient's numbers.
    is_sender: bool,
}

const fn is_alerted_from_here(recipient: &Recipient) -> bool {
    recipient.remote.is_none() || recipient.is_alerted_here
}

fn has_number(reader: &Reader<'_>, settings: &Settings, user: &str, number: &str) -> Result<bool, ReadError> {
    let is_it = |own: String| phone::parse(&own, settings.country_code()).is_ok_and(|own| own == number);
    Ok(match settings.copies.person(user) {
        Some(copied) => copied.mobile.into_iter().chain(copied.phone).any(is_it),
        None => numbers(reader, user)?.any(is_it) && is_active(reader, user)?,
    })
}

/// Returns the recipients whose codes a reply contains. Those of other people count only if the sender has none in it.
fn by_codes(
    reader: &Reader<'_>,
    settings: &Settings,
    from: &str,
    text: &str,
) -> Result<Vec<Addressee>, ReadError> {
    let mut codes: Vec<_> = codes_in(text).into_iter().map(|(number, _)| number / 10).collect();
    codes.dedup();
    let mut found = Vec::new();
    for code in codes.into_iter().take(CODES_MAX) {
        for (alert, user) in
            reader.open_recipients_by_handle(&format!("{:02x}", code % 256), CANDIDATES_MAX)?
        {
            if settings.link_key.reply_code(&alert, &user) == code
                && let Some((alert, recipient)) = reader.alert(&alert)?.zip(reader.recipient(&alert, &user)?)
                && is_alerted_from_here(&recipient)
            {
                found.push(Addressee {
                    alert: reader.translate(alert, &user)?,
                    recipient,
                    is_sender: has_number(reader, settings, &user, from)?,
                });
            }
        }
    }
    let has_own = found.iter().any(|addressee| addressee.is_sender);
    found.retain(|addressee| addressee.is_sender == has_own);
    Ok(found)
}

/// Returns the sender as the recipient of their newest alert. Several people can share a number.
fn by_number(
    reader: &Reader<'_>,
    settings: &Settings,
    from: &str,
    now: TimestampMs,
) -> Result<Option<Addressee>, ReadError> {
    let mut found = Vec::new();
    let copied = settings.copies.people_with_similar_number(from).into_iter().take(SENDERS_MAX);
    for user in reader.people_with_similar_number(from, SENDERS_MAX)?.into_iter().chain(copied) {
        if has_number(reader, settings, &user, from)? {
            for alert in reader.recent_alerts_to(&user, ALERTS_MAX)? {
                let end = alert.closure.as_ref().map_or(alert.expires_at(), |closure| closure.at);
                let recipient = reader.recipient(&alert.id, &user)?.filter(|recipient| {
                    is_alerted_from_here(recipient) && now < end.saturating_add(AFTERMATH_MS)
                });
                let alert = reader.translate(alert, &user)?;
                found.extend(recipient.map(|recipient| Addressee { alert, recipient, is_sender: true }));
            }
        }
    }
    Ok(found.into_iter().max_by_key(|one| (one.alert.is_open(now), one.needs_help(), one.alert.position)))
}

impl Addressee {
    /// Returns true if the recipient was asked where they are.
    fn needs_help(&self) -> bool {
        self.alert.plan.check_in && self.recipient.choice() == alphorn_model::alert::NEED_HELP
    }

    /// Returns true if the recipient has answered after a reply was sent.
    fn has_newer_answer(&self, reply: &SmsReply, key: &str, now: TimestampMs) -> bool {
        let Recipient { answer: Some(answer), last_answer_at, replied_at, replies, .. } = &self.recipient
        else {
            return false;
        };
        // The clock of a gateway can also be a few minutes ahead.
        match (reply.time_within(self.alert.raised_at.saturating_sub(SKEW_MS), now + 300_000), answer.way) {
            (Some(_), AnswerWay::Sms) => reply.sent_at < *replied_at,
            (Some(at), _) => Some(at.saturating_add(SKEW_MS)) < *last_answer_at,
            // Without an id or a time, the same text can also be somebody who changes their mind again by text message.
            (None, way) => way != AnswerWay::Sms && replies.iter().any(|known| known == key),
        }
    }

    /// Returns the answer that counts, and the other facts.
    fn judge(
        &self,
        settings: &Settings,
        reply: &SmsReply,
        level: u32,
        now: TimestampMs,
    ) -> (Option<u8>, Vec<AlertProgressFact>) {
        let (alert, user, language) =
            (self.alert.id.clone(), self.recipient.user.clone(), self.alert.plan.language);
        let key = short_hash(
            &format!("{:?} {:?} {}", reply.id, reply.sent_at.filter(|_| reply.id.is_none()), reply.text),
            12,
        );
        if (reply.id.is_some() || reply.sent_at.is_some()) && self.recipient.replies.contains(&key) {
            return (None, Vec::new());
        }
        let reading =
            read_reply(&reply.text, settings.link_key.reply_code(&alert, &user), &self.alert.plan.answers);
        let is_late = reading.choice.is_some() && self.has_newer_answer(reply, &key, now);
        let label = |label| Some(Texts::of(language).labelled(label, &reading.text));
        let (choice, remark) = match reading.choice {
            _ if !self.is_sender => (None, label(DeliveryTexts::of(language).other_number)),
            Some(choice) if is_late && choice == self.recipient.choice() => (None, None),
            Some(_) if is_late => (None, label(DeliveryTexts::of(language).late_reply)),
            Some(choice) => (Some(choice), reading.says_more.then(|| reading.text.clone())),
            None => (None, Some(reading.text.clone()).filter(|text| !text.trim().is_empty())),
        };
        let remark = remark.map(|text| AlertProgressFact::Remarked {
            alert: alert.clone(),
            user: user.clone(),
            text: shorten(&text, NOTE_CHARS_MAX),
        });
        let (sent_at, needs_hint) = (
            reply.sent_at.filter(|_| choice.is_some()),
            self.is_sender && reading.choice.is_none() && !self.needs_help(),
        );
        let noted = (level >= feature_level::THIRD).then_some(AlertProgressFact::ReplyNoted {
            alert,
            user,
            key,
            sent_at,
            needs_hint,
        });
        (choice, remark.into_iter().chain(noted).collect())
    }
}

/// Records a reply. `from` is its sender in international format.
pub(crate) async fn receive(alerts: &Alerts, from: String, mut reply: SmsReply) -> Result<(), Refusal> {
    let index = from.bytes().fold(0_usize, |hash, byte| hash.wrapping_mul(31).wrapping_add(byte.into()))
        % alerts.reply_locks.len();
    let _turn = alerts.reply_locks.get(index).ok_or_else(|| Refusal::internal())?.lock().await;
    // Some keyboards have digits of their own.
    reply.text = shorten(&reply.text, 2_000)
        .chars()
        .map(|c| if c.is_numeric() { fold(&c.to_string()) } else { c.to_string() })
        .collect();
    let (settings, now) = (alerts.settings.clone(), alerts.engine.now_ms());
    let read = alerts.engine.read(move |reader| {
        let mut found = by_codes(reader, &settings, &from, &reply.text)?;
        if found.iter().all(|addressee| !addressee.is_sender) {
            found = by_number(reader, &settings, &from, now)?.map_or(found, |own| vec![own]);
        }
        let level = reader.feature_level()?;
        Ok(found
            .into_iter()
            .map(|addressee| (addressee.judge(&settings, &reply, level, now), addressee))
            .collect::<Vec<_>>())
    });
    let found = read.await?;
    if found.is_empty() && alerts.engine.is_behind() {
        return Err(Refusal::node_behind());
    }
    if found.is_empty() {
        tracing::warn!("a text message is from no recipient of a recent alert, and is shown nowhere");
    }
    for ((choice, facts), Addressee { alert, recipient, .. }) in found {
        let Some(choice) = choice.filter(|_| alert.is_open(now)) else {
            alerts.record(facts).await?;
            continue;
        };
        let (answer, facts) = (
            Answer { choice, way: AnswerWay::Sms, at: now, by: None },
            facts.into_iter().map(Fact::AlertProgress),
        );
        match answers::record(&alerts.engine, &alert.id, &recipient.user, answer, facts.collect()).await {
            Err(refusal) if refusal.code == ErrorCode::BadState => {}
            result => result?,
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::read_reply;

    #[test]
    fn a_reply_counts_if_it_plainly_contains_one_answer() {
        let answers = ["Coming".to_owned(), "Not coming".to_owned()];
        for (text, choice, says_more) in [
            ("1234561", Some(1), false),
            ("123 456 2.", Some(2), false),
            ("1234561 = Coming", Some(1), false),
            ("not coming: 1234562", Some(2), false),
            ("1234561 10 min", Some(1), true),
            ("Ok 1234561\nSent from my phone 079 555 01 02", Some(1), true),
            ("1234561 Where do we meet?", Some(1), true),
            ("1234561 Not coming", None, false),
            ("1234561?", None, false),
            ("Liked “1234561 = Coming, 1234562 = Not coming”", None, true),
            ("1234563", None, false),
            ("12345611", None, true),
            ("Coming", None, false),
        ] {
            let reading = read_reply(text, 123_456, &answers);
            assert_eq!((reading.choice, reading.says_more), (choice, says_more), "{text}");
            assert!(!reading.text.contains("123456"), "{text}");
        }
        assert_eq!(read_reply("1234561 in 10 min", 123_456, &answers).text, "[Coming] in 10 min");
        let reaction = "Liked “Fire\nhttps://chat.example.org/_alphorn/a/e8176abc Or reply”";
        assert_eq!(read_reply(reaction, 123_456, &answers).text, "Liked “Fire … Or reply”");
    }
}
