//! Follows an LDAP directory. Full runs change people and groups. A frequent check, which reads only ids, locks leavers
//! also while a run is slow, fails or waits for a confirmation.

use std::{
    sync::atomic::{AtomicBool, Ordering::Relaxed},
    time::Duration,
};

use alphorn_http::declarations::DIRECTORY;
use alphorn_model::{
    Aggregate, ErrorCode, Fact, Refusal,
    fact::ProvisioningFact,
    provisioning::{DirectoryGroup, DirectorySource::Ldap, PersonStatus},
};
use alphorn_worker::{Backoff, NextRound, Worker, next_change};
use futures_util::{FutureExt as _, future::join_all};
use tokio::sync::Notify;

use super::{
    listing::{STATUS_TIMEOUT, Statuses, read_listing, read_statuses},
    plan::{GroupUpdate, PEOPLE_PER_READ, Plan, plan_leavers, read_accounts},
};
use crate::queries::Queries as _;
use crate::{
    ldap_client::LdapClient,
    people::{Outcome, Update},
    report::{Problem, ProblemKind, Report},
    service::Directory,
};

/// Longest time to read everything from one server.
const LISTING_TIMEOUT: Duration = Duration::from_secs(600);

/// Accounts that are changed at the same time, so that they share flushes.
const PARALLEL_UPDATES: usize = 16;

/// What the two loops tell each other.
#[derive(Default)]
struct Signals {
    needs_run: Notify,
    /// Whether a run has made people active since the last check.
    has_run: AtomicBool,
}

pub(crate) async fn follow(directory: &Directory) {
    let Some(client) = &directory.ldap else { return };
    let is_off = || directory.app.settings().is_switched_off(DIRECTORY);
    let settings = &directory.setting_changes;

    // A declaration stops even a run that has begun.
    let until_off = || {
        Worker::new("LDAP directory")
            .on_change(settings)
            .run(|| async { Ok(if is_off() { NextRound::Never } else { NextRound::OnTrigger }) })
    };
    let round = || async {
        if is_off() {
            return Ok(NextRound::OnTrigger);
        }
        let signals = Signals::default();
        tokio::select! {
            () = until_off() => {}
            () = Box::pin(repeat_runs(directory, client, &signals)) => {}
            () = Box::pin(repeat_checks(directory, client, &signals)) => {}
        }
        Ok(NextRound::Now)
    };
    Worker::new("LDAP directory").waits_for_others().on_change(settings).run(round).await;
}

async fn repeat_runs(directory: &Directory, client: &LdapClient, signals: &Signals) {
    let round = || async {
        let result = Box::pin(run(directory, client)).await;
        signals.has_run.fetch_or(!matches!(result, Ok(false)), Relaxed);
        result?;
        Ok(NextRound::Within(client.settings.run_interval))
    };

    let requested = || async {
        tokio::select! {
            () = next_change(&directory.run_requests) => {}
            () = signals.needs_run.notified() => {}
        }
    };
    let worker = Worker::new("changes of the LDAP directory")
        .on_change(&directory.run_requests)
        .on_notify(&signals.needs_run);
    worker
        .retry_on(requested)
        .error_backoff(Backoff::constant(client.settings.check_interval))
        .run(round)
        .await;
}

async fn repeat_checks(directory: &Directory, client: &LdapClient, signals: &Signals) {
    let worker = Worker::new("leavers of the LDAP directory")
        .error_backoff(Backoff::constant(client.settings.check_interval));
    worker
        .run_with((directory, client, signals, None), |(directory, client, signals, previous)| {
            Box::pin(check(directory, client, signals, previous))
        })
        .await;
}

/// `previous` is the last response that was processed completely; `Some(None)` if no server could be used.
async fn check(
    directory: &Directory,
    client: &LdapClient,
    signals: &Signals,
    previous: &mut Option<Option<Statuses>>,
) -> alphorn_worker::Outcome {
    // Somebody can come and leave between two checks, and get an account from a run in the meantime.
    let (has_run, now) = (signals.has_run.swap(false, Relaxed), directory.engine().now_ms());
    let read = client.on_any_server(STATUS_TIMEOUT, move |connection| read_statuses(connection, now).boxed());
    let statuses = read.await.ok();
    let has_changed = previous.as_ref().is_some_and(|previous| *previous != statuses);
    let result = match &statuses {
        Some(statuses) if has_changed || has_run || previous.is_none() => {
            lock_leavers(directory, statuses, now).await
        }
        _ => Ok(false),
    };
    if has_changed || !matches!(result, Ok(false)) {
        signals.needs_run.notify_one();
    }

    *previous = result.is_ok().then_some(statuses);
    result?;
    Ok(NextRound::After(client.settings.check_interval))
}

/// Returns true if there were leavers, whether or not they could be locked. The run that follows reports the problems.
async fn lock_leavers(directory: &Directory, statuses: &Statuses, since: u64) -> Result<bool, Refusal> {
    let accounts = read_accounts(directory).await?;
    save_people(directory, &plan_leavers(directory, &accounts, statuses, since).await?).await?;
    let is_active = |status: Option<&PersonStatus>| status == Some(&PersonStatus::Active);
    Ok(accounts.iter().any(|(subject, (person, _))| {
        is_active(Some(&person.entry.status)) && !is_active(statuses.get(subject))
    }))
}

async fn save_people(directory: &Directory, updates: &[Update]) -> Result<Vec<Problem>, Refusal> {
    let mut problems = Vec::new();
    for part in updates.chunks(PARALLEL_UPDATES) {
        let mut saves = Vec::new();
        for update in part {
            saves.push(directory.save_person(update.clone()).boxed());
        }
        for outcome in join_all(saves).await {
            if let Outcome::Done(Some(problem)) | Outcome::Refusal(problem) = outcome? {
                problems.push(problem);
            }
        }
    }
    Ok(problems)
}

async fn make_plan(directory: &Directory, client: &LdapClient) -> Result<Plan, Refusal> {
    // The accounts are read first. A change that is based on an older listing then conflicts with a newer lock.
    let accounts = read_accounts(directory).await?;
    let now = directory.engine().now_ms();
    match client.on_any_server(LISTING_TIMEOUT, move |connection| read_listing(connection, now).boxed()).await
    {
        Ok(listing) => Box::pin(Plan::new(directory, &accounts, listing)).await,
        Err(error) => {
            let mut plan = Plan::default();
            (plan.report.error, plan.report.failing_since) = (Some(error.to_string()), Some(now));
            Ok(plan)
        }
    }
}

/// Returns what a run would change.
pub(crate) async fn preview(directory: &Directory, client: &LdapClient) -> Result<Report, Refusal> {
    Ok(Box::pin(make_plan(directory, client)).await?.report)
}

/// Returns true if accounts may have become active.
async fn run(directory: &Directory, client: &LdapClient) -> Result<bool, Refusal> {
    let engine = directory.engine();
    engine.read_barrier().await?;
    let Plan { people, groups, is_confirmed, mut report, .. } =
        Box::pin(make_plan(directory, client)).await?;
    if let Some(error) = &report.error {
        tracing::warn!(error, "could not read the LDAP directory");
    } else if let Some(stop) = &report.stop {
        tracing::warn!(
            people = stop.people,
            "the LDAP directory would lock or remove many people: confirm this on the page \"Directory\""
        );
    } else {
        let mut problems = save_people(directory, &people).await?;
        for group in groups {
            match save_group(directory, group).await {
                // An administrator has deleted the group or deactivated a member in the meantime.
                Err(refusal) if matches!(refusal.code, ErrorCode::NotFound | ErrorCode::UserDeactivated) => {}
                result => problems.extend(result?),
            }
        }
        problems.into_iter().for_each(|problem| report.add_problem(problem));
    }
    let previous = engine.read(|reader| Ok(Report::of(&reader.directory_state(Ldap)?))).await?;
    let earlier = previous.as_ref().and_then(|previous| previous.failing_since);
    report.failing_since = report.failing_since.map(|now| earlier.map_or(now, |since| since.min(now)));
    let mut facts = vec![report.fact(Ldap, previous.as_ref())?];
    if is_confirmed {
        // The confirmation is used up, and the locks of this run do not count towards the limit of the next.
        facts.push(Fact::Provisioning(ProvisioningFact::RemovalsConfirmed {
            source: Ldap,
            fingerprint: String::new(),
        }));
    }
    engine.append_facts(Aggregate::Server, facts).await?;
    Ok(report.stop.is_none() && people.iter().any(|update| update.entry.status == PersonStatus::Active))
}

async fn save_group(directory: &Directory, group: GroupUpdate) -> Result<Option<Problem>, Refusal> {
    let GroupUpdate { id, subject, name, add, remove } = group;
    let entry =
        DirectoryGroup { source: Ldap, subject, external_id: None, only_adds: false, grants_admin: false };
    let id = match id {
        Some(id) => id,
        None => match directory.link_group(name.clone(), entry).await? {
            Ok(id) => id,
            Err(problem) => return Ok(Some(problem)),
        },
    };
    let mut users = Vec::new();
    for part in add.chunks(PEOPLE_PER_READ) {
        let subjects = part.to_vec();
        let read = directory.engine().read(move |reader| {
            let mut users = Vec::new();
            for subject in subjects {
                users.extend(reader.linked_person_by_subject(Ldap, &subject)?.map(|person| person.user));
            }
            Ok(users)
        });
        users.extend(read.await?);
    }
    match directory.change_members(&id, &users, &remove).await {
        Err(refusal) if refusal.code == ErrorCode::InvalidParam => {
            Ok(Some(Problem::new(ProblemKind::TooMany, &name)))
        }
        Err(refusal) => Err(refusal),
        Ok(()) => directory.rename_group(&id, &name).await,
    }
}
