//! The caller of the running request, stored in a task-local variable so that any function can charge it.

use std::{
    future::Future,
    net::IpAddr,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
};

use super::{Subject, network};

tokio::task_local! {
    static CALLER: Arc<Caller>;
}

/// The caller of a request: a network, and an account after authentication.
#[derive(Debug)]
pub struct Caller {
    network: IpAddr,
    account: OnceLock<Account>,
    is_exempt: AtomicBool,
}

#[derive(Debug)]
struct Account {
    /// The user id that is charged for writes.
    user: String,
    /// The user id that is charged for reads. An application service is charged for all of its users.
    reader: String,
}

impl Caller {
    /// Runs a request from this address. Tasks that it starts with `tokio::spawn` have no caller.
    pub fn scope<F: Future>(address: IpAddr, request: F) -> impl Future<Output = F::Output> {
        let caller =
            Self { network: network(address), account: OnceLock::new(), is_exempt: AtomicBool::new(false) };
        CALLER.scope(Arc::new(caller), request)
    }

    /// The caller of the running request; `None` for the server's own tasks.
    #[must_use]
    pub fn current() -> Option<Arc<Self>> {
        CALLER.try_with(Arc::clone).ok()
    }

    /// Sets the account of the running request, unless it is set already.
    pub fn identify(user: &str) {
        Self::identify_service(user, user);
    }

    /// Sets the account of a request of an application service that acts as `user`. Its own account is `service`.
    pub fn identify_service(service: &str, user: &str) {
        let account = || Account { user: user.to_owned(), reader: service.to_owned() };
        // Without a caller nothing is charged.
        let _unused = CALLER.try_with(|caller| caller.account.get_or_init(account).user.len());
    }

    /// Exempts the running request from rate limits, as the registration of an application service can demand.
    pub fn exempt_from_rate_limits() {
        let _unused = CALLER.try_with(|caller| caller.is_exempt.store(true, Ordering::Relaxed));
    }

    /// Returns true if no rate limits apply to the request.
    #[must_use]
    pub fn is_exempt(&self) -> bool {
        self.is_exempt.load(Ordering::Relaxed)
    }

    /// The user id; `None` before authentication.
    #[must_use]
    pub fn user(&self) -> Option<&str> {
        self.account.get().map(|account| account.user.as_str())
    }

    /// The network from which the request comes: see [`network`].
    #[must_use]
    pub const fn network(&self) -> IpAddr {
        self.network
    }

    /// The owner of the budget: the account, or the network before authentication.
    #[must_use]
    pub fn subject(&self) -> Subject {
        self.user().map_or(Subject::Address(self.network), |user| Subject::User(user.to_owned()))
    }

    /// The subject that is charged for reads of the running task: an account, all unauthenticated clients, or the
    /// server.
    #[must_use]
    pub fn reader() -> Subject {
        let reader = |caller: &Arc<Self>| {
            caller
                .account
                .get()
                .map_or(Subject::Unauthenticated, |account| Subject::User(account.reader.clone()))
        };
        CALLER.try_with(reader).unwrap_or(Subject::Server)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_request_is_charged_to_its_account_after_authentication() {
        assert_eq!(Caller::reader(), Subject::Server);
        Caller::scope(IpAddr::from([192, 0, 2, 1]), async {
            assert_eq!(Caller::reader(), Subject::Unauthenticated);
            Caller::identify_service("@bridge:here", "@anna:here");
            tokio::task::yield_now().await;
            assert_eq!(Caller::reader(), Subject::User("@bridge:here".to_owned()));
            assert_eq!(Caller::current().unwrap().subject(), Subject::User("@anna:here".to_owned()));
        })
        .await;
    }
}
