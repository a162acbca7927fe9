//! Reads a roster, and compares it with the stored shifts. Only the difference goes on the log.

use std::collections::{BTreeMap, BTreeSet};

use alphorn_alerts::{
    queries::rotas::RotaQueries as _,
    schedule::{DAY_MS, Shift, Zone},
};
use alphorn_egress::{Egress, EgressError};
use alphorn_engine::{Engine, ReadError};
use alphorn_model::{
    Fact, Refusal, TimestampMs,
    fact::RotaFact,
    rota::{HISTORY_MS, Period, Roster, Rota},
};
use alphorn_payloads::decode_text;
use alphorn_rosters::{Colleague, Context, People, Plan, RosterFile};
use alphorn_store::Reader;
use jiff::civil::Date;
use tokio::sync::Semaphore;

use super::FILE_BYTES_MAX;
use crate::{rotas::message, texts::OnCallTexts};

/// The purpose under which the URL of a subscription is sealed.
pub(super) const SUBSCRIPTION: &str = "roster subscription";

/// Most shifts of a rota. Replacing all of them fits into one record.
const SHIFTS_MAX: usize = 60_000;

/// A node reads one roster at a time.
static TURN: Semaphore = Semaphore::const_new(1);

pub(super) async fn download(egress: &Egress, url: &str) -> Result<RosterFile, Refusal> {
    let url = ["webcal://", "webcals://"]
        .iter()
        .find_map(|scheme| url.strip_prefix(scheme))
        .map_or(url.to_owned(), |rest| format!("https://{rest}"));
    let reason = match egress.get(&url, &["text/calendar", "*/*"], FILE_BYTES_MAX).await {
        Ok(file) if !file.truncated => {
            return Ok(RosterFile { name: String::new(), text: decode_text(&file.body, None).into_owned() });
        }
        Ok(_) => format!("it is larger than {} MiB", FILE_BYTES_MAX >> 20),
        Err(EgressError::Forbidden(_)) => {
            "the host has a private address, and is not in `alerts.webhook_internal_hosts`".to_owned()
        }
        Err(error) => error.to_string(),
    };
    Err(Refusal::invalid_param(format!("cannot download the roster: {reason}")))
}

/// The content of some files.
pub(super) struct Draft {
    pub(super) plan: Plan,
    pub(super) skipped: Vec<String>,
    /// From the first day to the last one.
    pub(super) span: Period,
    /// `None` for a subscription, which replaces all shifts that are not over.
    windows: Option<Vec<Period>>,
}

/// What a draft changes.
#[derive(Default)]
pub(super) struct Difference {
    /// The shifts, and the messages about them.
    pub(super) facts: Vec<Fact>,
    pub(super) added: usize,
    pub(super) removed: usize,
    /// All imported shifts afterwards.
    pub(super) shifts: Vec<Shift>,
}

impl Draft {
    pub(super) async fn read(
        engine: &Engine,
        rota: &Rota,
        roster: Roster,
        files: Vec<RosterFile>,
        month: Option<Date>,
    ) -> Result<Self, Refusal> {
        let (turn, zone, now, mut people) =
            (TURN.acquire().await, Zone::named(&rota.zone)?, engine.now_ms(), Vec::<Colleague>::new());
        loop {
            let after = people.last().map(|last| last.user_id.clone()).unwrap_or_default();
            let page = engine.read(move |reader| Ok(reader.colleagues(&after, 2_000)?)).await?;
            if page.is_empty() {
                break;
            }
            people.extend(page);
        }
        let read = move || {
            let (_turn, context) =
                (turn, Context { today: zone.day(now), zone: zone.0, month, people: People::new(people) });
            let reading = alphorn_rosters::read(&context, &files)?;
            let span = reading
                .windows
                .iter()
                .copied()
                .reduce(|all, one| Period { start: all.start.min(one.start), end: all.end.max(one.end) });
            let plan = Plan::new(&context, &reading, &roster)?;
            Ok(Self {
                plan,
                skipped: reading.skipped,
                span: span.unwrap_or(Period::at(now)),
                windows: roster.subscription.is_none().then_some(reading.windows),
            })
        };
        tokio::task::spawn_blocking(read).await.map_err(|error| Refusal::caused_by(&error))?
    }

    /// A program that has lost its data must not empty the rota.
    pub(super) fn check_not_empty(&self, now: TimestampMs) -> Result<(), Refusal> {
        if self.plan.shifts.values().flatten().any(|(_, end)| *end > now) {
            return Ok(());
        }
        Err(Refusal::invalid_param(
            self.plan.questions().unwrap_or_else(|| "the roster has no present or future shift".to_owned()),
        ))
    }

    pub(super) fn compare(
        &self,
        reader: &Reader<'_>,
        (id, rota): (&str, &Rota),
        now: TimestampMs,
    ) -> Result<Difference, ReadError> {
        let all = Period { start: now.saturating_sub(HISTORY_MS), end: now + 1_000 * DAY_MS };
        let mut stored: BTreeMap<_, _> =
            self.plan.shifts.keys().map(|person| (person.clone(), BTreeSet::new())).collect();
        for Shift { period, mut people, .. } in reader.roster_shifts(id, all)? {
            stored.entry(people.pop().unwrap_or_default()).or_default().insert((period.start, period.end));
        }
        let (mut result, none, texts) =
            (Difference::default(), BTreeSet::new(), OnCallTexts::of(rota.language));
        let period = |&(start, end): &(u64, u64)| Period { start, end };
        let is_replaced = |old: &Period| {
            self.windows
                .as_ref()
                .map_or(old.end > now, |windows| windows.iter().any(|window| window.contains(old.start)))
        };
        // A subscription gains a day at its end every day, which is no news.
        let news_until = if self.windows.is_some() { all.end } else { now + 7 * DAY_MS };
        for (person, old) in stored {
            let new = self.plan.shifts.get(&person).unwrap_or(&none);
            let added: Vec<_> =
                new.difference(&old).map(period).filter(|added| added.end > all.start).collect();
            let (removed, others): (Vec<_>, Vec<_>) = old.difference(new).map(period).partition(is_replaced);
            result.shifts.extend(new.iter().map(period).chain(others).map(|period| Shift {
                period,
                people: vec![person.clone()],
                gap: false,
            }));
            (result.added, result.removed) = (result.added + added.len(), result.removed + removed.len());
            if added.iter().chain(&removed).any(|changed| changed.end > now && changed.start < news_until) {
                result.facts.push(message(rota, &person, texts.changed, &[texts.where_to_look.to_owned()]));
            }
            if !added.is_empty() || !removed.is_empty() {
                result.facts.push(Fact::Rota(RotaFact::ShiftsImported { person, added, removed }));
            }
        }
        if result.shifts.len() > SHIFTS_MAX {
            return Err(
                Refusal::invalid_param(format!("a rota has at most {SHIFTS_MAX} imported shifts")).into()
            );
        }
        Ok(result)
    }
}
