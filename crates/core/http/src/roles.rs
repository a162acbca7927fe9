//! The callers of APIs for people with roles.

use alphorn_engine::budget::Subject;
use alphorn_model::{Refusal, compliance::ComplianceRoles};

use crate::{App, Client, Result};

impl Client {
    /// Refuses a client that cannot have roles: a guest or an application service.
    ///
    /// # Errors
    /// `M_FORBIDDEN` or `M_GUEST_ACCESS_FORBIDDEN`.
    pub fn require_person(&self) -> Result<()> {
        self.require_not_guest()?;
        self.require_not_appservice()?;
        Ok(())
    }
}

impl App {
    /// Returns the roles that apply to a client now. Application services have none.
    ///
    /// # Errors
    /// If the store cannot be read.
    pub async fn roles_of(&self, client: &Client) -> Result<ComplianceRoles> {
        if client.appservice.is_some() {
            return Ok(ComplianceRoles::default());
        }
        let user = client.user.to_string();
        Ok(self.engine().read(move |reader| Ok(reader.compliance_roles(&user)?)).await?)
    }

    /// Refuses a client that is neither an administrator nor an operator.
    ///
    /// # Errors
    /// `M_FORBIDDEN`.
    pub async fn require_operator(&self, client: &Client) -> Result<()> {
        if client.admin || self.roles_of(client).await?.operator {
            return Ok(());
        }
        Err(Refusal::forbidden("only administrators and operators can do this").into())
    }

    /// Counts a request towards the rate limits that the compliance APIs share. Changes and costly queries have the lower one.
    ///
    /// # Errors
    /// `M_LIMIT_EXCEEDED` with the time to wait.
    pub fn limit_compliance_request(&self, client: &Client, is_cheap: bool) -> Result<()> {
        let action = if is_cheap { "compliance query" } else { "compliance change" };
        self.limits().check(action, Subject::User(client.user.to_string()))
    }
}
