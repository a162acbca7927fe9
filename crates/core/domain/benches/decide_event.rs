//! Measures how long it takes to decide and apply events.

use std::hint::black_box;

use alphorn_domain::{Context, MemberDetails, MembershipChange, NewEvent, NewRoom, RoomState, Signer};
use alphorn_domain::{Decision, decide_creation, decide_event, decide_membership};
use alphorn_model::{Entropy, Fact, OwnedUserId, RawJson, RoomVersionId};
use criterion::{Criterion, criterion_group, criterion_main};

struct ZeroEntropy;

impl Entropy for ZeroEntropy {
    fn fill(&self, bytes: &mut [u8]) {
        bytes.fill(0);
    }
}

fn apply_facts(state: &mut RoomState, facts: Vec<Fact>) {
    for fact in facts {
        if let Fact::Room(fact) = fact {
            state.apply(&fact);
        }
    }
}

fn message() -> RawJson {
    let text =
        r#"{"body":"The hut has room for twelve tonight; bring your own sleeping bag.","msgtype":"m.text"}"#;
    RawJson::from_text(text.to_owned()).unwrap_or_default()
}

fn bench(c: &mut Criterion) {
    let Ok(server) = "alphorn.test".try_into() else { return };
    let Ok(signer) = Signer::from_seed(server, "one", &[7; 32]) else { return };
    let ctx = Context { signer: &signer, now_ms: 1_000, entropy: &ZeroEntropy };
    let Ok(alice) = OwnedUserId::try_from("@alice:alphorn.test") else { return };
    for version in [RoomVersionId::V10, RoomVersionId::V12] {
        let mut new = NewRoom::new(alice.clone(), version.clone());
        let users = (0..1_000).map(|n| (format!("@user{n}:alphorn.test"), 50.into())).collect();
        new.power_level_content_override.insert("users".to_owned(), serde_json::Value::Object(users));
        if version == RoomVersionId::V10 {
            new.power_level_content_override.remove("users");
        }
        let Ok((room_id, facts)) = decide_creation(new, &ctx) else { return };
        let mut state = RoomState::empty(room_id);
        apply_facts(&mut state, facts);
        c.bench_function(&format!("decide a message, version {version}"), |b| {
            b.iter(|| {
                let event = NewEvent::new(alice.clone(), "m.room.message", None, message());
                black_box(decide_event(&state, event, &ctx))
            });
        });
        let event = NewEvent::new(alice.clone(), "m.room.message", None, message());
        let Decision::Accept(facts, _) = decide_event(&state, event, &ctx) else { return };
        let Some(Fact::Room(fact)) = facts.into_iter().next() else { return };
        c.bench_function(&format!("apply a message, version {version}"), |b| {
            b.iter_batched_ref(
                || state.clone(),
                |state| state.apply(black_box(&fact)),
                criterion::BatchSize::SmallInput,
            );
        });
        c.bench_function(&format!("decide a profile change, version {version}"), |b| {
            b.iter(|| {
                let details = MemberDetails { displayname: Some("A".to_owned()), ..MemberDetails::default() };
                let change = MembershipChange::Join { user: alice.clone(), details, allowed_by_rooms: false };
                black_box(decide_membership(&state, change, &ctx))
            });
        });
    }
}

criterion_group!(benches, bench);
criterion_main!(benches);
