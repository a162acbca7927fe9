//! Reads a roster, and compares it with the stored shifts. Only the difference goes on the log.

use std::collections::{BTreeMap, BTreeSet};

use alphorn_alerts::{
    queries::rotas::RotaQueries as _,
    schedule::{Shift, Zone, clip},
};
use alphorn_egress::{Egress, EgressError};
use alphorn_engine::{Engine, ReadError};
use alphorn_model::{
    DAY_MS, Fact, Refusal, TimestampMs,
    fact::RotaFact,
    rota::{HISTORY_MS, Period, Roster, Rota},
};
use alphorn_payloads::decode_text;
use alphorn_rosters::{Choices, Colleague, Context, People, Plan, Reading, RosterFile};
use alphorn_store::Reader;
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
    pub(super) reading: Reading,
    /// From the first day to the last one.
    pub(super) span: Period,
    /// `None` for a subscription, which replaces all shifts that are not over.
    pub(super) windows: Option<Periods>,
}

/// Periods in their order, of which none overlap.
pub(super) struct Periods(Vec<Period>);

impl Periods {
    fn new(periods: impl Iterator<Item = Period>) -> Self {
        let mut periods: Vec<_> = periods.collect();
        periods.sort_unstable_by_key(|period| period.start);
        periods.dedup_by(|next, last| {
            let touches = next.start <= last.end;
            if touches {
                last.end = last.end.max(next.end);
            }
            touches
        });
        Self(periods)
    }

    pub(super) fn overlap(&self, other: Period) -> bool {
        let first = self.0.partition_point(|period| period.end <= other.start);
        self.0.get(first).is_some_and(|period| period.start < other.end)
    }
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
        choices: Choices,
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
            let _turn = turn;
            let context =
                Context { today: zone.day(now), zone: zone.0, people: People::new(people), roster, choices };
            let mut reading = alphorn_rosters::read(&context, &files)?;
            // A wrong layout can result in too many names, and the planner needs the sheet to correct it.
            let plan = Plan::new(&context, &reading).unwrap_or_else(|refusal| {
                reading.refusal.get_or_insert(refusal);
                Plan::default()
            });

            let windows = Periods::new(reading.windows.iter().copied());
            let span = windows
                .0
                .first()
                .zip(windows.0.last())
                .map(|(first, last)| Period { start: first.start, end: last.end });
            Ok(Self {
                plan,
                reading,
                span: span.unwrap_or(Period::at(now)),
                windows: context.roster.subscription.is_none().then_some(windows),
            })
        };
        tokio::task::spawn_blocking(read).await.map_err(|error| Refusal::caused_by(&error))?
    }

    pub(super) fn check_readable(&self) -> Result<(), Refusal> {
        self.reading.refusal.clone().map_or(Ok(()), Err)
    }

    /// Names what a planner has to look at, if anything.
    pub(super) fn doubts(&self) -> Option<String> {
        let odd = self.reading.doubts.iter().map(|doubt| doubt.description.clone());
        let all: Vec<_> = self.plan.questions().into_iter().chain(odd).collect();
        // The text is cut, so only the number may show that another question has come.
        match self.plan.open_count() + self.reading.doubts.len() {
            0 => None,
            1 => Some(all.join("; ")),
            count => Some(format!("{count} questions: {}", all.join("; "))),
        }
    }

    /// Returns true if something that could not be read may stand for a shift.
    fn may_contain(&self, person: &str, shift: Period) -> bool {
        self.reading.doubts.iter().any(|doubt| {
            clip(shift, doubt.period).is_some()
                && (doubt.people.is_empty() || doubt.people.iter().any(|one| one == person))
        })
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
        // Somebody who may be on leave must not take the place of the fallback.
        let mut planned = self.plan.shifts.clone();
        planned.entry(rota.fallback.clone()).or_default().extend(&self.plan.unclear);
        let mut stored: BTreeMap<_, _> =
            planned.keys().map(|person| (person.clone(), BTreeSet::new())).collect();
        for Shift { period, mut people, .. } in reader.roster_shifts(id, all)? {
            stored.entry(people.pop().unwrap_or_default()).or_default().insert((period.start, period.end));
        }
        let (mut result, none, texts) =
            (Difference::default(), BTreeSet::new(), OnCallTexts::of(rota.language));
        let period = |&(start, end): &(u64, u64)| Period { start, end };
        let unclear = Periods::new(self.plan.unclear.iter().map(period));
        let is_replaced = |person: &str, old: Period| {
            let is_inside =
                self.windows.as_ref().map_or(old.end > now, |windows| windows.overlap(Period::at(old.start)));
            is_inside && !unclear.overlap(old) && !self.may_contain(person, old)
        };
        // A subscription gains a day at its end every day, which is no news.
        let news_until = if self.windows.is_some() { all.end } else { now + 7 * DAY_MS };
        for (person, old) in stored {
            let new = planned.get(&person).unwrap_or(&none);
            let added: Vec<_> =
                new.difference(&old).map(period).filter(|added| added.end > all.start).collect();
            let (removed, others): (Vec<_>, Vec<_>) =
                old.difference(new).map(period).partition(|old| is_replaced(&person, *old));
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
