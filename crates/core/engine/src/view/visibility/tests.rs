//! Which events a user may see, for different histories of their membership.

use HistoryVisibility::{Invited, Joined, Shared, WorldReadable};
use Membership::{Ban, Invite, Join, Leave};

use super::*;

fn room(visibility: &[(i64, HistoryVisibility)], memberships: &[(i64, Membership)]) -> RoomVisibility {
    RoomVisibility::new(
        visibility.iter().map(|(at, setting)| (Position(*at), *setting)).collect(),
        memberships.iter().map(|(at, membership)| (Position(*at), Some(*membership))).collect(),
    )
}

fn ranges(room: &RoomVisibility) -> Vec<(i64, i64)> {
    room.ranges().into_iter().map(|(first, last)| (first.0, last.0)).collect()
}

const END: i64 = i64::MAX;

#[test]
fn ranges_contain_exactly_the_visible_positions() {
    let cases = [
        (room(&[(2, Shared)], &[(10, Join)]), vec![(1, END)]),
        (room(&[(2, Shared)], &[(10, Join), (20, Leave)]), vec![(1, 20)]),
        (room(&[(2, Joined)], &[(5, Invite), (10, Join), (20, Leave), (30, Ban)]), vec![(1, 1), (10, 20)]),
        (room(&[(2, Joined)], &[(10, Join), (20, Leave), (30, Join)]), vec![(1, 1), (10, 20), (30, END)]),
        (room(&[(2, Invited)], &[(5, Invite), (10, Join), (20, Leave)]), vec![(1, 1), (5, 20)]),
        (room(&[(2, Shared), (30, WorldReadable)], &[(10, Join), (20, Leave)]), vec![(1, 20), (30, END)]),
        (room(&[(2, Shared)], &[(5, Invite)]), vec![]),
    ];
    for (room, expected) in cases {
        let found = ranges(&room);
        for at in 1..40 {
            let inside = found.iter().any(|(first, last)| (*first..=*last).contains(&at));
            assert_eq!(inside, room.is_visible(Position(at)), "{room:?} at {at}");
        }
        assert_eq!(found, expected, "{room:?}");
    }
}

#[test]
fn state_is_readable_where_events_are_visible() {
    let member = room(&[(2, Joined)], &[(5, Invite), (10, Join)]);
    let left = room(&[(2, Joined)], &[(10, Join), (20, Leave), (30, Ban)]);
    let at = |room: &RoomVisibility, at| room.readable_state(Position(at)).map(|found| found.0);
    assert_eq!((at(&member, 7), at(&member, 9), at(&member, END)), (Some(10), Some(9), Some(END)));
    assert_eq!((at(&left, 15), at(&left, 25), at(&left, END)), (Some(15), Some(20), Some(20)));
    assert_eq!(at(&room(&[(2, Shared)], &[(5, Invite)]), END), None);
}
