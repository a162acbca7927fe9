//! `/Users`. RFC 7644, sections 3.3 to 3.6.

use std::collections::BTreeMap;

use alphorn_engine::ReadError;
use alphorn_model::{
    Refusal,
    provisioning::{DirectoryPerson, DirectorySource::Scim, PersonStatus},
    secret,
};
use alphorn_store::{LinkedPerson, Reader};
use serde_json::Value;

use super::{
    error::{Result, ScimError, created, no_content, respond},
    filter::{self, Lookup},
    patch::patch_user,
    query::{Page, RESULTS_MAX, Search, SearchBody},
    request::{Body, Call, Id},
    schema::{ENTERPRISE, Object, USER, field, text_of},
};
use crate::queries::Queries as _;
use crate::{
    people::{FIELDS, Outcome, PEOPLE_MAX, Update},
    removal_limit::allows,
    report::{Problem, ProblemKind, note_scim_result},
    service::Directory,
    text::clean_line,
};

/// Attempts of a change that conflicts with other requests.
const ATTEMPTS_MAX: usize = 20;

const ID_CHARS: usize = 24;

/// Returns a user that was not deleted.
pub(super) fn find_user(
    reader: &Reader<'_>,
    id: &str,
) -> std::result::Result<Option<LinkedPerson>, ReadError> {
    Ok(reader.linked_person_by_subject(Scim, id)?.filter(|person| person.entry.status != PersonStatus::Gone))
}

fn resource(base: &str, person: LinkedPerson) -> Object {
    USER.resource(
        person.entry.attributes,
        base,
        &person.entry.subject,
        (person.created_at, Some(person.changed_at)),
    )
}

async fn load(call: &Call, id: &str) -> Result<LinkedPerson> {
    let id = id.to_owned();
    call.directory.engine().read(move |reader| find_user(reader, &id)).await?.ok_or_else(ScimError::not_found)
}

pub(super) async fn find(call: &Call, search: Search) -> Result<Page> {
    let base = call.base.clone();
    let lookups = search.filter.as_ref().map(|filter| filter::lookups(&USER, filter)).transpose()?;
    let read = call.directory.engine().read(move |reader| {
        let Some((filter, lookups)) = search.filter.as_ref().zip(lookups) else {
            let people = reader.linked_people_page(Scim, search.offset, search.count)?.into_iter();
            let resources = people.map(|person| search.project(&USER, resource(&base, person))).collect();
            return Ok(Page { total: reader.count_linked_people(Scim)?.0, resources });
        };
        let mut found = BTreeMap::new();
        for lookup in lookups {
            let people = match lookup {
                Lookup::Id(id) => Vec::from_iter(find_user(reader, &id)?),
                Lookup::Name(name) => Vec::from_iter(reader.linked_person_by_name(Scim, &name)?),
                Lookup::Email(address) => reader.linked_people_by_email(Scim, &address, RESULTS_MAX)?,
                Lookup::ExternalId(id) => reader.linked_people_by_external_id(Scim, &id, RESULTS_MAX)?,
            };
            found.extend(people.into_iter().map(|person| (person.user.clone(), resource(&base, person))));
        }
        Ok(search
            .page(&USER, found.into_values().filter(|user| filter::matches(&USER, filter, user)).collect()))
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

pub(super) async fn show(call: Call, Id(id): Id, search: Search) -> Result {
    Ok(respond(200, &search.project(&USER, resource(&call.base, load(&call, &id).await?))))
}

pub(super) async fn create(call: Call, search: Search, Body(body): Body) -> Result {
    let mut attributes = USER.clean(&body)?;
    attributes.entry("active").or_insert(true.into());
    let id = secret::alphanumeric(call.directory.engine().entropy(), ID_CHARS).to_ascii_lowercase();
    let update = Update { entry: entry(&call, &id, attributes, PersonStatus::Active), previous: None };
    for _ in 0..ATTEMPTS_MAX {
        if save(&call, update.clone()).await? {
            let user = search.project(&USER, resource(&call.base, load(&call, &id).await?));
            return Ok(created(&format!("{}/Users/{id}", call.base), &user));
        }
    }
    Err(too_many_conflicts())
}

pub(super) async fn replace(call: Call, Id(id): Id, search: Search, Body(body): Body) -> Result {
    let result = modify(&call, &id, |old| {
        let mut attributes = USER.clean(&body)?;
        // Okta may leave it out, and does not mean to remove the identity.
        if let Some(external_id) = &old.external_id {
            attributes.entry("externalId").or_insert(external_id.as_str().into());
        }
        attributes.entry("active").or_insert((old.status == PersonStatus::Active).into());
        Ok(entry(&call, &id, attributes, old.status))
    });
    lock_despite_error(&call, &id, result.await, is_false(field(&body, "active"))).await?;
    show(call, Id(id), search).await
}

pub(super) async fn change(call: Call, Id(id): Id, search: Search, Body(body): Body) -> Result {
    let result =
        modify(&call, &id, |old| Ok(entry(&call, &id, patch_user(&old.attributes, &body)?, old.status)))
            .await;
    let operations = field(&body, "Operations").and_then(Value::as_array).into_iter().flatten();
    let disables = operations.filter_map(Value::as_object).any(|operation| {
        let value = field(operation, "value");
        match field(operation, "path").and_then(Value::as_str) {
            Some(path) => path.eq_ignore_ascii_case("active") && is_false(value),
            None => is_false(value.and_then(Value::as_object).and_then(|values| field(values, "active"))),
        }
    });
    lock_despite_error(&call, &id, result, disables).await?;
    show(call, Id(id), search).await
}

fn is_false(value: Option<&Value>) -> bool {
    value.is_some_and(|value| {
        *value == false || value.as_str().is_some_and(|text| text.eq_ignore_ascii_case("false"))
    })
}

/// Locks a leaver also if the rest of the request is refused. Returns that refusal.
async fn lock_despite_error(call: &Call, id: &str, result: Result<()>, disables: bool) -> Result<()> {
    if disables && result.is_err() {
        modify(call, id, |old| Ok(disabled(old))).await?;
    }
    result
}

fn disabled(old: &DirectoryPerson) -> DirectoryPerson {
    let mut entry = DirectoryPerson { status: PersonStatus::Disabled, ..old.clone() };
    entry.attributes.insert("active".to_owned(), false.into());
    entry
}

/// Locks the people whose lock was refused for the limit. Their provider may repeat its request only hours later.
pub(crate) async fn lock_refused(
    directory: &Directory,
    problems: Vec<Problem>,
) -> std::result::Result<(), Refusal> {
    for Problem { name, .. } in
        problems.into_iter().filter(|problem| problem.kind == ProblemKind::TooManyLocks)
    {
        let person =
            directory.engine().read(move |reader| Ok(reader.linked_person_by_name(Scim, &name)?)).await?;
        let Some(old) = person.map(|person| person.entry).filter(|old| old.status == PersonStatus::Active)
        else {
            continue;
        };
        let (name, update) = (old.name.clone(), Update { entry: disabled(&old), previous: Some(old) });
        if let Outcome::Refusal(problem) = Box::pin(directory.save_person(update)).await? {
            note_scim_result(directory.engine(), &name, Some(problem)).await;
        }
    }
    Ok(())
}

/// Locks the account, and removes it from the groups of SCIM. Its messages stay.
pub(super) async fn delete(call: Call, Id(id): Id) -> Result {
    let gone = |old: &DirectoryPerson| DirectoryPerson {
        status: PersonStatus::Gone,
        attributes: Object::new(),
        ..old.clone()
    };
    let result = modify(&call, &id, |old| Ok(gone(old))).await;
    // A repeated request completes one that was interrupted.
    let read = call.directory.engine().read(move |reader| {
        let person = reader
            .linked_person_by_subject(Scim, &id)?
            .filter(|person| person.entry.status == PersonStatus::Gone);
        let (user, mut groups) = (person.map(|person| person.user).unwrap_or_default(), Vec::new());
        for group in reader.groups_of(&user)? {
            groups.extend(
                reader
                    .linked_group(&group.id)?
                    .filter(|group| group.entry.source == Scim && !group.entry.only_adds),
            );
        }
        Ok((user, groups))
    });
    let (user, groups) = read.await?;
    for group in groups {
        call.directory.change_members(&group.id, &[], std::slice::from_ref(&user)).await?;
    }
    result.map(|()| no_content())
}

fn too_many_conflicts() -> ScimError {
    Refusal::writes_unavailable("too many concurrent writes").into()
}

async fn modify(
    call: &Call,
    id: &str,
    change: impl Fn(&DirectoryPerson) -> Result<DirectoryPerson>,
) -> Result<()> {
    for _ in 0..ATTEMPTS_MAX {
        let old = load(call, id).await?.entry;
        if save(call, Update { entry: change(&old)?, previous: Some(old) }).await? {
            return Ok(());
        }
    }
    Err(too_many_conflicts())
}

/// Checks the limits and saves a change. Returns false after a conflict.
async fn save(call: &Call, update: Update) -> Result<bool> {
    let (engine, name) = (call.directory.engine(), update.entry.name.clone());
    let (was, status, now) =
        (update.previous.as_ref().map(|old| old.status), update.entry.status, engine.now_ms());
    let limit = engine.read(move |reader| {
        Ok(match was {
            None => (reader.count_linked_people(Scim)?.0 >= PEOPLE_MAX).then_some(ProblemKind::TooMany),
            Some(PersonStatus::Active) if status != PersonStatus::Active => {
                (!allows(reader, Scim, (1, 0), now)?).then_some(ProblemKind::TooManyLocks)
            }
            Some(_) => None,
        })
    });
    let outcome = match limit.await? {
        Some(kind) => Outcome::Refusal(Problem::new(kind, &name)),
        None => Box::pin(call.directory.save_person(update)).await?,
    };
    match outcome {
        Outcome::Conflict => Ok(false),
        Outcome::Done(problem) => {
            note_scim_result(engine, &name, problem).await;
            Ok(true)
        }
        Outcome::Refusal(problem) => {
            note_scim_result(engine, &name, Some(problem.clone())).await;
            Err(problem.into())
        }
    }
}

/// Converts valid attributes. Without `active`, the status stays, so that nobody is unlocked by an omission.
fn entry(call: &Call, id: &str, attributes: Object, status: PersonStatus) -> DirectoryPerson {
    let external_id = text_of(&attributes, "externalId");
    DirectoryPerson {
        source: Scim,
        subject: id.to_owned(),
        name: text_of(&attributes, USER.key).unwrap_or_default(),
        status: match attributes.get("active").and_then(Value::as_bool) {
            Some(true) => PersonStatus::Active,
            Some(false) => PersonStatus::Disabled,
            None => status,
        },
        issuer: call.directory.issuer_for(external_id.as_deref()),
        external_id,
        fields: profile(&attributes),
        attributes,
    }
}

fn profile(attributes: &Object) -> BTreeMap<String, String> {
    let part = |name: &str, part: &str| attributes.get(name)?.get(part)?.as_str().map(str::to_owned);
    // Colleagues see these fields, so private addresses and numbers are left out.
    let preferred = |name: &str, part: &str| {
        let items = attributes
            .get(name)?
            .as_array()?
            .iter()
            .filter(|item| item["type"] != "home" && item["type"] != "fax");
        let best = items.min_by_key(|item| (item["primary"] != true, item["type"] != "work"))?;
        best.get(part)?.as_str().map(str::to_owned)
    };
    let full_name =
        [part("name", "givenName"), part("name", "familyName")].map(Option::unwrap_or_default).join(" ");
    let values = [
        text_of(attributes, "displayName").or_else(|| part("name", "formatted")).or(Some(full_name)),
        preferred("emails", "value"),
        preferred("phoneNumbers", "value"),
        part(ENTERPRISE, "department"),
        text_of(attributes, "title"),
        preferred("addresses", "locality"),
        attributes.get("phoneNumbers").and_then(|numbers| numbers.as_array()).and_then(|numbers| {
            let mut phones = numbers.iter().filter(|item| item["type"] != "fax" && item["type"] != "pager");
            phones.find_map(|item| alphorn_model::phone::extension(item["value"].as_str()?))
        }),
    ];
    let fields =
        FIELDS.into_iter().zip(values).filter_map(|(key, value)| Some((key.to_owned(), clean_line(&value?))));
    fields.filter(|(_, value)| !value.is_empty()).collect()
}
