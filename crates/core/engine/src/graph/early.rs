//! Shows held messages before their past has arrived, so that the newest ones do not wait behind a long history or for a
//! server that is cut off. State and redactions always wait.

use std::sync::Arc;

use alphorn_domain::{
    HistoryVisibility, Pdu,
    graph::{VerifiedEvent, check_by_state},
};
use alphorn_model::{Refusal, fact::Placement, feature_level};

use super::{
    arrival::{event_fact, received},
    handle::GraphHandle,
    placement::Placer,
    room_graph::{RoomGraph, State},
    state::change_of,
};
use crate::ReadError;

impl GraphHandle<'_> {
    /// Appends those held messages to the timeline that their auth events and the current state allow.
    ///
    /// # Errors
    /// See [`GraphHandle`].
    pub async fn show_early(self, events: Vec<VerifiedEvent>) -> Result<(), Refusal> {
        let decide = |graph: &RoomGraph<'_>, events: &[VerifiedEvent]| {
            // Until an upgrade is finalised, messages wait for their past.
            if graph.reader.feature_level()? < feature_level::SECOND {
                return Ok((Vec::new(), Vec::new()));
            }
            let (placer, current, mut facts) =
                (Placer::new(graph)?, State::stored(graph.current()?), Vec::new());
            for event in events {
                if can_be_shown(graph, &current, &event.pdu)? && placer.satisfies_policy(event)? {
                    facts.push(event_fact(event, Placement::Early, received()));
                }
            }
            Ok((facts, Vec::<()>::new()))
        };
        self.in_records(events, |event| event, decide).await.map(drop)
    }
}

fn can_be_shown(graph: &RoomGraph<'_>, current: &State, event: &Pdu) -> Result<bool, ReadError> {
    if event.state_key.is_some() || event.type_str() == "m.room.redaction" {
        return Ok(false);
    }
    let stored = graph.reader.graph_event(event.event_id.as_str())?;
    let is_held = stored.is_some_and(|stored| stored.placement == Placement::Held);
    // Otherwise only the state before the message says who may read it.
    let setting = graph.event_in(current, &("m.room.history_visibility".to_owned(), String::new()))?;
    let visibility = HistoryVisibility::from_content(setting.as_ref().map(|setting| &*setting.content));
    if !is_held || !matches!(visibility, HistoryVisibility::Shared | HistoryVisibility::WorldReadable) {
        return Ok(false);
    }
    let Ok(auth) = graph.authorise(event)? else { return Ok(false) };
    let mut state = current.clone();
    if let Some(join) = missing_join(graph, current, event, &auth)? {
        state.apply(&change_of(join));
    }
    Ok(check_by_state(&graph.rules, event, &graph.auth_state(&state, event)?).is_ok())
}

/// Returns the sender's join if it is in the missing past, and the current state would allow it.
fn missing_join<'a>(
    graph: &RoomGraph<'_>,
    current: &State,
    event: &Pdu,
    auth: &'a [Arc<Pdu>],
) -> Result<Option<&'a Arc<Pdu>>, ReadError> {
    let sender = event.sender.as_str();
    let Some(join) = auth.iter().find(|auth| auth.is_state("m.room.member", sender)) else { return Ok(None) };
    let known = graph.event_in(current, &("m.room.member".to_owned(), sender.to_owned()))?;
    let is_newer = known.is_none_or(|known| join.auth_events.contains(&known.event_id));
    let is_allowed =
        is_newer && check_by_state(&graph.rules, join, &graph.auth_state(current, join)?).is_ok();
    Ok(is_allowed.then_some(join))
}
