//! The morning on which the usual tool has failed. Everybody signs in and chats, with an announcement a minute. Once all are
//! there, they work for a while, receive a critical alert, and lose the server.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Result, ensure};
use clap::Args;
use tokio::time::{Instant, sleep};

use super::audit;
use super::deployment::{Deployment, Layout};
use super::organisation::{OFFICER, RoomKind};
use super::world::World;
use crate::latency::as_float;
use crate::report::{Goal, Report};
use crate::{TargetArgs, process};

/// 3,000 people write 20 messages a second.
pub(super) const SECONDS_PER_MESSAGE: f64 = 150.0;

const ANNOUNCEMENT_INTERVAL: Duration = Duration::from_secs(60);

/// The time before and after an announcement that counts as "during" it: its key and the message reach everybody, and the
/// first people read it.
const ANNOUNCEMENT_MARGIN: Duration = Duration::from_secs(5);

/// The time for the alert, and that after the failure.
const PHASE_TIME: Duration = Duration::from_secs(30);

/// Late sign-ins are reported in steps of this size.
const SIGN_INS_PER_STEP: usize = 100;

/// The report lists this many of the most frequent routes.
const ROUTES_REPORTED: usize = 12;

#[derive(Args, Debug)]
pub(crate) struct MorningArgs {
    /// The number of people, a multiple of 20.
    #[arg(long, default_value_t = 3_000)]
    people: usize,
    /// The time within which all sign in.
    #[arg(long, default_value_t = 300)]
    sign_in_seconds: u64,
    /// How long all of them work before the alert.
    #[arg(long, default_value_t = 120)]
    work_seconds: u64,
    /// The average time between two messages of a person.
    #[arg(long, default_value_t = SECONDS_PER_MESSAGE)]
    seconds_per_message: f64,
    /// Use three machines, one of which is killed for good, instead of one server that is killed and starts again.
    #[arg(long)]
    cluster: bool,
    /// Let a tenth of the people be newcomers, who enter with a text message (needs libfaketime).
    #[arg(long, conflicts_with = "cluster")]
    newcomers: bool,
}

pub(crate) async fn run(target: &TargetArgs, arguments: &MorningArgs) -> Result<Report> {
    ensure!(arguments.seconds_per_message > 0.0, "--seconds-per-message must be more than 0");

    let layout = match arguments {
        MorningArgs { cluster: true, .. } => Layout::Cluster,
        MorningArgs { newcomers: true, .. } => Layout::SingleWithNewcomers,
        _ => Layout::Single,
    };
    let deployment = &mut Deployment::start(target, layout).await?;
    let world = World::create(deployment, arguments.people).await?;
    let mut report = Report::new("The morning");
    report.add_setting("people", arguments.people);
    report.add_setting("nodes", deployment.servers().len());

    eprintln!("signing in for {} s", arguments.sign_in_seconds);
    let started = Instant::now();
    let cpu_before = deployment.sample();
    let own_cpu_before = process::cpu_time(std::process::id())?;
    let sign_in_time = Duration::from_secs(arguments.sign_in_seconds);
    world.open_doors(sign_in_time);
    world.message_rate.set(as_float(arguments.people) / arguments.seconds_per_message);
    announce_regularly(&world);
    world.run_until(deployment, started + sign_in_time).await?;
    wait_for_sign_ins(&world, deployment).await?;

    eprintln!(
        "all have signed in after {} s, and work for {} s",
        started.elapsed().as_secs(),
        arguments.work_seconds
    );
    report.add_measurement("all have signed in after", started.elapsed().as_secs_f64(), "s");
    let work = Instant::now()..Instant::now() + Duration::from_secs(arguments.work_seconds);
    world.run_until(deployment, work.end).await?;

    eprintln!("raising the alert");
    let alert_time = world.alert_everybody(deployment).await?;
    world.run_until(deployment, work.end + PHASE_TIME).await?;

    eprintln!("killing a server");
    let return_time = fail_and_return(&world, deployment).await?;
    world.fall_silent(deployment).await?;

    let duration_s = started.elapsed().as_secs_f64();
    let cpu_s = (deployment.sample() - cpu_before).as_secs_f64();
    let own_cpu_s = (process::cpu_time(std::process::id())? - own_cpu_before).as_secs_f64();
    report.add_measurement("duration", duration_s, "s");
    report.add_measurement("processor time", cpu_s, "s");
    report.add_measurement("cores, on average", cpu_s / duration_s, "");
    report.add_measurement("cores of the load generator", own_cpu_s / duration_s, "");
    report.add_measurement_with_goal(
        "most memory of a node",
        deployment.peak_memory_mb,
        "MB",
        Goal::AtMost(1_000.0),
    );
    report.add_measurement("the alert reaches all", alert_time.as_secs_f64(), "s");
    report.add_measurement("all have synced after the kill", return_time.as_secs_f64(), "s");
    describe_traffic(&world, &mut report, &work);

    audit::check(&world).await?;
    report.add_setting(
        "checked",
        "all are signed in, and every acknowledged message, key, read mark and answer is stored",
    );
    Ok(report)
}

/// A machine that is too slow shows in the report. The run fails only if the sign-ins stop.
async fn wait_for_sign_ins(world: &World, deployment: &mut Deployment) -> Result<()> {
    let count = || world.sign_ins.borrow().count();
    while count() < world.people.len() {
        let next = (count() + SIGN_INS_PER_STEP).min(world.people.len());
        eprintln!("{} have signed in", count());
        world.until(deployment, &format!("{next} had signed in"), || count() >= next).await?;
    }
    Ok(())
}

fn announce_regularly(world: &Rc<World>) {
    world.spawn(OFFICER, async |world, officer| {
        sleep(ANNOUNCEMENT_INTERVAL / 4).await;
        while world.message_rate.get() > 0.0 {
            tokio::join!(officer.announce(world), sleep(ANNOUNCEMENT_INTERVAL)).0?;
        }
        Ok(())
    });
}

/// Returns the time from the failure until everybody has had a response to a sync.
async fn fail_and_return(world: &World, deployment: &mut Deployment) -> Result<Duration> {
    let failed_at = Instant::now();
    deployment.fail().await;

    let back_at = Some(Instant::now());
    world
        .until(deployment, "all had returned", || {
            world.people.iter().all(|person| person.synced_at.get() > back_at)
        })
        .await?;
    let return_time = failed_at.elapsed();
    world.run_until(deployment, failed_at + PHASE_TIME).await?;
    Ok(return_time)
}

fn describe_traffic(world: &World, report: &mut Report, work: &Range<Instant>) {
    let messages = world.messages.borrow();
    let connections = || world.people.iter().map(|person| &person.connection);
    report.add_measurement("messages", as_float(messages.len()), "");
    report.add_measurement("requests", as_float(connections().map(|one| one.responses.get()).sum()), "");
    describe_routes(world, report);
    report.add_measurement(
        "of which had to be repeated later",
        as_float(connections().map(|one| one.refusals.get()).sum()),
        "",
    );
    describe_timeouts(world, report);
    report.add_measurement("syncs that left older events for scrolling back", as_float(world.gaps.get()), "");
    report.add_measurement("signing in, p99", world.sign_ins.borrow().percentile_ms(99.0), "ms");
    report.add_measurement("a read mark, p99", world.read_marks.borrow().percentile_ms(99.0), "ms");
    report.add_measurement(
        "an answer to the alert, p99",
        world.alert.borrow().answers.percentile_ms(99.0),
        "ms",
    );

    describe_deliveries(world, report, work);
}

fn describe_routes(world: &World, report: &mut Report) {
    let mut totals: HashMap<String, usize> = HashMap::new();
    for person in &world.people {
        for (route, count) in person.connection.routes.borrow().iter() {
            *totals.entry(route.clone()).or_default() += count;
        }
    }

    let mut totals = Vec::from_iter(totals);
    totals.sort_by_key(|(_, count)| Reverse(*count));
    for (route, count) in totals.into_iter().take(ROUTES_REPORTED) {
        report.add_measurement(format!("  {route}"), as_float(count), "");
    }
}

pub(super) fn describe_timeouts(world: &World, report: &mut Report) {
    let timeouts = as_float(world.people.iter().map(|person| person.connection.timeouts.get()).sum());
    report.add_measurement_with_goal("requests that timed out", timeouts, "", Goal::AtMost(0.0));
}

fn describe_deliveries(world: &World, report: &mut Report, work: &Range<Instant>) {
    let messages = world.messages.borrow();
    let announcements = world.deliveries(RoomKind::Everybody, |at| work.contains(&at));
    if announcements.count() == 0 {
        return report.add_setting("deliveries", "not measured: no announcement fell into --work-seconds");
    }
    report.add_measurement("an announcement reaches all", announcements.percentile_ms(100.0), "ms");

    let times: Vec<_> =
        messages.iter().filter(|message| message.file.is_some()).map(|message| message.sent_at).collect();
    let is_during =
        |at: Instant| times.iter().any(|time| at.max(*time) - at.min(*time) < ANNOUNCEMENT_MARGIN);
    let without = world.deliveries(RoomKind::Team, |at| work.contains(&at) && !is_during(at));
    let during = world.deliveries(RoomKind::Team, |at| work.contains(&at) && is_during(at));
    let goal = Goal::AtMost((2.0 * without.percentile_ms(99.0)).min(1_000.0).round());
    report.add_measurement("from sending to receiving in a team, p50", without.percentile_ms(50.0), "ms");
    report.add_measurement("the same, p99", without.percentile_ms(99.0), "ms");
    report.add_measurement_with_goal(
        "the same, p99, during an announcement",
        during.percentile_ms(99.0),
        "ms",
        goal,
    );
}
