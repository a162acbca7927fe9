//! The key of a telephone's own voice: who has it, and when it is replaced. The rules are those of the web client.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use alphorn_model::Entropy;
use zeroize::Zeroizing;

use crate::roster::Member;

const KEY_BYTES: usize = 16;
/// Newcomers get a key that is younger than this, because several often come together.
const SHARED_WITH_NEWCOMERS: Duration = Duration::from_secs(10);
/// In a larger call somebody is always coming or going, and a new key costs a message to everybody.
const SMALL_CALL_MAX: usize = 30;
const LARGE_CALL_INTERVAL: Duration = Duration::from_secs(60);

/// The last attempt to send the key to a member.
#[derive(Clone, Copy)]
pub(crate) struct Delivery {
    pub(crate) at: Instant,
    /// The attempt has failed, or the member has asked again.
    pub(crate) is_owed: bool,
}

pub(crate) struct OwnKey {
    pub(crate) bytes: Zeroizing<[u8; KEY_BYTES]>,
    pub(crate) index: u8,
    made_at: Instant,
    /// Those who may have it.
    pub(crate) holders: HashMap<Member, Delivery>,
    has_expelled_holder: bool,
}

impl OwnKey {
    pub(crate) fn new(index: u8, entropy: &dyn Entropy, now: Instant) -> Self {
        let mut bytes = Zeroizing::new([0; KEY_BYTES]);
        entropy.fill(&mut *bytes);
        Self { bytes, index, made_at: now, holders: HashMap::new(), has_expelled_holder: false }
    }

    pub(crate) fn note_expulsion(&mut self, user: &str) {
        self.has_expelled_holder |= self.holders.keys().any(|holder| holder.user == user);
    }

    pub(crate) fn note_request(&mut self, user: &str) {
        for (holder, delivery) in &mut self.holders {
            delivery.is_owed |= holder.user == user;
        }
    }

    /// `others` has each member once.
    pub(crate) fn is_outdated(&self, others: &[Member], now: Instant) -> bool {
        let staying = others.iter().filter(|member| self.holders.contains_key(member)).count();
        let has_newcomer = staying < others.len();
        let has_leaver = staying < self.holders.len();
        let age = now.saturating_duration_since(self.made_at);

        let is_allowed = others.len() < SMALL_CALL_MAX || age >= LARGE_CALL_INTERVAL;
        self.has_expelled_holder
            || (is_allowed && (has_leaver || (has_newcomer && age > SHARED_WITH_NEWCOMERS)))
    }
}

#[cfg(test)]
mod tests {
    use alphorn_model::{SystemEntropy, UserId};

    use super::*;

    fn members(count: usize) -> Vec<Member> {
        let user = |number| UserId::parse(format!("@u{number}:x")).unwrap();
        (0..count).map(|number| Member { user: user(number), device: "D".to_owned(), since: 0 }).collect()
    }

    #[test]
    fn a_key_is_replaced_when_people_come_and_go() {
        let start = Instant::now();
        for (before, after, seconds, expelled, is_outdated) in [
            (2, 2, 999, "@stranger:x", false),
            (2, 3, 5, "", false),
            (2, 3, 11, "", true),
            (2, 1, 0, "", true),
            (40, 39, 59, "", false),
            (40, 39, 60, "", true),
            (40, 39, 0, "@u39:x", true),
        ] {
            let mut key = OwnKey::new(0, &SystemEntropy, start);
            let delivery = Delivery { at: start, is_owed: false };
            key.holders.extend(members(before).into_iter().map(|member| (member, delivery)));
            key.note_expulsion(expelled);

            let now = start + Duration::from_secs(seconds);
            assert_eq!(
                key.is_outdated(&members(after), now),
                is_outdated,
                "{before} to {after} after {seconds} s"
            );
        }
    }
}
