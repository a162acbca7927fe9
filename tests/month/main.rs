//! A month in a small hospital, on one server whose clock jumps. `docs/contributors/month.md` says how to run and extend it.
//!
//! [`actors`] put their work on an agenda, and note in the [`history`] what they have done. From that history alone,
//! [`promises`] calculate what the manual promises, and at which times that changes. The [`simulation`] moves the clock
//! from one such time to the next, where it lets the actors work and the [`observer`] check.

mod actors;
mod calendar;
mod chats;
mod disk;
mod history;
mod hospital;
mod month;
mod observer;
mod promises;
mod simulation;

const DEFAULT_SEED: u64 = 1;

#[tokio::test]
async fn the_manual_holds_on_each_day_of_a_month() {
    let chosen = std::env::var_os("ALPHORN_MONTH_SEED");
    let seed = chosen.map_or(DEFAULT_SEED, |seed| seed.to_str().unwrap().parse().unwrap());

    let failures = simulation::run(seed).await;

    assert!(failures.is_empty(), "with ALPHORN_MONTH_SEED={seed}:\n\n{}", failures.join("\n\n"));
}
