//! What a person sees and hears.

use super::*;
use crate::{texts::for_locale, view::Screen};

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
