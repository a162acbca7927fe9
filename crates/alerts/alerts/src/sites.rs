//! Alerts across sites. The site that sends an alert repeats its whole state to each other site in the audience, which raises
//! an alert of its own, delivers it by its own channels, and responds with its recipients. See decision 0114. If that fails, the
//! sender stands in for the other site, with the copy that it keeps of it (decision 0168).

mod feed;
pub(crate) mod follower;
pub(crate) mod overview;
mod receiver;
mod sender;
mod stand_in;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use alphorn_alert_tables::{Alert, SiteLink};
use alphorn_http::App;
use alphorn_http::federation::{FederationError, FederationRequest, Site};
use alphorn_model::{
    Refusal, ServerName, TimestampMs,
    alert::{Answer, Plan, Target},
    site_alert::{Progress, RemoteRecipient, SiteProblem},
    text::shorten,
};
use futures_util::future::join_all;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize, de::DeserializeOwned};

pub use receiver::routes;
pub(crate) use sender::run;

use crate::{
    audience::{Audiences, Group},
    copies::items::CopiedPerson,
    plan,
    preview::{Audience, Preview, SiteState},
    service::Alerts,
    site_names::{NAME_CHARS_MAX, department_at, one_line, site_of},
    visitors,
};

const BASE: &str = "/_alphorn/federation/v1/alerts";

/// Most recipients in one response, and most relayed answers in one request.
const PAGE_MAX: usize = 500;

/// How long a form waits for another site.
const QUESTION_TIMEOUT: Duration = Duration::from_secs(3);

const RESPONSE_BYTES_MAX: usize = 4 << 20;
const DETAIL_CHARS_MAX: usize = 200;

/// The state of an alert, for one other site.
#[derive(Serialize, Deserialize)]
struct AlertState {
    /// Its steps start with the first one for that site, and their audiences are those there.
    plan: Plan,
    drill: bool,
    sender_name: String,
    /// The rest of its lifetime.
    remaining_seconds: u32,
    progress: Progress,
    /// The note of its end.
    note: String,
    #[serde(default)]
    updates: Vec<alphorn_model::alert::AlertUpdate>,
    /// The feature level of the sending site, from level 5 on.
    #[serde(default)]
    level: u32,
    /// The answers that officers of the sending site have entered, by user id.
    relayed: Vec<(String, Answer)>,
    /// The cursor of the last report that is stored.
    cursor: String,
    /// People there who belong to a group or rota elsewhere, and whom it has not reported yet.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    visitors: Vec<String>,
}

/// The response to an [`AlertState`].
#[derive(Default, Serialize, Deserialize)]
struct Changes {
    recipients: Vec<RemoteRecipient>,
    cursor: String,
    is_complete: bool,
    is_closed: bool,
    /// Whether the site knows updates and silent alerts.
    #[serde(default)]
    takes_updates: bool,
    /// The audiences that the site does not know.
    #[serde(default)]
    unknown: Vec<Target>,
    /// People of other sites who belong to the audience there. The sender alerts them, so that each counts once.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    visitors: Vec<String>,
}

impl SiteState {
    fn new(alerts: &Alerts, server: &str, failure: Option<Failure>) -> Self {
        let (problem, detail) = failure.unzip();
        Self {
            server: server.to_owned(),
            name: alerts.name_of_site(server),
            problem,
            detail,
            unknown: Vec::new(),
            copied_at: alerts.settings.copies.of(server).map(|(_, at)| at),
        }
    }
}

/// How an alert stands at another site.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct SiteProgress {
    #[serde(flatten)]
    state: SiteState,
    /// Since when it has the problem, in milliseconds since the Unix epoch.
    since: Option<TimestampMs>,
    /// Whether it has the alert. It then takes further steps by itself, also while the link is cut.
    has_alert: bool,
    /// Whether it knows all steps so far, and the end.
    is_current: bool,
    /// The number of recipients that it has reported.
    recipients: u32,
    /// How many of its people this site has alerted itself, with the copy of `copied_at`; `null` if that was not necessary.
    alerted_from_here: Option<u32>,
}

impl SiteProgress {
    pub(crate) fn of(alert: &Alert, link: SiteLink) -> Self {
        let is_current = link.confirmed == Some(progress(alert, &link));
        let (failure, since) =
            link.problem.map(|(problem, detail, since)| ((problem, detail), since)).unzip();
        let (problem, detail) = failure.unzip();
        let copied_at = link.stand_in.and_then(|stand_in| stand_in.copied_at);
        let state = SiteState {
            name: link.site.clone(),
            server: link.site,
            problem,
            detail,
            unknown: link.unknown,
            copied_at,
        };
        let alerted_from_here = link.stand_in.map(|stand_in| stand_in.people);
        Self {
            state,
            since,
            has_alert: link.recipients > 0,
            is_current,
            recipients: link.recipients,
            alerted_from_here,
        }
    }

    /// Replaces the server name by that of the table of sites.
    pub(crate) fn add_name(&mut self, alerts: &Alerts) {
        self.state.name = alerts.name_of_site(&self.state.server);
    }
}

/// Whom this site can alert at another one.
#[derive(Serialize, JsonSchema)]
pub(crate) struct SiteAudiences {
    #[serde(flatten)]
    state: SiteState,
    #[serde(flatten)]
    audiences: Audiences,
}

type Failure = (SiteProblem, String);

fn allowed_site(app: &App, origin: &ServerName) -> Result<Site, Refusal> {
    let site = app.federation().and_then(|federation| federation.site(origin)).filter(|site| site.can_alert);
    site.cloned().ok_or_else(|| {
        Refusal::forbidden(format!("`accept_alerts` is not set for {origin} in its table of sites"))
    })
}

fn progress(alert: &Alert, link: &SiteLink) -> Progress {
    // A check-in repeats its last step at each site by itself.
    let steps = alert.steps_at.len().min(alert.plan.steps.len()).saturating_sub(link.first_step);
    let updates = Some(alert.updates.len()).filter(|count| *count > 0);
    Progress {
        steps,
        updates,
        filled: alert.filled,
        ending: alert.closure.as_ref().map(|closure| closure.ending),
    }
}

/// Returns the parts of an audience that are at a site, as that site names them.
fn targets_at(audience: &[Target], server: &str) -> Vec<Target> {
    audience
        .iter()
        .filter_map(Target::remote)
        .filter(|(site, _)| *site == server)
        .map(|(_, target)| target)
        .collect()
}

/// Refuses a plan with a site that is not in the table.
pub(crate) fn check_known(alerts: &Alerts, plan: &Plan) -> Result<(), Refusal> {
    match plan::targets(plan)
        .filter_map(Target::remote)
        .find(|(server, _)| alerts.known_site(server).is_none())
    {
        Some((server, _)) => Err(Refusal::invalid_param(format!("{server} is not in the table of sites"))),
        None => Ok(()),
    }
}

async fn ask<T: DeserializeOwned>(
    alerts: &Alerts,
    server: &str,
    request: FederationRequest,
    timeout: Duration,
) -> Result<T, Failure> {
    let known = alerts
        .federation()
        .zip(ServerName::parse(server).ok())
        .filter(|(federation, name)| federation.site(name).is_some());
    let (federation, name) =
        known.ok_or_else(|| (SiteProblem::Refused, format!("{server} is not in the table of sites")))?;
    let request = FederationRequest { timeout, response_bytes_max: RESPONSE_BYTES_MAX, ..request };
    federation.fetch(&name, request).await.map_err(|error| {
        let problem = match &error {
            _ if error.is_unsupported() => SiteProblem::NotAllowed,
            FederationError::Refused { status: 403, .. } => SiteProblem::NotAllowed,
            FederationError::Refused { status: 400..500, .. } | FederationError::InvalidResponse(..) => {
                SiteProblem::Refused
            }
            _ => SiteProblem::Unreachable,
        };
        (problem, shorten(&error.into_refusal().message, DETAIL_CHARS_MAX))
    })
}

fn copied_audiences(alerts: &Alerts, server: &str) -> Audiences {
    let Some((copy, _)) = alerts.settings.copies.of(server) else { return Audiences::default() };
    let group = |id: &String, name: &String| Group { id: id.clone(), name: name.clone() };
    let values = |field: fn(&CopiedPerson) -> &String| {
        Vec::from_iter(BTreeSet::from_iter(
            copy.people.values().map(field).filter(|value| !value.is_empty()).cloned(),
        ))
    };

    Audiences {
        rotas: copy.rotas.iter().map(|(id, rota)| group(id, &rota.name)).collect(),
        groups: copy.groups.iter().map(|(id, name)| group(id, name)).collect(),
        places: copy.places.iter().map(|(id, place)| group(id, &place.name)).collect(),
        departments: values(|person| &person.department),
        roles: values(|person| &person.role),
        sites: values(|person| &person.site),
    }
}

/// Asks all sites for their audiences. Those of a site that does not respond are from its copy.
pub(crate) async fn audiences(alerts: &Alerts) -> Vec<SiteAudiences> {
    let Some(federation) = alerts.federation() else { return Vec::new() };
    let questions = federation.sites().iter().map(|site| async {
        let request = FederationRequest::get(format!("{BASE}/audiences"));
        let (audiences, failure) = match ask(alerts, site.server.as_str(), request, QUESTION_TIMEOUT).await {
            Ok(audiences) => (audiences, None),
            Err(failure) => (copied_audiences(alerts, site.server.as_str()), Some(failure)),
        };
        SiteAudiences { state: SiteState::new(alerts, site.server.as_str(), failure), audiences }
    });
    join_all(questions).await
}

/// Asks the sites of an audience, and those of its visitors, whom it would reach there.
pub(crate) async fn add_previews(
    alerts: &Alerts,
    audience: &Audience,
    preview: &mut Preview,
) -> Result<(), Refusal> {
    let now = alerts.engine.now_ms();
    let local = audience.audience.clone();
    let visitors = alerts.engine.read(move |reader| visitors::resolve(reader, &local, now)).await?;

    let mut parts = BTreeMap::<&str, Vec<Target>>::new();
    let named = audience.audience.iter().filter_map(Target::remote);
    for (server, target) in
        named.chain(visitors.iter().map(|user| (site_of(user), Target::Person(user.clone()))))
    {
        parts.entry(server).or_default().push(target);
    }

    let questions = parts.iter().map(|(server, targets)| {
        let mut part = audience.clone();
        (part.audience, part.template) = (targets.clone(), None);
        ask::<Preview>(
            alerts,
            server,
            FederationRequest::post(format!("{BASE}/preview"), &part),
            QUESTION_TIMEOUT,
        )
    });
    let mut named_elsewhere = BTreeSet::new();
    for ((server, targets), result) in parts.iter().zip(join_all(questions).await) {
        let mut unknown = targets.clone();
        unknown.retain(|target| result.as_ref().is_ok_and(|part| part.unknown.contains(target)));

        named_elsewhere.extend(
            result.iter().flat_map(|part| part.visitors.iter().take(visitors::VISITORS_MAX).cloned()),
        );
        let failure = result.map(|part| preview.add(part)).err();
        if let Some((copy, _)) = alerts.settings.copies.of(server).filter(|_| failure.is_some()) {
            let people = copy.resolve(targets, now);
            preview.add_copied(
                &alerts.settings,
                people.iter().filter_map(|user| copy.people.get_key_value(user)),
            );
            named_elsewhere.extend(people.into_iter().filter(|user| site_of(user) != *server));
        }
        preview.sites.push(SiteState { unknown, ..SiteState::new(alerts, server, failure) });
    }

    let is_whole = |site: &str| parts.get(site).is_some_and(|targets| targets.contains(&Target::Everybody));
    named_elsewhere.retain(|user| !visitors.contains(user) && !is_whole(site_of(user)));
    if !named_elsewhere.is_empty() {
        let (service, request) = (alerts.clone(), audience.clone());
        let read = alerts.engine.read(move |reader| {
            let mut more = Preview::default();
            more.add_named_elsewhere(reader, &service, (&request, named_elsewhere)).map(|()| more)
        });
        preview.add(read.await?);
    }
    Ok(())
}
