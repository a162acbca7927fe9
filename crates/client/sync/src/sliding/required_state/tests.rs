//! Tests which state events patterns describe.

use super::{Lookup, RequiredState};

const ME: &str = "@me:x";

fn state(pairs: &[(&str, &str)]) -> RequiredState {
    RequiredState::new(
        pairs.iter().map(|(event_type, key)| ((*event_type).to_owned(), (*key).to_owned())),
        ME,
    )
}

fn lookups(state: &RequiredState) -> Vec<String> {
    let describe = |lookup| match lookup {
        Lookup::All { members: true } => "everything".to_owned(),
        Lookup::All { members: false } => "everything but members".to_owned(),
        Lookup::OfType(event_type) => format!("{event_type} *"),
        Lookup::Event(event_type, key) => format!("{event_type} {key}"),
    };
    state.lookups().into_iter().map(describe).collect()
}

#[test]
fn pairs_match_events_by_type_and_key() {
    let state = state(&[("m.room.name", ""), ("m.room.member", "$ME"), ("m.space.child", "*")]);
    assert!(state.matches("m.room.name", ""));
    assert!(!state.matches("m.room.name", "other"));
    assert!(state.matches("m.room.member", ME));
    assert!(!state.matches("m.room.member", "@you:x"));
    assert!(state.matches("m.space.child", "!any:x"));
    assert!(!state.matches("m.room.topic", ""));
    assert!(!state.is_lazy());
    assert_eq!(lookups(&state), ["m.room.member @me:x", "m.room.name ", "m.space.child *"]);
}

#[test]
fn all_state_includes_members_unless_they_are_lazy() {
    let all = state(&[("*", "*")]);
    assert!(all.matches("m.room.member", "@you:x"));
    assert_eq!(lookups(&all), ["everything"]);
    let lazy = state(&[("*", "*"), ("m.room.member", "$LAZY"), ("m.room.member", "$ME")]);
    assert!(lazy.is_lazy());
    assert!(lazy.matches("m.room.topic", ""));
    assert!(lazy.matches("m.room.member", ME));
    assert!(!lazy.matches("m.room.member", "@you:x"));
    assert_eq!(lookups(&lazy), ["m.room.member @me:x", "everything but members"]);
}

#[test]
fn a_key_can_match_all_types() {
    let mine = state(&[("*", "$ME"), ("m.room.member", "@you:x")]);
    assert!(mine.matches("org.example.thing", ME));
    assert!(mine.matches("m.room.member", ME));
    assert!(!mine.matches("m.room.member", "@third:x"));
    assert_eq!(lookups(&mine), ["m.room.member @me:x", "m.room.member @you:x", "everything but members"]);
}

#[test]
fn merged_sets_contain_both() {
    let mut merged = state(&[("m.room.name", ""), ("m.room.member", "$LAZY")]);
    merged.merge(&state(&[("m.room.topic", "")]));
    assert!(merged.is_lazy() && merged.matches("m.room.name", "") && merged.matches("m.room.topic", ""));
    merged.merge(&state(&[("m.room.member", "*")]));
    assert!(!merged.is_lazy() && merged.matches("m.room.member", "@you:x"));
    // The same applies to merging sets that contain all other state.
    let mut merged = state(&[("*", "*"), ("m.room.member", "$LAZY")]);
    merged.merge(&state(&[("*", "*")]));
    assert!(!merged.is_lazy() && merged.matches("m.room.member", "@you:x"));
}

#[test]
fn the_difference_contains_only_new_patterns() {
    let before = state(&[("m.room.name", ""), ("m.space.child", "*"), ("m.room.member", "$LAZY")]);
    assert_eq!(before.difference(&before), None);
    assert_eq!(state(&[("m.space.child", "!a:x"), ("m.room.name", "")]).difference(&before), None);
    let added = state(&[("m.room.name", ""), ("m.room.pinned_events", "")]).difference(&before);
    assert_eq!(added, Some(state(&[("m.room.pinned_events", "")])));
    let all = state(&[("*", "*"), ("m.room.member", "$LAZY")]);
    assert_eq!(before.difference(&all), None);
    assert_eq!(
        state(&[("m.room.member", "@you:x")]).difference(&all),
        Some(state(&[("m.room.member", "@you:x")]))
    );
}

#[test]
fn lazy_only_applies_to_members() {
    let state = state(&[("m.room.name", "$LAZY")]);
    assert!(!state.is_lazy() && lookups(&state).is_empty());
}
