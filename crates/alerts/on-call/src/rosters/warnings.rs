//! The check for rosters that are running out, or whose subscription fails.

use alphorn_alert_tables::{StoredRota, prelude::*};
use alphorn_alerts::{schedule::Zone, service::Alerts, texts::Texts};
use alphorn_host::doctor::{Announcement, Finding};
use alphorn_model::Refusal;

use crate::{rotas::RosterStatus, texts::OnCallTexts};

pub(crate) async fn check(alerts: Alerts) -> Result<Vec<Finding>, Refusal> {
    let now = alerts.engine.now_ms();
    let read = alerts.engine.read(move |reader| {
        let mut findings = Vec::new();
        for StoredRota { id, rota, .. } in reader.rotas()? {
            let Some(status) = RosterStatus::read(reader, &id, now)? else { continue };
            let (texts, end) = (
                OnCallTexts::of(rota.language),
                Zone::named(&rota.zone)?.format(status.until.unwrap_or(now)),
            );
            let warning = |label, detail: &str| {
                Announcement::Officers(
                    Texts::of(rota.language).labelled(label, &format!("{}\n{detail}", rota.name)),
                )
            };
            if status.is_running_out {
                let finding = Finding::fault(
                    "rosters",
                    format!("the roster of \"{}\" ends at {end}", rota.name),
                    "import the next one under Alerts > On call",
                );
                findings.push(finding.about(&id).announced(warning(texts.roster_ends, &end)));
            }
            if let Some(error) = status.error {
                let finding = Finding::fault(
                    "rosters",
                    format!("the subscription of \"{}\" fails: {error}", rota.name),
                    "open the rota under Alerts > On call",
                );
                findings.push(
                    finding
                        .about(format!("{id} subscription"))
                        .announced(warning(texts.roster_fails, &error)),
                );
            }
        }
        Ok(findings)
    });
    read.await
}
