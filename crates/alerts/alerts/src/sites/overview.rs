//! What people see of the copies of other sites, and the check of those copies.

use alphorn_engine::ReadError;
use alphorn_host::doctor::Finding;
use alphorn_model::alert::{Plan, Target};
use alphorn_model::{Refusal, TimestampMs};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use super::one_line;
use crate::access::Access;
use crate::copies::items::{CopiedRota, ReadinessSummary, SiteCopy};
use crate::people::Person;
use crate::plan::{self, TEMPLATES_MAX};
use crate::queries::Queries as _;
use crate::service::Alerts;
use crate::visitors::{missing_in_groups, needed_at};

const HOUR_MS: TimestampMs = 3_600_000;
const CHECK: &str = "copies";

/// Somebody who is on duty at another site.
#[derive(Serialize, JsonSchema)]
struct PersonOnDuty {
    #[serde(flatten)]
    person: Person,
    /// The work phone.
    phone: Option<String>,
}

/// Who is on duty in a rota of another site.
#[derive(Serialize, JsonSchema)]
struct CopiedDuty {
    id: String,
    name: String,
    people: Vec<PersonOnDuty>,
    /// The end of the shift, if the copy has it.
    until: Option<TimestampMs>,
    /// Whether the copied shifts have run out, so that nobody here knows who is on duty.
    is_outdated: bool,
}

/// A template of another site.
#[derive(Serialize, JsonSchema)]
struct CopiedTemplate {
    id: String,
    /// It can be sent from here as an alert of your own. It has no rooms, no duty officer and no incident.
    plan: Plan,
}

/// What this site has of another one.
#[derive(Serialize, JsonSchema)]
struct CopiedSite {
    /// Its server name.
    server: String,
    name: String,
    /// When the site last confirmed the copy, in milliseconds since the Unix epoch.
    copied_at: TimestampMs,
    /// The rotas that you can see.
    rotas: Vec<CopiedDuty>,
    /// The templates that you can send.
    templates: Vec<CopiedTemplate>,
    /// For those who see the setup of alerts.
    readiness: Option<ReadinessSummary>,
}

/// The other sites of the organisation.
#[derive(Serialize, JsonSchema)]
pub(crate) struct CopiedSites {
    sites: Vec<CopiedSite>,
    /// The time of the server.
    now: TimestampMs,
}

impl CopiedSites {
    pub(crate) fn read(reader: &Reader<'_>, alerts: &Alerts, access: &Access) -> Result<Self, ReadError> {
        let now = alerts.engine.now_ms();
        let mut sites = Vec::new();
        for (server, (copy, copied_at)) in alerts.settings.copies.all() {
            let rotas = copy.rotas.iter().filter(|(_, rota)| rota.is_public || access.can_choose_audiences());
            let templates = copy
                .templates
                .iter()
                .map(|(id, plan)| CopiedTemplate { id: id.clone(), plan: plan_from(alerts, &server, plan) });
            let can_send = |CopiedTemplate { plan, .. }: &CopiedTemplate| {
                access.can_send(plan.severity, None)
                    && access.check_sites(plan).is_ok()
                    && plan::targets(plan).next().is_some()
            };

            sites.push(CopiedSite {
                name: alerts.name_of_site(&server),
                copied_at,
                rotas: rotas
                    .map(|(id, rota)| duty(reader, &copy, (id, rota), now))
                    .collect::<Result<_, _>>()?,
                templates: templates.filter(can_send).collect(),
                readiness: copy.readiness.clone().filter(|_| access.can_see_setup()),
                server,
            });
        }
        Ok(Self { sites, now })
    }
}

fn duty(
    reader: &Reader<'_>,
    copy: &SiteCopy,
    (id, rota): (&String, &CopiedRota),
    now: TimestampMs,
) -> Result<CopiedDuty, ReadError> {
    let shift = rota.shift_at(now);
    let mut people = Vec::new();
    for user in shift.iter().flat_map(|(_, people)| people) {
        people.push(match copy.people.get(user) {
            Some(known) => PersonOnDuty {
                person: Person { user_id: user.clone(), name: one_line(&known.name) },
                phone: known.phone.clone(),
            },
            None => PersonOnDuty { person: Person::find(reader, user)?, phone: None },
        });
    }

    let until = shift.map(|(period, _)| period.end).filter(|end| rota.shift_at(*end).is_some());
    Ok(CopiedDuty { id: id.clone(), name: one_line(&rota.name), people, until, is_outdated: shift.is_none() })
}

/// Returns the plan of another site with its audiences as this site names them.
fn plan_from(alerts: &Alerts, server: &str, plan: &Plan) -> Plan {
    let own = alerts.engine.server_name().as_str();
    let rename = |target: &Target| match target.remote() {
        Some((site, here)) if site == own => Some(here),
        _ => target.at_site(server),
    };

    let mut plan = Plan { duty_officer: None, incident: None, ..plan.clone() };
    for step in &mut plan.steps {
        step.audience = step.audience.iter().filter_map(rename).collect();
    }
    plan
}

/// Reports copies that are old, and templates that name what another site has deleted.
pub(crate) async fn check(alerts: Alerts) -> Result<Vec<Finding>, Refusal> {
    let copies = alerts.settings.copies.all();
    let missing = alerts.read(missing_in_groups).await?.map(|user| {
        let found =
            format!("alerts skip {user}, who is in a group here, but not in the directory of that site");
        Finding::warning(CHECK, found, "if the person has left, remove them from the group").about("groups")
    });
    let mut findings = Vec::from_iter(missing);
    let Some(federation) = alerts.federation() else { return Ok(findings) };
    let templates = alerts.read(|reader| Ok(reader.alert_templates(TEMPLATES_MAX)?)).await?;

    for server in federation
        .sites()
        .iter()
        .map(|site| site.server.to_string())
        .filter(|server| !copies.contains_key(server))
    {
        let name = server.clone();
        let needs = alerts.read(move |reader| needed_at(reader, &name)).await?;
        if let Some(Target::Person(user)) = needs.iter().find(|target| matches!(target, Target::Person(_))) {
            let found = format!(
                "a group, rota or template names {user}, but there is no copy of {server}, which may refuse alerts"
            );
            let remedy = "let that site join the organisation, upgrade it, or choose other people";
            findings.push(Finding::warning(CHECK, found, remedy).about(&server).about("missing"));
        }
    }

    for (server, (copy, copied_at)) in copies {
        let hours = alerts.engine.now_ms().saturating_sub(copied_at) / HOUR_MS;
        let finding = match hours {
            0 => Finding::good(CHECK, format!("the copy of {server} is less than an hour old")),
            _ => Finding::fault(
                CHECK,
                format!("the copy of {server} is {hours} h old, and lacks changes of its rotas"),
                "restore the link",
            ),
        };
        findings.push(finding.about(&server));

        let is_deleted = |target: &Target| {
            target.remote().is_some_and(|(site, target)| site == server && !copy.knows(&target))
        };
        for (id, plan) in templates.iter().filter(|(_, plan)| plan::targets(plan).any(is_deleted)) {
            let found = format!(
                "the template \"{}\" names a group, rota, place or person that {server} no longer has",
                plan.title.replace(['{', '}'], "")
            );
            findings
                .push(Finding::warning(CHECK, found, "choose its audience again").about(&server).about(id));
        }
    }
    Ok(findings)
}
