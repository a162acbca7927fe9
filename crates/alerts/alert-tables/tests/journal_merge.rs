//! Three parts of a cluster decide about one alert without hearing each other. In whatever order, and however often, their
//! emergency journals reach the log, the result is that of a simple model, and the overlay predicts it.

#![expect(clippy::unwrap_used, reason = "a failed helper function fails the test")]

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use alphorn_alert_tables::{AlertOverlay, AlertTables, prelude::*};
use alphorn_model::{
    Aggregate, AppendOutcome, Record, RecordId, RecordSink as _,
    alert::{Channel, Ending, Notice},
    fact::EntryHeader,
    journal::JournalEntry,
    record::RECORD_VERSION,
};
use alphorn_store::{Reader, Store, StoreError, register_table_sets};
use proptest::{collection::vec, prelude::*, sample::Index};
use serde_json::{Value, json};

const PEOPLE: u8 = 5;
const ACTIONS_MAX: usize = 8;
const RAISED_AT: u64 = 1_000;

#[derive(Debug, Clone)]
enum Action {
    Step(u8),
    Answer(Index, u8),
    Send(Index),
    Close { withdraws: bool },
}

fn action() -> impl Strategy<Value = Action> {
    prop_oneof![
        2 => (0..PEOPLE).prop_map(Action::Step),
        4 => (any::<Index>(), 1..=2_u8).prop_map(|(who, choice)| Action::Answer(who, choice)),
        3 => any::<Index>().prop_map(Action::Send),
        1 => any::<bool>().prop_map(|withdraws| Action::Close { withdraws }),
    ]
}

#[derive(Debug, Default, Clone, PartialEq)]
struct State {
    /// The time and number of each recipient's answer.
    answers: BTreeMap<u8, (u64, u8)>,
    /// The number of steps. It does not matter after the end.
    steps: usize,
    /// `None` while the alert is open.
    is_withdrawn: Option<bool>,
    /// Who has to receive the withdrawal by SMS.
    corrected: BTreeSet<u8>,
    used_budget: u32,
}

fn entry(id: String, time: u64, steps_taken: usize, facts: Value) -> JournalEntry {
    let alert = facts[0].get("alert").map(|_| "a".to_owned());
    let header = EntryHeader { id, node: 1, time, alert, steps_taken };
    JournalEntry { header, facts: serde_json::from_str(&facts.to_string()).unwrap() }
}

fn step(person: u8) -> Value {
    json!({ "alert": { "step_taken": { "added": [{ "user": person.to_string() }] } } })
}

/// The entries of one part, which the model takes into account. Each part raises the alert, as for a repeated request.
fn journal(part: usize, actions: &[(Action, u64)], model: &mut State) -> Vec<JournalEntry> {
    let steps = vec![json!({ "sms": true, "wait_seconds": 1 }); ACTIONS_MAX + 1];
    let plan = json!({
        "severity": "critical", "title": "Fire", "answers": ["Yes", "No"], "needed": 99, "steps": steps, "lifetime_seconds": 60,
    });
    let raised = json!({ "alert": { "raised": { "sender": "s", "plan": plan, "drill": false } } });
    let mut entries = vec![entry(part.to_string(), RAISED_AT, 0, json!([raised, step(0)]))];
    let (mut time, mut added) = (RAISED_AT, vec![0]);
    for (action, pause) in actions {
        time += pause;
        let steps_taken = added.len();
        let facts = match action {
            Action::Step(person) => {
                added.push(*person);
                json!([step(*person)])
            }
            Action::Answer(who, choice) => {
                let latest = model.answers.entry(*who.get(&added)).or_default();
                *latest = (time, *choice).max(*latest);
                let (user, answer) =
                    (who.get(&added).to_string(), json!({ "choice": choice, "way": "app", "at": time }));
                json!([{ "alert_progress": { "answered": { "alert": "a", "user": user, "answer": answer } } }])
            }
            Action::Send(who) => {
                model.corrected.insert(*who.get(&added));
                model.used_budget += 1;
                let user = who.get(&added).to_string();
                let key =
                    json!({ "alert": "a", "user": user, "channel": "sms", "notice": "alert", "cause": 0 });
                let usage = json!({ "channel": "sms", "provider": "p", "sent": 1, "failed": 0 });
                json!([{ "alert_progress": { "attempt_started": key } }, { "alert_progress": { "provider_used": usage } }])
            }
            Action::Close { withdraws } => {
                model.is_withdrawn = model.is_withdrawn.max(Some(*withdraws));
                let ending = if *withdraws { "withdrawn" } else { "ended" };
                json!([{ "alert": { "closed": { "ending": ending, "at": time, "note": "" } } }])
            }
        };
        entries.push(entry(format!("{part} {time}"), time, steps_taken, facts));
    }
    model.steps = model.steps.max(added.len());
    for person in added {
        model.answers.entry(person).or_default();
    }
    entries
}

fn observe(reader: &Reader<'_>) -> Result<State, StoreError> {
    let alert = reader.alert("a")?.unwrap();
    let mut answers = BTreeMap::new();
    for person in 0..PEOPLE {
        let recipient = reader.recipient("a", &person.to_string())?;
        answers.extend(recipient.map(|found| (person, (found.last_answer_at.unwrap_or(0), found.choice()))));
    }
    assert_eq!((alert.raised_at, alert.recipients as usize), (RAISED_AT, answers.len()));
    assert_eq!(alert.accepted as usize, answers.values().filter(|(_, choice)| *choice == 1).count());
    let due = reader.due_deliveries(Channel::Sms, 0, 100, 100)?.into_iter().map(|delivery| delivery.key);
    Ok(State {
        answers,
        steps: if alert.closure.is_none() { alert.steps_at.len() } else { 0 },
        is_withdrawn: alert.closure.map(|closure| closure.ending == Ending::Withdrawn),
        corrected: due
            .filter(|key| key.notice == Notice::Closure)
            .map(|key| key.user.parse().unwrap())
            .collect(),
        used_budget: reader.used_alert_budget(Channel::Sms, 0)?,
    })
}

/// The record that transfers an entry, or the original one, which can arrive late.
fn record(entry: &JournalEntry, is_original: bool) -> Record {
    let (aggregate, facts) = match is_original {
        true => (
            entry.header.alert.clone().map_or(Aggregate::AlertProgress, Aggregate::Alert),
            entry.facts.clone(),
        ),
        false => (Aggregate::Journal, entry.log_facts().collect()),
    };
    Record {
        v: RECORD_VERSION,
        id: RecordId(entry.header.id.clone()),
        aggregate,
        prev: None,
        node: 2,
        time: 9_000,
        facts,
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, max_shrink_iters: 200, ..ProptestConfig::default() })]

    #[test]
    fn journals_merge_to_the_same_alert_in_any_order(
        parts in vec(vec((action(), 1..5_u64), 0..=ACTIONS_MAX), 3),
        turns in vec((any::<Index>(), any::<Index>(), any::<bool>()), 3 * (ACTIONS_MAX + 1)),
        overlay_at in any::<Index>(),
    ) {
        let mut model = State::default();
        let mut journals: Vec<_> = (0..).zip(&parts).map(|(part, actions)| journal(part, actions, &mut model)).collect();
        model.steps *= usize::from(model.is_withdrawn.is_none());
        model.corrected.retain(|_| model.is_withdrawn == Some(true));
        let (all, folder) = (journals.concat(), tempfile::tempdir().unwrap());
        register_table_sets(&[&AlertTables]);
        let (store, mut writer) = Store::open(&folder.path().join("db"), false, Arc::new(())).unwrap();
        writer.mark_caught_up().unwrap();
        let mut transferred = Vec::new();
        for (part, again, is_original) in turns.into_iter().take(all.len()) {
            if transferred.len() == overlay_at.index(all.len()) {
                let overlay = AlertOverlay::open(&store, &all).unwrap();
                prop_assert_eq!(&overlay.read_at(0, Duration::MAX, observe).unwrap(), &model);
            }
            journals.retain(|journal| !journal.is_empty());
            transferred.push(part.get_mut(&mut journals).remove(0));
            let records = vec![record(transferred.last().unwrap(), false), record(again.get(&transferred), is_original)];
            let outcomes = writer.append_batch(records.into_iter().map(Arc::new).collect()).unwrap();
            prop_assert!(outcomes.iter().all(|outcome| matches!(outcome, AppendOutcome::Committed(_))));
        }
        prop_assert_eq!(&store.read(observe).unwrap(), &model);
        writer.rebuild(|_, _| {}).unwrap();
        prop_assert_eq!(&store.read(observe).unwrap(), &model);
    }
}
