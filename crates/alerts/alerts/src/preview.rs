//! Whom an audience would reach.

use std::collections::{BTreeMap, BTreeSet};

use alphorn_alert_tables::prelude::*;
use alphorn_engine::ReadError;
use alphorn_model::{
    TimestampMs,
    alert::{Channel, Severity, Target},
    reach::{Cause, Obstacle},
    site_alert::SiteProblem,
};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    audience::resolve_with_places,
    copies::items::CopiedPerson,
    health::{CHANNELS, ordinary_budget},
    people::{Person, copied_addresses},
    service::{Alerts, Settings},
    site_names::site_of,
};

const UNREACHABLE_NAMES_MAX: usize = 100;

/// An audience.
#[derive(Clone, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Audience {
    pub(crate) audience: Vec<Target>,
    /// The template from which it is taken.
    #[serde(default)]
    pub(crate) template: Option<String>,
    /// The channels that the alert uses in addition to chat; by default, all.
    #[serde(default)]
    channels: Option<Vec<Channel>>,
    /// The severity, which decides how much of the budgets the alert can use; by default, `critical`.
    #[serde(default)]
    severity: Option<Severity>,
}

/// Another site.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct SiteState {
    /// Its server name.
    pub(crate) server: String,
    /// The name that people see.
    pub(crate) name: String,
    /// Why alerts do not get through to it.
    pub(crate) problem: Option<SiteProblem>,
    /// The error.
    pub(crate) detail: Option<String>,
    /// The audiences that it does not know. It alerts the others, and its officers in place of a rota.
    pub(crate) unknown: Vec<Target>,
    /// When it last confirmed the copy with which this site alerts its people if it is not reached; `null` without a copy.
    pub(crate) copied_at: Option<TimestampMs>,
}

/// A person whom no channel reaches.
#[derive(Serialize, Deserialize, JsonSchema)]
struct UnreachablePerson {
    #[serde(flatten)]
    person: Person,
    obstacles: Vec<Obstacle>,
}

/// How many of the people whom no channel reaches have an obstacle.
#[derive(Serialize, Deserialize, JsonSchema)]
struct ObstacleCount {
    #[serde(flatten)]
    obstacle: Obstacle,
    count: u32,
}

/// Whom an audience would reach. People of other sites are included if their site has responded, or from its copy.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
pub(crate) struct Preview {
    /// The number of people.
    recipients: u32,
    /// Those who are signed in on a device that can receive it.
    with_device: u32,
    /// Those to whom e-mail can be sent.
    with_email: u32,
    /// Those to whom text messages can be sent.
    with_sms: u32,
    /// Those who can be called.
    with_voice: u32,
    /// Those who would only see the alert while their app is open.
    only_while_open: u32,
    /// Those whom none of the alert's channels reaches.
    unreachable: u32,
    /// The first 100 of them.
    unreachable_people: Vec<UnreachablePerson>,
    /// Why they are not reached.
    obstacles: Vec<ObstacleCount>,
    /// The other sites in the audience.
    #[serde(skip_deserializing)]
    pub(crate) sites: Vec<SiteState>,
    /// Whether a real silent alert is open at one of the sites, so that a sound could endanger people.
    #[serde(default)]
    during_lockdown: bool,
    /// Between sites: the audiences that the asked one does not know.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(skip)]
    pub(crate) unknown: Vec<Target>,
    /// Between sites: the people of further sites in the audience, who are not counted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(skip)]
    pub(crate) visitors: Vec<String>,
}

impl Preview {
    /// Counts the people of this site.
    pub(crate) fn of(reader: &Reader<'_>, alerts: &Alerts, request: &Audience) -> Result<Self, ReadError> {
        let (reach, now) = (alerts.reach(reader)?, alerts.engine.now_ms());
        let (mut preview, mut budgets) = (Self::default(), BTreeMap::new());
        for channel in CHANNELS {
            let route = alerts.settings.route(channel);
            let is_critical = request.severity.is_none_or(|severity| severity == Severity::Critical);
            let budget = if is_critical { route.messages_per_day_max } else { ordinary_budget(route) };
            budgets.insert(channel, budget.saturating_sub(reader.used_alert_budget(channel, now)?));
        }
        let is_used = |channel| {
            channel == Channel::Chat || request.channels.as_ref().is_none_or(|used| used.contains(&channel))
        };
        for user in resolve_with_places(reader, &request.audience, now)? {
            let (mut obstacles, mut is_reached, mut needs_open_app) = (Vec::new(), false, false);
            for channel in reach.channels_of(&user) {
                let count = preview.count_of(channel);
                let is_over_budget = budgets.get(&channel).is_some_and(|budget| *count >= *budget);
                let cause =
                    reach.cause(reader, &user, channel)?.or(is_over_budget.then_some(Cause::OverBudget));
                needs_open_app |= cause == Some(Cause::NoNotifications);
                *count += u32::from(cause.is_none_or(|cause| cause == Cause::NoNotifications));
                is_reached |= cause.is_none() && is_used(channel);
                obstacles.extend(cause.filter(|_| is_used(channel)).map(|cause| Obstacle { channel, cause }));
            }
            preview.recipients += 1;
            preview.only_while_open += u32::from(!is_reached && needs_open_app);
            if !is_reached && !needs_open_app {
                preview.unreachable += 1;
                obstacles.iter().for_each(|obstacle| preview.count_obstacle(*obstacle, 1));
                if preview.unreachable_people.len() < UNREACHABLE_NAMES_MAX {
                    preview
                        .unreachable_people
                        .push(UnreachablePerson { person: Person::find(reader, &user)?, obstacles });
                }
            }
        }
        Ok(Self { during_lockdown: crate::lockdown::is_active(reader, now)?, ..preview })
    }

    /// Adds people whom the groups and rotas of other sites name, unless the audience has them anyway. Of those at a third site,
    /// only the number is known.
    pub(crate) fn add_named_elsewhere(
        &mut self,
        reader: &Reader<'_>,
        alerts: &Alerts,
        (request, mut people): (&Audience, BTreeSet<String>),
    ) -> Result<(), ReadError> {
        let counted = resolve_with_places(reader, &request.audience, alerts.engine.now_ms())?;
        people.retain(|user| !counted.contains(user));
        let (own, others): (Vec<_>, Vec<_>) =
            people.into_iter().partition(|user| site_of(user) == alerts.engine.server_name().as_str());

        let own = Audience { audience: own.into_iter().map(Target::Person).collect(), ..request.clone() };
        self.add(Self::of(reader, alerts, &own)?);
        self.add(Self { recipients: u32::try_from(others.len()).unwrap_or(u32::MAX), ..Self::default() });
        Ok(())
    }

    const fn count_of(&mut self, channel: Channel) -> &mut u32 {
        match channel {
            Channel::Chat => &mut self.with_device,
            Channel::Email => &mut self.with_email,
            Channel::Sms => &mut self.with_sms,
            Channel::Voice => &mut self.with_voice,
        }
    }

    fn count_obstacle(&mut self, obstacle: Obstacle, count: u32) {
        match self.obstacles.iter_mut().find(|known| known.obstacle == obstacle) {
            Some(known) => known.count = known.count.saturating_add(count),
            None => self.obstacles.push(ObstacleCount { obstacle, count }),
        }
    }

    /// Adds people of a site that is not reached, whom this one would alert through its own gateways.
    pub(crate) fn add_copied<'a>(
        &mut self,
        settings: &Settings,
        people: impl Iterator<Item = (&'a String, &'a CopiedPerson)>,
    ) {
        for (user, person) in people {
            let mut obstacles = Vec::new();
            for channel in CHANNELS {
                let is_set_up = settings.route(channel).is_set_up();
                let cause = if is_set_up {
                    copied_addresses(settings, person, channel).err()
                } else {
                    Some(Cause::NotConfigured)
                };
                *self.count_of(channel) += u32::from(cause.is_none());
                obstacles.extend(cause.map(|cause| Obstacle { channel, cause }));
            }

            self.recipients += 1;
            if obstacles.len() == CHANNELS.len() {
                self.unreachable += 1;
                obstacles.iter().for_each(|obstacle| self.count_obstacle(*obstacle, 1));
                let person = Person { user_id: user.clone(), name: person.name.clone() };
                self.unreachable_people.push(UnreachablePerson { person, obstacles });
                self.unreachable_people.truncate(UNREACHABLE_NAMES_MAX);
            }
        }
    }

    /// Adds the people of another site.
    pub(crate) fn add(&mut self, other: Self) {
        for (sum, count) in [
            (&mut self.recipients, other.recipients),
            (&mut self.with_device, other.with_device),
            (&mut self.with_email, other.with_email),
            (&mut self.with_sms, other.with_sms),
            (&mut self.with_voice, other.with_voice),
            (&mut self.only_while_open, other.only_while_open),
            (&mut self.unreachable, other.unreachable),
        ] {
            *sum = sum.saturating_add(count);
        }
        self.during_lockdown |= other.during_lockdown;
        self.unreachable_people.extend(other.unreachable_people);
        self.unreachable_people.truncate(UNREACHABLE_NAMES_MAX);
        other
            .obstacles
            .into_iter()
            .for_each(|ObstacleCount { obstacle, count }| self.count_obstacle(obstacle, count));
    }
}
