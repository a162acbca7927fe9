//! The user agent: what a trunk and its calls share.

use std::sync::{Arc, atomic::AtomicUsize};

use alphorn_egress::Egress;
use tokio_util::sync::CancellationToken;

use crate::{
    account::{SipAccount, SipError},
    link::Links,
    router::Router,
};

pub(crate) struct Agent {
    pub(crate) account: SipAccount,
    pub(crate) egress: Egress,
    pub(crate) router: Arc<Router>,
    pub(crate) links: Links,
    /// Counts the calls, which take the ports for speech in turn.
    pub(crate) media_turn: AtomicUsize,
    pub(crate) closed: CancellationToken,
}

impl Agent {
    pub(crate) fn new(account: SipAccount, egress: Egress, router: Router) -> Self {
        Self {
            account,
            egress,
            router: Arc::new(router),
            links: Links::default(),
            media_turn: AtomicUsize::new(0),
            closed: CancellationToken::new(),
        }
    }

    pub(crate) fn check_open(&self) -> Result<(), SipError> {
        if self.closed.is_cancelled() {
            Err(SipError::connection("its settings have changed"))
        } else {
            Ok(())
        }
    }
}
