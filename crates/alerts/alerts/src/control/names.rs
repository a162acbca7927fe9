//! In whose name the command line acts.

use alphorn_engine::Engine;
use alphorn_host::control::users::user_id;
use alphorn_model::{Refusal, fact::Actor};

use crate::{arguments::ChangeOptions, principal::Principal};

/// Returns the user id for a name on the command line.
pub fn user(engine: &Engine, name: &str) -> Result<String, Refusal> {
    Ok(user_id(engine.server_name(), name)?.to_string())
}

/// The command line, when it only reads.
pub fn observer(engine: &Engine) -> Principal {
    Principal { engine: engine.clone(), actor: Actor::command_line(), user: None }
}

/// The command line, when it acts in somebody's name.
pub fn author(engine: &Engine, change: &ChangeOptions) -> Result<Principal, Refusal> {
    Ok(Principal { user: Some(user(engine, &change.from)?), ..observer(engine) })
}
