//! Templates of incidents.

use alphorn_alerts::queries::Queries as _;
use alphorn_alerts::{
    access::{needs, require},
    audience::check_target,
    commands::{audit, conflict},
    plan::check_id,
    principal::Principal,
};
use alphorn_model::form::{check_line, check_range};
use alphorn_model::{
    Aggregate, Fact, Refusal, alert::Target, fact::IncidentFact, incident::IncidentTemplate,
};
use schemars::JsonSchema;
use serde::Serialize;

use super::{TASK_CHARS_MAX, TASKS_MAX, UPDATE_SECONDS_MAX};

const TEMPLATES_MAX: usize = 50;
const ROLES_MAX: usize = 10;

fn check(template: &IncidentTemplate) -> Result<(), Refusal> {
    check_line("the name", &template.name, 1..=60)?;
    check_range("the number of roles", template.roles.len(), 1..=ROLES_MAX)?;
    check_range("the number of tasks", template.checklist.len(), 0..=TASKS_MAX)?;
    template.roles.iter().try_for_each(|role| check_line("a role", &role.name, 1..=40))?;
    for task in &template.checklist {
        check_line("a task", &task.text, 1..=TASK_CHARS_MAX)?;
        check_range("the role of a task", task.role, 0..=template.roles.len() - 1)?;
    }
    check_range("`update_seconds`", template.update_seconds, 1..=UPDATE_SECONDS_MAX)
}

/// Creates or replaces a template, or deletes it with `None`. Open incidents keep their copy.
///
/// # Errors
/// If the person lacks permission, the template is invalid, or nothing can be written now.
pub async fn save_template(
    principal: &Principal,
    id: String,
    template: Option<IncidentTemplate>,
) -> Result<(), Refusal> {
    check_id(&id)?;
    template.iter().try_for_each(check)?;
    let decision = principal.change(Aggregate::Server, move |reader, context| {
        require(context.access.can_edit_templates(), needs::PLANNER)?;
        for rota in template.iter().flat_map(|template| &template.roles).filter_map(|role| role.rota.clone())
        {
            check_target(reader, &context.access.user, &Target::OnCall(rota))?;
        }
        if reader.incident_templates()?.iter().filter(|(other, _)| *other != id).count() >= TEMPLATES_MAX {
            return Err(conflict("there are too many templates: delete some of them").into());
        }
        let alerts = reader.alert_templates(alphorn_alerts::plan::TEMPLATES_MAX)?;
        if let Some((_, plan)) =
            alerts.iter().find(|(_, plan)| template.is_none() && plan.incident.as_ref() == Some(&id))
        {
            return Err(conflict(&format!("the alert \"{}\" opens this incident", plan.title)).into());
        }
        let name = if template.is_some() { "alerts.save_template" } else { "alerts.delete_template" };
        let changed = IncidentFact::TemplateChanged(id.clone(), template.clone().map(Box::new));
        Ok(vec![Fact::Incident(changed), audit(context.action(name, &format!("incident:{id}")))])
    });
    decision.await
}

/// A template of incidents.
#[derive(Debug, Serialize, JsonSchema)]
struct ListedIncidentTemplate {
    id: String,
    template: IncidentTemplate,
    /// Whether you can open an incident with it.
    can_open: bool,
}

/// Templates of incidents, ordered by id.
#[derive(Debug, Serialize, JsonSchema)]
pub struct IncidentTemplateList {
    templates: Vec<ListedIncidentTemplate>,
}

/// Lists the templates that a person can see.
///
/// # Errors
/// If the store fails.
pub async fn templates(principal: &Principal) -> Result<IncidentTemplateList, Refusal> {
    let read = principal.read(|reader, context| {
        let listed = reader.incident_templates()?.into_iter().map(|(id, template)| ListedIncidentTemplate {
            id,
            can_open: context.access.can_send(template.severity, None),
            template,
        });
        Ok(IncidentTemplateList {
            templates: listed.filter(|one| one.can_open || context.access.can_see_setup()).collect(),
        })
    });
    read.await
}
