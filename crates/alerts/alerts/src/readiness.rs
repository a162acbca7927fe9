//! Whether an alert would reach the people, today and without the Internet. The first page of the administration and `alphorn doctor` show this.

mod dry_run;

use alphorn_alert_tables::{Alert, prelude::*};
use alphorn_engine::ReadError;
use alphorn_host::{doctor::is_nearly_all, premises::Service};
use alphorn_model::{
    DAY_MS, TimestampMs,
    alert::{Channel, Target},
    reach::Cause,
};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::dry_run::{DryRun, Ringing, TemplateRun};
use crate::locations;
use crate::queries::Queries as _;
use crate::{
    access::{Access, ROLE_HOLDERS_MAX},
    audience::resolve,
    entry::newcomers::{Judge, Prospect},
    people::Person,
    plan::TEMPLATES_MAX,
    roles::is_alone,
    service::Alerts,
    test_alerts::{self, PERIOD_MS},
};

pub(crate) const TEST_AGE_MS_MAX: TimestampMs = 92 * DAY_MS;
const NAMES_MAX: usize = 100;

/// What is missing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Gap {
    /// There is only one account.
    People,
    /// Fewer than 90% of the people are signed in.
    SignedIn,
    /// Fewer than 90% can be reached while their app is closed.
    Ringing,
    /// They can today, but not without the Internet.
    RingingWithoutInternet,
    /// Nobody can send alerts.
    Senders,
    /// There is no template.
    Templates,
    /// A template does not use the only channel that rings for somebody, or reaches too few of its audience.
    TemplateChannels,
    /// There was no test in three months, or a regular one was left out.
    TestDue,
    /// Fewer than 90% of today's people have answered the last test.
    TestAnswers,
}

/// Somebody who has not answered the last test.
#[derive(Serialize, Deserialize, JsonSchema)]
struct SilentPerson {
    #[serde(flatten)]
    person: Person,
    /// Whether they answered the test before it.
    dropped_out: bool,
}

/// The last test or drill to everybody.
#[derive(Serialize, Deserialize, JsonSchema)]
pub(crate) struct LastTest {
    alert_id: String,
    pub(crate) sent_at: TimestampMs,
    /// Whether people can still answer.
    pub(crate) open: bool,
    /// How many of today's people have answered.
    pub(crate) answered: u32,
    /// The first 100 of the others, beginning with those who have dropped out.
    silent: Vec<SilentPerson>,
}

/// Whether an alert would reach the people now.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
pub(crate) struct Readiness {
    /// The people with an active account.
    pub(crate) people: u32,
    /// Those with a valid session.
    pub(crate) signed_in: u32,
    /// Those who have never signed in, and whom a text message could let in.
    #[serde(default)]
    pub(crate) could_be_let_in: u32,
    /// Those whom a notification, text message or call reaches. E-mail wakes nobody.
    pub(crate) ringing: u32,
    /// Those whom one reaches without the Internet.
    pub(crate) ringing_without_internet: u32,
    /// Those who depend on text messages or calls for that.
    #[serde(skip)]
    pub(crate) needing_budget: u32,
    #[serde(skip)]
    pub(crate) services: Vec<Service>,
    /// Whether the regular tests are rehearsals of an outage.
    tests_without_internet: bool,
    /// The first 100 people who can send alerts.
    pub(crate) senders: Vec<Person>,
    /// Whether roles need no confirmation, because nobody could give it.
    sole_administrator: bool,
    pub(crate) templates: usize,
    /// Whom each template would reach.
    #[serde(default)]
    pub(crate) template_runs: Vec<TemplateRun>,
    pub(crate) last_test: Option<LastTest>,
    /// When the next regular test is sent.
    next_test_at: Option<TimestampMs>,
    pub(crate) gaps: Vec<Gap>,
}

impl Readiness {
    pub(crate) fn read(reader: &Reader<'_>, alerts: &Alerts) -> Result<Self, ReadError> {
        let (reach, now) = (alerts.reach(reader)?, alerts.engine.now_ms());
        let people = Vec::from_iter(resolve(reader, &[Target::Everybody], now)?);
        let first_at = test_alerts::first_at(reader)?;
        let mut readiness = Self {
            sole_administrator: is_alone(reader)?,

            last_test: LastTest::read(reader, &people, now)?,
            next_test_at: first_at.map(|first_at| test_alerts::next_at(first_at, now)),
            services: locations::services(reader, &alerts.settings, &people)?,
            tests_without_internet: test_alerts::are_rehearsals(reader)?,
            ..Self::default()
        };
        let offline = reach.without_internet(locations::inside_ids(&readiness.services));
        let mut dry_run = DryRun::new(reader, &reach, offline, now);
        let judge = Judge::new(reader, alerts)?;
        for user in &people {
            readiness.could_be_let_in += u32::from(matches!(judge.prospect(user)?, Prospect::ByText(_)));
            let chat = reach.cause(reader, user, Channel::Chat)?;
            readiness.people += 1;
            readiness.signed_in += u32::from(!matches!(chat, Some(Cause::NoDevice | Cause::SessionEnded)));
            let Ringing { today, offline } = dry_run.ringing(user)?;
            readiness.ringing += u32::from(!today.is_empty());
            readiness.ringing_without_internet += u32::from(!offline.is_empty());
            readiness.needing_budget += u32::from(!offline.is_empty() && !offline.contains(&Channel::Chat));
        }
        for (id, plan) in reader.alert_templates(TEMPLATES_MAX)? {
            readiness.templates += 1;
            let mut run = dry_run.run(id, &plan)?;
            run.reaches_few &= is_nearly_all(readiness.ringing, readiness.people);
            readiness.template_runs.push(run);
        }
        for holder in reader.alert_role_holders("", ROLE_HOLDERS_MAX)? {
            if readiness.senders.len() < NAMES_MAX && Access::of(reader, &holder.user)?.roles.sender.is_some()
            {
                readiness.senders.push(Person::find(reader, &holder.user)?);
            }
        }
        readiness.gaps = readiness.find_gaps(first_at, now);
        Ok(readiness)
    }

    /// `first_at` is the time of the first regular test.
    fn find_gaps(&self, first_at: Option<TimestampMs>, now: TimestampMs) -> Vec<Gap> {
        let is_few = |count: u32| !is_nearly_all(count, self.people);
        let is_regular = first_at.is_some_and(|at| at + DAY_MS < now);
        let age_max = if is_regular { PERIOD_MS + DAY_MS } else { TEST_AGE_MS_MAX };
        let recent = self.last_test.as_ref().filter(|test| now.saturating_sub(test.sent_at) <= age_max);
        let gaps = [
            (Gap::People, self.people < 2),
            (Gap::SignedIn, is_few(self.signed_in)),
            (Gap::Ringing, is_few(self.ringing)),
            (Gap::RingingWithoutInternet, !is_few(self.ringing) && is_few(self.ringing_without_internet)),
            (Gap::Senders, self.senders.is_empty()),
            (Gap::Templates, self.templates == 0),
            (Gap::TemplateChannels, self.template_runs.iter().any(TemplateRun::has_gap)),
            (Gap::TestDue, recent.is_none()),
            (Gap::TestAnswers, recent.is_some_and(|test| is_few(test.answered))),
        ];
        gaps.into_iter().filter_map(|(gap, holds)| holds.then_some(gap)).collect()
    }
}

impl LastTest {
    fn read(reader: &Reader<'_>, people: &[String], now: TimestampMs) -> Result<Option<Self>, ReadError> {
        let tests = test_alerts::latest(reader)?;
        let Some(last) = tests.first() else { return Ok(None) };
        let has_answered = |test: &Alert, user| {
            reader.recipient(&test.id, user).map(|found| found.is_some_and(|found| found.answer.is_some()))
        };
        let (mut answered, mut silent) = (0, Vec::new());
        for user in people {
            match has_answered(last, user)? {
                true => answered += 1,
                false => {
                    silent.push((tests.get(1).map_or(Ok(false), |test| has_answered(test, user))?, user));
                }
            }
        }
        silent.sort_by_key(|(dropped_out, _)| !dropped_out);
        let named = |(dropped_out, user): (bool, &String)| {
            Ok(SilentPerson { person: Person::find(reader, user)?, dropped_out })
        };
        let silent = silent.into_iter().take(NAMES_MAX).map(named).collect::<Result<_, ReadError>>()?;
        Ok(Some(Self {
            alert_id: last.id.clone(),
            sent_at: last.raised_at,
            open: last.is_open(now),
            answered,
            silent,
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ready(answered: u32) -> Readiness {
        Readiness {
            people: 100,
            signed_in: 90,
            ringing: 90,
            senders: vec![Person { user_id: String::new(), name: String::new() }],
            ringing_without_internet: 100,
            templates: 1,
            last_test: Some(LastTest {
                alert_id: String::new(),
                sent_at: 0,
                open: false,
                answered,
                silent: Vec::new(),
            }),
            ..Readiness::default()
        }
    }

    #[test]
    fn nine_of_ten_are_enough() {
        assert_eq!(ready(90).find_gaps(None, 0), []);
        assert_eq!(ready(89).find_gaps(None, 0), [Gap::TestAnswers]);
        assert_eq!(
            Readiness { signed_in: 89, ringing: 89, ..ready(90) }.find_gaps(None, 0),
            [Gap::SignedIn, Gap::Ringing]
        );
    }

    #[test]
    fn a_test_ages_and_a_missed_regular_one_shows() {
        assert_eq!(ready(90).find_gaps(None, 92 * DAY_MS), []);
        assert_eq!(ready(90).find_gaps(None, 93 * DAY_MS), [Gap::TestDue]);
        assert_eq!(ready(90).find_gaps(Some(0), 28 * DAY_MS), []);
        assert_eq!(ready(90).find_gaps(Some(0), 30 * DAY_MS), [Gap::TestDue]);
        assert_eq!(ready(90).find_gaps(Some(40 * DAY_MS), 30 * DAY_MS), []);
    }
}
