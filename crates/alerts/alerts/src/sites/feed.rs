//! The endpoint from which another site of the organisation keeps its copy of this one. It waits until something differs.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use alphorn_alert_channels::phone_numbers::parse_number;
use alphorn_alert_tables::prelude::*;
use alphorn_engine::ReadError;
use alphorn_http::{App, Json, Result, federation::SignedRequest};
use alphorn_model::alert::Target;
use alphorn_model::fact::{AccountFact, AlertSetupFact};
use alphorn_model::form::check_range;
use alphorn_model::rota::Period;
use alphorn_model::work_profile::{DEPARTMENT, EMAIL, PHONE, ROLE, SITE};
use alphorn_model::{DAY_MS, Fact, Refusal, TimestampMs};
use alphorn_store::Reader;
use alphorn_worker::next_change;
use axum::{Extension, extract::State};
use serde::{Deserialize, Serialize};
use serde_json::json;
use sha2::{Digest as _, Sha256};
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep, timeout_at};

use super::allowed_site;
use crate::access::officers;
use crate::audience::{Audiences, resolve};
use crate::copies::items::{
    Bucket, Buckets, CopiedFolderItem, CopiedPerson, CopiedRota, Item, ReadinessSummary,
};
use crate::duty::shifts;
use crate::folder::all_items;
use crate::link::short_hash;
use crate::people::{Person, profile_text};
use crate::plan::TEMPLATES_MAX;
use crate::queries::Queries as _;
use crate::readiness::Readiness;
use crate::service::{Alerts, Changes};
use crate::visitors::{self, NEEDS_MAX};

pub(super) const PATH: &str = "/_alphorn/federation/v1/alerts/copy";

/// How long a request waits for a change.
pub(super) const WAIT_MS: TimestampMs = 45_000;

const SHIFT_DAYS: TimestampMs = 14;
const BUCKETS: u8 = 128;
const HASH_CHARS: usize = 12;
/// A response ends with the bucket that exceeds this size.
const PAGE_BYTES: usize = 512 << 10;
/// Changes within this time are sent together, so an import of people does not build the copy for each of them.
const GATHERING: Duration = Duration::from_secs(2);
/// Shifts and readiness also change with time alone.
const REBUILD_MS: TimestampMs = 300_000;

#[derive(Serialize, Deserialize)]
pub(super) struct CopyRequest {
    /// Those of the buckets that the site has.
    pub(super) hashes: BTreeMap<u8, String>,
    /// The audiences here that its templates, groups and rotas name.
    pub(super) needs: Vec<Target>,
    pub(super) waits: bool,
}

#[derive(Default, Serialize, Deserialize)]
pub(super) struct CopyResponse {
    /// Those that differ.
    pub(super) buckets: Buckets,
    pub(super) is_complete: bool,
}

/// The copy for one site, which all its nodes get.
struct Prepared {
    buckets: Arc<Buckets>,
    needs: Vec<Target>,
    built_at: TimestampMs,
    changes: Changes,
}

/// The prepared copies, by the site for which they are.
pub(super) struct Feed {
    changes: Changes,
    prepared: Mutex<BTreeMap<String, Prepared>>,
}

const fn is_copied(fact: &Fact) -> bool {
    match fact {
        Fact::AlertSetup(AlertSetupFact::FolderCopied { .. } | AlertSetupFact::EntryChanged(_)) => false,
        Fact::AlertSetup(_) | Fact::Group(_) | Fact::Rota(_) => true,
        Fact::Account(fact) => matches!(
            fact,
            AccountFact::Registered { .. }
                | AccountFact::Deactivated { .. }
                | AccountFact::Reactivated { .. }
                | AccountFact::LockChanged { .. }
                | AccountFact::ProfileChanged { .. }
                | AccountFact::FieldImported { .. }
        ),
        _ => false,
    }
}

impl Feed {
    pub(super) fn new(alerts: &Alerts) -> Arc<Self> {
        Arc::new(Self { changes: alerts.engine.changes(is_copied), prepared: Mutex::default() })
    }

    async fn buckets(&self, alerts: &Alerts, site: &str, needs: &[Target]) -> Result<Arc<Buckets>, Refusal> {
        let mut prepared = self.prepared.lock().await;
        let now = alerts.engine.now_ms();
        let is_current = |copy: &&Prepared| {
            copy.needs == needs
                && now.abs_diff(copy.built_at) < REBUILD_MS
                && copy.changes.has_changed().is_ok_and(|has| !has)
        };
        if let Some(copy) = prepared.get(site).filter(is_current) {
            return Ok(Arc::clone(&copy.buckets));
        }

        let mut changes = self.changes.clone();
        changes.mark_unchanged();
        let service = alerts.clone();
        let needed = needs.to_vec();
        let items = alerts.engine.read(move |reader| items(reader, &service, &needed)).await?;

        let buckets = Arc::new(spread(&items));
        prepared.insert(
            site.to_owned(),
            Prepared { buckets: Arc::clone(&buckets), needs: needs.to_vec(), built_at: now, changes },
        );
        Ok(buckets)
    }
}

fn items(reader: &Reader<'_>, alerts: &Alerts, needs: &[Target]) -> Result<Vec<Item>, ReadError> {
    let now = alerts.engine.now_ms();
    let officers = officers(reader)?;
    let mut needed = resolve(reader, needs, now)?;
    needed.extend(officers.iter().cloned());
    let mut items = Vec::new();

    // Whole days, so that a rota differs only once a day.
    let today = now - now % DAY_MS;
    for stored in reader.rotas()? {
        let coming =
            shifts(reader, &stored, Period { start: today, end: today + (SHIFT_DAYS + 1) * DAY_MS })?;
        needed.extend(coming.iter().flat_map(|shift| shift.people.clone()));
        let shifts = coming.into_iter().map(|shift| (shift.period, shift.people)).collect();
        items.push(Item::Rota(
            stored.id,
            CopiedRota { name: stored.rota.name, is_public: stored.rota.public, shifts },
        ));
    }

    for user in resolve(reader, &[Target::Everybody], now)? {
        let person = CopiedPerson {
            is_officer: officers.contains(&user),
            ..person(reader, &user, &needed, alerts.settings.country_code())?
        };
        items.push(Item::Person(user, person));
    }
    for user in visitors::in_groups(reader, None)? {
        let groups = group_ids(reader, &user)?;
        items.push(Item::Visitor(user, groups));
    }

    items.extend(Audiences::read(reader)?.groups.into_iter().map(|group| Item::Group(group.id, group.name)));
    items.extend(reader.places()?.into_iter().map(|stored| Item::Place(stored.id, stored.place)));
    items.extend(
        reader
            .alert_templates(TEMPLATES_MAX)?
            .into_iter()
            .map(|(id, plan)| Item::Template(id, Box::new(plan))),
    );
    for one in all_items(reader)?
        .into_iter()
        .filter(|one| one.item.audience.contains(&Target::Everybody) && !one.file_missing)
    {
        items.push(Item::Folder(
            one.id,
            CopiedFolderItem { item: one.item, published_at: one.published_at, size_bytes: one.size_bytes },
        ));
    }
    items.push(Item::Readiness(summary(&Readiness::read(reader, alerts)?)));
    Ok(items)
}

fn group_ids(reader: &Reader<'_>, user: &str) -> Result<Vec<String>, ReadError> {
    Ok(reader.groups_of(user)?.into_iter().map(|group| group.id).collect())
}

fn person(
    reader: &Reader<'_>,
    user: &str,
    needed: &BTreeSet<String>,
    country_code: Option<u16>,
) -> Result<CopiedPerson, ReadError> {
    // The other site may be in another country.
    let international = |number: String| parse_number(&number, country_code).unwrap_or(number);
    let field = |key| profile_text(reader, user, key);
    Ok(CopiedPerson {
        name: Person::find(reader, user)?.name,
        department: field(DEPARTMENT)?.unwrap_or_default(),
        role: field(ROLE)?.unwrap_or_default(),
        site: field(SITE)?.unwrap_or_default(),
        groups: group_ids(reader, user)?,
        is_officer: false,
        email: field(EMAIL)?,
        phone: field(PHONE)?.map(international),
        mobile: reader.alert_contact(user)?.mobile.filter(|_| needed.contains(user)).map(international),
    })
}

fn summary(readiness: &Readiness) -> ReadinessSummary {
    ReadinessSummary {
        people: readiness.people,
        signed_in: readiness.signed_in,
        ringing: readiness.ringing,
        ringing_without_internet: readiness.ringing_without_internet,
        senders: readiness.senders.len(),
        tested_at: readiness.last_test.as_ref().map(|test| test.sent_at),
        gaps: readiness.gaps.len(),
    }
}

fn spread(items: &[Item]) -> Buckets {
    let mut buckets = Buckets::new();
    for item in items {
        let number = Sha256::digest(item.id()).first().map_or(0, |byte| byte % BUCKETS);
        buckets.entry(number).or_default().items.push(json!(item));
    }
    for bucket in buckets.values_mut() {
        bucket.hash = short_hash(&json!(bucket.items).to_string(), HASH_CHARS);
    }
    buckets
}

fn difference(buckets: &Buckets, hashes: &BTreeMap<u8, String>) -> CopyResponse {
    let emptied = hashes.keys().filter(|number| !buckets.contains_key(number));
    let mut response = CopyResponse {
        buckets: emptied.map(|number| (*number, Bucket::default())).collect(),
        is_complete: true,
    };

    let mut size = 0;
    for (number, bucket) in buckets.iter().filter(|(number, bucket)| hashes.get(number) != Some(&bucket.hash))
    {
        if size > PAGE_BYTES {
            return CopyResponse { is_complete: false, ..response };
        }
        size += json!(bucket).to_string().len();
        response.buckets.insert(*number, bucket.clone());
    }
    response
}

pub(super) async fn respond(
    State(app): State<App>,
    Extension(alerts): Extension<Alerts>,
    Extension(feed): Extension<Arc<Feed>>,
    request: SignedRequest,
) -> Result<Json<CopyResponse>> {
    let site = allowed_site(&app, &request.origin)?;
    let CopyRequest { hashes, mut needs, waits } = request.json(&app).await?;
    drop(request);
    check_range("the number of audiences", needs.len(), 0..=NEEDS_MAX)?;
    needs.retain(|target| !matches!(target, Target::Room(_)));

    // A node that lags, or a standby site that is cut off, must not confirm an old copy.
    app.engine().read_barrier().await?;
    let deadline = Instant::now() + Duration::from_millis(WAIT_MS);
    loop {
        let change = next_change(&feed.changes);
        let response = difference(&*feed.buckets(&alerts, site.server.as_str(), &needs).await?, &hashes);
        if !waits || !response.buckets.is_empty() {
            return Ok(Json(response));
        }

        let gathered = async {
            change.await;
            sleep(GATHERING).await;
        };
        let has_changed = tokio::select! {
            waited = timeout_at(deadline, gathered) => waited.is_ok(),
            () = app.shutdown().stopping() => false,
        };
        if !has_changed {
            return Ok(Json(response));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_change_among_3000_people_sends_about_a_hundredth() {
        let people = |changed: &str| {
            let name = |number| if number == 7 { changed.to_owned() } else { "Somebody".to_owned() };
            let person = |number| {
                Item::Person(
                    format!("@p{number}:h"),
                    CopiedPerson { name: name(number), ..CopiedPerson::default() },
                )
            };
            spread(&Vec::from_iter((0..3_000).map(person)))
        };
        let hashes = people("Before").into_iter().map(|(number, bucket)| (number, bucket.hash)).collect();
        assert!(difference(&people("Before"), &hashes).buckets.is_empty());

        let sent: usize =
            difference(&people("After"), &hashes).buckets.values().map(|bucket| bucket.items.len()).sum();
        assert!((1..=45).contains(&sent), "{sent}");
        assert_eq!(difference(&Buckets::new(), &hashes).buckets.len(), hashes.len());
    }
}
