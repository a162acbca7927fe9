//! Who can do what with alerts. All endpoints and commands ask here.

pub mod callers;
pub mod needs;

use alphorn_alert_tables::{Alert, Incident, prelude::*};
use alphorn_engine::ReadError;
use alphorn_model::{
    Refusal, Role, Standing,
    alert::{Plan, Roles, Severity, Target, is_service},
    incident::IncidentChange,
    integration::{Source, SourceFormat},
    place::is_place,
};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use crate::people::is_member;
use crate::site_names::site_of;

/// Most people with roles who are read at once.
pub const ROLE_HOLDERS_MAX: usize = 5_000;

/// The permissions of one person.
pub struct Access {
    /// The user id.
    pub user: String,
    /// The roles that apply now.
    pub roles: Roles,
    /// Whether the account is neither locked nor suspended.
    pub is_unrestricted: bool,
    is_admin: bool,
}

/// What a person can do in an incident. Each right includes the earlier ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum IncidentRight {
    /// Reading it and its report.
    Read,
    /// Updates, notes and the checklist.
    Contribute,
    /// Giving roles and tasks to others, and closing it.
    Lead,
}

impl IncidentRight {
    /// Refuses a request unless this right includes the needed one.
    pub fn check(self, needed: Self) -> Result<(), Refusal> {
        let who = if needed == Self::Lead { needs::INCIDENT_LEAD } else { needs::INCIDENT_MEMBER };
        require(self >= needed, who)
    }

    /// Returns the right that a change needs.
    pub fn needed_for(change: &IncidentChange, author: &str) -> Self {
        match change {
            IncidentChange::AssignTask { user, .. } if user != author => Self::Lead,
            IncidentChange::AssignRole { .. } | IncidentChange::Close { .. } => Self::Lead,
            _ => Self::Contribute,
        }
    }
}

/// Refuses a request unless it is permitted. `needed` is one of [`needs`].
pub fn require(is_permitted: bool, needed: &str) -> Result<(), Refusal> {
    if is_permitted { Ok(()) } else { Err(Refusal::forbidden(format!("this needs {needed}"))) }
}

/// The refusal for an alert that does not exist, or that the person must not know of.
pub(crate) fn unknown_alert() -> Refusal {
    Refusal::not_found("alert not found")
}

/// Returns the officers whose role applies.
///
/// # Errors
/// If the store fails.
pub fn officers(reader: &Reader<'_>) -> Result<Vec<String>, ReadError> {
    let mut officers = Vec::new();
    for holder in reader.alert_role_holders("", ROLE_HOLDERS_MAX)? {
        if holder.roles.officer && Access::of(reader, &holder.user)?.roles.officer {
            officers.push(holder.user);
        }
    }
    Ok(officers)
}

/// Returns the duty officer for the alerts of a source: that of the template, the person who saved the source, or else any
/// officer.
pub fn duty_officer_of(reader: &Reader<'_>, template: &Plan, saved_by: &str) -> Result<String, ReadError> {
    if let Some(officer) = &template.duty_officer
        && Access::of(reader, officer)?.roles.officer
    {
        return Ok(officer.clone());
    }
    let roles = Access::of(reader, saved_by)?.roles;
    let substitute =
        if roles.officer || roles.sender.is_some() { None } else { officers(reader)?.into_iter().next() };
    Ok(substitute.unwrap_or_else(|| saved_by.to_owned()))
}

impl Access {
    /// For the command line, when it acts in nobody's name.
    pub(crate) fn read_only() -> Self {
        let roles = Roles { auditor: true, ..Roles::default() };
        Self { user: String::new(), roles, is_unrestricted: false, is_admin: false }
    }

    /// Roles do not apply while an account is locked or suspended.
    pub fn of(reader: &Reader<'_>, user: &str) -> Result<Self, ReadError> {
        Self::with_standing(reader, user, &reader.standing(user)?)
    }

    /// The alert roles add the limits of a sender to the standing.
    pub(crate) fn with_standing(
        reader: &Reader<'_>,
        user: &str,
        standing: &Standing,
    ) -> Result<Self, ReadError> {
        let is_unrestricted = standing.is_active_person();
        let roles = if is_unrestricted { reader.alert_roles(user)?.roles } else { Roles::default() };
        Ok(Self {
            user: user.to_owned(),
            roles,
            is_unrestricted,
            is_admin: standing.has(Role::Administrator),
        })
    }

    /// `template`: the template from which the alert is sent unchanged.
    pub fn can_send(&self, severity: Severity, template: Option<&str>) -> bool {
        let templates = &self.roles.templates;
        self.roles.sender >= Some(severity)
            && (templates.is_empty() || templates.iter().any(|id| Some(id.as_str()) == template))
    }

    /// Refuses a plan for a site to which the role of the sender does not extend.
    pub fn check_sites(&self, plan: &Plan) -> Result<(), Refusal> {
        let allowed = &self.roles.sites;
        let own = site_of(&self.user);
        let sites_of = |target: &Target| match (target, target.remote()) {
            (Target::Person(user), _) => vec![site_of(user).to_owned()],
            (_, Some((site, Target::Person(user)))) => vec![site.to_owned(), site_of(&user).to_owned()],
            (_, remote) => vec![remote.map_or(own, |(site, _)| site).to_owned()],
        };
        let mut sites = crate::plan::targets(plan).flat_map(sites_of);

        match sites.find(|site| !allowed.is_empty() && allowed.iter().all(|one| one != site)) {
            Some(site) => Err(Refusal::forbidden(format!(
                "you can alert only {}, and not {site}",
                allowed.join(" and ")
            ))),
            None => Ok(()),
        }
    }

    /// Planners, and senders who can write their own alerts.
    pub fn can_choose_audiences(&self) -> bool {
        self.roles.planner || self.can_send(Severity::Information, None)
    }

    pub(crate) fn can_see_template(&self, id: &str, severity: Severity) -> bool {
        self.can_see_setup() || self.can_send(severity, Some(id))
    }

    /// Those of alerts and of incidents.
    pub const fn can_edit_templates(&self) -> bool {
        self.roles.planner
    }

    /// Whether the person can change the emergency folder.
    pub(crate) const fn can_publish(&self) -> bool {
        self.roles.officer || self.roles.planner || self.is_admin
    }

    /// Also those that are not public.
    pub const fn can_see_rotas(&self) -> bool {
        self.roles.planner || self.can_see_all_alerts()
    }

    /// Their rules and rosters.
    pub const fn can_edit_rotas(&self) -> bool {
        self.roles.planner
    }

    /// Whether the person can put somebody on duty.
    pub const fn can_override(&self) -> bool {
        self.roles.planner || self.roles.officer
    }

    /// Whether the person can pass alerts and addresses on to other systems.
    pub const fn can_export(&self) -> bool {
        self.roles.planner && self.roles.officer
    }

    /// `severity` is that of the source's template.
    pub fn can_edit_source(&self, source: &Source, severity: Severity) -> bool {
        self.roles.planner
            && self.can_send(severity, Some(&source.template))
            && (source.format != SourceFormat::Watcher || self.can_export())
    }

    /// `severity` is that of the source's template.
    pub fn can_edit_cap_source(&self, template: &str, severity: Severity) -> bool {
        self.roles.planner && self.can_send(severity, Some(template))
    }

    /// Whether the person can release and dismiss official warnings.
    pub const fn can_decide_warnings(&self) -> bool {
        self.roles.officer
    }

    /// `None` if the person must not know of the incident.
    pub fn incident_right(
        &self,
        reader: &Reader<'_>,
        incident: &Incident,
    ) -> Result<Option<IncidentRight>, ReadError> {
        let user = self.user.as_str();
        let leads = self.roles.officer || incident.opening.by == user || incident.holder(0) == Some(user);
        let takes_part = incident.team().contains(user)
            || incident.room.as_ref().map_or(Ok(false), |room| is_member(reader, room.as_str(), user))?;
        Ok(match (self.is_unrestricted, leads, takes_part) {
            (true, true, _) => Some(IncidentRight::Lead),
            (true, _, true) => Some(IncidentRight::Contribute),
            _ => self.roles.auditor.then_some(IncidentRight::Read),
        })
    }

    /// Returns an incident that the person can see, and what they can do in it.
    pub fn visible_incident(
        &self,
        reader: &Reader<'_>,
        id: &str,
    ) -> Result<(Incident, IncidentRight), ReadError> {
        let unknown = || Refusal::not_found("incident not found");
        let incident = reader.incident(id)?.ok_or_else(unknown)?;
        let right = self.incident_right(reader, &incident)?.ok_or_else(unknown)?;
        Ok((incident, right))
    }

    /// With their boards and reports.
    pub const fn can_see_all_alerts(&self) -> bool {
        self.roles.officer || self.roles.auditor
    }

    /// Templates, roles and channels.
    pub const fn can_see_setup(&self) -> bool {
        self.is_admin || self.roles.planner || self.can_see_all_alerts()
    }

    pub(crate) const fn can_test_channels(&self) -> bool {
        self.is_admin || self.roles.officer
    }

    /// The phone system, and places.
    pub const fn can_set_up_devices(&self) -> bool {
        self.is_admin
    }

    pub(crate) const fn can_assign_roles(&self) -> bool {
        self.is_admin
    }

    pub(crate) const fn can_confirm_roles(&self) -> bool {
        self.is_admin || self.roles.officer
    }

    /// Whether the person can end, withdraw and escalate an alert, and answer for others.
    pub fn can_manage(&self, alert: &Alert) -> bool {
        let is_automatic = alert.is_from_source()
            || is_place(&alert.sender)
            || alert.sender.starts_with(crate::people::PHONE_PREFIX)
            || alert.origin().is_some()
            || is_service(&alert.sender, &self.user);
        let responsible = if is_automatic { alert.duty_officer() } else { alert.sender.as_str() };
        self.roles.officer || (self.roles.sender.is_some() && responsible == self.user)
    }

    /// Returns an alert whose board the person can see.
    pub fn visible_alert(&self, reader: &Reader<'_>, id: &str) -> Result<Alert, ReadError> {
        let alert = reader.alert(id)?.filter(|alert| self.can_see_all_alerts() || self.can_manage(alert));
        Ok(alert.ok_or_else(unknown_alert)?)
    }

    /// Returns an alert that the person can manage.
    pub(crate) fn managed_alert(&self, reader: &Reader<'_>, id: &str) -> Result<Alert, ReadError> {
        let alert = self.visible_alert(reader, id)?;
        require(self.can_manage(&alert), needs::ALERT_MANAGER)?;
        Ok(alert)
    }
}
