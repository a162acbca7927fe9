//! An alert while each provider in turn throttles, refuses and dies. The board is compared with what has arrived.

use std::collections::{BTreeMap, HashSet};
use std::time::{Duration, Instant};

use serde_json::Value;

use super::{ALERTS, Providers, drill::nurses, number, officer, on_channel, plan, raise, set_profile, until};
use crate::sms::Behaviour;
use crate::smtp::{REFUSED, SmtpServer};
use crate::{Server, User};

/// A fault lasts until this share of the people have been served, or for this time.
const PHASE_DIVISOR: usize = 20;
const PHASE_MAX: Duration = Duration::from_secs(3);

/// People whose address or number does not work.
const fn is_damaged(index: usize) -> bool {
    index % 25 == 7
}

async fn recipients(officer: &User, alert: &str) -> Vec<Value> {
    let (mut all, mut next) = (Vec::new(), Some(String::new()));
    while let Some(from) = next {
        let page =
            officer.get(&format!("{alert}/recipients?from={}", crate::segment(&from))).await.expect_ok();
        all.extend(page["recipients"].as_array().unwrap().clone());
        next = page["next"].as_str().map(str::to_owned);
    }
    all
}

async fn waiting(officer: &User) -> [usize; 2] {
    let list = officer.get(&format!("{ALERTS}/channels")).await.expect_ok();
    [0, 1].map(|channel| list["channels"][channel]["waiting"].as_u64().unwrap() as usize)
}

/// The numbers and addresses at which the alert has arrived.
fn arrivals(providers: &Providers, first_smtp: &SmtpServer) -> HashSet<String> {
    let texts = [&providers.sms, &providers.second_sms].map(|gateway| gateway.messages("CRITICAL")).concat();
    let mails = [first_smtp.mails(), providers.smtp.mails()].concat();
    let address = |line: &str| line.split(['<', '>']).nth(1).unwrap().to_owned();
    texts.into_iter().map(|sms| sms.to).chain(mails.iter().map(|mail| address(&mail.recipient))).collect()
}

/// Checks that the board says "sent" exactly where something has arrived, and returns the number of each reason for the rest.
fn judge(board: &[Value], arrivals: &HashSet<String>) -> BTreeMap<String, usize> {
    let mut reasons = BTreeMap::new();
    for recipient in board {
        let id = recipient["person"]["user_id"].as_str().unwrap();
        let index: usize = id.trim_start_matches("@nurse").split(':').next().unwrap().parse().unwrap();
        assert!(
            matches!(recipient["stage"].as_str(), Some("waiting" | "handed_over")),
            "no device has confirmed: {recipient}"
        );
        for (channel, address) in [("email", format!("nurse{index}@example.org")), ("sms", number(index))] {
            let outcome = on_channel(&recipient["attempts"], channel, "outcome");
            assert_eq!(outcome == Some("sent"), arrivals.contains(&address), "{recipient}");
            let reason = on_channel(&recipient["obstacles"], channel, "cause").or(outcome).unwrap();
            match (channel, is_damaged(index)) {
                ("sms", true) => assert!(matches!(reason, "number_not_allowed"), "{recipient}"),
                ("email", true) => assert!(matches!(reason, "refused" | "provider_failing"), "{recipient}"),
                ("email", false) => assert!(matches!(reason, "sent" | "provider_failing"), "{recipient}"),
                _ => assert!(matches!(reason, "sent" | "refused" | "provider_failing"), "{recipient}"),
            }
            *reasons.entry(format!("{channel} {reason}")).or_default() += 1;
        }
    }
    reasons
}

/// Runs the drill.
pub async fn drill(people: usize) {
    let (providers, first_smtp) =
        (Providers::start().await, SmtpServer::start(([127, 0, 0, 1], 0).into()).await.unwrap());
    let port = format!("email.port = {}", first_smtp.address.port());
    let server = Server::builder().config(&providers.config).config(&port).start().await;
    let (nurses, officer) = (nurses(&server, people).await, officer(&server).await);
    for (_, nurse) in nurses.iter().enumerate().filter(|(index, _)| is_damaged(*index)) {
        set_profile(nurse, "phone", "+49 151 23456789").await;
        set_profile(nurse, "email", &format!("{REFUSED}@example.org")).await;
    }
    let set = |(first, second)| {
        first_smtp.set(first);
        providers.sms.set(first);
        providers.smtp.set(second);
        providers.second_sms.set(second);
    };
    let faults = [Behaviour::Throttle, Behaviour::Refuse, Behaviour::Die];
    set((Behaviour::Throttle, Behaviour::Accept));
    let (alert, start) = (raise(&officer, plan("Fire")).await, Instant::now());
    for phase in faults
        .map(|fault| (fault, Behaviour::Accept))
        .into_iter()
        .chain(faults.map(|fault| (Behaviour::Die, fault)))
    {
        set(phase);
        let (began, before) = (Instant::now(), waiting(&officer).await);
        let is_over = |now: [usize; 2]| (0..2).any(|at| now[at] + people / PHASE_DIVISOR <= before[at]);
        until("the end of a fault", async || began.elapsed() > PHASE_MAX || is_over(waiting(&officer).await))
            .await;
        eprintln!(
            "{phase:?} for {:.1?}: {:?} e-mails and text messages wait",
            began.elapsed(),
            waiting(&officer).await
        );
    }
    until("all providers fail", async || {
        let list = officer.get(&format!("{ALERTS}/channels")).await.expect_ok();
        let fails = |channel: &Value| {
            channel["waiting"] == 0
                || channel["providers"].as_array().unwrap().iter().all(|one| one["error"].is_string())
        };
        (0..2).all(|channel| fails(&list["channels"][channel]))
    })
    .await;
    eprintln!(
        "while all providers are dead: {:?}",
        judge(&recipients(&officer, &alert).await, &arrivals(&providers, &first_smtp))
    );

    set((Behaviour::Accept, Behaviour::Accept));
    while waiting(&officer).await != [0, 0] {
        assert!(start.elapsed() < Duration::from_secs(1_800), "messages still wait");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    let board = recipients(&officer, &alert).await;
    let reasons = judge(&board, &arrivals(&providers, &first_smtp));
    eprintln!("after {:.0?}: {reasons:?}", start.elapsed());
    assert_eq!(board.len(), people);
    assert!(reasons.keys().all(|reason| !reason.contains("provider_failing")));
}
