//! What a long poll passes to the code that builds its response.

use alphorn_engine::Engine;

use crate::{contacts::ContactChange, feed::Feed, presence::SharedPresence, receipt_feeds::ReceiptFeeds};

/// The feeds of a node.
#[derive(Default)]
pub(crate) struct Feeds {
    pub(crate) receipts: ReceiptFeeds,
    pub(crate) device_lists: Feed<ContactChange<()>>,
    pub(crate) presence: Feed<ContactChange<SharedPresence>>,
}

/// The circumstances in which a response is built.
#[derive(Clone, Copy)]
pub(crate) struct Attempt<'a> {
    pub(crate) engine: &'a Engine,
    /// `None` unless the client's token is known to be recent.
    pub(crate) feeds: Option<&'a Feeds>,
    /// Whether the request has waited for the changes.
    pub(crate) has_waited: bool,
}
