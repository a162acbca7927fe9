//! Finds the account for what somebody has typed as their name.

use alphorn_engine::Engine;
use alphorn_model::{Refusal, text::normalize_user_name};
use alphorn_store::Account;

/// Finds an account by its username, user id or e-mail address. Also returns the name by which the legacy API counts
/// attempts, so that both share one limit.
pub(crate) async fn find_account(engine: &Engine, name: &str) -> Result<(String, Option<Account>), Refusal> {
    let name = normalize_user_name(name);
    let is_address = name.contains('@') && !name.starts_with('@');
    let counted = match (is_address, name.starts_with('@')) {
        (true, _) => format!("email {name}"),
        (_, true) => name.clone(),
        _ => format!("@{name}:{}", engine.server_name()),
    };
    let id = counted.clone();
    let account = engine.read(move |reader| {
        let user = if is_address { reader.threepid_owner("email", &name)? } else { Some(id) };
        Ok(user.map(|user| reader.account(&user)).transpose()?.flatten())
    });
    Ok((counted, account.await?.filter(|account| !account.deactivated)))
}
