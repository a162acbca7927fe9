//! Tests of the stages and verdicts of a drill.

use alphorn_model::alert::Language;

use super::*;
use crate::{
    plan::{Plan, PlanChange},
    texts::result_sentence,
};

/// Sunday, 7 March 2027, 02:10 UTC.
const NOW: TimestampMs = 1_804_385_400_000;

fn report(pause_ms: u64, lost: Option<u64>) -> Report {
    let totals = lost.map(|lost| Totals { acknowledged: 100, lost });
    Report { drill: NOW, room: "!a".to_owned(), pause_ms, totals }
}

fn at(stage: Stage) -> Drill {
    let mut drill = Drill::new(Kind::KillLeader, NOW, 14_200, NOW);
    if matches!(stage, Stage::Ready | Stage::Running | Stage::Judging) {
        drill.enter(Stage::AwaitingJudge, NOW);
        assert_eq!(drill.hear("watcher", Some(&report(200, None)), NOW), Task::Write);
        drill.start = (stage != Stage::Ready).then(|| (NOW, "run".to_owned()));
    }
    drill.enter(stage, NOW);
    drill
}

fn sentence(drill: &Drill, language: Language) -> String {
    assert_eq!(drill.stage, Stage::Finished);
    let change = PlanChange { zone: Some("Europe/Zurich".to_owned()), ..PlanChange::default() };
    result_sentence(&drill.result(), &Plan::default().with(&change).unwrap(), language)
}

#[test]
fn only_a_short_pause_without_loss_passes() {
    for (pause_ms, lost, outcome) in
        [(14_200, 0, Outcome::Passed), (14_201, 0, Outcome::Failed), (300, 1, Outcome::Failed)]
    {
        let mut drill = at(Stage::Judging);
        assert_eq!(drill.hear("watcher", Some(&report(pause_ms, Some(lost))), NOW), Task::Rest);
        assert_eq!(drill.result().outcome, outcome);
    }
    let mut drill = at(Stage::Judging);
    drill.hear("watcher", Some(&report(5_551, Some(0))), NOW);
    let english = "Sunday 03:10: the leading machine was killed. 5.6 s without sending. Nothing lost.";
    assert_eq!(sentence(&drill, Language::En), english);
    assert!(sentence(&drill, Language::De).contains("5,6 s"));
}

#[test]
fn without_the_judge_that_saw_the_fault_the_outcome_is_unknown() {
    let mut drill = at(Stage::Judging);
    let good = report(300, Some(0));
    assert_eq!(drill.hear("other", Some(&good), NOW), Task::Rest);
    assert_eq!(
        drill.hear("watcher", Some(&Report { room: "!b".to_owned(), ..good.clone() }), NOW),
        Task::Rest
    );
    assert_eq!(drill.hear("watcher", Some(&Report { drill: 1, ..good.clone() }), NOW), Task::Rest);
    assert_eq!(drill.hear("watcher", None, NOW), Task::Rest);
    drill.expire(NOW + RESULT_TIMEOUT_MS);
    assert_eq!(drill, at(Stage::Judging));
    drill.expire(NOW + RESULT_TIMEOUT_MS + 1);
    drill.hear("watcher", Some(&good), NOW);
    assert_eq!(drill.result().outcome, Outcome::Unknown);
    assert!(sentence(&drill, Language::En).ends_with("so the outcome is unknown."));

    let mut drill = at(Stage::Running);
    assert_eq!(drill.hear("watcher", Some(&good), NOW), Task::Write, "totals before the end do not count");
    assert_eq!(drill, at(Stage::Running));
}

#[test]
fn twice_the_usual_pause_ends_the_drill_even_if_the_judge_then_fails() {
    let mut drill = at(Stage::Running);
    assert_eq!(drill.hear("watcher", Some(&report(14_201, None)), NOW), Task::Finish);
    drill.expire(NOW + RESULT_TIMEOUT_MS + 1);
    assert_eq!((drill.result().outcome, drill.result().lost), (Outcome::Failed, None));
    assert!(!sentence(&drill, Language::En).contains("Nothing lost"));
}

#[test]
fn a_machine_that_does_not_return_fails_the_drill() {
    let mut drill = at(Stage::Running);
    drill.expire(NOW + RETURN_TIMEOUT_MS + 1);
    drill.hear("watcher", Some(&report(300, Some(0))), NOW);
    assert_eq!(drill.result().outcome, Outcome::Failed);
}

#[test]
fn a_drill_that_is_late_or_unobserved_does_not_start() {
    let skipped_for = |drill: &Drill| (drill.result().outcome, drill.unmet[0].condition);
    for (stage, timeout_ms, condition) in [
        (Stage::Announced, DELAY_MS_MAX, Condition::DutyOfficer),
        (Stage::AwaitingJudge, JUDGE_TIMEOUT_MS, Condition::Judge),
        (Stage::Ready, START_TIMEOUT_MS, Condition::Nodes),
    ] {
        let mut drill = at(stage);
        drill.expire(NOW + timeout_ms + 1);
        assert_eq!(skipped_for(&drill), (Outcome::Skipped, condition));
    }
    let mut drill = at(Stage::Ready);
    assert_eq!(drill.hear("watcher", Some(&report(14_201, None)), NOW), Task::Rest);
    assert_eq!(skipped_for(&drill), (Outcome::Skipped, Condition::Judge));
}

#[test]
fn a_stopped_drill_never_passes_and_hides_no_failure() {
    let mut drill = at(Stage::Ready);
    assert!(drill.stop(NOW) && !drill.stop(NOW));
    assert_eq!(drill.result().outcome, Outcome::Cancelled);
    for (lost, outcome) in [(0, Outcome::Stopped), (1, Outcome::Failed)] {
        let mut drill = at(Stage::Running);
        assert!(drill.stop(NOW));
        drill.hear("watcher", Some(&report(300, Some(lost))), NOW);
        assert_eq!(drill.result().outcome, outcome);
    }
}

#[test]
fn a_change_of_site_passes_only_if_the_standby_site_has_become_active() {
    let to = "seeburg".to_owned();
    let change = SiteChange { from: String::new(), to, is_return: true, has_happened: false };
    let running = Drill { kind: Kind::ChangeSite, site_change: Some(change), ..at(Stage::Running) };
    let mut drill = running.clone();
    drill.notice_active_site("", NOW);
    drill.expire(NOW + PROMOTION_TIMEOUT_MS + 1);
    assert_eq!((drill.result().outcome, drill.unmet[0].condition), (Outcome::Skipped, Condition::Operator));

    let mut drill = running.clone();
    assert!(drill.stop(NOW));
    drill.hear("watcher", Some(&report(300, Some(0))), NOW);
    assert_eq!(drill.result().outcome, Outcome::Cancelled);

    for (pause_ms, outcome) in [(900, Outcome::Passed), (14_201, Outcome::Failed)] {
        let mut drill = running.clone();
        drill.hear("watcher", Some(&report(pause_ms, None)), NOW);
        drill.notice_active_site("seeburg", NOW);
        drill.hear("watcher", Some(&report(pause_ms, Some(0))), NOW);
        assert_eq!(drill.result().outcome, outcome);
        assert_eq!(sentence(&drill, Language::En).contains("Both directions"), outcome == Outcome::Passed);
    }
}
