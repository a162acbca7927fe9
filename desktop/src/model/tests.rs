//! What a person sees and hears.

use serde_json::{Value, json};

use super::*;
use crate::{
    protocol::{Alert, Severity},
    texts::for_locale,
    view::Screen,
};

const SECOND: Duration = Duration::from_secs(1);

fn state(alerts: &[(&str, Severity, u32)]) -> Result<State, Failure> {
    let alert = |(id, severity, round): &(&str, Severity, u32)| Alert {
        id: id.to_string(),
        severity: *severity,
        drill: false,
        title: id.to_string(),
        text: String::new(),
        answers: vec!["Coming".into()],
        sender: "Olga".into(),
        round: *round,
        withdrawn: false,
        raised_at: None,
        silent: false,
    };
    Ok(State { alerts: alerts.iter().map(alert).collect(), ..State::default() })
}

fn model() -> (Model, Instant) {
    (Model::new(for_locale("en"), false, None), Instant::now())
}

#[test]
fn the_siren_pauses_in_an_empty_office_and_returns_for_a_reminder_or_a_second_alert() {
    let (mut model, mut now) = model();
    for alerts in [
        &[("Fire", Severity::Critical, 1)][..],
        &[("Fire", Severity::Critical, 2)],
        &[("Fire", Severity::Critical, 2), ("Gas", Severity::Critical, 1)],
    ] {
        model.receive(state(alerts), now);
        assert_eq!(model.decide(now).1, Some(Sound::Siren));
        now += 301 * SECOND;
        let (view, sound) = model.decide(now);
        assert!(view.unwrap().covers_screen && sound.is_none());
    }
}

#[test]
fn a_double_click_does_not_answer_the_next_alert() {
    let (mut model, now) = model();
    let mut shown = Screen::new(now);
    model.receive(state(&[("Fire", Severity::Critical, 1), ("Gas", Severity::Critical, 1)]), now);
    shown.replace(model.decide(now).0, now);
    assert_eq!(shown.press(0, now + SECOND / 2), None);
    assert_eq!(shown.press(0, now + SECOND), Some(Action::Answer { alert: "Fire".into(), choice: 1 }));
    model.hidden.insert("Fire".into(), now + FOR_GOOD);
    shown.replace(model.decide(now + SECOND).0, now + SECOND);
    assert_eq!(shown.press(0, now + SECOND * 3 / 2), None);
}

#[test]
fn a_lost_connection_keeps_the_alert_and_is_reported_once_after_a_minute() {
    let (mut model, now) = model();
    let lost = || Err(Failure::Unreachable("timeout".into()));
    model.receive(state(&[("Fire", Severity::Critical, 1)]), now);
    model.receive(lost(), now);
    assert!(model.decide(now).0.unwrap().note.contains("Not connected"));
    model.hidden.insert("Fire".into(), now + FOR_GOOD);
    assert!(model.decide(now + 59 * SECOND).0.is_none() && !model.status().0);
    assert!(model.decide(now + 60 * SECOND).0.unwrap().heading.starts_with("Not connected"));
    model.close();
    model.receive(lost(), now + 61 * SECOND);
    assert!(model.decide(now + 600 * SECOND).0.is_none());
}

fn fire() -> State {
    state(&[("Fire", Severity::Critical, 1)]).unwrap()
}

fn notice(kind: &str, at: i64) -> Value {
    json!({ "key": at.to_string(), "kind": kind, "title": "Gas", "text": "", "at": at, "drill": false, "silent": false })
}

#[test]
fn a_silent_alert_wakes_the_display_once_and_replaces_the_open_window_without_a_sound() {
    for (severity, withdrawn) in
        [(Severity::Critical, false), (Severity::Urgent, false), (Severity::Critical, true)]
    {
        let (mut model, now) = model();
        let alert = Alert { silent: true, severity, withdrawn, ..fire().alerts.remove(0) };
        model.is_window_open = true;
        model.receive(Ok(State { alerts: vec![alert], ..fire() }), now);

        let (view, sound) = model.decide(now);
        assert!(view.unwrap().heading.ends_with("Fire") && model.has_news);
        assert_eq!(sound, None);

        model.decide(now + SECOND);
        assert!(!model.has_news);
    }
}

#[test]
fn the_age_goes_by_the_clock_of_the_server() {
    for (locale, minutes, expected) in [
        ("en", -5, "Raised at 03:10 (just now)"),
        ("fr", 59, "Déclenchée à 03:10 (il y a 59 min)"),
        ("it", 423, "Lanciato alle 03:10 (7 h 3 min fa)"),
        ("de", 2_880, "Ausgelöst um 03:10 (vor 2 Tagen)"),
    ] {
        let (mut model, now) = model();
        let mut state = State { clock_offset_ms: minutes * 60_000, ..fire() };
        state.alerts[0].raised_at = Some(0);
        model.texts = for_locale(locale);
        model.time_of_day = |_| Some("03:10".into());
        model.receive(Ok(state), now);

        assert_eq!(model.decide(now).0.unwrap().note.lines().next(), Some(expected));
    }
}

#[test]
fn notices_wait_behind_an_alert_and_go_before_information() {
    let (mut model, now) = model();
    let mut state = state(&[("Menu", Severity::Information, 1), ("Fire", Severity::Urgent, 1)]).unwrap();
    state.notices =
        serde_json::from_value(json!([notice("ended", 3), notice("new_kind", 1), notice("help", 2)]))
            .unwrap();
    model.receive(Ok(state), now);

    for heading in ["Fire", "Your call for help · Gas", "Update · Gas", "Ended · Gas", "Menu"] {
        let mut view = model.decide(now).0.unwrap();
        assert_eq!(view.heading, heading);

        if let Some((_, Action::Dismiss(key) | Action::Postpone(key))) = view.buttons.pop() {
            model.hidden.insert(key, now + FOR_GOOD);
        }
    }
    assert_eq!(model.decide(now), (None, None));
}

#[test]
fn on_a_clinical_display_a_critical_alert_is_small_but_still_goes_before_a_call() {
    let (mut model, now) = model();
    let call = Call { room_id: "!a".into(), caller: "Olga".into(), started_at: 0 };
    model.spares_screen = true;
    model.receive(Ok(State { call: Some(call), ..fire() }), now);

    let (view, sound) = model.decide(now);
    assert!(view.is_some_and(|view| view.heading == "Fire" && !view.covers_screen));
    assert_eq!(sound, Some(Sound::Siren));
}

#[test]
fn the_warning_about_a_late_request_says_what_was_sent() {
    let texts = for_locale("en");
    for (kind, heading) in
        [(RequestKind::Answer, texts.answer_waits), (RequestKind::CallForHelp, texts.help_waits)]
    {
        let (mut model, now) = model();
        model.receive(state(&[]), now);
        model.pending.push(Pending { key: "1".to_owned(), since: now, kind });

        assert_eq!(model.decide(now + REQUEST_PATIENCE + SECOND).0.unwrap().heading, heading);
    }
}
