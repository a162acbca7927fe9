//! Starts the transactions to other servers and the repair of their device lists, each on one node at a time.

use std::sync::Arc;

use alphorn_client_keys::RemoteDeviceLists;
use alphorn_cluster::Members;
use alphorn_federation_sender::{Sender, send_transactions};
use alphorn_http::App;
use alphorn_http::federation::{EduReceiver, Federation};
use alphorn_log::jetstream::leases::Leases;

use crate::config::Config;
use crate::{background::start_on_one_node, cursors};

/// The names of leases. The first is also that of the folder with the cursors of a single server.
const SENDER: &str = "federation-sender";
const DEVICE_LISTS: &str = "remote-device-lists";

/// Returns the sender, and the receiver of the EDUs of other servers.
pub(crate) fn start(
    config: &Config,
    app: &App,
    federation: Arc<dyn Federation>,
    members: Option<&Members>,
) -> (Arc<Sender>, EduReceiver) {
    let cluster = members.map(Members::cluster);
    let sender = Sender::new(app, Arc::clone(&federation), cursors::open(config, cluster.as_ref(), SENDER));
    let (leases, running) = (cluster.map(Leases::new), Arc::clone(&sender));
    start_on_one_node(SENDER, app.engine(), leases.as_ref(), move |_| {
        send_transactions(Arc::clone(&running))
    });
    let lists = RemoteDeviceLists::new(app.clone(), Arc::clone(&federation));
    start_on_one_node(DEVICE_LISTS, app.engine(), leases.as_ref(), move |_| Arc::clone(&lists).run());
    let keys = alphorn_client_keys::edu_receiver(app.clone());
    (sender, alphorn_federation_sender::edu_receiver(app.clone(), federation, keys))
}
