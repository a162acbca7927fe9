//! `alphorn drill promote`: the operator's part of a drill that changes the site.

use std::path::Path;
use std::time::Duration;

use alphorn_config::Config;
use alphorn_host::output::Output;
use alphorn_host::{backend, cluster};
use alphorn_log::jetstream::{Cluster, ClusterError};
use alphorn_model::{Clock as _, SystemClock};
use anyhow::Context as _;

use crate::cli::{report, send};
use crate::start::DrillRequest;
use crate::{CurrentDrill, Kind, Stage, Status};

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How often it looks for the drill. This site may not have received the request yet.
const SEARCH_ATTEMPTS: u32 = 10;
const NOT_PROMOTED: &str = "this site was not promoted";
const WAY_BACK: &str = "This site is active now, and has no standby site. Turn the other site into one at once: see \
                        docs/operate/site-drill.md.";

pub(super) async fn promote(config: &Config, output: Output) -> anyhow::Result<()> {
    let data_dir = &config.data_dir;
    let drill = find_drill(data_dir).await?;
    let name = config.server_name.clone().unwrap_or_default();
    let cluster = Cluster::connect(cluster::settings(&config.cluster, &name)?).await?;
    check_mirrors(&cluster).await.context(NOT_PROMOTED)?;
    let note = |text: &str| {
        if !output.json {
            eprintln!("{text}");
        }
    };
    note(
        "Waiting for the drill. Keep this command running; `alphorn drill stop` at the active site cancels it.",
    );
    if wait_for_permission(config, drill).await.context(NOT_PROMOTED)? {
        // The other site's log cannot be opened again, so everything that could delay the promotion is checked first.
        check_mirrors(&cluster).await.context(NOT_PROMOTED)?;
        if wait_for_permission(config, drill).await.context(NOT_PROMOTED)? {
            let applied = alphorn_store::maintenance::last_record_at(&data_dir.join(backend::DATABASE));
            let promotion = cluster.promote(false, applied.unwrap_or(0), SystemClock.now_ms()).await;
            promotion.context(
                "the promotion has not finished, and perhaps no site can write: run `alphorn cluster promote` here",
            )?;
            note(WAY_BACK);
        }
    }
    report(data_dir, output, drill).await
}

/// Refusals would otherwise be shown as failed requests to NATS.
async fn check_mirrors(cluster: &Cluster) -> anyhow::Result<()> {
    cluster.check_mirrors().await.map_err(|error| match error {
        ClusterError::Refused(reason) => anyhow::anyhow!("{reason} (see `alphorn cluster status`)"),
        error => error.into(),
    })
}

async fn current(data_dir: &Path) -> anyhow::Result<Option<CurrentDrill>> {
    let status: Status = send(data_dir, DrillRequest::Status).await?;
    Ok(status.current.filter(|drill| drill.kind == Kind::ChangeSite))
}

async fn find_drill(data_dir: &Path) -> anyhow::Result<u64> {
    for _ in 0..SEARCH_ATTEMPTS {
        if let Some(drill) = current(data_dir).await? {
            return Ok(drill.id);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    anyhow::bail!(
        "no change of site is announced: run `alphorn drill now change-site` at the active site first"
    )
}

/// Waits until all preconditions hold and the judge measures. Returns false if the drill has ended instead.
async fn wait_for_permission(config: &Config, id: u64) -> anyhow::Result<bool> {
    loop {
        let Some(drill) = current(&config.data_dir).await?.filter(|drill| drill.id == id) else {
            return Ok(false);
        };
        match drill.stage {
            Stage::Running => {
                let is_chosen = drill.site_change.is_some_and(|change| change.to == config.cluster.site);
                anyhow::ensure!(is_chosen, "the drill changes to another site");
                return Ok(true);
            }
            Stage::Judging | Stage::Finished => return Ok(false),
            _ => tokio::time::sleep(POLL_INTERVAL).await,
        }
    }
}
