//! How a person's list of calls changes. Repeating a change has no effect.

use alphorn_engine::Engine;
use alphorn_engine::call_list::{CALL_LIST, CallList, CallOutcome, ListedCall, RING_MS};
use alphorn_model::{Aggregate, Fact, RawJson, Refusal, TimestampMs, fact::AccountFact};

const CALLS_MAX: usize = 50;

/// Most calls of one caller that a list takes in a minute.
const CALLS_PER_MINUTE_MAX: usize = 10;
const MINUTE_MS: TimestampMs = 60_000;

#[derive(Debug, Clone)]
pub(super) enum Change {
    Start(ListedCall),
    /// Ends the ringing of a room's latest call, if it began by `at`, and is from `caller` or that is `None`.
    Stop {
        room_id: String,
        caller: Option<String>,
        at: TimestampMs,
        outcome: CallOutcome,
    },
}

impl Change {
    /// Changes the list of a local user. Guests have none.
    pub(super) async fn write(self, engine: &Engine, user: String) -> Result<(), Refusal> {
        let decision = engine.decide(Aggregate::User(user.clone()), move |reader| {
            let has_list =
                reader.account(&user)?.is_some_and(|account| !account.guest && !account.deactivated);
            let mut list = CallList::read(reader, &user)?;
            if !has_list || !self.apply(&mut list.calls) {
                return Ok((Vec::new(), ()));
            }

            let content = RawJson::of(&list).map_err(|error| Refusal::caused_by(&error))?;
            let fact = AccountFact::AccountDataSet { room: None, kind: CALL_LIST.to_owned(), content };
            Ok((vec![Fact::Account(fact)], ()))
        });
        decision.await
    }

    /// Returns true if the list has changed.
    fn apply(&self, calls: &mut Vec<ListedCall>) -> bool {
        let changed = match self {
            Self::Start(call) => is_new(calls, call).then(|| call.clone()),
            Self::Stop { room_id, caller, at, outcome } => {
                let is_stopped = |call: &ListedCall| {
                    call.outcome == CallOutcome::Ringing
                        && call.at <= *at
                        && caller.as_ref().is_none_or(|caller| *caller == call.caller)
                };
                let latest = calls.iter().enumerate().find(|(_, call)| call.room_id == *room_id);
                let index = latest.filter(|(_, call)| is_stopped(call)).map(|(index, _)| index);
                index.map(|index| ListedCall {
                    outcome: *outcome,
                    stopped_at: Some(*at),
                    ..calls.remove(index)
                })
            }
        };
        let Some(changed) = changed else { return false };

        calls.insert(0, changed);
        calls.truncate(CALLS_MAX);
        true
    }
}

fn is_new(calls: &[ListedCall], new: &ListedCall) -> bool {
    let was_ringing = |call: &ListedCall| {
        call.rings_at(new.at)
            || call.stopped_at.is_some_and(|stop| new.at < stop.min(call.at.saturating_add(RING_MS)))
    };
    let is_known =
        |call: &ListedCall| call.room_id == new.room_id && (call.at >= new.at || was_ringing(call));
    let is_recent =
        |call: &&ListedCall| call.caller == new.caller && new.at.saturating_sub(call.at) < MINUTE_MS;

    !calls.iter().any(is_known) && calls.iter().filter(is_recent).count() < CALLS_PER_MINUTE_MAX
}

#[cfg(test)]
mod tests {
    use CallOutcome::{Answered, Declined, Missed, Ringing};

    use super::*;

    fn start(at: TimestampMs) -> Change {
        let (room_id, caller) = ("!chat".to_owned(), "@anna".to_owned());
        Change::Start(ListedCall {
            room_id,
            caller,
            at,
            stopped_at: None,
            video: false,
            group: false,
            outcome: Ringing,
        })
    }

    fn stop(at: TimestampMs, caller: Option<&str>, outcome: CallOutcome) -> Change {
        Change::Stop { room_id: "!chat".to_owned(), caller: caller.map(str::to_owned), at, outcome }
    }

    fn after(changes: impl IntoIterator<Item = Change>) -> Vec<ListedCall> {
        let mut calls = Vec::new();
        for change in changes {
            change.apply(&mut calls);
        }
        calls
    }

    #[test]
    fn the_first_outcome_of_a_call_stays_and_a_replay_changes_nothing() {
        let gives_up = |at| stop(at, Some("@anna"), Missed);
        for (changes, outcomes) in [
            (vec![start(1), start(2)], vec![Ringing]),
            (vec![start(1), start(2), stop(3, None, Answered)], vec![Answered]),
            (vec![start(1), stop(2, Some("@ben"), Missed)], vec![Ringing]),
            (vec![start(1), stop(2, None, Declined), gives_up(3)], vec![Declined]),
            (vec![start(1), gives_up(2), stop(3, None, Answered)], vec![Missed]),
            (vec![start(1), gives_up(2), start(3)], vec![Ringing, Missed]),
            (vec![start(1), start(MINUTE_MS), stop(MINUTE_MS, None, Answered)], vec![Answered, Ringing]),
        ] {
            let mut calls = after(changes.clone());

            assert_eq!(calls.iter().map(|call| call.outcome).collect::<Vec<_>>(), outcomes);
            assert!(!changes.iter().any(|change| change.apply(&mut calls)), "{changes:?}");
        }
    }

    #[test]
    fn the_length_of_the_list_and_the_rate_of_a_caller_are_limited() {
        let every =
            |interval| after((1..100).flat_map(|n| [start(n * interval), stop(n * interval, None, Missed)]));

        assert_eq!(every(1).len(), CALLS_PER_MINUTE_MAX);
        assert_eq!(every(MINUTE_MS).len(), CALLS_MAX);
        assert_eq!(every(MINUTE_MS)[0].at, 99 * MINUTE_MS);
    }
}
