//! What everybody can do: read and answer their alerts, and say how they are reached.

use std::sync::Arc;

use alphorn_alert_channels::phone_numbers::parse_number;
use alphorn_alert_tables::prelude::*;
use alphorn_http::{ApiBuilder, Callers, Result, openapi::Empty};
use alphorn_model::feature_level::FOURTH;
use alphorn_model::{
    Aggregate, Fact, Refusal,
    alert::{Answer, AnswerWay, Channel, Contact, NEED_HELP, Roles, Stage},
    fact::{AlertProgressFact, AlertSetupFact},
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::request::{Request, Waited};
use crate::queries::Queries as _;
use crate::{
    access::unknown_alert,
    answers,
    board::Summary,
    health::CHANNELS,
    people::{Person, address, allowed_number, is_active},
    service::Alerts,
};

const OPEN_ALERTS_MAX: usize = 50;
const RECENT_ALERTS_MAX: usize = 20;

pub(super) fn add(api: ApiBuilder) -> ApiBuilder {
    api.on_request(
        Method::GET,
        "/inbox",
        Callers::Accounts,
        ("inbox.getInbox", "Returns your alerts and your roles."),
        inbox,
    )
    .on_request(
        Method::PUT,
        "/{alert_id}/location",
        Callers::Accounts,
        ("inbox.setLocation", "Tells the officers where you need help."),
        set_location,
    )
    .on_request(
        Method::PUT,
        "/{alert_id}/answer",
        Callers::Accounts,
        ("inbox.answerAlert", "Gives or changes your answer."),
        answer,
    )
    .on_request(
        Method::PUT,
        "/{alert_id}/receipt",
        Callers::Accounts,
        ("inbox.confirmReceipt", "Confirms that your device has an alert."),
        receipt,
    )
    .on_request(
        Method::GET,
        "/contact",
        Callers::Staff,
        ("inbox.getContact", "Returns how alerts reach you."),
        contact,
    )
    .on_request(
        Method::PUT,
        "/contact",
        Callers::Staff,
        ("inbox.setContact", "Sets your mobile number and your deputy."),
        set_contact,
    )
}

/// An alert to you.
#[derive(Serialize, JsonSchema)]
struct InboxEntry {
    alert: Summary,
    stage: Stage,
    answer: Option<Answer>,
    /// The person as whose deputy you receive it.
    deputy_of: Option<Person>,
    /// The number of steps so far. It increases with each reminder.
    round: usize,
    /// The link of the meeting about it, if you have answered.
    meeting_link: Option<String>,
    /// Your last remark. If you need help, it says where you are.
    location: Option<String>,
    /// Who has taken over your call for help.
    helper: Option<Person>,
}

/// Your alerts and roles.
#[derive(Serialize, JsonSchema)]
struct Inbox {
    /// Open alerts, the most serious and oldest unanswered one first, and then recent ones that are over.
    entries: Vec<InboxEntry>,
    roles: Roles,
    /// Whether you can see roles and channels.
    can_see_setup: bool,
    /// Whether you can assign roles.
    can_assign_roles: bool,
    /// The channels that this server has in addition to chat.
    channels: Vec<Channel>,
}

async fn inbox(Request { session, .. }: Request) -> Result<Inbox> {
    let settings = Arc::clone(&session.alerts.settings);
    let channels = CHANNELS.into_iter().filter(|channel| settings.route(*channel).is_set_up()).collect();
    let read = session.read(move |reader, access| {
        let mut closed = reader.recent_alerts_to(&access.user, RECENT_ALERTS_MAX)?;
        closed.retain(|alert| alert.closure.is_some());
        let mut entries = Vec::new();
        for alert in reader.open_alerts_to(&access.user, OPEN_ALERTS_MAX)?.into_iter().chain(closed) {
            let Some(recipient) = reader.recipient(&alert.id, &access.user)? else { continue };
            let alert = reader.translate(alert, &access.user)?;
            let needs_help = alert.plan.check_in && recipient.choice() == NEED_HELP;
            entries.push(InboxEntry {
                location: recipient.remark.filter(|_| needs_help),
                helper: Person::find_optional(reader, recipient.helper.as_deref().filter(|_| needs_help))?,
                alert: Summary::of(reader, &alert)?,
                meeting_link: crate::message::meeting_link(reader, &settings, &alert)?
                    .filter(|_| recipient.answer.is_some()),
                stage: recipient.stage,
                answer: recipient.answer,
                deputy_of: Person::find_optional(reader, recipient.deputy_of.as_deref())?,
                round: alert.steps_at.len(),
            });
        }
        let (can_see_setup, can_assign_roles) = (access.can_see_setup(), access.can_assign_roles());
        Ok(Inbox { entries, roles: access.roles, can_see_setup, can_assign_roles, channels })
    });
    read.await
}

/// Your answer.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct OwnAnswer {
    /// The number of the answer, from 1.
    pub(super) choice: u8,
}

async fn answer(Request { session, path, query, body }: Request<String, Waited, OwnAnswer>) -> Result<Empty> {
    session.limit("alert answer")?;
    let engine = &session.alerts.engine;
    let answer = Answer { choice: body.choice, way: AnswerWay::App, at: engine.now_ms(), by: None };
    match query.done_at {
        Some(given_at) => answers::record_late(engine, &path, &session.user(), answer, given_at).await?,
        None => answers::record(engine, &path, &session.user(), answer, Vec::new()).await?,
    }
    Ok(Empty {})
}

/// Where you need help.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Whereabouts {
    /// At most 300 characters.
    text: String,
}

async fn set_location(
    Request { session, path, body, .. }: Request<String, Empty, Whereabouts>,
) -> Result<Empty> {
    session.limit("alert answer")?;
    crate::check_ins::record_location(&session.alerts, path, session.user(), &body.text).await?;
    Ok(Empty {})
}

/// What your device confirms.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Receipt {
    /// Whether it has also displayed the alert.
    seen: bool,
    /// Whether it cannot play the sound.
    #[serde(default)]
    sound_blocked: Option<bool>,
}

async fn receipt(Request { session, path, body, .. }: Request<String, Empty, Receipt>) -> Result<Empty> {
    if body.sound_blocked.is_some() {
        session.limit("alert setup")?;
    }
    record_receipt(&session.alerts, path, session.user(), body).await
}

pub(super) async fn record_receipt(
    alerts: &Alerts,
    alert: String,
    user: String,
    body: Receipt,
) -> Result<Empty> {
    let (stage, now) = (if body.seen { Stage::Seen } else { Stage::OnDevice }, alerts.engine.now_ms());
    let read = alerts.engine.read(move |reader| {
        let recipient = reader.recipient(&alert, &user)?.ok_or_else(unknown_alert)?;
        if !reader.alert(&alert)?.is_some_and(|alert| alert.is_open(now)) {
            return Ok(Vec::new());
        }
        let level = reader.feature_level()?;
        let change = body
            .sound_blocked
            .filter(|is_blocked| *is_blocked != recipient.is_sound_blocked && level >= FOURTH);
        let sound = change.map(|is_blocked| AlertProgressFact::SoundReported {
            alert: alert.clone(),
            user: user.clone(),
            is_blocked,
        });
        Ok(sound
            .into_iter()
            .chain((recipient.stage < stage).then_some(AlertProgressFact::Reached { alert, user, stage }))
            .collect())
    });
    alerts.record(read.await?).await?;
    Ok(Empty {})
}

/// How alerts reach you.
#[derive(Serialize, JsonSchema)]
struct Addresses {
    /// What you have set.
    contact: Contact,
    /// Where e-mail is sent.
    email: Option<String>,
    /// Where text messages are sent.
    sms: Option<String>,
    /// Where you are called.
    voice: Option<String>,
}

async fn contact(Request { session, .. }: Request) -> Result<Addresses> {
    let settings = Arc::clone(&session.alerts.settings);
    let read = session.read(move |reader, access| {
        let at = |channel| address(reader, &settings, &access.user, channel);
        Ok(Addresses {
            contact: reader.alert_contact(&access.user)?,
            email: at(Channel::Email)?,
            sms: at(Channel::Sms)?,
            voice: at(Channel::Voice)?,
        })
    });
    read.await
}

async fn set_contact(Request { session, mut body, .. }: Request<(), Empty, Contact>) -> Result<Empty> {
    session.limit("alert setup")?;
    if let Some(number) = &mut body.mobile {
        parse_number(number, session.alerts.settings.country_code())
            .map_err(|error| Refusal::invalid_param(error.to_string()))?;
        *number = [Channel::Sms, Channel::Voice]
            .into_iter()
            .find_map(|channel| allowed_number(&session.alerts.settings, channel, number).ok())
            .ok_or_else(|| Refusal::invalid_param("this server can neither call nor write to this number"))?;
    }
    let user = session.user();
    let decision = session.alerts.engine.decide(Aggregate::User(user.clone()), move |reader| {
        if let Some(deputy) = &body.deputy
            && (*deputy == user || !is_active(reader, deputy)?)
        {
            return Err(Refusal::not_found("the deputy must be another person with an active account").into());
        }
        Ok((vec![Fact::AlertSetup(AlertSetupFact::ContactChanged(body.clone()))], Empty {}))
    });
    Ok(decision.await?)
}
