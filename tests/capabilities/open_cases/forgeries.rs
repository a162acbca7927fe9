//! Bundles that a dishonest server has changed, and exports that their holder has changed.

use std::fs;
use std::time::Duration;

use alphorn_cases::{Trust, Views};
use alphorn_tests::archive::all_bytes;
use serde_json::{Value, json};

use super::bank::{Bank, approval, result};
use super::opening::{OUTSIDE, Records, contains};
use crate::approve_requests::bank::{Person, new_key, payload, unsigned, with};

const PROOFS: &str = "proofs.jsonl";
const EVENTS: &str = "events.jsonl";

/// The name of a forgery, and the new content of some files.
type Forgery = (String, Vec<(String, Vec<u8>)>);

fn is(line: &Value, kind: &str) -> bool {
    line.get(kind).is_some()
}

/// Returns the bundle of another case, with both rooms and a longer period.
pub(super) async fn wide_bundle(bank: &Bank, records: &Records) -> Vec<Value> {
    let (from_ms, until_ms) = records.period;
    // As after a restore, only the journal has the keys for the next bundle.
    let store = rusqlite::Connection::open(bank.server.data_dir().join("alphorn.db")).unwrap();
    store.busy_timeout(Duration::from_secs(60)).unwrap();
    assert_eq!(store.execute("DELETE FROM backup_sessions", []).unwrap(), 3);
    let period = (from_ms - 3_600_000, until_ms + 3_600_000);
    bank.bundle("wide", &[&records.room, &records.other_room], period).await
}

pub(super) fn check_bundles(bank: &Bank, records: &Records, bundle: &[Value], wide: &[Value]) {
    let until_ms = records.period.1;
    let second_room = wide.iter().rposition(|line| is(line, "chain")).unwrap();
    let last = bundle.len() - 1;
    let with_case =
        |pointer: &str, value: Value| [&[with(&bundle[0], pointer, value)], &bundle[1..]].concat();
    let without = |index: usize| [&bundle[..index], &bundle[index + 1..]].concat();
    let (case, message) =
        (&bundle[0]["case"], bundle.iter().position(|line| line.to_string().contains("m.room.redaction")));
    let longer = unsigned(&with(&payload(&case["request"]), "/until_ms", until_ms + 3_600_000));
    let impostor = Person { master: new_key(), ..bank.people[2].clone() };
    let data = bundle.iter().position(|line| is(line, "sealed_data")).unwrap();
    for (reason, forged) in [
        ("outside the period", [&bundle[..1], &wide[1..]].concat()),
        ("not the next one", [&bundle[..last], &wide[second_room..]].concat()),
        ("signature is not valid", with_case("/case/request/payload", longer["payload"].clone())),
        ("two approvals", with_case("/case/decisions", json!([case["decisions"][0]]))),
        ("approve twice", with_case("/case/decisions/1", case["decisions"][0].clone())),
        ("another request", with_case("/case/decisions", wide[0]["case"]["decisions"].clone())),
        ("does not belong", with_case("/case/decisions/1", approval(&impostor, &case["request"]))),
        ("line", without(message.unwrap())),
        ("incomplete", without(last)),
        ("cannot open the case", without(data)),
    ] {
        let output = bank.open_case(&forged, "forged.case", &[1, 2, 3]);
        let is_refused = !output.status.success() && !bank.file("forged.case").exists();
        assert!(
            is_refused && contains(&output.stderr, reason),
            "{reason}: {}",
            String::from_utf8_lossy(&output.stderr)
        );
    }

    // Additional keys do no harm.
    let keys: Vec<Value> = wide.iter().filter(|line| is(line, "key")).cloned().collect();
    let with_keys = |line: &Value| {
        if is(line, "head") { [std::slice::from_ref(line), &keys].concat() } else { vec![line.clone()] }
    };
    let generous: Vec<Value> = bundle.iter().flat_map(with_keys).collect();
    assert_eq!(result(&bank.open_case(&generous, "generous.case", &[2, 3, 4]))["contents"]["decrypted"], 5);
    result(&bank.open_case(wide, "wide.case", &[2, 3, 4]));
    let (generous, wide) = (all_bytes(&bank.file("generous.case")), all_bytes(&bank.file("wide.case")));
    for word in &OUTSIDE[..3] {
        assert!(!contains(&generous, word) && contains(&wide, word), "{word}");
    }
}

/// The lines of an export. A forger changes both files, so that they still agree.
struct Export {
    proofs: Vec<String>,
    events: Vec<String>,
}

impl Export {
    /// Returns the index of the event that a line of the proofs has.
    fn event_of(&self, line: usize) -> Option<usize> {
        let line: Value = serde_json::from_str(&self.proofs[line]).unwrap();
        let entry: Value = serde_json::from_str(line["entry"]["proven"]["entry"].as_str()?).unwrap();
        self.events
            .iter()
            .position(|event| event.contains(&format!("\"number\":{},\"event_id\"", entry["number"])))
    }

    fn forge(&self, name: String, change: impl FnOnce(&mut Self)) -> Forgery {
        let mut forged = Self { proofs: self.proofs.clone(), events: self.events.clone() };
        change(&mut forged);
        (
            name,
            vec![
                (PROOFS.to_owned(), forged.proofs.concat().into()),
                (EVENTS.to_owned(), forged.events.concat().into()),
            ],
        )
    }

    fn without(&self, line: usize) -> Forgery {
        self.forge(format!("without line {line}"), |forged| {
            forged.proofs.remove(line);
            if let Some(event) = self.event_of(line) {
                forged.events.remove(event);
            }
        })
    }

    fn swapped(&self, line: usize) -> Forgery {
        self.forge(format!("line {line} after the next one"), |forged| {
            forged.proofs.swap(line, line + 1);
            if let (Some(one), Some(other)) = (self.event_of(line), self.event_of(line + 1)) {
                forged.events.swap(one, other);
            }
        })
    }

    fn flipped(&self, line: usize) -> Forgery {
        let (at, bit) = (rand::random_range(0..self.proofs[line].len()), 1 << rand::random_range(0..8));
        let mut proofs = self.proofs.concat().into_bytes();
        proofs[self.proofs[..line].concat().len() + at] ^= bit;
        (format!("bit {bit} of byte {at} in {}", self.proofs[line]), vec![(PROOFS.to_owned(), proofs)])
    }

    fn replaced(&self, old: &str, new: &str) -> Forgery {
        self.forge(format!("{new} for {old}"), |forged| {
            for line in forged.proofs.iter_mut().chain(&mut forged.events) {
                *line = line.replace(old, new);
            }
        })
    }

    /// Changes a text, and adds a Python module that ends the script.
    fn with_module(&self) -> Forgery {
        let (_, mut files) = self.replaced("Buy 400", "Buy 100");
        files.push(("hmac.py".to_owned(), b"raise SystemExit".to_vec()));
        ("a module next to the script".to_owned(), files)
    }

    /// Hides that a message is not readable.
    fn with_unnamed_problem(&self) -> Forgery {
        self.replaced(r#""problem":"no_key""#, r#""problem":null"#)
    }

    /// Ends the room before its last event.
    fn shortened(&self) -> Forgery {
        let last = (0..self.proofs.len()).rfind(|line| self.event_of(*line).is_some()).unwrap();
        self.forge("without the end of the room".to_owned(), |forged| {
            forged.events.pop();
            let rest = forged.proofs.split_off(last);
            forged.proofs.pop_if(|line| line.starts_with("{\"head\""));
            forged.proofs.extend(
                rest.into_iter().filter(|line| line.starts_with("{\"file\"") || line.starts_with("{\"end\"")),
            );
        })
    }
}

/// Changes files of the export while `check` runs.
fn with_forgery(bank: &Bank, (_, files): &Forgery, check: impl FnOnce()) {
    let path = |name: &str| bank.file("export").join(name);
    let originals: Vec<_> = files.iter().map(|(name, _)| fs::read(path(name)).ok()).collect();
    for (name, content) in files {
        fs::write(path(name), content).unwrap();
    }
    check();
    for ((name, _), original) in files.iter().zip(originals) {
        original
            .map_or_else(|| fs::remove_file(path(name)), |content| fs::write(path(name), content))
            .unwrap();
    }
}

/// The script is slow, so it gets a forgery for each line only with `ALPHORN_EVERY_RECORD=1`.
pub(super) fn check_exports(bank: &Bank) {
    let folder = bank.file("export");
    let lines = |name| {
        fs::read_to_string(folder.join(name)).unwrap().split_inclusive('\n').map(str::to_owned).collect()
    };
    let export = Export { proofs: lines(PROOFS), events: lines(EVENTS) };
    let trust = Trust::parse(&fs::read(bank.file("trust.json")).unwrap()).unwrap();
    let is_valid = |views| alphorn_cases::verify(&folder, &trust, views).is_ok();
    let flipped_files = |subfolder: &'static str| {
        fs::read_dir(folder.join(subfolder)).unwrap().map(move |file| -> Forgery {
            let file = file.unwrap();
            let (name, mut content) =
                (format!("{subfolder}/{}", file.file_name().display()), fs::read(file.path()).unwrap());
            content[5] ^= 1;
            (name.clone(), vec![(name, content)])
        })
    };
    let added = |name: &str| -> Forgery { (name.to_owned(), vec![(name.to_owned(), b"planted".to_vec())]) };

    let count = export.proofs.len();
    let events: Vec<usize> = (0..count).filter(|line| export.event_of(*line).is_some()).collect();
    let mut samples = vec![
        export.without(events[0]),
        export.swapped(events[1]),
        export.shortened(),
        added("files/new.txt"),
    ];
    samples.extend([export.replaced("Buy 400", "Buy 100"), export.replaced("minutes.txt", "nothing.txt")]);
    samples.extend(flipped_files("files").chain([export.with_module(), export.with_unnamed_problem()]));
    // An export can have several entries from before the period, of which it needs only the last.
    let needed = (0..count).filter(|line| !export.proofs[*line].contains("\"content\":null"));
    let each_line: Vec<_> = needed
        .map(|line| export.without(line))
        .chain((0..count - 1).map(|line| export.swapped(line)))
        .collect();
    let flips: Vec<_> = (0..count).map(|line| export.flipped(line)).collect();
    for forgery in samples.iter().chain(&each_line).chain(&flips) {
        with_forgery(bank, forgery, || assert!(!is_valid(Views::Ignore), "Alphorn accepts {}", forgery.0));
    }
    let every_record = std::env::var_os("ALPHORN_EVERY_RECORD").is_some();
    for forgery in samples.iter().chain(each_line.iter().chain(&flips).filter(|_| every_record)) {
        with_forgery(bank, forgery, || {
            assert!(
                contains(&bank.verify_with_python().stderr, "not valid"),
                "the script accepts {}",
                forgery.0
            );
        });
    }
    for forgery in flipped_files("html").chain(flipped_files("eml")).chain(flipped_files("pdf")).chain([
        added("html/new.html"),
        added("pdf/new.pdf"),
        added("problems.jsonl"),
    ]) {
        with_forgery(bank, &forgery, || {
            assert!(is_valid(Views::Ignore) && !is_valid(Views::Compare), "{}", forgery.0);
        });
    }
    assert!(is_valid(Views::Compare));
}
