//! The links between the log servers of a site and those of its standby sites. Each side refuses what would change its own streams.

use std::net::{IpAddr, SocketAddr};

use alphorn_log::jetstream::Names;
use anyhow::Context as _;
use serde_json::{Value, json};

use crate::SITE_PORT;
use crate::files::LocalCluster;
use crate::site::domain;

/// The requests of JetStream that another site cannot make. It can read, and asks the site itself to seal its log.
const REFUSED_REQUESTS: [&str; 12] = [
    "STREAM.UPDATE.>",
    "STREAM.DELETE.>",
    "STREAM.PURGE.>",
    "STREAM.RESTORE.>",
    "STREAM.MSG.DELETE.>",
    "STREAM.PEER.>",
    "STREAM.LEADER.>",
    "ACCOUNT.>",
    "META.>",
    "SERVER.>",
    "$KV.>",
    "$OBJ.>",
];

/// Adds the listener for other sites, their users, and the connections to them.
pub(super) fn add(config: &mut Value, cluster: &LocalCluster, cluster_name: &str) -> anyhow::Result<()> {
    let own = cluster.own().context("this machine does not belong to the cluster any more")?;
    let site = cluster.site_name();
    let refused = refused_subjects(&Names::new(cluster_name, site));

    let user = |(user, password): (String, String)| {
        let permissions = json!({ "publish": { "deny": refused } });
        json!({ "user": user, "password": password, "allowed_connection_types": ["LEAFNODE"], "permissions": permissions })
    };
    let users = config.pointer_mut("/accounts/ALPHORN/users").and_then(Value::as_array_mut);
    users
        .context("the account is missing")?
        .extend([shared_login(cluster, site), link_login(cluster, site)].map(user));

    let tls = config["tls"].clone();
    let remote = |(user, password): (String, String), addresses: &[IpAddr]| {
        let url =
            |address: &IpAddr| format!("tls://{user}:{password}@{}", SocketAddr::new(*address, SITE_PORT));
        json!({ "urls": Vec::from_iter(addresses.iter().map(url)), "account": "ALPHORN", "tls": tls, "deny_imports": refused })
    };
    let mut remotes =
        Vec::from_iter(cluster.dialled.iter().map(|(name, at)| remote(link_login(cluster, name), &[*at])));
    if let Some(own_site) = cluster.site.as_ref().filter(|site| !site.parent_addresses.is_empty()) {
        let login = if cluster.credentials.link_password.is_some() { link_login } else { shared_login };
        remotes.push(remote(login(cluster, &own_site.parent), &own_site.parent_addresses));
    }

    let mut mutual_tls = tls.clone();
    mutual_tls["verify"] = true.into();
    config["leafnodes"] = json!({ "listen": SocketAddr::new(own.address, SITE_PORT).to_string(), "tls": mutual_tls, "remotes": remotes });
    Ok(())
}

fn refused_subjects(names: &Names) -> Vec<String> {
    let requests = REFUSED_REQUESTS.iter().map(|request| format!("$JS.*.API.{request}"));
    requests.chain([names.log(), format!("$O.{}.>", names.media_bucket())]).collect()
}

/// The user and password with which others connect to a site. The user differs for each site, because the addresses of a lost site
/// can be given to a new one. Connecting to that would close a loop.
fn link_login(cluster: &LocalCluster, site: &str) -> (String, String) {
    (format!("link-{}", domain(site)), cluster.credentials.link_password())
}

/// The same for standby sites that have joined before version 1.2, and share all passwords.
fn shared_login(cluster: &LocalCluster, site: &str) -> (String, String) {
    (format!("to-{}", domain(site)), cluster.credentials.route_password.clone())
}
