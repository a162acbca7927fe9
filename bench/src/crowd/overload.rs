//! An alert on a quiet server, and another one while the people of the morning write more than it can carry.

use std::time::Duration;

use anyhow::Result;
use clap::Args;
use tokio::time::Instant;

use super::audit;
use super::deployment::{Deployment, Layout};
use super::morning::{SECONDS_PER_MESSAGE, describe_timeouts};
use super::organisation::RoomKind;
use super::world::World;
use crate::TargetArgs;
use crate::latency::as_float;
use crate::report::{Goal, Report};

/// How fast people sign in before the measurement.
const TIME_PER_SIGN_IN: Duration = Duration::from_millis(30);

/// The time in which gathered changes arrive, and that of the overload before the alert.
const SETTLING_TIME: Duration = Duration::from_secs(20);
const OVERLOAD_TIME: Duration = Duration::from_secs(60);

#[derive(Args, Debug)]
pub(crate) struct OverloadArgs {
    /// The number of people, a multiple of 20.
    #[arg(long, default_value_t = 3_000)]
    people: usize,
    /// How many times as much as in the morning they write.
    #[arg(long, default_value_t = 6, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    factor: u32,
}

pub(crate) async fn run(target: &TargetArgs, arguments: &OverloadArgs) -> Result<Report> {
    let deployment = &mut Deployment::start(target, Layout::Single).await?;
    let world = World::create(deployment, arguments.people).await?;
    let rate = as_float(arguments.people) / SECONDS_PER_MESSAGE * f64::from(arguments.factor);
    let mut report = Report::new("Overload");
    report.add_setting("people", arguments.people);
    report.add_setting("messages that they begin in a second", rate);

    world.open_doors(TIME_PER_SIGN_IN.mul_f64(as_float(arguments.people)));
    world
        .until(deployment, "all had signed in", || world.sign_ins.borrow().count() == arguments.people)
        .await?;
    world.run_until(deployment, Instant::now() + SETTLING_TIME).await?;
    let quiet_s = world.alert_everybody(deployment).await?.as_secs_f64();
    report.add_measurement("the alert reaches all on a quiet server", quiet_s, "s");
    report.add_measurement("an answer to it, p99", world.alert.borrow().answers.percentile_ms(99.0), "ms");

    eprintln!("overloading the server");
    let alert_at = Instant::now() + OVERLOAD_TIME;
    world.message_rate.set(rate);
    world.run_until(deployment, alert_at).await?;
    let sent = as_float(world.messages.borrow().len());
    let busy_s = world.alert_everybody(deployment).await?.as_secs_f64();
    report.add_measurement("the alert reaches all in overload", busy_s, "s");
    report.add_measurement_with_goal("as a multiple", busy_s / quiet_s, "", Goal::AtMost(2.0));
    report.add_measurement("an answer to it, p99", world.alert.borrow().answers.percentile_ms(99.0), "ms");

    eprintln!("letting it recover");
    let ended = Instant::now();
    world.fall_silent(deployment).await?;
    world
        .until(deployment, "the clients had caught up", || {
            world.people.iter().all(|person| person.chores.try_lock().is_ok())
        })
        .await?;
    report.add_measurement("all waiting work is done after", ended.elapsed().as_secs_f64(), "s");

    let deliveries = world.deliveries(RoomKind::Team, |at| at < alert_at);
    let refusals = world.people.iter().map(|person| person.connection.refusals.get()).sum();
    report.add_measurement("messages sent in a second", sent / OVERLOAD_TIME.as_secs_f64(), "");
    report.add_measurement("from sending to receiving in a team, p99", deliveries.percentile_ms(99.0), "ms");
    report.add_measurement("a read mark, p99", world.read_marks.borrow().percentile_ms(99.0), "ms");
    report.add_measurement("requests that had to be repeated later", as_float(refusals), "");
    describe_timeouts(&world, &mut report);
    report.add_measurement_with_goal("most memory", deployment.peak_memory_mb, "MB", Goal::AtMost(1_000.0));

    audit::check(&world).await?;
    let notices = world.notices.take().into_iter().filter(|text| text.contains("overloaded"));
    report.add_setting("the administrator was told", notices.collect::<Vec<_>>());
    Ok(report)
}
