//! Answers: recognising them in what people write, and recording those that arrive with a request.

use alphorn_engine::Engine;
use alphorn_model::{
    Aggregate, Fact, Position, Refusal,
    alert::{Answer, AnswerWay},
    fact::AlertProgressFact,
    text::fold,
};

use crate::{
    access::unknown_alert,
    commands::{audit, conflict},
    plan::{NOTE_CHARS_MAX, check_line, check_range},
    principal::Principal,
};

/// Returns the keycap emoji of a digit.
pub(crate) fn keycap(number: usize) -> String {
    format!("{number}\u{fe0f}\u{20e3}")
}

/// Removes the quotation with which older clients start a reply.
pub(crate) fn without_quotation(text: &str) -> String {
    text.lines().skip_while(|line| line.starts_with('>')).collect::<Vec<_>>().join(" ").trim().to_owned()
}

/// Returns the number of the answer that a message or reaction consists of: its digit, its text, or both. Nothing else is
/// an answer, because "2 minutes" must not count as "2 Cannot come".
#[must_use]
pub fn parse_choice(text: &str, answers: &[String]) -> Option<u8> {
    let normalize = |text: &str| {
        fold(text.replace(['\u{fe0f}', '\u{20e3}'], "").replace('’', "'").trim().trim_end_matches(['.', '!']))
    };
    let text = normalize(&without_quotation(text));
    let matches = |(number, answer): &(u8, &String)| {
        let answer = normalize(answer);
        [number.to_string(), format!("{number} {answer}"), answer].contains(&text)
    };
    (1..=9).zip(answers).find(matches).map(|(number, _)| number).filter(|_| !text.is_empty())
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
    let alert = find().await?;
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
