//! The runner, on a clock that the tests move by minutes.

use alphorn_model::cluster_time::skipped_ms;

use super::*;
use crate::status;

const MINUTE_MS: u64 = 60_000;
const MINUTE: Duration = Duration::from_millis(MINUTE_MS);

/// The process has one clock, so one test at a time moves it.
static CLOCK: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());

/// Lets minutes pass, and the worker do in each what is due. Returns true if it has ended.
async fn pass(minutes: u64, running: &mut BoxFuture<'_, ()>) -> bool {
    for minute in 0..=minutes {
        clock::skip_ms(if minute == 0 { 0 } else { MINUTE_MS });
        for _ in 0..10 {
            if (&mut *running).now_or_never().is_some() {
                return true;
            }
            tokio::task::yield_now().await;
        }
    }
    false
}

/// Runs a worker whose rounds have these outcomes, and returns the minute in which each began.
async fn minutes_of_rounds(worker: Worker<'_>, outcomes: Vec<Outcome>) -> Vec<u64> {
    let _clock = CLOCK.lock().await;
    let start = skipped_ms();
    let outcomes = Mutex::new(outcomes.into_iter());
    let minutes = Mutex::new(Vec::new());

    let round = || async {
        minutes.lock().push((skipped_ms() - start) / MINUTE_MS);
        outcomes.lock().next().unwrap_or(Ok(NextRound::Never))
    };
    assert!(pass(200, &mut worker.run(round)).await);
    minutes.into_inner()
}

fn failure(name: &str) -> Option<status::Failing> {
    status::failing().into_iter().find(|failing| failing.name == name)
}

#[tokio::test]
async fn pauses_double_up_to_the_limit_and_begin_again_after_a_success() {
    let backoff = Backoff::new(MINUTE, 5 * MINUTE);
    let failures: [fn() -> Outcome; 2] = [|| Err("no".into()), || Ok(NextRound::BackOff)];
    let workers = [Worker::new("errors").error_backoff(backoff), Worker::new("others").backoff(backoff)];

    for (worker, fail) in workers.into_iter().zip(failures) {
        let outcomes = vec![fail(), fail(), fail(), fail(), Ok(NextRound::Now), fail()];
        assert_eq!(minutes_of_rounds(worker, outcomes).await, [0, 1, 3, 7, 12, 12, 13]);
    }
}

#[tokio::test]
async fn a_trigger_ends_only_the_waits_that_allow_it() {
    let hour = 60 * MINUTE;
    let worker = Worker::new("triggered").on(|| clock::sleep(10 * MINUTE)).backoff(Backoff::constant(hour));
    let outcomes = [
        NextRound::OnTrigger,
        NextRound::Within(hour),
        NextRound::Within(MINUTE),
        NextRound::After(hour),
        NextRound::BackOff,
    ];

    assert_eq!(minutes_of_rounds(worker, outcomes.map(Ok).into()).await, [0, 10, 20, 21, 81, 141]);
}

#[tokio::test]
async fn a_trigger_for_retries_ends_the_backoff() {
    let worker = Worker::new("retried").first_after(5 * MINUTE).error_backoff(Backoff::constant(60 * MINUTE));

    assert_eq!(
        minutes_of_rounds(worker.retry_on(|| clock::sleep(MINUTE)), vec![Err("no".into())]).await,
        [5, 6]
    );
}

#[tokio::test]
async fn changes_during_a_round_cause_one_more_after_the_gathering() {
    let _clock = CLOCK.lock().await;
    let (sender, changes) = watch::channel(());
    let rounds = Mutex::new(0);

    let mut running = Worker::new("changed").on_change(&changes).gather(2 * MINUTE).run(|| async {
        *rounds.lock() += 1;
        if *rounds.lock() == 1 {
            sender.send_replace(());
            sender.send_replace(());
        }
        Ok(NextRound::OnTrigger)
    });

    pass(1, &mut running).await;
    assert_eq!((*rounds.lock(), activity::is_gathering()), (1, true));
    pass(10, &mut running).await;
    assert_eq!((*rounds.lock(), activity::is_gathering()), (2, false));
}

#[tokio::test]
async fn failures_and_panics_are_listed_until_a_round_succeeds() {
    let _clock = CLOCK.lock().await;
    let mut running = Worker::new("listed").run_with(0, |rounds| {
        Box::pin(async move {
            *rounds += 1;
            match *rounds {
                1 => Err("the disk is full".into()),
                2 => panic!("a secret"),
                _ => Ok(NextRound::OnTrigger),
            }
        })
    });

    pass(0, &mut running).await;
    assert_eq!(failure("listed").unwrap().error, "the disk is full");

    pass(1, &mut running).await;
    let failing = failure("listed").unwrap();
    assert!(failing.rounds == 2 && failing.duration >= MINUTE, "{failing:?}");
    assert!(failing.error.contains("panic") && !failing.error.contains("secret"), "{failing:?}");

    pass(1, &mut running).await;
    assert!(failure("listed").is_none());
}

#[tokio::test]
async fn a_worker_that_is_dropped_is_not_listed() {
    let _clock = CLOCK.lock().await;
    let mut running = Worker::new("dropped").run(|| async { Err("no".into()) });
    pass(0, &mut running).await;
    assert!(failure("dropped").is_some());

    drop(running);
    assert!(failure("dropped").is_none());
}

#[tokio::test]
async fn a_supervised_task_that_stays_up_has_recovered() {
    let _clock = CLOCK.lock().await;
    let has_started = Mutex::new(false);
    let mut running = supervise("supervised", || async {
        let is_restart = std::mem::replace(&mut *has_started.lock(), true);
        assert!(is_restart);
        pending::<()>().await;
    });

    pass(1, &mut running).await;
    assert!(failure("supervised").is_some());

    pass(2, &mut running).await;
    assert!(failure("supervised").is_none());
}
