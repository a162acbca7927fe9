//! The client that sent a request, and what it may do.

use alphorn_engine::{Engine, Requester, check_may_change_credentials};
use alphorn_model::{ErrorCode, Refusal, fact::Actor};

use crate::response::ApiError;

/// A client whose access token is valid.
#[derive(Debug, Clone)]
pub struct Client(pub Requester);

impl std::ops::Deref for Client {
    type Target = Requester;
    fn deref(&self) -> &Requester {
        &self.0
    }
}

impl Client {
    /// The user and device, for the audit log.
    #[must_use]
    pub fn actor(&self) -> Actor {
        Actor::person(self.0.user.clone(), &self.0.device)
    }

    /// Refuses application services, which can act for people but do not get their roles.
    ///
    /// # Errors
    /// `M_FORBIDDEN`.
    pub fn require_not_appservice(&self) -> Result<(), ApiError> {
        if self.0.appservice.is_some() {
            return Err(Refusal::forbidden("application services do not have the roles of people").into());
        }
        Ok(())
    }

    /// Refuses guests.
    ///
    /// # Errors
    /// `M_GUEST_ACCESS_FORBIDDEN`.
    pub fn require_not_guest(&self) -> Result<(), ApiError> {
        if self.0.guest {
            return Err(Refusal::new(ErrorCode::GuestAccessForbidden, "guest accounts cannot do this").into());
        }
        Ok(())
    }

    /// Refuses suspended accounts, which can only read and leave rooms.
    ///
    /// # Errors
    /// `M_USER_SUSPENDED`.
    pub fn require_not_suspended(&self) -> Result<(), ApiError> {
        if self.0.suspended {
            return Err(Refusal::new(ErrorCode::UserSuspended, "account suspended").into());
        }
        Ok(())
    }

    /// Refuses users who are not administrators of the server.
    ///
    /// # Errors
    /// `M_FORBIDDEN`.
    pub fn require_admin(&self) -> Result<(), ApiError> {
        if self.0.admin { Ok(()) } else { Err(Refusal::forbidden("administrator rights required").into()) }
    }

    /// Refuses a change of the credentials or locks of `user`, if this session has only an app password of that account.
    ///
    /// # Errors
    /// `M_FORBIDDEN`.
    pub async fn check_credentials_change(&self, engine: &Engine, user: &str) -> Result<(), Refusal> {
        if self.0.user != user {
            return Ok(());
        }
        let requester = self.0.clone();
        engine.read_short(move |reader| check_may_change_credentials(reader, &requester)).await
    }

    /// Refuses paths that contain the id of another user.
    ///
    /// # Errors
    /// `M_FORBIDDEN`.
    pub fn require_user(&self, user: &str) -> Result<(), ApiError> {
        if self.0.user == user {
            Ok(())
        } else {
            Err(Refusal::forbidden("the path contains another user's id").into())
        }
    }
}
