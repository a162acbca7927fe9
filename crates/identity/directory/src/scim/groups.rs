//! `/Groups`. RFC 7644, sections 3.3 to 3.6.

use std::collections::BTreeMap;

use alphorn_engine::ReadError;
use alphorn_model::{
    Aggregate, ErrorCode, Refusal,
    provisioning::{DirectoryGroup, DirectorySource::Scim},
};
use alphorn_store::{LinkedGroup, Reader};
use serde_json::{Value, json};

use super::{
    error::{Result, ScimError, created, no_content, respond},
    filter::{self, Lookup},
    members::{MemberChange, MemberUpdate},
    patch,
    query::{Page, RESULTS_MAX, Search, SearchBody},
    request::{Body, Call, Id},
    schema::{GROUP, MEMBERS, Object, text_of},
};
use crate::queries::Queries as _;
use crate::{
    groups::{MEMBERS_MAX, group_linked, place_group},
    removal_limit::allows,
    report::{Problem, ProblemKind, note_scim_result},
    service::actor,
    text::clean_line,
};

type ReadResult<T> = std::result::Result<T, ReadError>;

fn find_group(reader: &Reader<'_>, id: &str) -> ReadResult<Option<LinkedGroup>> {
    Ok(reader.linked_group(id)?.filter(|group| group.entry.source == Scim))
}

async fn load(call: &Call, id: String) -> Result<LinkedGroup> {
    call.directory
        .engine()
        .read(move |reader| find_group(reader, &id))
        .await?
        .ok_or_else(ScimError::not_found)
}

fn attributes(group: &LinkedGroup) -> Object {
    let mut attributes = Object::from_iter([(GROUP.key.to_owned(), group.name.as_str().into())]);
    attributes.extend(group.entry.external_id.as_deref().map(|id| ("externalId".to_owned(), id.into())));
    attributes
}

fn resource(reader: &Reader<'_>, base: &str, group: &LinkedGroup, with_members: bool) -> ReadResult<Object> {
    let mut attributes = attributes(group);
    if with_members {
        let member = |(_, id): (String, String)| json!({ "value": id, "$ref": format!("{base}/Users/{id}") });
        let members = reader.linked_members(Scim, &group.id, MEMBERS_MAX)?.into_iter().map(member);
        attributes.insert(MEMBERS.to_owned(), members.collect());
    }
    Ok(GROUP.resource(attributes, base, &group.id, (group.created_at, None)))
}

fn look_up(reader: &Reader<'_>, lookups: Vec<Lookup>) -> ReadResult<Vec<LinkedGroup>> {
    let mut found = BTreeMap::new();
    for lookup in lookups {
        let groups = match lookup {
            Lookup::Id(id) => Vec::from_iter(find_group(reader, &id)?),
            Lookup::Name(name) => {
                let id = reader.group_by_name(&clean_line(&name))?.map(|group| group.id).unwrap_or_default();
                Vec::from_iter(find_group(reader, &id)?)
            }
            Lookup::Email(_) => Vec::new(),
            Lookup::ExternalId(id) => reader.linked_groups_by_external_id(Scim, &id, RESULTS_MAX)?,
        };
        found.extend(groups.into_iter().map(|group| (group.id.clone(), group)));
    }
    Ok(found.into_values().collect())
}

pub(super) async fn find(call: &Call, search: Search) -> Result<Page> {
    let base = call.base.clone();
    let lookups = search.filter.as_ref().map(|filter| filter::lookups(&GROUP, filter)).transpose()?;
    let read = call.directory.engine().read(move |reader| {
        let filters_members =
            search.filter.as_ref().is_some_and(|filter| filter.to_string().to_lowercase().contains(MEMBERS));
        let with_members = filters_members || search.includes(&GROUP, MEMBERS);
        let groups = match lookups {
            Some(lookups) => look_up(reader, lookups)?,
            None => reader.linked_groups(Scim, search.offset, search.count)?,
        };
        let (mut resources, mut members) = (Vec::new(), 0);
        for group in &groups {
            members += if with_members { group.members } else { 0 };
            if members > MEMBERS_MAX as u64 && search.filter.is_some() {
                return Err(Refusal::new(ErrorCode::TooLarge, "these groups have too many members").into());
            } else if members > MEMBERS_MAX as u64 {
                // The page is shorter than requested.
                break;
            }
            resources.push(resource(reader, &base, group, with_members)?);
        }
        if let Some(filter) = &search.filter {
            resources.retain(|group| filter::matches(&GROUP, filter, group));
            return Ok(search.page(&GROUP, resources));
        }
        let resources = resources.into_iter().map(|group| search.project(&GROUP, group)).collect();
        Ok(Page { total: reader.count_linked_groups(Scim)?, resources })
    });
    Ok(read.await?)
}

pub(super) async fn list(call: Call, search: Search) -> Result {
    let offset = search.offset;
    Ok(find(&call, search).await?.response(offset))
}

pub(super) async fn search(call: Call, SearchBody(search): SearchBody) -> Result {
    list(call, search).await
}

async fn representation(call: &Call, id: String, search: Search) -> Result<Value> {
    let (group, base) = (load(call, id).await?, call.base.clone());
    let read = call.directory.engine().read(move |reader| {
        Ok(search.project(&GROUP, resource(reader, &base, &group, search.includes(&GROUP, MEMBERS))?))
    });
    Ok(read.await?)
}

pub(super) async fn show(call: Call, Id(id): Id, search: Search) -> Result {
    Ok(respond(200, &representation(&call, id, search).await?))
}

/// Returns the attributes and the members of a complete resource.
fn parse(body: &Object) -> Result<(Object, MemberChange)> {
    let mut attributes = GROUP.clean(body)?;
    let members = MemberChange::replacement(&attributes.remove(MEMBERS).unwrap_or_default())?;
    Ok((attributes, members))
}

fn name_of(attributes: &Object) -> String {
    clean_line(&text_of(attributes, GROUP.key).unwrap_or_default())
}

async fn refuse(call: &Call, problem: Problem) -> ScimError {
    note_scim_result(call.directory.engine(), &problem.name, Some(problem.clone())).await;
    problem.into()
}

/// Checks a change of members before anything is written.
async fn check_members(call: &Call, id: &str, name: &str, change: MemberChange) -> Result<MemberUpdate> {
    let (id, now) = (id.to_owned(), call.directory.engine().now_ms());
    let read = call.directory.engine().read(move |reader| {
        let update = change.resolve(reader, &id)?;
        Ok(allows(reader, Scim, (0, update.active_removals), now)?.then_some(update))
    });
    match read.await? {
        Some(update) => Ok(update),
        None => Err(refuse(call, Problem::new(ProblemKind::TooManyRemovals, name)).await),
    }
}

pub(super) async fn create(call: Call, search: Search, Body(body): Body) -> Result {
    let (attributes, members) = parse(&body)?;
    let (name, directory) = (name_of(&attributes), &call.directory);
    let key = name.clone();
    let assignment =
        directory.engine().read(move |reader| Ok(place_group(reader, Scim, &key)?.ok().flatten())).await?;
    let existing = assignment.map(|assignment| assignment.target).unwrap_or_default();
    let members = check_members(&call, &existing, &name, members).await?;
    let external_id = text_of(&attributes, "externalId");
    // The id of the group is also its id in SCIM.
    let entry = DirectoryGroup {
        source: Scim,
        subject: String::new(),
        external_id,
        only_adds: false,
        grants_admin: false,
    };
    let id = match directory.link_group(name.clone(), entry).await? {
        Ok(id) => id,
        Err(problem) => return Err(refuse(&call, problem).await),
    };
    directory.change_members(&id, &members.add, &members.remove).await?;
    note_scim_result(directory.engine(), &name, directory.rename_group(&id, &name).await?).await;
    Ok(created(&format!("{}/Groups/{id}", call.base), &representation(&call, id, search).await?))
}

async fn save(call: &Call, group: LinkedGroup, attributes: Object, members: MemberChange) -> Result<()> {
    let (name, directory) = (name_of(&attributes), &call.directory);
    let members = check_members(call, &group.id, &name, members).await?;
    if name != group.name
        && let Some(problem) = directory.rename_group(&group.id, &name).await?
    {
        return Err(refuse(call, problem).await);
    }
    let (id, external_id) = (group.id.clone(), text_of(&attributes, "externalId"));
    if external_id != group.entry.external_id {
        let decision = directory.engine().decide(Aggregate::Server, move |reader| {
            let entry = find_group(reader, &id)?
                .map(|group| DirectoryGroup { external_id: external_id.clone(), ..group.entry });
            Ok((Vec::from_iter(entry.map(|entry| group_linked(&id, Some(entry)))), ()))
        });
        decision.await?;
    }
    directory.change_members(&group.id, &members.add, &members.remove).await?;
    note_scim_result(directory.engine(), &name, None).await;
    Ok(())
}

pub(super) async fn replace(call: Call, Id(id): Id, search: Search, Body(body): Body) -> Result {
    let (attributes, members) = parse(&body)?;
    save(&call, load(&call, id.clone()).await?, attributes, members).await?;
    show(call, Id(id), search).await
}

/// The response has no content unless attributes are requested, because a group can be large.
pub(super) async fn change(call: Call, Id(id): Id, search: Search, Body(body): Body) -> Result {
    let group = load(&call, id.clone()).await?;
    let (mut attributes, mut members) = (attributes(&group), MemberChange::default());
    for operation in patch::parse(&GROUP, &body)? {
        match operation.attribute.name {
            MEMBERS => members.push(&operation)?,
            _ => operation.apply(&mut attributes)?,
        }
    }
    save(&call, group, GROUP.clean(&attributes)?, members).await?;
    if search.attributes.is_empty() { Ok(no_content()) } else { show(call, Id(id), search).await }
}

/// Deletes a group. One that only adds people stays, without its entry.
pub(super) async fn delete(call: Call, Id(id): Id) -> Result {
    let (group, engine) = (load(&call, id.clone()).await?, call.directory.engine());
    check_members(&call, &id, &group.name, MemberChange::replacement(&Value::Null)?).await?;
    let admin = engine.admin(actor());
    if group.entry.only_adds {
        let action =
            admin.action("directory.unlink_group").on_target(id.as_str()).with("name", group.name.as_str());
        admin.execute(Aggregate::Server, action, move |_| Ok((vec![group_linked(&id, None)], ()))).await?;
    } else {
        admin.delete_group(id).await?;
    }
    note_scim_result(engine, &group.name, None).await;
    Ok(no_content())
}
