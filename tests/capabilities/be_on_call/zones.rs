//! Rotas around clock changes, compared with a second implementation in Python.

use std::process::Command;

use alphorn_alerts::final_shifts;
use alphorn_model::Refusal;
use alphorn_model::rota::{Override, Period, Rota};

#[test]
fn ten_thousand_random_rotas_agree_with_a_second_implementation() {
    let seed = rand::random::<u32>().to_string();
    let output = Command::new("python3").args(["-c", include_str!("zones.py"), &seed, "10000"]).output();
    let output = output.expect("python3 is missing: run ./test");
    let cases = String::from_utf8(output.stdout).unwrap();
    assert_eq!(cases.lines().count(), 10_000, "{}", String::from_utf8_lossy(&output.stderr));
    for case in cases.lines() {
        let (rota, overrides, at, expected): (Rota, Vec<Override>, u64, Vec<String>) =
            serde_json::from_str(case).unwrap();
        for within in [Period::at(at), Period { start: at - 200_000_000, end: at + 200_000_000 }] {
            let mut covered = within.start;
            for shift in final_shifts::<Refusal>(&rota, Vec::new(), &overrides, within, |_| Ok(true)).unwrap()
            {
                assert!(shift.period.start == covered && !shift.people.is_empty(), "a gap in {case}");
                assert!(!shift.period.contains(at) || shift.people == expected, "{shift:?} in {case}");
                covered = shift.period.end;
            }
            assert_eq!(covered, within.end, "{case}");
        }
    }
}
