//! `/_matrix/client/v3/account/3pid/bind` and `.../unbind`. The server remembers bindings, so that it can remove them when
//! an account is deactivated. Specification: Client-Server API, "Adding account administrative contact information".

use std::{sync::Arc, time::Duration};

use alphorn_engine::{Engine, budget::Subject};
use alphorn_http::{App, JsonBody, JsonResponse, NonGuestClient, Result, empty_object};
use alphorn_model::feature_level::{self, Feature};
use alphorn_model::{Aggregate, ErrorCode, Fact, Refusal, fact::AccountFact};
use alphorn_worker::{NextRound, Worker};
use axum::{Extension, extract::State};
use serde::Deserialize;
use serde_json::json;

use crate::queries::Queries as _;
use crate::settings::Threepids;

/// Most bindings of one account.
const BINDINGS_MAX: usize = 20;

/// The longest medium and address.
pub(crate) const TEXT_BYTES_MAX: usize = 255;

/// How often the bindings of deactivated accounts are looked for.
const INTERVAL: Duration = Duration::from_secs(60);

#[derive(Deserialize)]
pub(crate) struct Binding {
    client_secret: String,
    id_server: String,
    id_access_token: String,
    sid: String,
}

#[derive(Deserialize)]
pub(crate) struct Threepid {
    pub(crate) medium: String,
    pub(crate) address: String,
    id_server: Option<String>,
}

async fn bindings_of(engine: &Engine, user: &str) -> Result<Vec<(String, String, String)>, Refusal> {
    let user = user.to_owned();
    engine.read(move |reader| Ok(reader.bindings(&user)?)).await
}

pub(crate) async fn bind(
    State(app): State<App>,
    Extension(service): Extension<Arc<Threepids>>,
    NonGuestClient(client): NonGuestClient,
    JsonBody(body): JsonBody<Binding>,
) -> Result {
    let (server, user) = (service.identity_server(&body.id_server)?, client.user.to_string());
    client.require_not_suspended()?;
    app.limits().check("identity server", Subject::User(user.clone()))?;
    if bindings_of(app.engine(), &user).await?.len() >= BINDINGS_MAX {
        let message = format!("an account can have at most {BINDINGS_MAX} bindings");
        return Err(Refusal::new(ErrorCode::ThreepidDenied, message).into());
    }
    // The identity server must not publish what this server cannot remember.
    let feature = Feature { level: feature_level::SECOND, path: "AccountFact.BindingChanged" };
    app.engine().check_feature(feature).await?;
    let request = json!({ "sid": body.sid, "client_secret": body.client_secret, "mxid": user });
    let bound = server.call("/3pid/bind", &body.id_access_token, Some(&request)).await?;
    let text = |field: &str| {
        let text = bound[field].as_str().filter(|text| text.len() <= TEXT_BYTES_MAX).map(str::to_owned);
        text.ok_or_else(|| {
            Refusal::new(ErrorCode::Unknown, "the identity server names no address").with_status(502)
        })
    };
    let (medium, address, id_server) = (text("medium")?, text("address")?, server.name.to_lowercase());
    let fact = AccountFact::BindingChanged { medium, address, id_server, bound: true };
    app.engine().append_facts(Aggregate::User(user), vec![Fact::Account(fact)]).await?;
    empty_object()
}

pub(crate) async fn unbind(
    State(app): State<App>,
    Extension(service): Extension<Arc<Threepids>>,
    NonGuestClient(client): NonGuestClient,
    JsonBody(body): JsonBody<Threepid>,
) -> Result {
    unbind_result(service.unbind(&app, client.user.as_str(), &body).await?)
}

pub(crate) fn unbind_result(is_unbound: bool) -> Result {
    JsonResponse::from_value(
        &json!({ "id_server_unbind_result": if is_unbound { "success" } else { "no-support" } }),
    )
}

impl Threepids {
    /// Removes a binding at the identity server that the client names, or at all that are known to have it.
    pub(crate) async fn unbind(&self, app: &App, user: &str, threepid: &Threepid) -> Result<bool> {
        let named = threepid.id_server.as_deref().map(str::to_lowercase);
        let mut bindings = bindings_of(app.engine(), user).await?;
        bindings.retain(|(server, medium, address)| {
            let is_same =
                *medium == threepid.medium && address.to_lowercase() == threepid.address.to_lowercase();
            is_same && named.as_ref().is_none_or(|named| named == server)
        });
        if bindings.is_empty() && threepid.medium.len().max(threepid.address.len()) <= TEXT_BYTES_MAX {
            bindings.extend(named.map(|server| (server, threepid.medium.clone(), threepid.address.clone())));
        }
        let mut is_unbound = !bindings.is_empty();
        for binding in bindings {
            app.limits().check("identity server", Subject::User(user.to_owned()))?;
            is_unbound &= self.remove_binding(app.engine(), user, binding).await?;
        }
        Ok(is_unbound)
    }

    /// Returns false if the identity server does not support this, or is not listed. The binding is forgotten even then.
    async fn remove_binding(
        &self,
        engine: &Engine,
        user: &str,
        binding: (String, String, String),
    ) -> Result<bool> {
        let is_unbound = match self.identity_server(&binding.0) {
            Ok(server) => server.unbind(engine, user, &binding.1, &binding.2).await?,
            Err(_) => false,
        };
        let user = user.to_owned();
        let decision = engine.decide(Aggregate::User(user.clone()), move |reader| {
            let is_known = reader.bindings(&user)?.contains(&binding);
            let (id_server, medium, address) = binding.clone();
            let fact = AccountFact::BindingChanged { medium, address, id_server, bound: false };
            Ok((Vec::from_iter(is_known.then_some(Fact::Account(fact))), ()))
        });
        decision.await?;
        Ok(is_unbound)
    }

    /// Removes all bindings of an account. Those of an identity server that fails remain for a later attempt.
    pub(crate) async fn remove_bindings(&self, engine: &Engine, user: &str) -> bool {
        let Ok(bindings) = bindings_of(engine, user).await else { return false };
        let (mut is_unbound, mut failed) = (true, Vec::new());
        for binding in bindings {
            let server = binding.0.clone();
            if !failed.contains(&server) {
                match self.remove_binding(engine, user, binding).await {
                    Ok(is_removed) => is_unbound &= is_removed,
                    Err(_) => failed.push(server),
                }
            }
        }
        is_unbound && failed.is_empty()
    }
}

/// Removes the bindings of accounts that administrators or directories have deactivated, or whose identity server was down,
/// until the future is dropped. Only one node of a cluster runs this.
pub async fn unbind_deactivated_accounts(service: Arc<Threepids>, engine: Engine) {
    Worker::new("bindings of addresses")
        .run_with((service, engine, String::new()), |(service, engine, after)| {
            Box::pin(async move {
                let from = std::mem::take(after);
                let next =
                    engine.read(move |reader| Ok(reader.next_user_with_orphaned_bindings(&from)?)).await?;
                let Some(user) = next else { return Ok(NextRound::After(INTERVAL)) };

                service.remove_bindings(engine, &user).await;
                *after = user;
                Ok(NextRound::Now)
            })
        })
        .await;
}
