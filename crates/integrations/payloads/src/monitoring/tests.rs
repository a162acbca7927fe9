//! The samples have made-up problems in the forms that the systems' source code writes. They are no recordings.

use http::HeaderMap;
use serde_json::Value;

use super::*;

fn body(request: &Value) -> Body {
    match (request["subject"].as_str(), request["mail"].as_str()) {
        (Some(subject), Some(text)) => mail(subject, text),
        _ => Body::read(
            &HeaderMap::new(),
            request.as_str().map_or_else(|| request.to_string(), str::to_owned).as_bytes(),
        ),
    }
}

fn mail(subject: &str, text: &str) -> Body {
    Body::of_mail(format!("Subject: {subject}\r\n\r\n{text}").as_bytes())
}

#[test]
fn each_form_of_each_system_pairs_a_recovery_with_its_problem() {
    for sample in
        include_str!("samples.jsonl").lines().map(|line| serde_json::from_str::<Value>(line).unwrap())
    {
        let format = serde_json::from_value(sample["system"].clone()).unwrap();
        let one = |request: &Value, state| {
            let report = read(format, &body(request)).unwrap_or_else(|| panic!("{request}")).remove(0);
            assert_eq!(report.state, state, "{request}");
            report
        };
        let problem = one(&sample["problem"], State::Problem);
        for word in sample["says"].as_array().unwrap() {
            assert!(
                format!("{} {:.600}", problem.title, problem.text).contains(word.as_str().unwrap()),
                "{word} {problem:?}"
            );
        }
        assert_eq!(one(&sample["recovery"], State::Recovery).key, problem.key);
        assert!(
            sample.get("other").is_none_or(|other| one(other, State::Problem).key != problem.key),
            "{problem:?}"
        );
        assert!(
            sample
                .get("no_data")
                .is_none_or(|request| !format!("{:?}", one(request, State::NoData)).contains("is low"))
        );
        sample["notes"].as_array().unwrap().iter().for_each(|note| drop(one(note, State::Remark)));
    }
}

#[test]
fn only_a_clear_recovery_of_a_device_raises_no_alert() {
    let report = |subject| read_text(&mail(subject, "")).unwrap();
    for (problem, recovery) in [
        ("ALARM: Fridge 3 9.5 °C", "OK: Fridge 3 5,0 °C"),
        ("UPS 1: On battery", "UPS 1: On battery - cleared"),
        ("Störung Lüftung OP 2", "Störung Lüftung OP 2 behoben"),
        ("Server not reachable", "[Resolved] Server not reachable"),
    ] {
        assert_eq!(
            (report(problem).key, report(recovery).state),
            (report(recovery).key, State::VagueRecovery)
        );
    }
    for subject in [
        "Battery not OK",
        "Fault could not be cleared",
        "Mains failed, battery OK",
        "OK -> ALARM",
        "Recovery room: fire",
        "All OK?",
    ] {
        assert_eq!(report(subject).state, State::Problem, "{subject}");
    }
    assert_ne!(report("Alarm: Fridge 3").key, report("Alarm: Fridge 4").key);
    assert!(read(SourceFormat::Slack, &mail("Update: the fire is spreading", "")).is_none());
}

#[test]
fn mails_are_read_in_any_encoding() {
    for mail in [
        &b"Subject: K\xfchlschrank\n\nWert: 9 \xb0C"[..],
        b"Subject: =?iso-8859-1?q?K=FChlschrank?=\r\nContent-Type: text/html\r\n\r\n<style>p{}</style><br class=a><tr><td>Wert:</td><td>9 &deg;C</td></tr>",
        b"Subject: K\xfchlschrank\r\nContent-Type: text/plain; charset=latin1\r\n\r\nWert: 9 \xb0C",
    ] {
        let report = read_text(&Body::of_mail(mail)).unwrap();
        assert_eq!((&*report.title, &*report.text), ("Kühlschrank", "Wert: 9 °C"));
    }
}
