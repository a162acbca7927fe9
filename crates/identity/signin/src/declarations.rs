//! The switch with which an administrator declares a provider or the directory failed, compromised, or working again.

use alphorn_engine::Engine;
use alphorn_host::setting_maps;
use alphorn_http::declarations::{DIRECTORY, DeclaredState, SETTING};
use alphorn_model::Refusal;
use alphorn_model::fact::{Actor, AuditAction};
use alphorn_model::feature_level::{FOURTH, Feature};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::form::clean;

/// A change of the switch.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Declaration {
    /// The name or issuer of a provider, or `directory`.
    pub(crate) service: String,
    pub(crate) state: DeclaredState,
    /// Why, for the audit log.
    #[serde(default)]
    pub(crate) reason: Option<String>,
}

#[derive(Serialize, JsonSchema)]
struct SignInService {
    /// The issuer, or `directory`.
    id: String,
    name: String,
    state: DeclaredState,
}

/// The providers, and the directory if there is one.
#[derive(Serialize, JsonSchema)]
pub(crate) struct SignInServices {
    services: Vec<SignInService>,
}

impl SignInServices {
    /// `known` has the issuer and name of each provider.
    pub(crate) async fn read(
        engine: &Engine,
        mut known: Vec<(String, String)>,
        has_ldap: bool,
    ) -> Result<Self, Refusal> {
        let read = engine
            .read(|reader| Ok((setting_maps::read(reader, SETTING)?, !reader.scim_tokens()?.is_empty())));
        let (mut states, has_scim) = read.await?;
        if has_ldap || has_scim || states.contains_key(DIRECTORY) {
            known.push((DIRECTORY.to_owned(), DIRECTORY.to_owned()));
        }
        let service = |(id, name)| {
            let state =
                states.remove(&id).and_then(|state| serde_json::from_value(state).ok()).unwrap_or_default();
            SignInService { id, name, state }
        };
        Ok(Self { services: known.into_iter().map(service).collect() })
    }

    pub(crate) async fn declare(
        mut self,
        engine: &Engine,
        actor: Actor,
        Declaration { service, state, reason }: Declaration,
    ) -> Result<Self, Refusal> {
        let names = Vec::from_iter(self.services.iter().map(|one| one.name.clone())).join(", ");
        let found = self
            .services
            .iter_mut()
            .find(|one| one.id == service || one.name.to_lowercase() == service.to_lowercase());
        let found = found.ok_or_else(|| match names.is_empty() {
            true => Refusal::not_found("this server has neither an identity provider nor a directory"),
            false => Refusal::not_found(format!("expected one of: {names}")),
        })?;
        // An older node would ignore the switch.
        engine.check_feature(Feature { level: FOURTH, path: "declared failures" }).await?;
        let action = AuditAction::new(actor, "sign_in.declare")
            .with("state", json!(state))
            .with_reason(reason.map(|reason| clean(&reason, 500)));
        let value = (state != DeclaredState::Working).then(|| json!(state));
        setting_maps::change(engine, SETTING, (found.id.clone(), value), action).await?;
        found.state = state;
        Ok(self)
    }
}
