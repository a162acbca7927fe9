//! The findings about the preparation: people, senders and tests, today and without the Internet.

use alphorn_host::doctor::{Announcement, Finding, is_nearly_all};
use alphorn_host::show::readable_time;
use alphorn_model::{Refusal, TimestampMs};

use crate::readiness::{Gap, Readiness, TEST_AGE_MS_MAX};
use crate::{locations, rehearsal::Rehearsal, service::Alerts};

pub(super) async fn check(alerts: Alerts) -> Result<Vec<Finding>, Refusal> {
    alphorn_egress::learn_addresses(&locations::hosts(&alerts.settings)).await;
    let (engine, [first, second]) = (&alerts.engine, [alerts.clone(), alerts.clone()]);
    let state = engine.read(move |reader| Readiness::read(reader, &first)).await?;
    let last = engine.read(move |reader| Rehearsal::last(reader, &second)).await?;
    let mut findings = today(&state);
    let silent =
        Vec::from_iter(state.template_runs.iter().filter(|run| run.has_gap()).map(|run| run.id.as_str()));
    if !silent.is_empty() {
        let found = format!("these do not ring for everybody whom they should: {}", silent.join(", "));
        findings.push(
            Finding::warning(
                "templates",
                found,
                "add text messages or calls to their steps, and check their audiences",
            )
            .about("channels"),
        );
    }
    let Readiness { people, ringing_without_internet: count, needing_budget, services, .. } = state;
    let remedy = "people need a number and an SMS modem or phone system, the desktop program, or Alphorn's own push server; the first page says who lacks what";
    let phones = Finding::good_if(
        is_nearly_all(count, people),
        "phones",
        format!("{count} of {people} people have a device that rings"),
        remedy,
    );
    findings.push(phones.with("count", count).with("people", people).without_internet(services));
    let routes =
        [&alerts.settings.sms, &alerts.settings.voice.route].into_iter().filter(|route| route.is_set_up());
    let budget: u64 = routes.map(|route| u64::from(route.messages_per_day_max)).sum();
    if budget < needing_budget.into() {
        let found = format!(
            "{needing_budget} people depend on text messages or calls, but the daily budget is {budget}"
        );
        findings.push(
            Finding::warning("budget", found, "raise it in the section [alerts]")
                .without_internet(Vec::new()),
        );
    }
    findings.push(
        rehearsal(last, engine.now_ms())
            .without_internet(Vec::new())
            .with_runbook("operate/rehearse-an-outage.md"),
    );
    Ok(findings)
}

fn rehearsal(last: Option<Rehearsal>, now: TimestampMs) -> Finding {
    const CHECK: &str = "rehearsal";
    let Some(Rehearsal { sent_at, reach, .. }) =
        last.filter(|last| now.abs_diff(last.sent_at) <= TEST_AGE_MS_MAX)
    else {
        return Finding::warning(
            CHECK,
            "alerts are untested: there was no rehearsal in the last three months",
            "run `alphorn outage rehearse`",
        );
    };
    let (count, people) = (reach.reached, reach.people);
    let doubt = match reach.unconfirmed {
        0 => String::new(),
        unconfirmed => format!(", {unconfirmed} of them without a confirmation"),
    };
    let found = format!("the test of {} reached {count} of {people} people{doubt}", readable_time(sent_at));
    let finding = Finding::good_if(
        is_nearly_all(count, people),
        CHECK,
        found,
        "`alphorn outage report` says who was missed",
    );
    let announcement = if reach.waiting > 0 { Announcement::Nobody } else { Announcement::Administrators };
    finding.with("count", count).with("people", people).with("sent_at", sent_at).announced(announcement)
}

fn today(state: &Readiness) -> Vec<Finding> {
    let Readiness { people, signed_in, ringing, .. } = state;
    let senders: Vec<_> = state.senders.iter().take(5).map(|sender| sender.user_id.as_str()).collect();
    let senders = if senders.is_empty() { "nobody".to_owned() } else { senders.join(", ") };
    let test = state.last_test.as_ref().map_or("none was sent yet".to_owned(), |test| {
        format!("{} of {people} people answered the test of {}", test.answered, readable_time(test.sent_at))
    });
    let lines: [(_, _, &[_], _); 5] = [
        (
            "people",
            format!("{signed_in} of {people} are signed in"),
            &[Gap::People, Gap::SignedIn],
            "add and invite people on the page \"People\"",
        ),
        (
            "phones",
            format!("{ringing} of {people} people have a device that rings"),
            &[Gap::Ringing],
            "the page \"Channels\" says whom no alert reaches, and why",
        ),
        (
            "senders",
            format!("{senders} can send alerts"),
            &[Gap::Senders],
            "see `alphorn alert roles --help`",
        ),
        (
            "templates",
            state.templates.to_string(),
            &[Gap::Templates],
            "add the standard ones on the administration's first page",
        ),
        (
            "test alert",
            test,
            &[Gap::TestDue, Gap::TestAnswers],
            "send one on the administration's first page",
        ),
    ];
    let is_running = state.last_test.as_ref().is_some_and(|test| test.open);
    let finding = |(check, found, gaps, remedy): (_, String, &[Gap], &str)| {
        let finding =
            Finding::good_if(!gaps.iter().any(|gap| state.gaps.contains(gap)), check, found, remedy);
        if is_running && gaps.contains(&Gap::TestAnswers) {
            finding.announced(Announcement::Nobody)
        } else {
            finding
        }
    };
    lines.map(finding).into()
}
