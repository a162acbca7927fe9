//! `alphorn federation`: certificates for mutual TLS, the table of sites, and checks of the links.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use alphorn_config::Config;
use alphorn_domain::Signer;
use alphorn_engine::SigningKeys;
use alphorn_host::backend::DATABASE;
use alphorn_host::control::{client, execute};
use alphorn_host::data_dir::{make_private_folder, write_file};
use alphorn_host::output::Output;
use alphorn_host::{identity, show};
use alphorn_model::{Clock as _, ServerName, SystemClock};
use alphorn_store::maintenance;
use anyhow::Context as _;
use clap::Subcommand;
use futures_util::future::join_all;
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer,
    KeyPair, KeyUsagePurpose,
};
use serde_json::{Value, json};
use time::{Duration, OffsetDateTime};
use zeroize::Zeroizing;

use crate::check_site;
use crate::config::{FederationConfig, addresses_of, host_and_port};
use crate::control::ControlRequest;
use crate::organisation::Organisation;
use crate::start::Federation;

const AUTHORITY_DAYS: u16 = 30 * 365;
/// Certificates are valid from some days before their creation, because clocks in closed networks may be wrong.
const BACKDATE: Duration = Duration::days(7);

/// `alphorn federation`
#[derive(Debug, Subcommand)]
pub enum FederationCommand {
    /// Create the private certificate authority of the sites, once for the whole organisation.
    Authority {
        /// Directory for its certificate and key; created if necessary.
        dir: PathBuf,
    },
    /// Issue the certificate of a site, into the directory of the authority.
    Certificate {
        /// Directory written by `alphorn federation authority`.
        dir: PathBuf,
        /// Server name of the site.
        server: String,
        /// Days for which the certificate is valid.
        #[arg(long, default_value_t = 1825, value_parser = clap::value_parser!(u16).range(1..=7300))]
        days: u16,
    },
    /// Print the entry of this server for the table of sites.
    Entry {
        /// Address and port at which other sites reach this one; can be repeated.
        #[arg(long, value_name = "HOST:PORT")]
        address: Vec<String>,
    },
    /// Check connection, certificates, keys and clocks of the sites.
    Check {
        /// Server name of one site.
        server: Option<String>,
    },
    /// Replace the signing key of this server. The new key is published now, and signs after seven days.
    RotateKey {
        /// Sign with the new key at once.
        #[arg(long)]
        now: bool,
    },
    /// After a restore, let people write in shared rooms without waiting for the other sites.
    Resume,
    /// Show which sites the running server reaches, and the events that wait for them.
    Status,
}

fn parameters(common_name: &str, days: u16) -> CertificateParams {
    let now = OffsetDateTime::UNIX_EPOCH + std::time::Duration::from_secs(SystemClock.now_ms() / 1_000);
    let mut parameters = CertificateParams::default();
    parameters.distinguished_name = DistinguishedName::new();
    parameters.distinguished_name.push(DnType::CommonName, common_name.chars().take(64).collect::<String>());
    parameters.not_before = now - BACKDATE;
    parameters.not_after = now + Duration::days(days.into());
    parameters
}

/// The name is always the same, so that certificates can be issued from the key alone.
fn authority_parameters() -> CertificateParams {
    let mut parameters = parameters("Alphorn sites", AUTHORITY_DAYS);
    parameters.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    parameters.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    parameters
}

/// `alphorn federation authority`
pub fn create_authority(output: Output, dir: &Path) -> anyhow::Result<()> {
    let (cert_file, key_file) = (dir.join("ca.pem"), dir.join("ca.key"));
    anyhow::ensure!(
        !key_file.exists() && !cert_file.exists(),
        "{} already contains an authority",
        dir.display()
    );
    make_private_folder(dir)?;
    let key = KeyPair::generate()?;
    write_file(&key_file, Zeroizing::new(key.serialize_pem()).as_bytes(), 0o600)?;
    write_file(&cert_file, authority_parameters().self_signed(&key)?.pem().as_bytes(), 0o644)?;
    output.print(&json!({ "ca_file": cert_file, "key_file": key_file }), |_| {
        format!(
            "The authority was created. Keep {} secret, and away from the servers.\nIssue a certificate for each \
             site:\n  alphorn federation certificate {} SERVER_NAME\n",
            key_file.display(),
            dir.display()
        )
    })
}

/// `alphorn federation certificate`
pub fn issue_certificate(output: Output, dir: &Path, server: &str, days: u16) -> anyhow::Result<()> {
    let server =
        ServerName::parse(server).with_context(|| format!("`{server}` is not a valid server name"))?;
    let host = server.host().trim_matches(['[', ']']);
    let path = dir.join("ca.key");
    let pem = std::fs::read_to_string(&path).map(Zeroizing::new).with_context(|| {
        format!("cannot read {}; `alphorn federation authority` creates it", path.display())
    })?;
    let issuer = Issuer::new(authority_parameters(), KeyPair::from_pem(&pem)?);
    let mut parameters = parameters(host, days);
    parameters.subject_alt_names = CertificateParams::new([host.to_owned()])?.subject_alt_names;
    parameters.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    parameters.extended_key_usages =
        vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
    parameters.use_authority_key_identifier_extension = true;
    let key = KeyPair::generate()?;
    let [cert_name, key_name] = ["pem", "key"].map(|ending| format!("site-{host}.{ending}"));
    let (cert_file, key_file) = (dir.join(&cert_name), dir.join(&key_name));
    write_file(&key_file, Zeroizing::new(key.serialize_pem()).as_bytes(), 0o600)?;
    write_file(&cert_file, parameters.signed_by(&key, &issuer)?.pem().as_bytes(), 0o644)?;
    output.print(&json!({ "cert_file": cert_file, "key_file": key_file }), |_| {
        format!(
            "The certificate is valid for {days} days. Copy ca.pem, {cert_name} and {key_name} from {} to {server}, \
             where the server's user must be able to read them, and add to its configuration:\n\n[federation]\n\
             enabled = true\nsite_ca_file = \"/etc/alphorn/ca.pem\"\nsite_cert_file = \"/etc/alphorn/{cert_name}\"\n\
             site_key_file = \"/etc/alphorn/{key_name}\"\n",
            dir.display()
        )
    })
}

/// Reads the identity of this server, also while it runs.
fn signing_keys(config: &Config) -> anyhow::Result<SigningKeys> {
    let missing = || {
        format!(
            "{} contains no server name or no signing key. Start the server and finish its setup, which creates them. If \
             you have done that, give this command the same --config or --data-dir as the server",
            config.data_dir.display()
        )
    };
    let name = identity::existing_server_name(&config.data_dir)?.with_context(missing)?;
    let key = identity::existing_signing_key(&config.data_dir)?.with_context(missing)?;
    let first = Signer::from_seed(name, &key.version, &key.seed).context("the signing key is invalid")?;
    let (keys, database) = (SigningKeys::new(first.into()), config.data_dir.join(DATABASE));
    if database.exists() {
        for key in
            maintenance::own_keys_at(&database).context("cannot read the database; start the server")?
        {
            keys.add(&key);
        }
    }
    Ok(keys)
}

/// `alphorn federation rotate-key`
pub fn rotate_key(config: &Config, output: Output, is_immediate: bool) -> anyhow::Result<()> {
    output.print(&execute(config, ControlRequest::RotateKey { is_immediate })?, |result| {
        format!(
            "The new key {} is published, and signs {}.\nOther sites accept it without a change of their tables. Make a \
             backup now: earlier ones lack the key.\n",
            result["key_id"].as_str().unwrap_or_default(),
            if is_immediate { "from now on" } else { "in seven days" }
        )
    })
}

/// `alphorn federation resume`
pub fn resume_writing(config: &Config, output: Output) -> anyhow::Result<()> {
    output.print(&execute(config, ControlRequest::ResumeWriting)?, |result| match result["resumed"] == true {
        true => {
            "People can write in shared rooms. Lost events return when the other sites are back.\n".to_owned()
        }
        false => "No room waits for other sites.\n".to_owned(),
    })
}

/// Returns the addresses at which sites probably reach this machine.
fn own_addresses(config: &Config) -> Vec<String> {
    if config.section::<FederationConfig>().site_cert_file.is_some() {
        return crate::config::own_addresses(config);
    }
    let listeners = config.listeners.iter().filter(|listener| listener.tls);
    addresses_of(&Vec::from_iter(listeners.map(|listener| listener.address.clone())))
}

/// `alphorn federation entry`
pub fn print_entry(config: &Config, output: Output, addresses: &[String]) -> anyhow::Result<()> {
    let keys = signing_keys(config)?;
    let (signer, section) = (keys.current(|| SystemClock.now_ms()), config.section::<FederationConfig>());
    let addresses = if addresses.is_empty() { own_addresses(config) } else { addresses.to_vec() };
    anyhow::ensure!(
        !addresses.is_empty() && addresses.iter().all(|address| host_and_port(address).is_some()),
        "name the address at which other sites reach this one, with its port: --address 10.2.0.5:8449"
    );
    let server = signer.server_name().as_str();
    let entry = json!({
        "server": server,
        "name": section.name.as_deref().unwrap_or(server),
        "addresses": addresses,
        "keys": { signer.key_id(): signer.public_key_base64() },
        "labels": section.labels,
        "urls": Vec::from_iter(&config.public_base_url),
        "mutual_tls": section.site_cert_file.is_some(),
    });
    output.print(&entry, |entry| {
        let mut text = format!("[federation.sites.\"{server}\"]\n");
        for key in ["name", "addresses", "labels", "urls", "mutual_tls"] {
            let _infallible = writeln!(text, "{key} = {}", entry[key]);
        }
        format!("{text}keys = {{ \"{}\" = \"{}\" }}\n", signer.key_id(), signer.public_key_base64())
    })
}

/// `alphorn federation check`
pub fn check_sites(config: &Config, output: Output, only: Option<&str>) -> anyhow::Result<()> {
    let organisation = Organisation::read_at(config);
    let config = &organisation.configure(config);
    anyhow::ensure!(
        config.section::<FederationConfig>().enabled,
        "federation is disabled; invite a site with `alphorn site invite`, or set `federation.enabled = true`"
    );
    let keys = signing_keys(config)?;
    let signer = keys.current(|| SystemClock.now_ms());
    let own = signer.server_name();
    let key = identity::existing_signing_key(&config.data_dir)?.context("the signing key is missing")?;
    let client = Federation::prepare(config, own, &key, organisation)?.client(config, own)?;
    let names = config.section::<FederationConfig>().sites.keys().filter(|name| *name != own.as_str());
    let names = names.filter(|name| only.is_none_or(|only| only == *name));
    let servers: Vec<_> = names.filter_map(|name| ServerName::parse(name).ok()).collect();
    anyhow::ensure!(
        !servers.is_empty(),
        "`federation.sites` has no entry for {}",
        only.unwrap_or("another site")
    );
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
    let results =
        runtime.block_on(join_all(servers.iter().map(|server| check_site(&client, signer, server))));
    let (mut text, mut sites, mut problems) = (String::new(), Vec::<Value>::new(), 0);
    for (server, steps) in servers.iter().zip(results.into_iter().map(Option::unwrap_or_default)) {
        writeln!(text, "{server}")?;
        for step in &steps {
            writeln!(
                text,
                "  {:<8}{}: {}",
                if step.is_ok { "ok" } else { "FAILED" },
                step.subject,
                step.message
            )?;
            problems += usize::from(!step.is_ok);
        }
        sites.push(json!({ "server": server, "steps": steps }));
    }
    text.push_str(
        "\nThis check reads the configuration file. Restart a server after a change of its table of sites.\n\
         `alphorn federation status` shows the sites of the running server.\n",
    );
    output.print(&json!({ "sites": sites }), |_| text)?;
    anyhow::ensure!(problems == 0, "{problems} of the checks failed");
    Ok(())
}

/// Asks the running server for the state of the other sites.
pub(super) async fn request_status(config: &Config) -> anyhow::Result<Value> {
    let stream = client::connect(&config.data_dir).await?.context("start the server to see the sites")?;
    client::send(stream, &ControlRequest::FederationStatus).await
}

/// `alphorn federation status`
pub fn print_sites(config: &Config, output: Output) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    output.print(&runtime.block_on(request_status(config))?, |status| {
        let rows: Vec<_> = show::items(status, "sites").map(site_row).collect();
        if rows.is_empty() {
            return "The server knows no other sites. Restart it if you have added one to its configuration.\n"
                .to_owned();
        }
        show::table(["SITE", "STATE", "WAITING EVENTS", "OLDEST", "ERROR"], rows)
    })
}

fn site_row(site: &Value) -> [String; 5] {
    let state = if site["unreachable_since"].is_u64() {
        format!("cut off since {}", show::timestamp(site, "unreachable_since"))
    } else if site["reaches_this_site"] == false {
        "reachable, but does not reach this site".to_owned()
    } else if site["last_response_at"].is_u64() {
        "reachable".to_owned()
    } else {
        "no response yet".to_owned()
    };
    [
        show::text(site, "server"),
        state,
        show::text(&site["backlog"], "events"),
        show::timestamp(&site["backlog"], "oldest_at"),
        show::text(site, "last_error"),
    ]
}
