//! Positions in the log, and the tokens that contain them.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The sequence number of a record. The first record has 1; 0 means "before the first record".
pub type Seq = u64;

const INDEX_BITS: u32 = 12;

/// Maximum number of facts in a record.
pub const FACTS_PER_RECORD_MAX: usize = 1 << INDEX_BITS;

/// The position of a fact: the sequence number of its record, and its index in that record. Positions have the order of
/// the log. They are stored as one integer, so that SQLite can use them as keys. Backfilled events have negative
/// positions, which the store assigns.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, Default)]
#[serde(transparent)]
pub struct Position(pub i64);

impl Position {
    /// The position before all backfilled events.
    pub const EARLIEST: Self = Self(i64::MIN / 2);
    /// The position before the first fact.
    pub const START: Self = Self(0);
    /// The position after all facts.
    pub const END: Self = Self(i64::MAX);

    /// The position of fact `index` of record `seq`.
    #[must_use]
    #[expect(clippy::cast_possible_wrap, reason = "sequence numbers stay far below 2^51")]
    pub const fn new(seq: Seq, index: usize) -> Self {
        Self(((seq as i64) << INDEX_BITS) | (index as i64 & (FACTS_PER_RECORD_MAX as i64 - 1)))
    }

    /// The last possible position in record `seq`.
    #[must_use]
    pub const fn end_of(seq: Seq) -> Self {
        Self::new(seq, FACTS_PER_RECORD_MAX - 1)
    }

    /// The sequence number of the record.
    #[must_use]
    #[expect(clippy::cast_sign_loss, reason = "a position in the log is never negative")]
    pub const fn seq(self) -> Seq {
        (self.0 >> INDEX_BITS) as Seq
    }

    /// The index of the fact in its record.
    #[must_use]
    #[expect(clippy::cast_sign_loss, reason = "a position in the log is never negative")]
    pub const fn index(self) -> usize {
        (self.0 & (FACTS_PER_RECORD_MAX as i64 - 1)) as usize
    }

    /// The pagination token of `/messages` and similar endpoints: `p<number>`. It points to the gap after this
    /// position: backwards pagination starts with the fact at this position, forwards pagination with the next one. So
    /// the token before an event is that of `Position(event.0 - 1)`.
    #[must_use]
    pub fn to_token(self) -> String {
        format!("p{}", self.0)
    }

    /// Parses a pagination token, or a sync token, which means the end of its record. The part of a sliding sync token
    /// before the `/` identifies a connection and is ignored.
    #[must_use]
    pub fn from_token(text: &str) -> Option<Self> {
        let text = text.split_once('/').map_or(text, |(_, token)| token);
        // Clients recognise the events that they already have, and continue with the tokens of this server.
        if SyncToken::is_from_synapse(text) {
            return Some(Self::END);
        }
        if let Some(number) = text.strip_prefix('p') {
            return number.parse::<i64>().ok().map(Self).filter(|position| *position >= Self::EARLIEST);
        }
        SyncToken::parse(text).map(|token| Self::end_of(token.seq))
    }
}

/// A place in the order in which one user receives the sticky events of all rooms.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct StickyCursor {
    /// The position of the event or, if that is later, of the user's join.
    pub visible_since: Position,
    /// The position of the event.
    pub event: Position,
}

impl StickyCursor {
    /// The place before all events.
    pub const START: Self = Self { visible_since: Position::START, event: Position::START };

    /// The place after all events that were visible at the end of record `seq`.
    #[must_use]
    pub const fn end_of(seq: Seq) -> Self {
        Self { visible_since: Position::end_of(seq), event: Position::end_of(seq) }
    }

    /// The place of an event for a user who joined its room at `joined`.
    #[must_use]
    pub fn of(event: Position, joined: Position) -> Self {
        Self { visible_since: event.max(joined), event }
    }

    /// The position after which the events of a room follow this place, for a user who joined it at `joined`.
    #[must_use]
    pub fn position_in_room(self, joined: Position) -> Position {
        match joined.cmp(&self.visible_since) {
            std::cmp::Ordering::Less => self.visible_since,
            std::cmp::Ordering::Equal => self.event,
            std::cmp::Ordering::Greater => Position::START,
        }
    }

    /// Parses the part of a sync token: `<visible since>_<event>`.
    fn parse(text: &str) -> Option<Self> {
        let position = |text: &str| text.parse().ok().filter(|number| *number >= 0).map(Position);
        let (visible_since, event) = text.split_once('_')?;
        Some(Self { visible_since: position(visible_since)?, event: position(event)? })
    }
}

/// A `/sync` token: `v1.<epoch>.<seq>.<node>.<ephemeral>`. The last two parts are optional, and only the node that
/// created the token uses them. If not all to-device messages fitted into the response, `.<inbox>` follows, and
/// likewise `_<cursor>` for sticky events. A token is valid on every node of the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct SyncToken {
    /// The epoch of the log.
    pub epoch: u32,
    /// The last record that was delivered.
    pub seq: Seq,
    /// The node and process that `ephemeral` belongs to, as a random number that is chosen at start.
    pub node: u32,
    /// The position in that node's typing and presence updates.
    pub ephemeral: u64,
    /// The last record whose to-device messages were delivered; `None` if it is `seq`.
    pub inbox: Option<Seq>,
    /// The last sticky event that was delivered; `None` if all up to `seq` were.
    pub sticky: Option<StickyCursor>,
}

impl SyncToken {
    /// The last record whose to-device messages were delivered.
    #[must_use]
    pub fn inbox_seq(&self) -> Seq {
        self.inbox.map_or(self.seq, |inbox| inbox.min(self.seq))
    }

    /// The place up to which sticky events were delivered.
    #[must_use]
    pub fn sticky_cursor(&self) -> StickyCursor {
        let end = StickyCursor::end_of(self.seq);
        self.sticky.map_or(end, |cursor| cursor.min(end))
    }

    /// Returns true for a sync token or pagination token of Synapse, which clients still have after an import.
    #[must_use]
    pub fn is_from_synapse(text: &str) -> bool {
        let is_position = |byte: u8| byte.is_ascii_digit() || b"_-~.m".contains(&byte);
        let positions = text.strip_prefix(['s', 't', 'm']).filter(|rest| rest.bytes().all(is_position));
        positions.is_some_and(|positions| positions.split('_').count() >= 9)
    }

    /// Parses a token. Returns `None` if it is invalid.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        if text.len() > 140 {
            return None;
        }
        let (text, sticky) = match text.split_once('_') {
            Some((text, cursor)) => (text, Some(StickyCursor::parse(cursor)?)),
            None => (text, None),
        };
        let mut parts = text.strip_prefix("v1.")?.split('.');
        let epoch = parts.next()?.parse().ok()?;
        let seq: Seq = parts.next()?.parse().ok()?;
        if seq > (1 << 50) {
            return None;
        }
        let (node, ephemeral) = match (parts.next(), parts.next()) {
            (Some(node), Some(ephemeral)) => (node.parse().ok()?, ephemeral.parse().ok()?),
            (None, None) => (0, 0),
            _ => return None,
        };
        let inbox = parts.next().map(str::parse).transpose().ok()?;
        parts.next().is_none().then_some(Self { epoch, seq, node, ephemeral, inbox, sticky })
    }
}

impl fmt::Display for SyncToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "v1.{}.{}.{}.{}", self.epoch, self.seq, self.node, self.ephemeral)?;
        self.inbox.map_or(Ok(()), |inbox| write!(f, ".{inbox}"))?;
        self.sticky.map_or(Ok(()), |cursor| write!(f, "_{}_{}", cursor.visible_since.0, cursor.event.0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn positions_have_the_order_of_the_log() {
        assert!(Position::new(1, 4095) < Position::new(2, 0));
        assert_eq!(Position::new(7, 3).seq(), 7);
        assert_eq!(Position::new(7, 3).index(), 3);
        assert!(Position::end_of(7) >= Position::new(7, 4000));
    }

    #[test]
    fn tokens_round_trip_and_invalid_ones_are_rejected() {
        let token = SyncToken { epoch: 1, seq: 42, node: 9, ephemeral: 3, inbox: None, sticky: None };
        assert_eq!(SyncToken::parse(&token.to_string()), Some(token));
        assert_eq!(token.inbox_seq(), 42);
        let behind = SyncToken { inbox: Some(40), ..token };
        assert_eq!(SyncToken::parse(&behind.to_string()), Some(behind));
        assert_eq!(behind.inbox_seq(), 40);
        let behind = SyncToken { sticky: Some(StickyCursor::of(Position(5), Position(8))), ..behind };
        assert_eq!(SyncToken::parse(&behind.to_string()), Some(behind));
        for bad in [
            "v1.1.2_3",
            "v1.1.2_3_-4",
            "",
            "v1",
            "v1.",
            "v1.1",
            "v1.1.x",
            "v1.1.2.3",
            "v1.1.2.3.4.x",
            "v1.1.2.3.4.5.6",
            "v1.1.99999999999999999",
            "s1_2",
        ] {
            assert_eq!(SyncToken::parse(bad), None, "{bad}");
        }
        assert_eq!(Position::from_token("p12"), Some(Position(12)));
        assert_eq!(Position::from_token("p-1"), Some(Position(-1)));
        assert_eq!(Position::from_token(&Position(i64::MIN).to_token()), None);
        assert_eq!(Position::from_token("7-ab/v1.1.42.9.3"), Some(Position::end_of(42)));
    }
}
