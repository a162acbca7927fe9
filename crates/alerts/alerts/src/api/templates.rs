//! Templates: prepared alerts, with blanks that the sender fills in.

use alphorn_alert_tables::prelude::*;
use alphorn_http::{ApiBuilder, Callers, Result, openapi::Empty};
use alphorn_model::{
    Aggregate, Fact,
    alert::{Plan, Translation},
    fact::{AlertSetupFact, AuditAction},
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::request::{Request, Session};
use crate::queries::Queries as _;
use crate::{
    access::callers,
    access::{Access, needs, require},
    commands::{audit, check_plan, conflict},
    plan::{TEMPLATES_MAX, check_id},
};

pub(super) fn add(api: ApiBuilder) -> ApiBuilder {
    let path = "/templates/{template_id}";
    api.on_request(
        Method::GET,
        "/templates",
        Callers::Staff,
        ("templates.listTemplates", "Lists the templates that you can see."),
        list,
    )
    .on_request(
        Method::PUT,
        path,
        callers::PLANNERS,
        ("templates.saveTemplate", "Creates or replaces a template. For planners."),
        save,
    )
    .on_request(
        Method::DELETE,
        path,
        callers::PLANNERS,
        ("templates.deleteTemplate", "Deletes a template. For planners."),
        delete,
    )
}

/// A template.
#[derive(Serialize, JsonSchema)]
struct Template {
    id: String,
    plan: Plan,
    /// Whether you can send it.
    can_send: bool,
}

/// Templates, ordered by id.
#[derive(Serialize, JsonSchema)]
struct TemplateList {
    templates: Vec<Template>,
}

async fn list(Request { session, .. }: Request) -> Result<TemplateList> {
    let read = session.read(|reader, access| {
        let mut templates = reader.alert_templates(TEMPLATES_MAX)?;
        templates.retain(|(id, plan)| access.can_see_template(id, plan.severity));
        let template = |(id, plan): (String, Plan)| Template {
            can_send: access.can_send(plan.severity, Some(&id)) && access.check_sites(&plan).is_ok(),
            id,
            plan,
        };
        Ok(TemplateList { templates: templates.into_iter().map(template).collect() })
    });
    read.await
}

#[derive(Deserialize, JsonSchema)]
struct SaveQuery {
    /// Whether a person has checked the translations. Otherwise, a reworded template loses those that are still the standard ones.
    #[serde(default)]
    translations_checked: bool,
}

async fn save(
    Request { session, path, query, mut body, .. }: Request<String, SaveQuery, Plan>,
) -> Result<Empty> {
    let id = path.clone();
    let stored = session.read(move |reader, _| Ok(reader.alert_template(&id)?)).await?;

    if !query.translations_checked && stored.map(Translation::from) != Some(body.clone().into()) {
        crate::standard_plans::all()
            .for_each(|standard| crate::plan::drop_outdated_translations(&mut body, &standard));
    }
    change(session, path, Some(body)).await
}

async fn delete(Request { session, path, .. }: Request<String>) -> Result<Empty> {
    change(session, path, None).await
}

async fn change(session: Session, id: String, plan: Option<Plan>) -> Result<Empty> {
    session.limit("alert setup")?;
    check_id(&id)?;
    let name = if plan.is_some() { "alerts.save_template" } else { "alerts.delete_template" };
    let (user, action) = (session.user(), AuditAction::new(session.actor(), name).on_target(&id));
    let line = session.alerts.settings.voice.sip.current();
    let alarm =
        line.and_then(|line| line.settings.alarm_numbers.iter().find(|alarm| alarm.template == id).cloned());
    let decision = session.alerts.engine.decide(Aggregate::Server, move |reader| {
        let access = Access::of(reader, &user)?;
        require(access.can_edit_templates(), needs::PLANNER)?;
        let stored = reader.alert_template(&id)?;
        if stored == plan {
            return Ok((Vec::new(), Empty {}));
        }
        if let Some(plan) = &plan {
            check_plan(reader, &user, plan, stored.as_ref())?;
        }
        let allows_both = |allows: &dyn Fn(&Plan) -> bool| {
            plan.iter().chain(&stored).all(|plan| allows(plan) && access.check_sites(plan).is_ok())
        };
        // A source sends its template without a sender, so changing that is like changing the source.
        for using in reader.alert_sources()?.iter().filter(|using| using.source.template == id) {
            if plan.is_none() {
                return Err(conflict(&format!("the source `{}` uses this template", using.id)).into());
            }
            require(
                allows_both(&|plan| access.can_edit_source(&using.source, plan.severity)),
                needs::SOURCE_EDITOR,
            )?;
        }
        for using in reader.cap_sources()?.iter().filter(|using| using.source.template == id) {
            if plan.is_none() {
                return Err(conflict(&format!("the CAP source `{}` uses this template", using.id)).into());
            }
            require(
                allows_both(&|plan| access.can_edit_cap_source(&id, plan.severity)),
                needs::SOURCE_EDITOR,
            )?;
        }
        if let Some(using) =
            reader.places()?.iter().find(|using| using.place.help_template.as_ref() == Some(&id))
        {
            if plan.is_none() {
                return Err(conflict(&format!(
                    "the place \"{}\" calls for help with this template",
                    using.place.name
                ))
                .into());
            }
            require(allows_both(&|plan| access.can_send(plan.severity, Some(&id))), needs::TEMPLATE_SENDER)?;
        }
        if let Some(alarm) = &alarm {
            if plan.is_none() {
                return Err(
                    conflict(&format!("the alarm number {} raises this template", alarm.number)).into()
                );
            }
            require(allows_both(&|plan| access.can_send(plan.severity, Some(&id))), needs::TEMPLATE_SENDER)?;
        }
        if stored.is_none() && reader.alert_templates(TEMPLATES_MAX)?.len() == TEMPLATES_MAX {
            return Err(conflict("there are too many templates: delete some of them").into());
        }
        let changed = AlertSetupFact::TemplateChanged { id: id.clone(), plan: plan.clone().map(Box::new) };
        Ok((vec![Fact::AlertSetup(changed), audit(action.clone())], Empty {}))
    });
    Ok(decision.await?)
}
