//! Who can do what with alerts. All endpoints and commands ask here.

use alphorn_engine::ReadError;
use alphorn_model::{
    Refusal,
    alert::{Roles, Severity},
};
use alphorn_store::{Alert, Reader};

use crate::people::is_active_account;

/// The permissions of one person.
pub(crate) struct Access {
    pub(crate) user: String,
    pub(crate) roles: Roles,
    is_admin: bool,
}

/// Refuses a request unless it is permitted.
pub(crate) fn require(is_permitted: bool) -> Result<(), Refusal> {
    if is_permitted { Ok(()) } else { Err(Refusal::forbidden("your alert roles do not allow this")) }
}

/// The refusal for an alert that does not exist, or that the person must not know of.
pub(crate) fn unknown_alert() -> Refusal {
    Refusal::not_found("alert not found")
}

impl Access {
    /// Roles do not apply while an account is locked or suspended.
    pub(crate) fn of(reader: &Reader<'_>, user: &str) -> Result<Self, ReadError> {
        let account =
            reader.account(user)?.filter(|account| is_active_account(account) && !account.suspended);
        let roles = if account.is_some() { reader.alert_roles(user)?.roles } else { Roles::default() };
        Ok(Self { user: user.to_owned(), roles, is_admin: account.is_some_and(|account| account.admin) })
    }

    /// `template`: the template from which the alert is sent unchanged.
    pub(crate) fn can_send(&self, severity: Severity, template: Option<&str>) -> bool {
        let templates = &self.roles.templates;
        self.roles.sender >= Some(severity)
            && (templates.is_empty() || templates.iter().any(|id| Some(id.as_str()) == template))
    }

    pub(crate) fn can_choose_audiences(&self) -> bool {
        self.roles.planner || self.can_send(Severity::Information, None)
    }

    pub(crate) fn can_see_template(&self, id: &str, severity: Severity) -> bool {
        self.can_see_setup() || self.can_send(severity, Some(id))
    }

    pub(crate) const fn can_edit_templates(&self) -> bool {
        self.roles.planner
    }

    pub(crate) const fn can_see_all_alerts(&self) -> bool {
        self.roles.officer || self.roles.auditor
    }

    pub(crate) const fn can_see_setup(&self) -> bool {
        self.is_admin || self.roles.planner || self.can_see_all_alerts()
    }

    pub(crate) const fn can_test_channels(&self) -> bool {
        self.is_admin || self.roles.officer
    }

    pub(crate) const fn can_assign_roles(&self) -> bool {
        self.is_admin
    }

    pub(crate) const fn can_confirm_roles(&self) -> bool {
        self.is_admin || self.roles.officer
    }

    /// Whether the person can end, withdraw and escalate an alert, and answer for others.
    pub(crate) fn can_manage(&self, alert: &Alert) -> bool {
        self.roles.officer || (self.roles.sender.is_some() && alert.sender == self.user)
    }

    /// Returns an alert whose board the person can see.
    pub(crate) fn visible_alert(&self, reader: &Reader<'_>, id: &str) -> Result<Alert, ReadError> {
        let alert = reader.alert(id)?.filter(|alert| self.can_see_all_alerts() || self.can_manage(alert));
        Ok(alert.ok_or_else(unknown_alert)?)
    }

    /// Returns an alert that the person can manage.
    pub(crate) fn managed_alert(&self, reader: &Reader<'_>, id: &str) -> Result<Alert, ReadError> {
        let alert = self.visible_alert(reader, id)?;
        require(self.can_manage(&alert))?;
        Ok(alert)
    }
}
