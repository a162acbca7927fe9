//! Places and their links.

use alphorn_alert_channels::phone_numbers::parse_number;
use alphorn_alert_tables::prelude::*;
use alphorn_engine::ReadError;
use alphorn_http::{ApiBuilder, Callers, Result, openapi::Empty};
use alphorn_model::form::check_line;
use alphorn_model::{Aggregate, Fact, Refusal, alert::Target, fact::AlertSetupFact, place::Place, secret};
use alphorn_model::{alert::Channel, place::PLACE_PREFIX, reach::Cause};
use alphorn_store::Reader;
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;

use super::request::{Request, Session};
use crate::{
    access::callers,
    access::{Access, needs, require},
    commands::{audit, conflict},
    desktop_hub::DesktopStatus,
    link::token_hash,
    plan::{self, TEMPLATES_MAX, check_id},
    queries::Queries as _,
};

const PLACES_MAX: usize = 2_000;

pub(super) fn add(api: ApiBuilder) -> ApiBuilder {
    const PATH: &str = "/places/{place_id}";
    api.on_request(
        Method::GET,
        "/places",
        callers::SETUP_READERS,
        ("places.listPlaces", "Returns all places, and whether they ring."),
        list,
    )
    .on_request(
        Method::PUT,
        PATH,
        Callers::ADMINISTRATORS,
        ("places.savePlace", "Creates or changes a place."),
        |request: Request<String, Empty, Place>| change(request.session, request.path, Some(request.body)),
    )
    .on_request(
        Method::DELETE,
        PATH,
        Callers::ADMINISTRATORS,
        ("places.deletePlace", "Deletes a place."),
        |request: Request<String>| change(request.session, request.path, None),
    )
    .on_request(
        Method::POST,
        "/places/{place_id}/link",
        Callers::ADMINISTRATORS,
        ("places.linkPlace", "Returns a new key for the computer of a place, and revokes the previous one."),
        link,
    )
}

/// A place and its state.
#[derive(Serialize, JsonSchema)]
struct PlaceEntry {
    id: String,
    place: Place,
    status: DesktopStatus,
    /// Whether a key was made for its computer.
    has_computer: bool,
    /// Why its phone cannot be called; null if it can.
    phone_problem: Option<Cause>,
}

/// All places.
#[derive(Serialize, JsonSchema)]
struct PlaceList {
    places: Vec<PlaceEntry>,
}

async fn list(Request { session, .. }: Request) -> Result<PlaceList> {
    let alerts = session.alerts.clone();
    let read = session.read(move |reader, access| {
        require(access.can_see_setup(), needs::SETUP_READER)?;
        let reach = alerts.reach(reader)?;

        let mut places = Vec::new();
        for stored in reader.places()? {
            places.push(PlaceEntry {
                has_computer: stored.hash.is_some(),
                phone_problem: reach.cause(
                    reader,
                    &format!("{PLACE_PREFIX}{}", stored.id),
                    Channel::Voice,
                )?,
                status: alerts.desktops.status(&stored.hash.unwrap_or_default(), alerts.engine.now_ms()),
                id: stored.id,
                place: stored.place,
            });
        }
        Ok(PlaceList { places })
    });
    read.await
}

/// Whoever has the key of a place can press its button, so only somebody who can send that template hands it out.
fn check_button(reader: &Reader<'_>, access: &Access, place: &Place) -> Result<(), ReadError> {
    let Some(id) = &place.help_template else { return Ok(()) };
    let plan = reader.alert_template(id)?.ok_or_else(|| Refusal::invalid_param("unknown template"))?;
    let refusal =
        || Refusal::forbidden("this needs the alert role sender for the template of this button").into();
    if access.can_send(plan.severity, Some(id)) { Ok(access.check_sites(&plan)?) } else { Err(refusal()) }
}

fn check_place(reader: &Reader<'_>, id: &str, place: &Place) -> Result<(), ReadError> {
    check_line("the name", &place.name, 1..=60)?;
    [&place.department, &place.site]
        .iter()
        .try_for_each(|text| check_line("a department or site", text, 0..=255))?;
    let others = Vec::from_iter(reader.places()?.into_iter().filter(|other| other.id != id));
    if others.iter().any(|other| other.place.name == place.name) {
        return Err(conflict("another place has this name").into());
    }
    if others.len() < PLACES_MAX {
        Ok(())
    } else {
        Err(conflict(&format!("there are {PLACES_MAX} places already")).into())
    }
}

async fn change(session: Session, id: String, mut place: Option<Place>) -> Result<Empty> {
    for text in place.iter_mut().flat_map(|place| [&mut place.name, &mut place.department, &mut place.site]) {
        *text = text.trim().to_owned();
    }
    if let Some(place) = &mut place {
        let written = place.number.take().filter(|text| !text.trim().is_empty());
        let parsed =
            written.map(|text| parse_number(text.trim(), session.alerts.settings.country_code())).transpose();
        place.number = parsed.map_err(|error| Refusal::invalid_param(error.to_string()))?;
    }
    let principal = session.principal("alert setup")?;
    let change = principal.change(Aggregate::Server, move |reader, context| {
        require(context.access.can_set_up_devices(), needs::ADMIN)?;
        check_id(&id)?;
        let action = if let Some(place) = &place {
            check_place(reader, &id, place)?;
            check_button(reader, &context.access, place)?;
            context.action("alerts.save_place", &id).with("template", place.help_template.clone())
        } else {
            let (templates, target) = (reader.alert_templates(TEMPLATES_MAX)?, Target::Place(id.clone()));
            if let Some((_, user)) =
                templates.iter().find(|(_, template)| plan::targets(template).any(|used| *used == target))
            {
                return Err(conflict(&format!("the template \"{}\" alerts this place", user.title)).into());
            }
            context.action("alerts.delete_place", &id)
        };
        let fact = AlertSetupFact::PlaceChanged {
            id: id.clone(),
            place: place.clone(),
            by: context.access.user.clone(),
        };
        Ok(vec![Fact::AlertSetup(fact), audit(action)])
    });
    change.await?;
    Ok(Empty {})
}

/// The secret of a place's link. It is shown only once.
#[derive(Serialize, JsonSchema)]
struct PlaceKey {
    key: String,
}

async fn link(Request { session, path: id, .. }: Request<String>) -> Result<PlaceKey> {
    let key = secret::alphanumeric(session.alerts.engine.entropy(), 32);
    let (principal, hash) = (session.principal("alert setup")?, token_hash(&key));
    let change = principal.change(Aggregate::Server, move |reader, context| {
        require(context.access.can_set_up_devices(), needs::ADMIN)?;
        let stored = reader
            .place(&id)?
            .filter(|stored| !stored.is_deleted)
            .ok_or_else(|| Refusal::not_found("place not found"))?;
        check_button(reader, &context.access, &stored.place)?;
        let fact = AlertSetupFact::PlaceLinked { id: id.clone(), hash: hash.clone() };
        Ok(vec![Fact::AlertSetup(fact), audit(context.action("alerts.link_place", &id))])
    });
    change.await?;
    Ok(PlaceKey { key })
}
