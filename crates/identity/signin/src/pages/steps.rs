//! Decides what a flow needs next. Every page and every form passes this, whatever the first proof was.

use alphorn_engine::budget::Caller;
use alphorn_http::declarations::DeclaredState;
use alphorn_model::{ErrorCode, Refusal};

use crate::{
    context::Context,
    flow::{Flow, Goal, Proof, Way},
    providers::Visitor,
    rules::Person,
    texts::Text,
};

pub(super) enum Step {
    /// Nobody has proven who they are.
    Identify,
    SecondFactor(Proof, Person),
    /// A policy requires a second factor, and the account has none.
    Enrol(Proof, Person),
    /// The person has signed in at a provider and here, and can connect the two.
    Join(Proof, Visitor),
    /// The account has moved to this one, at another site.
    Moved(String),
    Done(Proof, Person),
}

/// Returns why a proof does not count.
fn objection(context: &Context, flow: &Flow, proof: &Proof, person: &Person) -> Option<Text> {
    // An access token alone must not be enough to manage the account.
    let is_too_weak = proof.way == Way::OtherDevice && (!flow.creates_session() || flow.visitor.is_some());
    let issuer = proof
        .authentication
        .provider
        .as_ref()
        .filter(|_| proof.way == Way::Provider)
        .map(|session| &session.issuer);
    if issuer
        .is_some_and(|issuer| context.service.declared.declared_state(issuer) == DeclaredState::Compromised)
    {
        Some(Text::ProviderSwitchedOff)
    } else if person.stamp != proof.stamp || is_too_weak {
        Some(Text::Expired)
    } else if person.account.locked || person.account.guest {
        Some(Text::Locked)
    } else if context.service.check_network(&person.requirements, context.address).is_err() {
        Some(Text::WrongNetwork)
    } else if matches!(&flow.goal, Goal::Confirm(request) if request.user != proof.user) {
        Some(Text::WrongAccount)
    } else {
        None
    }
}

pub(super) async fn next(context: &Context, flow: &mut Flow) -> Result<Step, Refusal> {
    let Some(proof) = flow.proof.clone() else { return Ok(Step::Identify) };
    Caller::identify(proof.user.as_str());
    // Another node may have taken the previous form.
    context.engine().read_barrier().await?;
    if flow.has_ended(context.engine(), &proof.user).await? {
        (flow.id, flow.proof, flow.notice) = (context.service.random_id(), None, Some(Text::Expired));
        return Ok(Step::Identify);
    }
    let person = match context.service.person(proof.user.as_str()).await {
        Ok(Person { moved_to: Some(to), stamp, .. }) if flow.creates_session() && stamp == proof.stamp => {
            return Ok(Step::Moved(to));
        }
        Ok(person) => objection(context, flow, &proof, &person).map_or(Ok(person), Err),
        Err(refusal) if refusal.code == ErrorCode::NotFound => Err(Text::Locked),
        Err(refusal) => return Err(refusal),
    };
    let person = match person {
        Ok(person) => person,
        Err(text) => {
            (flow.proof, flow.notice) = (None, Some(text));
            return Ok(Step::Identify);
        }
    };
    let is_required = person.requirements.second_factor;
    if !proof.authentication.second_factor {
        if person.has_second_factor() && (is_required || proof.way == Way::Password) {
            return Ok(Step::SecondFactor(proof, person));
        }
        if is_required && proof.way == Way::OtherDevice {
            (flow.proof, flow.notice) = (None, Some(Text::Expired));
            return Ok(Step::Identify);
        }
        if is_required {
            return Ok(Step::Enrol(proof, person));
        }
    }
    Ok(match flow.visitor.clone() {
        Some(visitor) => Step::Join(proof, visitor),
        None => Step::Done(proof, person),
    })
}
