//! Answers: recognising them in what people write, and recording those that arrive with a request.

use std::cmp::Reverse;
use std::time::{Duration, Instant};

use alphorn_alert_tables::prelude::*;
use alphorn_engine::Engine;
use alphorn_model::form::{check_line, check_range};
use alphorn_model::{
    Aggregate, Fact, Position, Refusal, TimestampMs,
    alert::{Answer, AnswerWay, NEED_HELP},
    fact::AlertProgressFact,
    text::{fold, is_in_word},
};

use crate::{
    access::unknown_alert,
    commands::{audit, conflict},
    plan::NOTE_CHARS_MAX,
    principal::Principal,
};

/// How far a device can be wrong about the server's time.
const CLOCK_ERROR_MS: TimestampMs = 5_000;

/// Returns the keycap emoji of a digit.
pub(crate) fn keycap(number: usize) -> String {
    format!("{number}\u{fe0f}\u{20e3}")
}

/// Removes the quotation with which older clients start a reply.
pub(crate) fn without_quotation(text: &str) -> String {
    text.lines().skip_while(|line| line.starts_with('>')).collect::<Vec<_>>().join("\n").trim().to_owned()
}

fn words(text: &str) -> Vec<String> {
    let text = fold(&text.replace(['\u{fe0f}', '\u{20e3}', '\'', '’'], ""));
    text.split(|character| !is_in_word(character))
        .filter(|word| !word.is_empty())
        .map(str::to_owned)
        .collect()
}

/// Returns the numbers of the answers whose texts a text contains, and its other words. "Not coming" does not name "Coming".
pub(crate) fn take_named_answers(text: &str, answers: &[String]) -> (Vec<u8>, Vec<String>) {
    let mut answers: Vec<_> = (1..=9).zip(answers.iter().map(|answer| words(answer))).collect();
    answers.sort_by_key(|(_, answer)| Reverse(answer.len()));
    let (mut named, mut rest) = (Vec::new(), words(text));
    for (number, answer) in answers.into_iter().filter(|(_, answer)| !answer.is_empty()) {
        while let Some(start) = rest.windows(answer.len()).position(|found| found == answer) {
            rest.drain(start..start + answer.len());
            named.push(number);
        }
    }
    (named, rest)
}

/// Returns the number of the answer that a message or reaction plainly gives: by its digit, its text, or both. Further words
/// can follow both, or follow on another line. "2 minutes" must not count as "2 Cannot come", nor "not coming" as "Coming".
#[must_use]
pub fn parse_choice(text: &str, answers: &[String]) -> Option<u8> {
    let text = without_quotation(text);
    let first_line = text.lines().next().unwrap_or_default();
    let (start, is_question) = (words(first_line), first_line.trim_end().ends_with('?'));
    let matches = |(number, answer): &(u8, &String)| {
        let (digit, own) = (vec![number.to_string()], words(answer));
        let both = [digit.clone(), own.clone()].concat();
        let is_whole = !is_question && (start == digit || (start == own && !own.is_empty()));
        is_whole
            || first_line.trim() == answer.trim()
            || (!own.is_empty() && start.starts_with(&both) && !(is_question && start == both))
    };
    let (choice, _) = (1..=9).zip(answers).find(matches)?;
    let has_other_digit = text.lines().any(
        |line| matches!(&words(line)[..], [word] if word.parse().is_ok_and(|other: u8| other != choice)),
    );
    let is_plain =
        !has_other_digit && take_named_answers(&text, answers).0.iter().all(|named| *named == choice);
    is_plain.then_some(choice)
}

/// Returns true if a text says more than an answer.
pub(crate) fn says_more(text: &str, choice: u8, answers: &[String]) -> bool {
    take_named_answers(&without_quotation(text), answers).1.iter().any(|word| *word != choice.to_string())
}

/// Records an answer, in one record with `further` facts. Succeeds only if the answer counts.
pub(crate) async fn record(
    engine: &Engine,
    id: &str,
    user: &str,
    answer: Answer,
    further: Vec<Fact>,
) -> Result<(), Refusal> {
    let ended = || conflict("the alert has ended");
    let find = || {
        let (id, user) = (id.to_owned(), user.to_owned());
        engine.read(move |reader| {
            reader.recipient(&id, &user)?.ok_or_else(unknown_alert)?;
            Ok(reader.alert(&id)?.ok_or_else(unknown_alert)?)
        })
    };
    let (mut alert, start) = (find().await?, Instant::now());
    // The clock may just have jumped. Within a second, the alert is either closed or given its lifetime again.
    while alert.closure.is_none() && !alert.is_open(answer.at) && start.elapsed() < Duration::from_secs(5) {
        tokio::time::sleep(Duration::from_millis(100)).await;
        alert = find().await?;
    }
    check_range("`choice`", usize::from(answer.choice), 1..=alert.plan.answers.len())?;
    if !alert.is_open(answer.at) {
        return Err(ended());
    }
    let answered =
        AlertProgressFact::Answered { alert: alert.id, user: user.to_owned(), answer, event: None };
    let facts = [Fact::AlertProgress(answered)].into_iter().chain(further).collect();
    let seq = engine.append_facts(Aggregate::AlertProgress, facts).await?;
    // Answers have no precondition, so the alert may have ended first.
    let is_late = find().await?.closed_position.is_some_and(|closed| closed < Position::new(seq, 0));
    if is_late { Err(ended()) } else { Ok(()) }
}

/// Records an answer that has waited on a device, with the time at which it was given. A repetition changes nothing.
pub(crate) async fn record_late(
    engine: &Engine,
    id: &str,
    user: &str,
    answer: Answer,
    given_at: TimestampMs,
) -> Result<(), Refusal> {
    let key = (id.to_owned(), user.to_owned());
    let read = engine.read(move |reader| {
        Ok(reader.alert(&key.0)?.zip(reader.recipient(&key.0, &key.1)?).ok_or_else(unknown_alert)?)
    });
    let (alert, recipient) = read.await?;

    let given_at = given_at.max(alert.raised_at).min(answer.at);
    let last_at = recipient.last_answer_at.unwrap_or(0);
    if recipient.answer.as_ref().is_some_and(|last| last.choice == answer.choice) && last_at >= given_at {
        return Ok(());
    }

    // In doubt, a call for help stands.
    let tolerance_ms =
        if alert.plan.check_in && recipient.choice() == NEED_HELP { 0 } else { CLOCK_ERROR_MS };
    if last_at > given_at.saturating_add(tolerance_ms) {
        return Err(conflict("a later answer counts").with("io.alphorn.reason", "superseded"));
    }

    // Sites and the emergency journal decide by the time which answer counts.
    record(engine, id, user, Answer { at: given_at.max(last_at + 1), ..answer }, Vec::new()).await
}

/// Enters the answer of a recipient for them. `how` says how it is known.
///
/// # Errors
/// If the person cannot manage the alert, the alert is over, or nothing can be written now.
pub async fn answer_for(
    principal: &Principal,
    id: String,
    user: String,
    choice: u8,
    how: String,
) -> Result<(), Refusal> {
    let target = user.clone();
    let read = principal.read(move |reader, context| {
        Ok((context.access.managed_alert(reader, &id)?.id, context.action("alerts.answer_for", &target)))
    });
    let (id, action) = read.await?;
    check_line("`how`", &how, 1..=NOTE_CHARS_MAX)?;
    let action = action.with_reason(Some(how.clone())).with("alert", id.as_str()).with("choice", choice);
    let remark = AlertProgressFact::Remarked { alert: id.clone(), user: user.clone(), text: how };
    let answer =
        Answer { choice, way: AnswerWay::Officer, at: principal.engine.now_ms(), by: principal.user.clone() };
    record(&principal.engine, &id, &user, answer, vec![Fact::AlertProgress(remark), audit(action)]).await
}
