//! One large call: forwarded packets per processor second, their delay, and losses.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use alphorn_tests::caller::{Arrival, Caller, Role, request_token};
use anyhow::{Context as _, Result, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use clap::Args;
use ring::hmac;
use serde_json::json;
use tokio::time::sleep;

use crate::latency::{Latencies, as_float};
use crate::report::{Goal, Report};
use crate::target::Target;
use crate::{TargetArgs, population};

/// The pause between two participants who join, and the time for the last negotiations.
const JOIN_INTERVAL: Duration = Duration::from_millis(53);
const WARM_UP: Duration = Duration::from_secs(5);

const COMPARED: [(&str, &str); 3] =
    [("packets received", "/s"), ("per processor second", "packets"), ("p99", "ms")];

/// Settings of the measurement.
#[derive(Args, Clone, Debug)]
pub(crate) struct CallArgs {
    /// Participants who send a voice.
    #[arg(long, default_value_t = 1)]
    speakers: usize,
    /// Participants who send a voice and a small picture.
    #[arg(long, default_value_t = 0)]
    cameras: usize,
    /// Participants who only receive.
    #[arg(long, default_value_t = 500)]
    listeners: usize,
    /// Duration of the measurement.
    #[arg(long, default_value_t = 20)]
    seconds: u64,
    /// Only the senders are presenters. Servers without meetings ignore this.
    #[arg(long)]
    town_hall: bool,
    /// Also measure this executable, and report the ratios to it.
    #[arg(long, conflicts_with = "livekit")]
    baseline: Option<PathBuf>,
    /// The server of `--attach` is `livekit-server --dev`.
    #[arg(long)]
    livekit: bool,
}

/// Runs the measurement.
pub(crate) async fn run(target: &TargetArgs, arguments: &CallArgs) -> Result<Report> {
    let (mut report, own) = Box::pin(measure(target, arguments)).await?;
    if let Some(baseline) = &arguments.baseline {
        let (_, other) =
            Box::pin(measure(&TargetArgs { bin: Some(baseline.clone()), ..target.clone() }, arguments))
                .await?;
        for ((name, unit), (own, other)) in COMPARED.into_iter().zip(own.into_iter().zip(other)) {
            report.add_measurement(format!("baseline: {name}"), other, unit);
            report.add_measurement(format!("ratio to it: {name}"), own / other, "");
        }
    }
    Ok(report)
}

/// Returns the report, and the figures of [`COMPARED`].
async fn measure(target: &TargetArgs, arguments: &CallArgs) -> Result<(Report, [f64; 3])> {
    let &CallArgs { speakers, cameras, listeners, seconds, town_hall, livekit, .. } = arguments;
    let roles = [vec![Role::Speaker; speakers], vec![Role::Camera; cameras], vec![Role::Listener; listeners]]
        .concat();
    ensure!(speakers + cameras > 0 && roles.len() > 1, "a call needs a sender and another participant");
    let config = target.config.as_deref().unwrap_or_default();
    let config = format!("{config}\n[calls]\nlisten = \"127.0.0.1:0\"\nmax_participants = {}\n", roles.len());
    let target = Target::open(&TargetArgs { config: Some(config), ..target.clone() }).await?;
    let delays = Arc::new(Mutex::new(Latencies::default()));
    let address = target.client().address();
    let (url, tokens) = if livekit {
        (format!("ws://{address}"), (0..roles.len()).map(livekit_token).collect())
    } else {
        (
            format!("ws://{address}/_alphorn/v1/calls"),
            request_tokens(&target, roles.len(), town_hall.then_some(speakers + cameras)).await?,
        )
    };
    let _callers = join(&url, &tokens, &roles, &delays).await;
    sleep(WARM_UP).await;

    let take = || std::mem::take(&mut *delays.lock().unwrap_or_else(PoisonError::into_inner));
    take();
    let (start, cpu_before) = (Instant::now(), target.cpu_time()?);
    sleep(Duration::from_secs(seconds) / 10).await;
    let early_mb = target.memory()?.resident_mb;
    sleep(Duration::from_secs(seconds) * 9 / 10).await;
    let (delays, elapsed_s) = (take(), start.elapsed().as_secs_f64());
    let cpu_s = target.cpu_time()?.saturating_sub(cpu_before).as_secs_f64();
    let packets = as_float(delays.count());
    let sent_per_s = roles.iter().map(|role| role.packets_per_second()).sum::<f64>();
    let expected = sent_per_s * as_float(roles.len() - 1) * elapsed_s;

    let mut report = Report::new("One call");
    report.add_setting("speakers", speakers);
    report.add_setting("cameras", cameras);
    report.add_setting("listeners", listeners);
    let goal = Goal::AtLeast(if cameras == 0 { 100_000.0 } else { 80_000.0 });
    report.add_measurement("packets received", packets / elapsed_s, "/s");
    report.add_measurement_with_goal(
        "of those expected",
        100.0 * packets / expected,
        "%",
        Goal::AtLeast(99.0),
    );
    report.add_measurement_with_goal("per processor second", packets / cpu_s, "packets", goal);
    report.add_measurement("load of one core", 100.0 * cpu_s / elapsed_s, "%");
    // These include the time that packets wait in this program.
    report.add_measurement("sender to receiver, p50", delays.percentile_ms(50.0), "ms");
    report.add_measurement("sender to receiver, p99", delays.percentile_ms(99.0), "ms");
    report.add_measurement("resident memory after a tenth", early_mb, "MB");
    report.add_measurement("resident memory at the end", target.memory()?.resident_mb, "MB");
    Ok((report, [packets / elapsed_s, packets / cpu_s, delays.percentile_ms(99.0)]))
}

/// Creates a user for each participant, and returns their tokens for the call of one room.
async fn request_tokens(target: &Target, count: usize, presenters: Option<usize>) -> Result<Vec<String>> {
    let users = population::users(target.client(), &population::fresh_prefix("c"), count).await?;
    let room = population::public_rooms(&users, 1).await?.pop().context("no room was created")?;
    population::join(users.iter().map(|user| (user, room.as_str()))).await?;
    if let Some(presenters) = presenters {
        let people: BTreeMap<_, _> = users[..presenters].iter().map(|user| (&user.user_id, true)).collect();
        let rules = json!({ "mode": "presenters", "people": people });
        users[0].send_state(&room, "io.alphorn.call.rules", "", rules).await;
    }
    let mut tokens = Vec::new();
    for user in &users {
        tokens.push(request_token(user, &room).await);
    }
    Ok(tokens)
}

/// Signs a token (RFC 7519) with the fixed key that LiveKit's server has in its development mode.
fn livekit_token(participant: usize) -> String {
    let header = json!({ "alg": "HS256", "typ": "JWT" });
    let grant = json!({ "room": "bench", "roomJoin": true });
    let claims =
        json!({ "iss": "devkey", "sub": format!("c{participant}"), "exp": u32::MAX, "video": grant });
    let signed = [header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    let signature = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, b"secret"), signed.as_bytes());
    format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature))
}

/// Lets all participants join, one after the other.
async fn join(url: &str, tokens: &[String], roles: &[Role], delays: &Arc<Mutex<Latencies>>) -> Vec<Caller> {
    let mut callers = Vec::new();
    for (token, role) in tokens.iter().zip(roles) {
        let delays = Arc::clone(delays);
        let count = move |arrival: Arrival<'_>| {
            delays.lock().unwrap_or_else(PoisonError::into_inner).add(arrival.delay);
        };
        callers.push(Caller::join_at(url, token, *role, count).await);
        sleep(JOIN_INTERVAL).await;
    }
    callers
}
