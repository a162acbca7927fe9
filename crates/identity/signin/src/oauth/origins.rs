//! Where the web client may be sent back to.

use crate::{context::Context, settings::usable_origin};

impl Context {
    /// The origins at which the web client can receive a code. They include the one that the browser is using, because the public
    /// name may not resolve in an outage.
    pub(crate) fn web_client_origins(&self) -> Vec<String> {
        let own = ["https", "http"]
            .into_iter()
            .filter_map(|scheme| usable_origin(&format!("{scheme}://{}", self.host.as_ref()?)));
        self.service.origins().into_iter().chain(own).collect()
    }
}
