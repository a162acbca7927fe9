//! `alphorn cluster standby|promote|lost`: manages a standby site.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{BufWriter, Write as _};
use std::path::Path;

use alphorn_cluster::MACHINES;
use alphorn_config::Config;
use alphorn_host::backend::DATABASE;
use alphorn_host::cluster::settings;
use alphorn_host::output::Output;
use alphorn_log::jetstream::{Cluster, Losses, LostRecord, Promotion};
use alphorn_model::fact::RoomFact;
use alphorn_model::{Aggregate, Clock as _, Fact, SystemClock};
use alphorn_store::maintenance;
use anyhow::Context as _;
use serde_json::{Value, json};

use crate::files::LocalCluster;
use crate::{outward, site, standby_sites};

/// Most lost records that are printed. A file contains all of them.
const DESCRIBED_MAX: usize = 1_000;

async fn connect(config: &Config) -> anyhow::Result<Cluster> {
    let name = config.server_name.clone().unwrap_or_default();
    Ok(Cluster::connect(settings(&config.cluster, &name)?).await?)
}

/// The options of `alphorn cluster standby`.
pub(super) struct StandbyOptions<'a> {
    pub(super) of: &'a str,
    pub(super) domain: Option<&'a str>,
    pub(super) replicas: Option<usize>,
    pub(super) discard_ended: bool,
}

pub(super) async fn standby(
    config: &Config,
    output: Output,
    options: &StandbyOptions<'_>,
) -> anyhow::Result<()> {
    let StandbyOptions { of, domain, replicas, discard_ended } = *options;
    let (of, domain, replicas) = match LocalCluster::read(&config.data_dir)? {
        Some(local) => {
            let members = local.machines.log_servers_except(None).len();
            let name = of.trim().to_lowercase();
            let of = site::setting(&name).to_owned();
            (of.clone(), domain.unwrap_or(site::domain(&of)).to_owned(), replicas.unwrap_or(members))
        }
        None => {
            let domain =
                domain.context("expected --domain, the JetStream domain of the other site's NATS servers")?;
            (of.to_owned(), domain.to_owned(), replicas.unwrap_or(MACHINES))
        }
    };
    anyhow::ensure!(
        of != config.cluster.site,
        "this site is called {}, and cannot mirror itself: name the active site with `--of`, or give this one another name in \
         `cluster.site`",
        site::domain(&of)
    );
    let cluster = connect(config).await?;
    // The command can be repeated after an interruption, and then continues.
    if !discard_ended && let Some(log) = cluster.describe().await?.filter(|log| log.standby.is_none()) {
        anyhow::bail!(
            "this site already has a log of {}: if another site was promoted, save what was lost and add `--discard-ended-log` \
             (docs/operate/switch-sites.md)",
            log.server_name
        );
    }
    let log = cluster.create_standby(&of, &domain, replicas, discard_ended).await?;
    let result = json!({ "server_name": log.server_name, "site": config.cluster.site, "copies": of, "domain": domain });
    output.print(&result, |_| {
        format!(
            "The site {:?} now mirrors the log of {}. Start or restart the server on each of its machines; they are \
             read-only. `alphorn cluster status` shows how far the site is behind.\n",
            site::domain(&config.cluster.site), log.server_name
        )
    })
}

pub(super) async fn remove_standby(config: &Config, output: Output, name: &str) -> anyhow::Result<()> {
    let name = name.trim().to_lowercase();
    let cluster = connect(config).await?;
    let values = cluster.shared_values();

    let was_heard = standby_sites::forget(config, &values, site::setting(&name)).await?;
    let was_dialled = outward::set(&values, &name, None).await?;
    anyhow::ensure!(
        was_heard || was_dialled,
        "there is no standby site {name}: see `alphorn cluster status`"
    );
    output.print(&json!({ "site": name }), |_| {
        format!("The standby site {name} was removed. Its disks still have all data: erase them.\n")
    })
}

pub(super) async fn promote(config: &Config, output: Output, other_is_gone: bool) -> anyhow::Result<()> {
    let cluster = connect(config).await?;
    let applied = maintenance::last_record_at(&config.data_dir.join(DATABASE)).unwrap_or(0);
    let mirrored = cluster.describe().await.ok().flatten().and_then(|log| log.source);
    let promotion = cluster.promote(other_is_gone, applied, SystemClock.now_ms()).await?;

    if let Some(previous) = mirrored.and_then(|stream| cluster.names().of_stream(&stream))
        && let Err(error) = standby_sites::expect_back(&cluster.shared_values(), previous.site()).await
    {
        tracing::warn!(%error, "could not remember the other site: no check will report its absence");
    }

    let result = json!({
        "epoch": promotion.epoch, "last": promotion.last, "planned": promotion.planned,
        "known_missing": promotion.known_missing, "other_site_silent_s": promotion.last_contact.map(|elapsed| elapsed.as_secs()),
    });
    output.print(&result, |_| promotion_text(&promotion) + &next_step(config))
}

fn next_step(config: &Config) -> String {
    format!(
        "The other site is no standby site until you make it one (docs/operate/switch-sites.md). Run this there, and restart \
         its server:\n  alphorn cluster standby --of {} --discard-ended-log\n",
        site::domain(&config.cluster.site)
    )
}

fn promotion_text(promotion: &Promotion) -> String {
    let mut text = format!(
        "This site was promoted. Epoch {} starts after record {}.\nLet the server's public address lead to this site now, in DNS \
         or at the load balancer.\n",
        promotion.epoch, promotion.last
    );
    if promotion.planned {
        text.push_str(
            "The log of the other site is sealed, and this site has all its records. Nothing is lost.\n",
        );
        return text;
    }
    let since =
        promotion.last_contact.map_or_else(String::new, |elapsed| format!(", {} s ago", elapsed.as_secs()));
    text.push_str(&format!(
        "At the last contact{since}, the other site had {} records that this site does not have. It may have accepted more \
         since.\nWhen it can be reached again, its log is sealed, and `alphorn cluster lost` lists all records that were not \
         replicated.\n",
        promotion.known_missing
    ));
    text
}

pub(super) async fn lost(config: &Config, output: Output, to: Option<&Path>) -> anyhow::Result<()> {
    let cluster = connect(config).await?;
    let mut file = match to {
        Some(path) => {
            let file = File::create_new(path).with_context(|| format!("cannot create {}", path.display()))?;
            Some(BufWriter::new(file))
        }
        None => None,
    };
    let (mut described, mut count, mut aggregates) = (Vec::new(), 0_u64, BTreeSet::new());
    let mut failed = None;
    let mut losses = Losses::default();
    let lost = cluster
        .read_lost_records(|record| {
            if let Some(file) = &mut file
                && let Err(error) = file.write_all(&record.body).and_then(|()| file.write_all(b"\n"))
            {
                failed.get_or_insert(error);
            }
            // Heartbeats contain no facts.
            if record.record.facts.is_empty() {
                return;
            }
            count += 1;
            losses.add(&record.record);
            aggregates.insert(record.record.aggregate.key());
            if described.len() < DESCRIBED_MAX {
                described.push(describe(&record));
            }
        })
        .await?;
    if let Some(error) = failed {
        return Err(error).context("cannot write the records");
    }
    if let Some(mut file) = file {
        file.flush().context("cannot write the records")?;
    }
    let result = json!({
        "kept": lost.replicated, "last": lost.last, "records": count, "concerns": aggregates.len(), "described": described,
        "losses": losses.lines(),
    });
    output.print(&result, |_| {
        let mut text = format!(
            "The previous log ends with record {}, and was replicated up to record {}. {count} records with content were not \
             replicated.\n",
            lost.last, lost.replicated
        );
        for line in losses.lines() {
            text.push_str(&format!("  {line}\n"));
        }
        text.push_str("A running server carries alerts and their answers over by itself: `alphorn doctor` says when it has.\n");
        text
    })
}

/// Describes a record without its content: the aggregate, and the events with their senders.
fn describe(record: &LostRecord) -> Value {
    let (kind, id) = match &record.record.aggregate {
        Aggregate::Room(id) => ("room", id.as_str()),
        Aggregate::User(id) => ("user", id.as_str()),
        Aggregate::Alias(id) => ("alias", id.as_str()),
        Aggregate::Media(id) => ("media", id.as_str()),
        Aggregate::Approvals(id) => ("approvals", id.as_str()),
        Aggregate::Hooks(id) => ("hooks", id.as_str()),
        Aggregate::Server => ("server", ""),
        Aggregate::ServerKeys => ("server_keys", ""),
        Aggregate::Node(_) => ("node", ""),
        Aggregate::Alert(id) => ("alert", id.as_str()),
        Aggregate::AlertProgress | Aggregate::Journal => ("alert_progress", ""),
        Aggregate::Incident(id) => ("incident", id.as_str()),
        Aggregate::CapSource(id) => ("CAP source", id.as_str()),
        Aggregate::Meeting(id) => ("meeting", id.as_str()),
        Aggregate::Telephones => ("telephones", ""),
        Aggregate::Rota(id) => ("rota", id.as_str()),
        Aggregate::Source(id) => ("source", id.as_str()),
    };
    let events: Vec<_> = record.record.facts.iter().filter_map(event).collect();
    json!({ "seq": record.seq, "time": record.record.time, kind: id, "facts": record.record.facts.len(), "events": events })
}

fn event(fact: &Fact) -> Option<Value> {
    match fact {
        Fact::Room(RoomFact::Event(event)) => {
            let pdu: Value = serde_json::from_str(event.pdu.get()).ok()?;
            Some(json!({ "id": event.event_id, "type": pdu.get("type"), "sender": pdu.get("sender") }))
        }
        _ => None,
    }
}
