//! Properties of every history: replay and loading have the same result, decisions are deterministic, accepted events
//! are valid.

use std::collections::BTreeMap;
use std::sync::Arc;

use alphorn_domain::{
    Context, Decision, MemberDetails, MembershipChange, NewEvent, Pdu, RoomState, decide_event,
    decide_membership,
};
use alphorn_model::fact::RoomFact;
use alphorn_model::{Fact, OwnedUserId};
use proptest::collection::vec;
use proptest::prelude::{Strategy, any, prop_assert_eq, prop_oneof, proptest};
use proptest::test_runner::TestCaseError;
use ruma_state_res::{check_state_dependent_auth_rules, check_state_independent_auth_rules};
use serde_json::json;

use crate::room::{CountingEntropy, Room, VERSIONS, raw, user};

const USERS: [&str; 4] = ["alice", "bob", "carol", "dora"];

/// A random command. Users are given by their index.
#[derive(Debug, Clone)]
enum Command {
    Send { who: usize },
    Name { who: usize, name: u8 },
    Level { who: usize, target: usize, level: i64 },
    Rule { who: usize, rule: usize },
    Own { who: usize, change: u8 },
    Other { who: usize, target: usize, change: u8 },
}

fn commands() -> impl Strategy<Value = Vec<Command>> {
    let who = || 0..USERS.len();
    let command = prop_oneof![
        who().prop_map(|who| Command::Send { who }),
        (who(), 0..3_u8).prop_map(|(who, name)| Command::Name { who, name }),
        (who(), who(), -1..101_i64).prop_map(|(who, target, level)| Command::Level { who, target, level }),
        (who(), 0..4_usize).prop_map(|(who, rule)| Command::Rule { who, rule }),
        (who(), 0..4_u8).prop_map(|(who, change)| Command::Own { who, change }),
        (who(), who(), 0..4_u8).prop_map(|(who, target, change)| Command::Other { who, target, change }),
    ];
    vec(command, 1..40)
}

fn decide(state: &RoomState, command: &Command, ctx: &Context<'_>) -> Decision {
    let name = |index: &usize| user(USERS[*index]);
    let set = |who: &usize, event_type: &str, content| {
        decide_event(state, NewEvent::new(name(who), event_type, Some(String::new()), raw(content)), ctx)
    };
    let details = MemberDetails::default();
    match command {
        Command::Send { who } => {
            let event = NewEvent::new(name(who), "m.room.message", None, raw(json!({ "body": "x" })));
            decide_event(state, event, ctx)
        }
        Command::Name { who, name } => set(who, "m.room.name", json!({ "name": name.to_string() })),
        Command::Level { who, target, level } => {
            let current = state.state("m.room.power_levels", "").unwrap();
            let mut content: serde_json::Value = serde_json::from_str(current.content.get()).unwrap();
            content["users"][name(target).as_str()] = json!(level);
            set(who, "m.room.power_levels", content)
        }
        Command::Rule { who, rule } => {
            let rule = ["public", "invite", "knock", "restricted"][*rule];
            set(who, "m.room.join_rules", json!({ "join_rule": rule }))
        }
        Command::Own { who, change } => {
            let user = name(who);
            let change = match change {
                0 | 1 => MembershipChange::Join { user, details, allowed_by_rooms: *change == 1 },
                2 => MembershipChange::Leave { user, details },
                _ => MembershipChange::Knock { user, details },
            };
            decide_membership(state, change, ctx)
        }
        Command::Other { who, target, change } => {
            let (sender, target) = (name(who), name(target));
            let change = match change {
                0 => MembershipChange::Invite { sender, target, details },
                1 => MembershipChange::Kick { sender, target, details },
                2 => MembershipChange::Ban { sender, target, details },
                _ => MembershipChange::Unban { sender, target, details },
            };
            decide_membership(state, change, ctx)
        }
    }
}

/// Returns everything that distinguishes one state from another.
fn snapshot(state: &RoomState) -> impl PartialEq + std::fmt::Debug {
    let events: BTreeMap<_, _> = state
        .state_events()
        .map(|event| ((event.type_str().to_owned(), event.state_key.clone()), event.event_id.clone()))
        .collect();
    let members: Vec<_> = USERS
        .iter()
        .map(|who| state.member(&user(who)).event().map(|event| event.event_id.clone()))
        .collect();
    let extremities: Vec<_> =
        state.extremities().into_iter().map(|(id, depth)| (id.to_owned(), depth)).collect();
    (events, members, extremities, format!("{:?}", state.power_levels()), state.version().clone())
}

/// Loads the room as from a store.
fn load(state: &RoomState) -> RoomState {
    let events: Vec<Arc<Pdu>> = state.state_events().cloned().collect();
    let extremities = state.extremities().into_iter().map(|(id, depth)| (id.to_owned(), depth)).collect();
    RoomState::load(state.room_id().to_owned(), state.version().as_str(), events, extremities).unwrap()
}

fn provide_members(state: &mut RoomState, users: &[OwnedUserId], from: &RoomState) {
    for user in users {
        state.provide_member(user, from.member(user).event().cloned());
    }
}

fn facts(decision: &Decision) -> String {
    match decision {
        Decision::Accept(facts, event_id) => format!("{event_id} {}", serde_json::to_string(facts).unwrap()),
        other => format!("{other:?}"),
    }
}

/// Decides on a loaded state, and provides the memberships that the decision needs.
fn decide_loaded(whole: &RoomState, command: &Command, now_ms: u64, room: &Room) -> (Decision, usize) {
    let mut loaded = load(whole);
    for round in 0..3 {
        let entropy = CountingEntropy::from(now_ms);
        let ctx = Context { signer: &room.signer, now_ms, entropy: &entropy };
        match decide(&loaded, command, &ctx) {
            Decision::Missing(users) => provide_members(&mut loaded, &users, whole),
            decision => return (decision, round),
        }
    }
    panic!("{command:?} requests members repeatedly");
}

/// Checks an event against the previous state, like another server.
fn passes_rules(state: &RoomState, event: &Pdu, known: &BTreeMap<String, Pdu>) -> Result<(), String> {
    let rules = &state.rules().authorization;
    check_state_independent_auth_rules(rules, event, |id| known.get(id.as_str()))?;
    check_state_dependent_auth_rules(rules, event, |event_type, key| {
        state.state(&event_type.to_string(), key)
    })
}

fn run(version: usize, commands: &[Command], cut: usize) -> Result<(), TestCaseError> {
    let version = &VERSIONS[version];
    let mut room = Room::public(version);
    let mut known: BTreeMap<String, Pdu> =
        room.pdus().into_iter().map(|event| (event.event_id.to_string(), event)).collect();
    for (now_ms, command) in (2_000..).zip(commands) {
        let entropy = CountingEntropy::from(now_ms);
        let ctx = Context { signer: &room.signer, now_ms, entropy: &entropy };
        let decision = decide(&room.state, command, &ctx);
        let entropy = CountingEntropy::from(now_ms);
        let repeated = Context { signer: &room.signer, now_ms, entropy: &entropy };
        prop_assert_eq!(facts(&decision), facts(&decide(&room.state, command, &repeated)));
        // Versions 1 and 2 refer to events by hashes, which the loaded state does not have.
        let (loaded, _) = decide_loaded(&room.state, command, now_ms, &room);
        if version.rules().unwrap().event_format.require_event_id {
            prop_assert_eq!(std::mem::discriminant(&decision), std::mem::discriminant(&loaded));
        } else {
            prop_assert_eq!(facts(&decision), facts(&loaded));
        }
        let Decision::Accept(accepted, event_id) = decision else { continue };
        let [Fact::Room(RoomFact::Event(fact))] = &accepted[..] else { panic!("{accepted:?}") };
        let room_id = room.state.room_id().to_owned();
        let event = Pdu::parse(event_id.clone(), room_id, &fact.pdu, false).unwrap();
        prop_assert_eq!(passes_rules(&room.state, &event, &known), Ok(()));
        known.insert(event_id.to_string(), event);
        room.apply(accepted);
    }
    replay(&room, cut)
}

fn replay(room: &Room, cut: usize) -> Result<(), TestCaseError> {
    let mut replayed = RoomState::empty(room.state.room_id().to_owned());
    room.facts.iter().for_each(|fact| replayed.apply(fact));
    prop_assert_eq!(snapshot(&replayed), snapshot(&room.state));
    let cut = 2 + cut % (room.facts.len() - 1);
    let (head, tail) = room.facts.split_at(cut);
    let mut before = RoomState::empty(room.state.room_id().to_owned());
    head.iter().for_each(|fact| before.apply(fact));
    let mut loaded = load(&before);
    tail.iter().for_each(|fact| loaded.apply(fact));
    provide_members(&mut loaded, &USERS.map(user), &before);
    prop_assert_eq!(snapshot(&loaded), snapshot(&room.state));
    Ok(())
}

proptest! {
    #[test]
    fn every_history_has_the_properties(version in 0..VERSIONS.len(), commands in commands(), cut in any::<usize>()) {
        run(version, &commands, cut)?;
    }
}
