//! `POST /people/import`: creates and updates accounts from a list, and puts people into groups. The same list can be
//! imported again: what is already there does not change.

use std::collections::BTreeMap;

use alphorn_engine::{Admin, ImportEffect, ImportedPerson, NewGroupRooms, ReadError};
use alphorn_http::{App, Json, Result, usernames};
use alphorn_model::{
    ErrorCode, OwnedUserId, Refusal,
    feature_level::SIXTH,
    text::fold,
    work_profile::{DEPARTMENT, EMAIL, EXTENSION, LANGUAGE, PHONE, PRIVATE_MOBILE, ROLE, SITE},
};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::import_row::{ImportProblem, ImportRow, profile_text, resolve_username};
use crate::{
    api::{AdminRequest, Empty},
    group_rooms::room_version,
};

/// The maximum number of people in one request.
const PEOPLE_MAX: usize = 200;

const DISPLAY_NAME: &str = "displayname";

/// A part of a list of people.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ImportRequest {
    /// The people, at most 200.
    people: Vec<ImportRow>,
    /// Whether to return only what the import would change.
    #[serde(default)]
    dry_run: bool,
    /// Whether groups that the import creates get a room with their name. You do not become a member of it.
    #[serde(default)]
    with_rooms: bool,
    /// The reason, recorded in the audit log.
    #[serde(default)]
    reason: Option<String>,
}

/// What an import changes, or has changed.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct ImportResponse {
    /// The people in the order of the request.
    people: Vec<ImportedRow>,
    /// The names of groups that the import creates.
    new_groups: Vec<String>,
}

/// What an import changes for a person.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(super) struct ImportedRow {
    /// The username, or null if there is no valid one.
    username: Option<String>,
    /// The user id.
    user_id: Option<String>,
    /// The phone number as it is stored: a lost 0 or + is restored.
    #[serde(skip_serializing_if = "Option::is_none")]
    phone: Option<String>,
    /// The effect.
    effect: RowEffect,
    /// What changes for an existing person: `display_name`, `department`, `role`, `site`, `phone`, `private_mobile`,
    /// `extension`, `email`, `language`, `groups`.
    changes: Vec<&'static str>,
    /// Why the person cannot be imported.
    problem: Option<ImportProblem>,
}

/// The effect of an import on a person.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
enum RowEffect {
    /// The account is created. The person needs an invitation to sign in.
    Created,
    /// The account exists and changes.
    Changed,
    /// The account exists and does not change.
    Unchanged,
    /// The person cannot be imported.
    Refused,
}

/// What an import does for a person.
struct Plan {
    user: OwnedUserId,
    person: ImportedPerson,
    effect: ImportEffect,
    /// The names of groups that the person does not belong to yet.
    joins: Vec<String>,
    /// The id of the former department's group.
    leaves: Option<String>,
}

impl Plan {
    fn row(&self) -> ImportedRow {
        let mut changes = Vec::new();
        if let ImportEffect::Changed(keys) = &self.effect {
            changes.extend(keys.iter().map(|key| field_name(key)));
            if !self.joins.is_empty() || self.leaves.is_some() {
                changes.push("groups");
            }
        }
        let effect = match &self.effect {
            ImportEffect::Created => RowEffect::Created,
            ImportEffect::Changed(_) if changes.is_empty() => RowEffect::Unchanged,
            ImportEffect::Changed(_) => RowEffect::Changed,
        };
        ImportedRow {
            username: Some(self.user.localpart().to_owned()),
            user_id: Some(self.user.to_string()),
            phone: self.person.fields.iter().find(|(key, _)| *key == PHONE).map(|(_, number)| number.clone()),
            effect,
            changes,
            problem: None,
        }
    }
}

fn field_name(key: &str) -> &'static str {
    match key {
        DEPARTMENT => "department",
        ROLE => "role",
        SITE => "site",
        PHONE => "phone",
        PRIVATE_MOBILE => "private_mobile",
        EXTENSION => "extension",
        EMAIL => "email",
        LANGUAGE => "language",
        _ => "display_name",
    }
}

fn refused(problem: ImportProblem) -> ImportedRow {
    let effect = RowEffect::Refused;
    ImportedRow {
        username: None,
        user_id: None,
        phone: None,
        effect,
        changes: Vec::new(),
        problem: Some(problem),
    }
}

pub(super) async fn import(call: AdminRequest<(), Empty, ImportRequest>) -> Result<Json<ImportResponse>> {
    let admin = call.admin(&call.body.reason)?;
    let AdminRequest { app, body, .. } = call;
    if body.people.len() > PEOPLE_MAX {
        return Err(Refusal::invalid_param(format!("`people` has more than {PEOPLE_MAX} entries")).into());
    }
    if !body.dry_run && body.people.iter().any(|row| row.skip > 0) {
        let message = "`skip` is only for `dry_run`: import the usernames that it returns";
        return Err(Refusal::invalid_param(message).into());
    }
    let plans = plan_all(&app, body.people).await?;
    let mut new_groups = BTreeMap::new();
    for name in plans.iter().flatten().flat_map(|plan| &plan.joins) {
        new_groups.entry(fold(name)).or_insert_with(|| name.clone());
    }
    let (keys, names): (Vec<_>, Vec<_>) = new_groups.into_iter().unzip();
    let missing = app.engine().read(move |reader| {
        let exists = keys.iter().map(|key| Ok(reader.group_by_name(key)?.is_some()));
        exists.collect::<std::result::Result<Vec<bool>, ReadError>>()
    });
    let new_groups = names.into_iter().zip(missing.await?).filter(|(_, exists)| !exists);
    let new_groups = new_groups.map(|(name, _)| name).collect();
    let rows = plans.iter().map(|plan| plan.as_ref().map_or_else(|problem| refused(*problem), Plan::row));
    let mut people: Vec<ImportedRow> = rows.collect();
    if !body.dry_run {
        let rooms = if body.with_rooms {
            NewGroupRooms::OfSameName(room_version(&app)?)
        } else {
            NewGroupRooms::None
        };
        apply(&app, &admin, plans, &mut people, rooms).await?;
    }
    Ok(Json(ImportResponse { people, new_groups }))
}

/// Decides for each person what the import changes.
async fn plan_all(app: &App, rows: Vec<ImportRow>) -> Result<Vec<std::result::Result<Plan, ImportProblem>>> {
    let checked: Vec<_> = rows
        .into_iter()
        .map(|mut row| {
            row.check(app.country_code())?;
            let suggested = usernames::parse_username(app, &row.username);
            Ok((suggested.map_err(|_| ImportProblem::InvalidUsername)?, row))
        })
        .collect();
    let services = app.clone();
    let plans = app.engine().read(move |reader| {
        let plan_row = |checked: std::result::Result<(OwnedUserId, ImportRow), ImportProblem>| {
            let (suggested, row) = match checked {
                Ok(checked) => checked,
                Err(problem) => return Ok(Err(problem)),
            };
            let user = match resolve_username(reader, &suggested, &row)? {
                Ok(user) => user,
                Err(problem) => return Ok(Err(problem)),
            };
            if usernames::is_reserved(&services, &user) {
                return Ok(Err(ImportProblem::ReservedUsername));
            }
            plan(reader, user, &row)
        };
        checked.into_iter().map(plan_row).collect::<std::result::Result<Vec<_>, ReadError>>()
    });
    Ok(plans.await?)
}

fn plan(
    reader: &Reader<'_>,
    user: OwnedUserId,
    row: &ImportRow,
) -> std::result::Result<std::result::Result<Plan, ImportProblem>, ReadError> {
    if row.private_mobile.is_some() && reader.feature_level()? < SIXTH {
        let message = "private numbers need a finalised upgrade: see `alphorn upgrade status`";
        return Err(Refusal::new(ErrorCode::UpgradeNotFinalised, message).into());
    }

    let fields = [
        (DISPLAY_NAME, Some(&row.display_name)),
        (DEPARTMENT, row.department.as_ref()),
        (ROLE, row.role.as_ref()),
        (SITE, row.site.as_ref()),
        (PHONE, row.phone.as_ref()),
        (PRIVATE_MOBILE, row.private_mobile.as_ref()),
        (EXTENSION, row.extension.as_ref()),
        (EMAIL, row.email.as_ref()),
        (LANGUAGE, row.language.as_ref()),
    ];
    // Empty cells change nothing.
    let given = fields.into_iter().filter_map(|(key, value)| Some((key, value?.trim().to_owned())));
    let person = ImportedPerson { fields: given.filter(|(_, value)| !value.is_empty()).collect() };
    let effect = match person.preview(reader, user.as_str()) {
        Ok(effect) => effect,
        Err(ReadError::Refused(refusal)) if refusal.code == ErrorCode::UserDeactivated => {
            return Ok(Err(ImportProblem::FormerPerson));
        }
        Err(ReadError::Refused(refusal)) if refusal.code == ErrorCode::Exclusive => {
            return Ok(Err(ImportProblem::ReservedUsername));
        }
        Err(error) => return Err(error),
    };
    let mut joins: Vec<String> = Vec::new();
    for name in row.groups.iter().map(|name| name.trim()).filter(|name| !name.is_empty()) {
        let group = reader.group_by_name(name)?;
        let is_member = group.map(|group| reader.is_in_group(&group.id, user.as_str())).transpose()?;
        if is_member != Some(true) && !joins.iter().any(|other| fold(other) == fold(name)) {
            joins.push(name.to_owned());
        }
    }
    let leaves = former_department(reader, &user, row, &effect)?;
    Ok(Ok(Plan { user, person, effect, joins, leaves }))
}

/// The group of the department that a person leaves for another one.
fn former_department(
    reader: &Reader<'_>,
    user: &OwnedUserId,
    row: &ImportRow,
    effect: &ImportEffect,
) -> std::result::Result<Option<String>, ReadError> {
    let is_group = |name: &str| row.groups.iter().any(|group| fold(group.trim()) == fold(name.trim()));
    let has_changed = matches!(effect, ImportEffect::Changed(keys) if keys.contains(&DEPARTMENT));
    if !has_changed || !row.department.as_deref().is_some_and(is_group) {
        return Ok(None);
    }
    let former = reader.imported_field(user.as_str(), DEPARTMENT)?.or(profile_text(
        reader,
        user.as_str(),
        DEPARTMENT,
    )?);
    let former = former.filter(|former| !is_group(former));
    let Some(group) = former.map(|former| reader.group_by_name(&former)).transpose()?.flatten() else {
        return Ok(None);
    };
    Ok(reader.is_in_group(&group.id, user.as_str())?.then_some(group.id))
}

/// Ends memberships of former departments, creates and updates the accounts, and then the groups. If the server stops in between, a repetition continues.
async fn apply(
    app: &App,
    admin: &Admin,
    plans: Vec<std::result::Result<Plan, ImportProblem>>,
    rows: &mut [ImportedRow],
    rooms: NewGroupRooms,
) -> Result<()> {
    let mut leaves: BTreeMap<String, Vec<OwnedUserId>> = BTreeMap::new();
    for plan in plans.iter().flatten() {
        if let Some(group) = &plan.leaves {
            leaves.entry(group.clone()).or_default().push(plan.user.clone());
        }
    }
    // First, because a repetition finds the former group only while the profile has the former department.
    for (group, users) in leaves {
        admin.change_group_members(group, Vec::new(), users).await?;
    }
    let mut joins: BTreeMap<String, (String, Vec<OwnedUserId>)> = BTreeMap::new();
    for (plan, row) in plans.into_iter().zip(rows) {
        let Ok(plan) = plan else { continue };
        if plan.effect != ImportEffect::Changed(Vec::new()) {
            match admin.import_person(&plan.user, plan.person).await {
                // The account has changed since the check.
                Err(refusal) if matches!(refusal.code, ErrorCode::UserDeactivated | ErrorCode::Exclusive) => {
                    *row = refused(ImportProblem::UsernameTaken);
                    continue;
                }
                done => done?,
            };
        }
        for name in plan.joins {
            joins.entry(fold(&name)).or_insert_with(|| (name, Vec::new())).1.push(plan.user.clone());
        }
    }
    for (name, users) in joins.into_values() {
        let group = find_or_create_group(app, admin, &name, rooms.clone()).await?;
        admin.change_group_members(group, users, Vec::new()).await?;
    }
    Ok(())
}

async fn find_or_create_group(app: &App, admin: &Admin, name: &str, rooms: NewGroupRooms) -> Result<String> {
    let wanted = name.to_owned();
    let found = app.engine().read(move |reader| Ok(reader.group_by_name(&wanted)?)).await?;
    match found {
        Some(group) => Ok(group.id),
        None => Ok(admin.create_group(name, rooms).await?),
    }
}
