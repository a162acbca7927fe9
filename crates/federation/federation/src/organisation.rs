//! The sites that have joined with a token (`docs/decisions/0166-sites-join-with-a-token.md`).
//!
//! They are a setting on the log, so that all nodes, standby sites and backups have them. A server adds them to its table of sites
//! when it starts, and restarts itself after they have changed. `joining.rs` has the token, and `site_cli.rs` the commands.

pub(crate) mod joining;

use std::collections::BTreeMap;

use alphorn_config::Config;
use alphorn_config::urls::origin;
use alphorn_engine::{Engine, ReadError};
use alphorn_host::backend::DATABASE;
use alphorn_model::fact::{Actor, AdministrationFact, AuditAction};
use alphorn_model::form::{check_line, check_range};
use alphorn_model::{Aggregate, Fact, Refusal, ServerName, TimestampMs};
use alphorn_store::{Reader, maintenance};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::config::{ENTRIES_MAX, FederationConfig, Site, host_and_port};
use crate::normalise_key;
use crate::pinning::is_fingerprint;
use crate::settings::is_same_name;

const SETTING: &str = "organisation_sites";

/// The setting whose keys are the addresses of this site's edges.
pub const EDGES_SETTING: &str = "edges";

/// Most sites, including those that were removed.
const MEMBERS_MAX: usize = 50;
const TEXT_CHARS_MAX: usize = 255;

/// A site of the organisation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    pub(crate) name: String,
    /// The fingerprint of its key for TLS.
    pub fingerprint: String,
    pub(crate) addresses: Vec<String>,
    pub(crate) keys: BTreeMap<String, String>,
    pub(crate) labels: Vec<String>,
    /// Where browsers reach it.
    pub urls: Vec<String>,
    /// It stays in the list, so that other sites do not introduce it again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_removed: bool,
}

impl Member {
    /// Checks what another site has sent.
    pub(crate) fn check(&self, server: &str) -> Result<(), Refusal> {
        check_line("the name of a site", &self.name, 1..=TEXT_CHARS_MAX)?;
        check_range("the number of addresses", self.addresses.len(), 1..=ENTRIES_MAX)?;
        check_range("the number of keys", self.keys.len(), 1..=ENTRIES_MAX)?;
        check_range("the number of labels and URLs", self.labels.len() + self.urls.len(), 0..=ENTRIES_MAX)?;
        for text in self.labels.iter().chain(&self.urls).chain(self.keys.keys()) {
            check_line("a label, URL or key", text, 1..=TEXT_CHARS_MAX)?;
        }

        let is_valid = ServerName::parse(server).is_ok()
            && is_fingerprint(&self.fingerprint)
            && self.addresses.iter().all(|address| host_and_port(address).is_some())
            && self.keys.iter().all(|(id, key)| normalise_key(id, key).is_some())
            && self.urls.iter().all(|url| origin(url).is_some());
        is_valid.then_some(()).ok_or_else(|| Refusal::invalid_param("the entry of a site is invalid"))
    }

    fn entry(&self) -> Site {
        Site {
            addresses: self.addresses.clone(),
            keys: self.keys.clone(),
            name: Some(self.name.clone()),
            labels: self.labels.clone(),
            accept_alerts: true,
            urls: self.urls.clone(),
            fingerprint: Some(self.fingerprint.clone()),
            ..Site::default()
        }
    }
}

/// The permission for one site to join.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Invitation {
    pub(crate) expires_at: TimestampMs,
    /// The fingerprint of the site that has used it. That one can repeat its request, because a response can be lost.
    pub(crate) used_by: Option<String>,
}

/// The sites, including this one, and the invitations.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Organisation {
    /// By server name.
    pub(crate) members: BTreeMap<String, Member>,
    /// By the fingerprint of the key that follows from the token.
    pub(crate) invitations: BTreeMap<String, Invitation>,
}

impl Organisation {
    fn of(mut settings: Map<String, Value>) -> Result<Self, Refusal> {
        let stored = settings.remove(SETTING).map(serde_json::from_value).transpose();
        Ok(stored.map_err(|error| Refusal::caused_by(&error))?.unwrap_or_default())
    }

    /// Reads it from the store.
    ///
    /// # Errors
    /// If the store fails.
    pub fn read(reader: &Reader<'_>) -> Result<Self, ReadError> {
        Ok(Self::of(reader.settings()?)?)
    }

    /// Reads it for a command, also while the server runs. It is empty if the database cannot be read.
    #[must_use]
    pub fn read_at(config: &Config) -> Self {
        let settings = maintenance::settings_at(&config.data_dir.join(DATABASE));
        settings.ok().and_then(|settings| Self::of(settings).ok()).unwrap_or_default()
    }

    /// The sites that were not removed.
    pub fn current(&self) -> impl Iterator<Item = (&String, &Member)> {
        self.members.iter().filter(|(_, member)| !member.is_removed)
    }

    /// Returns the configuration with these sites in its table. An entry of the configuration wins.
    #[must_use]
    pub fn configure(&self, config: &Config) -> Config {
        let mut section = config.section::<FederationConfig>().clone();
        if !section.enabled && self.current().next().is_some() {
            // Whatever the configuration has prepared for other servers stays switched off.
            let FederationConfig { name, labels, site_listeners, probe_seconds, trusted_ca_file, .. } =
                section;
            section = FederationConfig {
                enabled: true,
                name,
                labels,
                site_listeners,
                probe_seconds,
                trusted_ca_file,
                account_moves: section.account_moves,
                account_move_days: section.account_move_days,
                copy_fallback_keys: section.copy_fallback_keys,
                ..FederationConfig::default()
            };
        }

        for (server, member) in self.current() {
            section.sites.entry(server.clone()).or_insert_with(|| member.entry());
        }
        config.with_section(section)
    }

    /// Returns true if a name, in any spelling, is that of a site with another key.
    pub(crate) fn is_taken(&self, server: &str, member: &Member) -> bool {
        let is_alike = |known: &str| {
            ServerName::parse(known)
                .ok()
                .zip(ServerName::parse(server).ok())
                .is_some_and(|(one, other)| is_same_name(&one, &other))
        };
        self.current().any(|(known, other)| {
            is_alike(known) && (other.fingerprint != member.fingerprint || known != server)
        })
    }

    /// Adds the sites that another one knows. It can neither replace a site nor bring one back that was removed here.
    pub(crate) fn introduce(&mut self, members: &BTreeMap<String, Member>) {
        for (server, member) in members {
            let is_known = self
                .members
                .iter()
                .any(|(name, known)| name == server || known.fingerprint == member.fingerprint);
            let is_acceptable =
                !member.is_removed && !self.is_taken(server, member) && member.check(server).is_ok();
            if !is_known && is_acceptable && self.members.len() < MEMBERS_MAX {
                self.members.insert(server.clone(), member.clone());
            }
        }
    }

    /// Takes the entry of a site from that site itself.
    pub(crate) fn update(&mut self, server: &str, new: &Member) {
        let known = self
            .members
            .get_mut(server)
            .filter(|known| !known.is_removed && known.fingerprint == new.fingerprint);
        if let Some(known) = known.filter(|_| !new.is_removed && new.check(server).is_ok()) {
            known.clone_from(new);
        }
    }

    /// Changes the stored organisation. If anything differs afterwards, the audit log gets the action.
    pub(crate) async fn change(
        engine: &Engine,
        (actor, action): (Actor, &'static str),
        change: impl Fn(&mut Self) -> Result<(), Refusal> + Send + Sync + 'static,
    ) -> Result<Self, Refusal> {
        let now = engine.now_ms();
        let decision = engine.decide(Aggregate::Server, move |reader| {
            let before = Self::read(reader)?;
            let mut after = before.clone();
            change(&mut after)?;
            if after == before {
                return Ok((Vec::new(), after));
            }

            after.invitations.retain(|_, invitation| invitation.expires_at > now);
            check_range("the number of sites", after.members.len(), 0..=MEMBERS_MAX)?;
            check_range("the number of open invitations", after.invitations.len(), 0..=MEMBERS_MAX)?;

            let changed =
                after.members.iter().filter(|(server, member)| before.members.get(*server) != Some(member));
            let changed = Vec::from_iter(changed.map(|(server, _)| server.clone()));
            let facts = [
                AdministrationFact::SettingsChanged {
                    changes: Map::from_iter([(SETTING.to_owned(), json!(after))]),
                },
                AdministrationFact::Acted(AuditAction::new(actor.clone(), action).with("sites", changed)),
            ];
            Ok((facts.map(Fact::Administration).into(), after))
        });
        decision.await
    }
}

/// Returns true for the facts that can change the organisation or the edges.
#[must_use]
pub fn is_change(fact: &Fact) -> bool {
    matches!(fact, Fact::Administration(AdministrationFact::SettingsChanged { changes })
        if changes.contains_key(SETTING) || changes.contains_key(EDGES_SETTING))
}

/// Returns the addresses of this site's edges.
///
/// # Errors
/// If the store fails.
pub fn edges(reader: &Reader<'_>) -> Result<Vec<String>, ReadError> {
    Ok(alphorn_host::setting_maps::read(reader, EDGES_SETTING)?
        .into_iter()
        .map(|(address, _)| address)
        .collect())
}

/// Refuses what the previous version would silently forget after a rollback.
///
/// # Errors
/// If the upgrade is not finalised.
pub async fn check_finalised(engine: &Engine) -> Result<(), Refusal> {
    if engine.feature_level().await? < alphorn_model::feature_level::SIXTH {
        let message = "this needs a finalised upgrade: see `alphorn upgrade status`";
        return Err(Refusal::new(alphorn_model::ErrorCode::UpgradeNotFinalised, message));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn member(digit: &str) -> Member {
        Member {
            name: "Clinic".to_owned(),
            fingerprint: digit.repeat(48),
            addresses: vec!["10.0.0.1:8450".to_owned()],
            keys: [("ed25519:a".to_owned(), "A".repeat(43))].into(),
            labels: Vec::new(),
            urls: Vec::new(),
            is_removed: false,
        }
    }

    #[test]
    fn another_site_can_only_add_unknown_ones() {
        let removed = Member { is_removed: true, ..member("2") };
        let members = [("a.example".to_owned(), member("1")), ("b.example".to_owned(), removed)];
        let before = Organisation { members: members.into(), ..Organisation::default() };

        let mut after = before.clone();
        let invalid = Member { addresses: vec!["no port".to_owned()], ..member("4") };
        let offered = [
            ("a.example", member("3")),
            ("A.example.", member("3")),
            ("b.example", member("6")),
            ("e.example", member("2")),
            ("d.example", invalid),
        ];
        after.introduce(&offered.map(|(server, member)| (server.to_owned(), member)).into());
        assert_eq!(after, before);

        after.introduce(&[("c.example".to_owned(), member("5"))].into());
        assert_eq!(Vec::from_iter(after.current().map(|(server, _)| server)), ["a.example", "c.example"]);
    }
}
