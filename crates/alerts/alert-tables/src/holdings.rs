//! What people hold of alerts, for the register of the store.

use alphorn_model::{
    Fact,
    alert::{Plan, Target},
    fact::{AlertSetupFact, CapFact, SourceFact},
    holding::HoldingKind,
    integration::SourceFormat,
    rota::Roster,
};
use alphorn_store::{Held, Holder, Reader, Result, sql::from_json};

use crate::{StoredCapSource, StoredSource, prelude::*};

const SAVE_SOURCE: &[&str] = &["alerts.save_source"];

pub(crate) fn held(reader: &Reader<'_>, kind: HoldingKind, id: &str) -> Result<Option<Held>> {
    match kind {
        HoldingKind::Webhook => webhook(reader, id),
        HoldingKind::Source | HoldingKind::Watcher => source(reader, kind, id),
        HoldingKind::CapSource => cap_source(reader, id),
        HoldingKind::PlaceLink => place_link(reader, id),
        HoldingKind::Rota => rota(reader, id),
        HoldingKind::Template => template(reader, id),
        HoldingKind::Deputy => deputy(reader, id),
        _ => Ok(None),
    }
}

impl StoredSource {
    /// Returns who has last saved or adopted it.
    ///
    /// # Errors
    /// If the store fails.
    pub fn owner(&self, reader: &Reader<'_>) -> Result<String> {
        let is_watcher = self.source.format == SourceFormat::Watcher;
        reader.owner(
            if is_watcher { HoldingKind::Watcher } else { HoldingKind::Source },
            &self.id,
            &self.grant.by,
        )
    }
}

impl StoredCapSource {
    /// Returns who has last saved or adopted it.
    ///
    /// # Errors
    /// If the store fails.
    pub fn owner(&self, reader: &Reader<'_>) -> Result<String> {
        reader.owner(HoldingKind::CapSource, &self.id, &self.grant.by)
    }
}

fn webhook(reader: &Reader<'_>, id: &str) -> Result<Option<Held>> {
    let Some(stored) = reader.webhooks()?.into_iter().find(|stored| stored.id == id) else { return Ok(None) };

    // Whoever adopts it has to know where it sends. The rest of a URL can be a secret.
    let host = stored.webhook.url.split(['/', '?', '#']).nth(2).unwrap_or_default();
    let owner =
        reader.integration_owner((HoldingKind::Webhook, id), (id, &["alerts.save_webhook"]), &|_| true)?;
    Ok(Some(Held::new(format!("{} → {host}", stored.webhook.name), owner)))
}

fn source(reader: &Reader<'_>, kind: HoldingKind, id: &str) -> Result<Option<Held>> {
    let source = reader.alert_source(id)?.map(|stored| stored.source);
    let source =
        source.filter(|source| (source.format == SourceFormat::Watcher) == (kind == HoldingKind::Watcher));
    let Some(source) = source else { return Ok(None) };

    let is_origin = |fact: &Fact| matches!(fact, Fact::Source(SourceFact::Saved(..)));
    Ok(Some(Held::new(source.name, reader.integration_owner((kind, id), (id, SAVE_SOURCE), &is_origin)?)))
}

fn cap_source(reader: &Reader<'_>, id: &str) -> Result<Option<Held>> {
    let Some(stored) = reader.cap_source(id)? else { return Ok(None) };

    let is_origin = |fact: &Fact| matches!(fact, Fact::Cap(CapFact::Saved(..)));
    let target = format!("cap:{id}");
    let owner = reader.integration_owner((HoldingKind::CapSource, id), (&target, SAVE_SOURCE), &is_origin)?;
    Ok(Some(Held::new(stored.source.name, owner)))
}

fn place_link(reader: &Reader<'_>, id: &str) -> Result<Option<Held>> {
    let Some(stored) = reader.place(id)? else { return Ok(None) };
    let Some(current) = stored.hash else { return Ok(None) };

    let is_origin = |fact: &Fact| matches!(fact, Fact::AlertSetup(AlertSetupFact::PlaceLinked { hash, .. }) if *hash == current);
    let owner =
        reader.integration_owner((HoldingKind::PlaceLink, id), (id, &["alerts.link_place"]), &is_origin)?;
    Ok(Some(Held::new(stored.place.name, owner)))
}

/// Whoever has subscribed to a roster may control its calendar, and so who is on duty.
fn rota(reader: &Reader<'_>, id: &str) -> Result<Option<Held>> {
    let roster =
        reader.one("SELECT roster FROM rosters WHERE rota = ?1", [id], |row| from_json::<Roster>(row, 0))?;
    let subscriber = roster.filter(|roster| roster.subscription.is_some()).and_then(|roster| roster.planner);

    Ok(reader.rota(id)?.map(|stored| {
        let people = stored.rota.layers.into_iter().flat_map(|layer| layer.people);
        Held::new(stored.rota.name, people.chain([stored.rota.fallback]).chain(subscriber).map(Holder::named))
    }))
}

fn template(reader: &Reader<'_>, id: &str) -> Result<Option<Held>> {
    let sql = "SELECT content FROM alert_templates WHERE id = ?1";
    Ok(reader.one(sql, [id], |row| from_json::<Plan>(row, 0))?.map(|plan| {
        let targets = plan.steps.into_iter().flat_map(|step| step.audience);
        let people =
            targets.filter_map(|target| if let Target::Person(user) = target { Some(user) } else { None });
        Held::new(plan.title, people.chain(plan.duty_officer).map(Holder::named))
    }))
}

fn deputy(reader: &Reader<'_>, user: &str) -> Result<Option<Held>> {
    let Some(deputy) = reader.alert_contact(user)?.deputy else { return Ok(None) };

    Ok((!reader.has_left(user)?).then(|| Held::new(user, [Holder::named(deputy)])))
}
