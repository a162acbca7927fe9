//! What senders can choose as an audience, and whom it would reach.

use std::sync::Arc;

use alphorn_engine::ReadError;
use alphorn_http::{ApiBuilder, Result, openapi::Empty};
use alphorn_model::{
    TimestampMs,
    alert::{Channel, Target},
    work_profile::{DEPARTMENT, ROLE, SITE},
};
use alphorn_store::Reader;
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::request::Request;
use crate::{
    access::{Access, ROLE_HOLDERS_MAX, require},
    audience::{check_target, resolve},
    people::{Person, address},
    plan::{self, TARGETS_MAX, check_range},
    service::Settings,
};

const CHOICES_MAX: usize = 2_000;
const UNREACHABLE_NAMES_MAX: usize = 100;

pub(super) fn add(api: ApiBuilder) -> ApiBuilder {
    api.on_request(
        Method::GET,
        "/audiences",
        ("audiences.listAudiences", "Lists rotas, groups, departments, roles, sites and officers."),
        choices,
    )
    .on_request(
        Method::POST,
        "/audiences/preview",
        ("audiences.previewAudience", "Returns whom an audience would reach."),
        preview,
    )
}

/// A group of people, or a rota.
#[derive(Serialize, JsonSchema)]
struct Group {
    id: String,
    name: String,
}

/// What can be chosen for an alert, in addition to people and your rooms.
#[derive(Serialize, JsonSchema)]
struct Choices {
    rotas: Vec<Group>,
    groups: Vec<Group>,
    departments: Vec<String>,
    roles: Vec<String>,
    sites: Vec<String>,
    /// The people who can be duty officers.
    officers: Vec<Person>,
}

async fn choices(Request { session, .. }: Request) -> Result<Choices> {
    let read = session.read(|reader, access| {
        require(access.roles.sender.is_some() || access.can_see_setup())?;
        let groups = reader.groups_after("", "", CHOICES_MAX)?.into_iter();
        let officers = reader
            .alert_role_holders("", ROLE_HOLDERS_MAX)?
            .into_iter()
            .filter(|holder| holder.roles.officer);
        Ok(Choices {
            rotas: reader
                .rotas()?
                .into_iter()
                .map(|stored| Group { id: stored.id, name: stored.rota.name })
                .collect(),
            groups: groups.map(|group| Group { id: group.id, name: group.name }).collect(),
            departments: reader.work_values(DEPARTMENT, CHOICES_MAX)?,
            roles: reader.work_values(ROLE, CHOICES_MAX)?,
            sites: reader.work_values(SITE, CHOICES_MAX)?,
            officers: officers.map(|holder| Person::find(reader, &holder.user)).collect::<Result<_, _>>()?,
        })
    });
    read.await
}

/// An audience.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Audience {
    audience: Vec<Target>,
    /// The template from which it is taken.
    #[serde(default)]
    template: Option<String>,
}

/// Whom an audience would reach.
#[derive(Default, Serialize, JsonSchema)]
struct Preview {
    /// The number of people.
    recipients: usize,
    /// Those who are signed in on a device.
    with_device: usize,
    /// Those to whom e-mail can be sent.
    with_email: usize,
    /// Those to whom text messages can be sent.
    with_sms: usize,
    /// Those who can be called.
    with_voice: usize,
    /// Those with none of these.
    unreachable: usize,
    /// The first 100 of them.
    unreachable_people: Vec<Person>,
}

async fn preview(Request { session, body, .. }: Request<(), Empty, Audience>) -> Result<Preview> {
    check_range("the number of audiences", body.audience.len(), 0..=TARGETS_MAX)?;
    session.limit("alert setup")?;
    let (settings, now) = (Arc::clone(&session.alerts.settings), session.alerts.engine.now_ms());
    let read = session.read(move |reader, access| {
        check(reader, &access, &body)?;
        count(reader, &settings, &body.audience, now)
    });
    read.await
}

fn check(reader: &Reader<'_>, access: &Access, request: &Audience) -> Result<(), ReadError> {
    let id = request.template.as_deref().unwrap_or_default();
    let template = reader.alert_template(id)?.filter(|plan| access.can_see_template(id, plan.severity));
    for target in &request.audience {
        if !template.iter().flat_map(plan::targets).any(|known| known == target) {
            require(access.can_choose_audiences() || access.can_see_setup())?;
            check_target(reader, &access.user, target)?;
        }
    }
    Ok(())
}

fn count(
    reader: &Reader<'_>,
    settings: &Settings,
    audience: &[Target],
    now: TimestampMs,
) -> Result<Preview, ReadError> {
    let mut preview = Preview::default();
    for user in resolve(reader, audience, now)? {
        let reaches = |channel| -> Result<bool, ReadError> {
            Ok(!settings.route(channel).providers.is_empty()
                && address(reader, settings, &user, channel)?.is_some())
        };
        let (device, email, sms) =
            (!reader.devices(&user)?.is_empty(), reaches(Channel::Email)?, reaches(Channel::Sms)?);
        let voice = reaches(Channel::Voice)?;
        preview.recipients += 1;
        preview.with_device += usize::from(device);
        preview.with_email += usize::from(email);
        preview.with_sms += usize::from(sms);
        preview.with_voice += usize::from(voice);
        if !(device || email || sms || voice) {
            preview.unreachable += 1;
            if preview.unreachable <= UNREACHABLE_NAMES_MAX {
                preview.unreachable_people.push(Person::find(reader, &user)?);
            }
        }
    }
    Ok(preview)
}
