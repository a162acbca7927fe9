//! When episodes begin and end.

use alphorn_model::alert::Language;

use super::*;

/// Plays one result for each 20 seconds: `.` is good, `f` a fault, `g` a gap and `?` a check that could not run. Returns
/// `<` where an episode begins, and `>` where it ends.
fn play(story: &str) -> String {
    let (mut tracker, start) = (Tracker::default(), Instant::now());
    let step = |(letter, round): (char, u32)| {
        let findings = match letter {
            '.' => vec![Finding::good("sms", "")],
            'f' => vec![Finding::fault("sms", "", "")],
            'g' => vec![Finding::warning("sms", "", "")],
            _ => Vec::new(),
        };
        let result = CheckResult {
            name: "sms".to_owned(),
            node: None,
            patience: CALM,
            is_conclusive: letter != '?',
            findings,
        };
        let before = tracker.episodes.len();
        tracker.observe(&[result], Texts::of(Language::En), (start + CALM * 2 * round, 0));
        tracker.episodes.retain(|_, episode| !episode.has_ended);
        ['>', '-', '<'][1 + tracker.episodes.len() - before]
    };
    story.chars().zip(0..).map(step).collect()
}

#[test]
fn a_lasting_change_is_announced_once() {
    for (why, story, expected) in [
        ("a fault and its end", "ffff...", "-<--->-"),
        ("short faults", ".f.f.f.", "-------"),
        ("a short recovery", "ff.ff..", "-<---->"),
        ("a service that flaps", "ff..ff..ff..", "-<->-<------"),
        ("no result is no recovery", "ff???..", "-<---->"),
        ("a gap that was never closed", "ggg.gg", "-----<"),
    ] {
        assert_eq!(play(story), expected, "{why}");
    }
}
