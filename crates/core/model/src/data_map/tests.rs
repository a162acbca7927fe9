//! Every kind of fact is declared, and no declaration shows a secret.

use std::collections::BTreeSet;

use serde_json::json;

use super::*;

/// Another test keeps this list complete.
const FEATURES: &str = include_str!("../../feature-levels.txt");

fn snake_case(name: &str) -> String {
    let letter = |(at, letter): (usize, char)| match letter.is_uppercase() && at > 0 {
        true => format!("_{}", letter.to_lowercase()),
        false => letter.to_lowercase().to_string(),
    };
    name.char_indices().map(letter).collect()
}

/// Returns the paths of all features in parts.
fn features() -> impl Iterator<Item = Vec<&'static str>> {
    let lines = FEATURES.lines().filter(|line| !line.starts_with('#'));
    lines.filter_map(|line| Some(line.split_once(' ')?.1.split('.').collect()))
}

/// Returns the kind of fact that a feature belongs to.
fn kind_of(feature: &[&str]) -> Option<String> {
    let (group, name) = (feature[0].strip_suffix("Fact")?, feature[1]);
    (!group.is_empty() && name.starts_with(char::is_uppercase))
        .then(|| format!("{}.{}", snake_case(group), snake_case(name)))
}

#[test]
fn every_kind_of_fact_declares_its_personal_data() {
    let kinds: BTreeSet<String> = features().filter_map(|feature| kind_of(&feature)).collect();
    let declared: BTreeSet<String> = DECLARATIONS.iter().map(|one| one.kind.to_owned()).collect();
    let differences: Vec<_> = kinds.symmetric_difference(&declared).collect();
    assert!(differences.is_empty(), "declare or remove these in data_map/declarations.rs: {differences:?}");
    assert_eq!(declared.len(), DECLARATIONS.len(), "a kind is declared twice");
    for feature in features().filter(|feature| feature[0] == "Fact") {
        let group = format!("{}.", snake_case(feature[1]));
        assert!(
            kinds.iter().any(|kind| kind.starts_with(&group)),
            "{group} needs an enum {}Fact",
            feature[1]
        );
    }
}

#[test]
fn declarations_name_fields_that_exist_and_show_no_secrets() {
    let names: BTreeSet<&str> = features().filter_map(|feature| feature.last().copied()).collect();
    for declaration in DECLARATIONS {
        let is_own = |feature: &Vec<&str>| kind_of(feature).is_some_and(|kind| kind == declaration.kind);
        let fields: Vec<_> =
            features().filter(is_own).filter_map(|feature| feature.get(2).copied()).collect();
        let paths = [declaration.people, declaration.shown, declaration.erased];
        for path in paths.into_iter().flat_map(str::split_whitespace) {
            let first = path.split('/').next().unwrap();
            let exists = if fields.is_empty() { names.contains(first) } else { fields.contains(&first) };
            assert!(exists || !first.starts_with(char::is_alphabetic), "{}: {path}", declaration.kind);
        }
        for word in ["hash", "token", "sealed", "share", "salt", "pushkey", "password", "secret"] {
            assert!(!declaration.shown.contains(word), "{} shows a secret", declaration.kind);
        }
        let is_filed = declaration.category.is_some_and(Category::is_in_person_files);
        assert!(is_filed || declaration.people.is_empty(), "{} must be in nobody's file", declaration.kind);
    }
}

#[test]
fn categories_are_listed_in_order() {
    assert!(Category::ALL.iter().enumerate().all(|(index, category)| *category as usize == index));
}

fn subjects(aggregate: &Aggregate, fact: &Value) -> Vec<(String, Category, bool)> {
    let fact: Fact = serde_json::from_str(&fact.to_string()).unwrap();
    subjects_of(aggregate, &fact).into_iter().map(|one| (one.user, one.category, one.is_erasable)).collect()
}

#[test]
fn facts_are_in_the_files_of_the_people_whom_they_concern() {
    let (anna, ben) = ("@anna:a.test", "@ben:a.test");
    let event = |kind: &str, key: Option<&str>| json!({ "room": { "event": { "event_id": "$e", "pdu": { "type": kind, "sender": anna, "state_key": key } } } });
    let acted = |action: &str| json!({ "administration": { "acted": { "action": action, "actor": { "via": "command_line" }, "target": ben } } });
    let cases = [
        (event("m.room.message", None), vec![(anna, Category::Messages, true)]),
        (
            event("m.room.member", Some(ben)),
            vec![(anna, Category::Rooms, true), (ben, Category::Rooms, true)],
        ),
        (event("m.call.member", Some("_@anna:a.test_PHONE")), vec![(anna, Category::Rooms, true)]),
        (event("m.room.name", Some("")), vec![(anna, Category::RoomSettings, false)]),
        (acted("people.lock"), vec![(ben, Category::Administration, false)]),
        (acted("holds.place"), vec![]),
        (json!({ "rota": { "duty_announced": [ben] } }), vec![(ben, Category::Alerts, false)]),
        (json!({ "account": { "password_changed": {} } }), vec![(anna, Category::Account, true)]),
        (json!({ "room": { "purge_began": {} } }), vec![]),
    ];
    for (fact, expected) in cases {
        let expected: Vec<_> = expected.into_iter().map(|(user, a, b)| (user.to_owned(), a, b)).collect();
        assert_eq!(subjects(&Aggregate::User(anna.to_owned()), &fact), expected, "{fact}");
    }
}

#[test]
fn an_erased_fact_can_be_read_and_is_erased_once() {
    let person = json!({ "source": "scim", "subject": "7", "name": "word", "status": "active", "fields": { "a": "word" } });
    for mut fact in [
        json!({ "provisioning": { "person_changed": { "person": person, "holds_lock": false } } }),
        json!({ "alert_setup": { "contact_changed": { "mobile": "word", "deputy": null } } }),
        json!({ "sign_in": { "factor_set": { "id": "1", "kind": "totp", "name": "word", "data": "word", "created_at": 1 } } }),
        json!({ "keys": { "backup_keys_stored": { "version": 1, "sessions": [["!r", "s", { "a": "word" }]] } } }),
    ] {
        let (declaration, fields) = Declaration::of_json(&mut fact).unwrap();
        assert!(declaration.erase(fields) && !declaration.erase(fields));
        assert!(!fact.to_string().contains("word"), "{fact}");
        serde_json::from_str::<Fact>(&fact.to_string()).unwrap();
    }
}
