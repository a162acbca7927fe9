//! The mail server that is in force.

use std::sync::Arc;

use crate::{form::MailServerSettings, mailer::Mailer, quota, saved::Saved};

/// Where the mail server is set up. The file wins.
pub enum MailSource {
    /// In the configuration.
    File(Arc<Mailer>),
    /// By an administrator, if at all.
    Log(Box<Saved<MailServerSettings>>),
}

impl MailSource {
    /// Returns the mailer, if a mail server is set up now.
    #[must_use]
    pub fn current(&self) -> Option<Arc<Mailer>> {
        match self {
            Self::File(mailer) => Some(Arc::clone(mailer)),
            Self::Log(saved) => {
                let entered = saved.current()?;
                quota::limit(entered.form.limits().per_minute_max());
                Some(Arc::clone(&entered.client))
            }
        }
    }

    /// Waits until the quota allows an invitation, and returns the mailer that is in force then.
    pub async fn next_turn(&self) -> Option<Arc<Mailer>> {
        self.current()?;
        quota::wait_for_turn().await;
        self.current()
    }
}
