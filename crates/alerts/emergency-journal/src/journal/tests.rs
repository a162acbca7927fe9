//! The share of the journal that is reserved for critical alerts.

use serde_json::{Value, json};

use super::*;

struct Plain;

impl Seal for Plain {
    fn seal(&self, text: &str) -> Option<String> {
        Some(text.to_owned())
    }

    fn unseal(&self, line: &str) -> Option<String> {
        Some(line.to_owned())
    }
}

fn entry(id: &str, alert: Option<&str>, fact: &Value) -> JournalEntry {
    let header =
        EntryHeader { id: id.to_owned(), node: 1, time: 1, alert: alert.map(str::to_owned), steps_taken: 0 };
    JournalEntry { header, facts: vec![serde_json::from_str(&fact.to_string()).unwrap()] }
}

fn raised(id: &str, severity: &str, drill: bool) -> JournalEntry {
    let steps = json!([{ "wait_seconds": 1 }]);
    let plan = json!({ "severity": severity, "title": "Fire", "answers": ["Yes"], "steps": steps, "lifetime_seconds": 60 });
    entry(id, Some(id), &json!({ "alert": { "raised": { "sender": "s", "plan": plan, "drill": drill } } }))
}

#[test]
fn the_reserve_is_for_critical_alerts_and_for_what_was_accepted_before() {
    let folder = tempfile::tempdir().unwrap();
    alphorn_store::register_table_sets(&[&alphorn_alert_tables::AlertTables]);
    let (store, _writer) = Store::open(&folder.path().join("db"), false, Arc::new(())).unwrap();
    let journal =
        Journal::open(folder.path().join("journal"), Box::new(Plain), store, &Notifier::default()).unwrap();
    journal.entries.lock().bytes = ORDINARY_BYTES_MAX - 1;
    journal.add_own(raised("last", "urgent", false)).unwrap();
    for (severity, drill) in [("information", false), ("urgent", false), ("critical", true)] {
        assert!(matches!(journal.add_own(raised("refused", severity, drill)), Err(ReadError::Refused(_))));
    }

    let answered = json!({ "alert": "last", "user": "u", "answer": { "choice": 1, "way": "app", "at": 2 } });
    let closed = json!({ "ending": "withdrawn", "at": 3, "note": "" });
    journal.add_own(entry("answer", None, &json!({ "alert_progress": { "answered": answered } }))).unwrap();
    journal.add_own(entry("withdrawal", Some("last"), &json!({ "alert": { "closed": closed } }))).unwrap();
    journal.add_own(raised("critical", "critical", false)).unwrap();
    journal.add(vec![raised("of another node", "urgent", false)]).unwrap();
    assert_eq!(journal.len(), 5);

    journal.entries.lock().bytes = BYTES_MAX;
    assert!(matches!(journal.add_own(raised("refused", "critical", false)), Err(ReadError::Refused(_))));
}
