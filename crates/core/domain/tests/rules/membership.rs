//! Joining, inviting, leaving, kicking, banning.

use alphorn_domain::{
    Decision, MemberDetails, MembershipChange, NewRoom, decide_membership, needs_authorising_user,
};
use alphorn_model::{ErrorCode, OwnedEventId, Refusal, RoomVersionId};
use serde_json::json;

use crate::room::{Room, VERSIONS, assert_forbidden, assert_refused, user};

fn private(version: &RoomVersionId) -> Room {
    Room::create(NewRoom::new(user("alice"), version.clone()))
}

#[test]
fn invites_can_be_accepted_rejected_or_revoked() {
    for version in &VERSIONS {
        let mut room = private(version);
        assert_forbidden(room.join("bob"));
        assert_forbidden(room.leave("bob"));
        room.invite("alice", "bob").unwrap();
        room.invite("alice", "carol").unwrap();
        room.invite("alice", "dora").unwrap();
        room.join("bob").unwrap();
        room.leave("carol").unwrap();
        room.kick("alice", "dora").unwrap();
        for who in ["carol", "dora"] {
            assert_eq!(room.membership(who).as_deref(), Some("leave"));
            assert_forbidden(room.join(who));
        }
        assert_forbidden(room.invite("alice", "bob"));
        assert_forbidden(room.invite("eve", "dora"));
        room.ban("alice", "bob").unwrap();
        assert_forbidden(room.invite("alice", "bob"));
        assert_forbidden(room.leave("bob"));
        assert_forbidden(room.kick("alice", "bob"));
    }
}

#[test]
fn repeated_changes_create_no_event() {
    let mut room = private(&RoomVersionId::V12);
    let invited = room.invite("alice", "bob").unwrap();
    assert_eq!(room.invite("alice", "bob").unwrap(), invited);
    let joined = room.join("bob").unwrap();
    assert_eq!(room.join("bob").unwrap(), joined);
    let left = room.leave("bob").unwrap();
    assert_eq!(room.leave("bob").unwrap(), left);
    let banned = room.ban("alice", "bob").unwrap();
    assert_eq!(room.ban("alice", "bob").unwrap(), banned);
}

#[test]
fn members_can_change_their_profile() {
    let mut room = private(&RoomVersionId::V12);
    let details = MemberDetails { displayname: Some("A".to_owned()), ..MemberDetails::default() };
    room.change(MembershipChange::Join { user: user("alice"), details, allowed_by_rooms: false }).unwrap();
    let member = room.content("m.room.member", "@alice:alphorn.test");
    assert_eq!(member, json!({ "membership": "join", "displayname": "A" }));
}

#[test]
fn profile_updates_affect_only_joined_users() {
    let mut room = Room::public(&RoomVersionId::V12);
    let update = |who: &str, name: Option<&str>| MembershipChange::UpdateProfile {
        user: user(who),
        displayname: name.map(str::to_owned),
        avatar_url: None,
    };
    let mut details = MemberDetails::reason(Some("curious".to_owned()));
    details.extra.insert("org.example.status".to_owned(), "good".into());
    room.change(MembershipChange::Join { user: user("bob"), details, allowed_by_rooms: false }).unwrap();
    let updated = room.change(update("bob", Some("Bob"))).unwrap();
    let member = room.content("m.room.member", "@bob:alphorn.test");
    assert_eq!(member, json!({ "membership": "join", "displayname": "Bob", "org.example.status": "good" }));
    assert_eq!(room.change(update("bob", Some("Bob"))).unwrap(), updated, "the profile is unchanged");
    room.change(update("bob", None)).unwrap();
    assert_eq!(room.content("m.room.member", "@bob:alphorn.test").get("displayname"), None);
    room.leave("bob").unwrap();
    assert_forbidden(room.change(update("bob", Some("Bob"))));
    assert_forbidden(room.change(update("carol", Some("Carol"))));
    assert_eq!(room.membership("bob").as_deref(), Some("leave"));
}

#[test]
fn kick_and_unban_require_a_matching_membership() {
    let mut room = Room::public(&RoomVersionId::V12);
    room.join("bob").unwrap();
    room.join("carol").unwrap();
    assert_forbidden(room.kick("alice", "dora"));
    assert_refused(room.unban("alice", "bob"), ErrorCode::BadState);
    assert_forbidden(room.kick("bob", "carol"));
    assert_forbidden(room.ban("bob", "carol"));
    room.leave("carol").unwrap();
    assert_forbidden(room.kick("alice", "carol"));
    room.ban("alice", "carol").unwrap();
    assert_forbidden(room.unban("bob", "carol"));
    room.unban("alice", "carol").unwrap();
}

#[test]
fn memberships_sent_as_state_events_follow_the_same_rules() {
    let mut room = Room::public(&RoomVersionId::V12);
    let mut put = |sender: &str, target: &str, membership: &str| {
        let target = user(target);
        room.set(sender, "m.room.member", target.as_str(), json!({ "membership": membership, "reason": "r" }))
    };
    put("bob", "bob", "join").unwrap();
    assert_forbidden(put("bob", "carol", "join"));
    assert_forbidden(put("bob", "carol", "knock"));
    put("alice", "bob", "ban").unwrap();
    assert_forbidden(put("bob", "bob", "join"));
    put("alice", "bob", "leave").unwrap();
    assert_forbidden(put("alice", "bob", "leave"));
    put("alice", "bob", "invite").unwrap();
    put("bob", "bob", "leave").unwrap();
    assert_refused(put("alice", "bob", "friend"), ErrorCode::BadJson);
    assert_eq!(
        room.content("m.room.member", "@bob:alphorn.test"),
        json!({ "membership": "leave", "reason": "r" })
    );
}

fn join_restricted(room: &mut Room, who: &str, allowed_by_rooms: bool) -> Result<OwnedEventId, Refusal> {
    let mut details = MemberDetails::default();
    details.extra.insert("join_authorised_via_users_server".to_owned(), json!("@forged:alphorn.test"));
    room.change(MembershipChange::Join { user: user(who), details, allowed_by_rooms })
}

#[test]
fn restricted_joins_have_an_authorising_user() {
    for rule in ["restricted", "knock_restricted"] {
        for (number, version) in (1..).zip(&VERSIONS) {
            let mut room = private(version);
            let allow = json!([{ "type": "m.room_membership", "room_id": "!other:alphorn.test" }]);
            room.set("alice", "m.room.join_rules", "", json!({ "join_rule": rule, "allow": allow })).unwrap();
            let since = if rule == "restricted" { 8 } else { 10 };
            if number < since {
                assert_forbidden(join_restricted(&mut room, "bob", true));
                continue;
            }
            assert_forbidden(join_restricted(&mut room, "bob", false));
            join_restricted(&mut room, "bob", true).unwrap();
            let member = room.content("m.room.member", "@bob:alphorn.test");
            assert_eq!(member["join_authorised_via_users_server"], "@alice:alphorn.test");
            room.invite("alice", "carol").unwrap();
            join_restricted(&mut room, "carol", false).unwrap();
            let member = room.content("m.room.member", "@carol:alphorn.test");
            assert_eq!(member.get("join_authorised_via_users_server"), None);
            if rule == "knock_restricted" {
                room.knock("dora").unwrap();
            }
        }
    }
}

#[test]
fn restricted_joins_fail_without_an_authorising_user() {
    let mut room = private(&RoomVersionId::V12);
    room.set("alice", "m.room.join_rules", "", json!({ "join_rule": "restricted", "allow": [] })).unwrap();
    room.set_levels("alice", json!({ "invite": 50 })).unwrap();
    join_restricted(&mut room, "bob", true).unwrap();
    room.leave("alice").unwrap();
    assert_refused(join_restricted(&mut room, "carol", true), ErrorCode::UnableToAuthoriseJoin);
}

#[test]
fn memberships_of_possible_authorising_users_are_requested() {
    let mut room = private(&RoomVersionId::V11);
    room.set("alice", "m.room.join_rules", "", json!({ "join_rule": "restricted", "allow": [] })).unwrap();
    let alices_membership = room.state.member(&user("alice")).event().cloned();
    room.state.evict_members(0);
    room.state.provide_member(&user("bob"), None);
    let change = MembershipChange::Join {
        user: user("bob"),
        details: MemberDetails::default(),
        allowed_by_rooms: true,
    };
    let decision = room.decide(|state, ctx| decide_membership(state, change.clone(), ctx));
    assert!(matches!(&decision, Decision::Missing(users) if *users == [user("alice")]), "{decision:?}");
    room.state.provide_member(&user("alice"), alices_membership);
    let decision = room.decide(|state, ctx| decide_membership(state, change, ctx));
    room.accept(decision).unwrap();
}

#[test]
fn any_member_can_authorise_if_everybody_can_invite() {
    let mut room = private(&RoomVersionId::V12);
    let allow = json!([
        { "type": "m.room_membership", "room_id": "!a:alphorn.test" },
        { "type": "org.example", "room_id": "!b:alphorn.test" },
    ]);
    room.set("alice", "m.room.join_rules", "", json!({ "join_rule": "restricted", "allow": allow })).unwrap();
    assert_eq!(room.state.allowed_rooms(), ["!a:alphorn.test"]);
    join_restricted(&mut room, "bob", true).unwrap();
    let bobs_membership = room.state.member(&user("bob")).event().cloned();
    room.leave("alice").unwrap();
    let alices_membership = room.state.member(&user("alice")).event().cloned();
    room.state.evict_members(0);
    room.state.provide_member(&user("alice"), alices_membership);
    room.state.provide_member(&user("carol"), None);
    assert_refused(join_restricted(&mut room, "carol", true), ErrorCode::UnableToAuthoriseJoin);
    assert!(needs_authorising_user(&room.state, user("bob").server_name()));
    room.state.provide_member(&user("bob"), bobs_membership);
    assert!(!needs_authorising_user(&room.state, user("bob").server_name()));
    join_restricted(&mut room, "carol", true).unwrap();
    let member = room.content("m.room.member", "@carol:alphorn.test");
    assert_eq!(member["join_authorised_via_users_server"], "@bob:alphorn.test");
}

#[test]
fn names_and_reasons_must_be_strings() {
    let mut room = private(&RoomVersionId::V12);
    for key in ["displayname", "avatar_url", "reason"] {
        let alice = user("alice");
        let content = json!({ "membership": "join", key: 1 });
        assert_refused(room.set("alice", "m.room.member", alice.as_str(), content), ErrorCode::BadJson);
    }
}

#[test]
fn users_cannot_grant_more_power_than_they_have() {
    let mut room = Room::public(&RoomVersionId::V11);
    for who in ["bob", "carol"] {
        room.join(who).unwrap();
        room.give_level("alice", who, 100).unwrap();
    }
    assert_forbidden(room.give_level("bob", "carol", 50));
    assert_forbidden(room.give_level("bob", "bob", 101));
    room.give_level("bob", "bob", 50).unwrap();
    assert_forbidden(room.give_level("bob", "dora", 10));
}
