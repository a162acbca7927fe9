//! Takes a code, together with the name of its owner. The name stops scanners of links and the owner of a mistyped number.

use std::net::IpAddr;

use alphorn_alert_tables::prelude::*;
use alphorn_engine::{ReadError, budget::Caller, token_hash};
use alphorn_model::entry::{EntryCode, EntryState};
use alphorn_model::fact::{Actor, AdministrationFact, AuditAction};
use alphorn_model::text::normalize_user_name;
use alphorn_model::work_profile::EMAIL;
use alphorn_model::{Aggregate, Fact, OwnedUserId, Refusal, UserId};
use alphorn_store::Reader;

use super::newcomers::{bar, has_trusted_number};
use super::{Opening, RENEWALS_MAX, WRONG_NAMES_MAX, changed};
use crate::people::profile_text;
use crate::service::Alerts;

/// The field of a refusal that tells clients why.
pub(crate) const REASON: &str = "io.alphorn.reason";
pub(crate) const WRONG_NETWORK: &str = "network";

/// What has become of a code.
#[derive(Clone)]
pub(crate) enum Verdict {
    /// The code and the name belong to this person.
    Recognised(OwnedUserId, Admission),
    WrongName,
    /// The person holding the code learns no reason.
    Invalid,
}

/// Whether somebody with her own code gets in.
#[derive(Clone, Copy)]
pub(crate) enum Admission {
    Granted,
    /// A policy forbids her network. The code is not spent.
    WrongNetwork,
    /// The code had expired, and another one is on its way to the same number.
    SentAgain,
    /// It had expired, and she cannot ask for another one.
    Expired,
}

fn is_named(reader: &Reader<'_>, user: &UserId, name: &str) -> Result<bool, ReadError> {
    let name = normalize_user_name(name);
    let email = profile_text(reader, user.as_str(), EMAIL)?;
    Ok([user.as_str(), user.localpart()]
        .into_iter()
        .chain(email.as_deref())
        .any(|own| normalize_user_name(own) == name))
}

fn judge(
    reader: &Reader<'_>,
    alerts: &Alerts,
    user: &OwnedUserId,
    (hash, name): (&str, &str),
    is_wrong_network: bool,
) -> Result<(Vec<Fact>, Verdict), ReadError> {
    let invalid = Ok((Vec::new(), Verdict::Invalid));
    let now = alerts.engine.now_ms();
    let Some(opening) = Opening::current(reader, now)? else { return invalid };
    let Some(code) = opening.code_of(reader, user.as_str())? else { return invalid };

    let is_shown = code.state == EntryState::Shown;
    let is_valid = code.hash.as_deref() == Some(hash)
        && code.wrong_names < WRONG_NAMES_MAX
        && opening.includes(reader, user.as_str())?
        && bar(reader, alerts, user.as_str())?.is_none()
        && (is_shown || has_trusted_number(reader, alerts, user.as_str())?);
    let has_expired = code.expires_at <= now;
    let is_over = has_expired && (is_shown || code.renewals >= RENEWALS_MAX);
    let is_named = is_named(reader, user, name)?;
    if !is_valid || (is_over && !is_named) {
        return invalid;
    }

    if !is_named {
        // The message has arrived, even if the sender has not noted that yet.
        let state = if is_shown { EntryState::Shown } else { EntryState::Sent };
        return Ok((
            vec![changed(EntryCode { state, wrong_names: code.wrong_names + 1, ..code })],
            Verdict::WrongName,
        ));
    }

    let recognised = |facts, admission| Ok((facts, Verdict::Recognised(user.clone(), admission)));
    if is_over {
        return recognised(Vec::new(), Admission::Expired);
    }
    if is_wrong_network {
        return recognised(Vec::new(), Admission::WrongNetwork);
    }
    if has_expired {
        let renewals = code.renewals + 1;
        let due = EntryCode { state: EntryState::Due, hash: None, renewals, failures: 0, ..code };
        return recognised(vec![changed(due)], Admission::SentAgain);
    }

    let way = if is_shown { "QR code" } else { "text message" };
    let action = AuditAction::new(Actor::person(user.clone(), ""), "entry.enter")
        .on_target(user.as_str())
        .with("way", way);
    let used = changed(EntryCode { state: EntryState::Used, hash: None, ..code });
    recognised(vec![used, Fact::Administration(AdministrationFact::Acted(action))], Admission::Granted)
}

/// Of the rules for passwords, only that for networks applies to a code.
async fn is_wrong_network(alerts: &Alerts, user: &OwnedUserId, address: IpAddr) -> bool {
    let Some(rules) = alerts.sign_in_rules().filter(|rules| rules.has_policies()) else { return false };
    let verdict = rules.check_password_login(user, address).await;
    verdict.is_err_and(|refusal| refusal.extra.get(REASON).is_some_and(|reason| reason == WRONG_NETWORK))
}

pub(crate) async fn admit(
    alerts: &Alerts,
    code: &str,
    name: String,
    address: IpAddr,
) -> Result<Verdict, Refusal> {
    let engine = alerts.engine.without_fallback();
    let hash = token_hash(code);
    // Another node may have stored the code a moment ago.
    engine.read_barrier().await?;
    let wanted = hash.clone();
    let owner = engine.read(move |reader| Ok(reader.entry_code_owner(&wanted)?)).await?;
    let Some(user) = owner.and_then(|user| UserId::parse(user).ok()) else { return Ok(Verdict::Invalid) };

    // The account pays for the record, and not the budget that all strangers share.
    Caller::identify(user.as_str());
    let is_wrong_network = is_wrong_network(alerts, &user, address).await;
    let service = alerts.clone();
    engine
        .decide(Aggregate::User(user.to_string()), move |reader| {
            judge(reader, &service, &user, (&hash, &name), is_wrong_network)
        })
        .await
}
