//! The log servers of a demo with three nodes. `alphorn cluster create` uses fixed ports, which a real cluster on this
//! machine may need, so the demo configures NATS itself.

use std::env;
use std::net::SocketAddr;
use std::path::{Path, PathBuf, absolute};

use serde_json::{Value, json};

pub(crate) const USER: &str = "alphorn";
const PAYLOAD_BYTES_MAX: u32 = 8 << 20;

/// Looks where `alphorn cluster create` does: in `ALPHORN_NATS_SERVER`, in Alphorn's package, and in `PATH`.
pub(crate) fn find() -> Option<PathBuf> {
    if let Some(named) = env::var_os("ALPHORN_NATS_SERVER").filter(|named| !named.is_empty()) {
        return Some(Path::new(&named).canonicalize().unwrap_or_else(|_| named.into()));
    }

    let own = env::current_exe().ok()?;
    let prefixes = own.parent()?.parent().into_iter().chain([Path::new("/usr")]);
    let search_path = env::var_os("PATH").unwrap_or_default();
    let folders = prefixes.map(|prefix| prefix.join("lib/alphorn")).chain(env::split_paths(&search_path));
    absolute(folders.map(|folder| folder.join("nats-server")).find(|program| program.is_file())?).ok()
}

pub(crate) fn config(
    name: &str,
    clients: SocketAddr,
    route: SocketAddr,
    routes: &[SocketAddr],
    password: &str,
) -> Value {
    let user = json!({ "user": USER, "password": password });
    let routes: Vec<String> =
        routes.iter().map(|route| format!("nats://{USER}:{password}@{route}")).collect();
    json!({
        "server_name": name,
        "listen": clients,
        "max_payload": PAYLOAD_BYTES_MAX,
        "jetstream": { "store_dir": name, "sync_interval": "always" },
        "accounts": { "ALPHORN": { "jetstream": "enabled", "users": [user] } },
        "cluster": { "name": "demo", "listen": route, "authorization": user, "routes": routes },
    })
}
