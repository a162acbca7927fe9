//! A phone system. It is connected when it is first used, so only a node that calls or checks takes the registration.

use std::{sync::Arc, time::Duration};

use alphorn_egress::Egress;
use alphorn_model::Entropy;
use futures_util::future::BoxFuture;
use tokio::{sync::Mutex, time::Instant};

use crate::{
    account::{SipAccount, SipError},
    agent::Agent,
    call::Call,
};

/// After this time, another node may have taken the registration, or the system may have forgotten it.
const REGISTRATION_AGE_MAX: Duration = Duration::from_secs(30);

#[derive(Default)]
struct State {
    agent: Option<Arc<Agent>>,
    registered_at: Option<Instant>,
    failure: Option<(Instant, SipError)>,
}

/// A phone system.
pub struct Trunk {
    account: SipAccount,
    egress: Egress,
    state: Mutex<State>,
}

impl Trunk {
    /// Creates the client.
    #[must_use]
    pub fn new(account: SipAccount, egress: Egress) -> Self {
        Self { account, egress, state: Mutex::default() }
    }

    /// Returns a connection that is ready for calls. Those who have waited for an attempt share its failure.
    async fn agent(&self, is_check: bool) -> Result<Arc<Agent>, SipError> {
        let (asked_at, mut state) = (Instant::now(), self.state.lock().await);
        if let Some((_, error)) = state.failure.clone().filter(|(at, _)| *at > asked_at) {
            return Err(error);
        }
        let result = self.prepare(&mut state, is_check).await;
        state.failure = result.as_ref().err().map(|error| (Instant::now(), error.clone()));
        result
    }

    async fn prepare(&self, state: &mut State, is_check: bool) -> Result<Arc<Agent>, SipError> {
        let agent = if let Some(agent) = state.agent.take().filter(|agent| !agent.closed.is_cancelled()) {
            agent
        } else {
            state.registered_at = None;
            Arc::new(Agent::connect(&self.account, &self.egress).await?)
        };
        state.agent = Some(Arc::clone(&agent));
        if self.account.registers
            && (is_check || state.registered_at.is_none_or(|at| at.elapsed() > REGISTRATION_AGE_MAX))
        {
            match agent.register().await {
                // Many systems take calls without a registration.
                Err(SipError::Status(_)) if !is_check => {}
                result => result?,
            }
            state.registered_at = Some(Instant::now());
        }
        Ok(agent)
    }

    /// Tests the connection without a call.
    pub fn check(&self) -> BoxFuture<'_, Result<(), SipError>> {
        Box::pin(async {
            let agent = self.agent(true).await?;
            if self.account.registers { Ok(()) } else { agent.ping().await }
        })
    }

    /// Calls a number, which consists of digits and perhaps a plus sign.
    pub fn dial<'a>(
        &'a self,
        number: &'a str,
        entropy: &'a dyn Entropy,
    ) -> BoxFuture<'a, Result<Call, SipError>> {
        Box::pin(async { Call::start(self.agent(false).await?, number, entropy).await })
    }
}
