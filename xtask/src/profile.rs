//! `cargo xtask profile`: shows where the processor time of a message goes, or compares it with another build.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use serde::Deserialize;

use crate::checkout::Checkout;

const USAGE: &str = "\
usage: cargo xtask profile [--against PROGRAM]

Builds an optimised server, and loads it with 32 senders in 8 rooms, without and with 32 clients that wait in /sync.
Prints the processor time of a message by stage. That needs `perf` and the permission to sample the kernel.

  --against PROGRAM   compare with another build instead: both run in turns, five times, and the medians are printed
";

/// The loads, with the number of waiting clients in each room.
const LOADS: [(&str, &str); 2] = [("sending", "0"), ("with 32 waiting clients", "4")];

const ROUNDS: usize = 5;

const TIME_PER_MESSAGE: &str = "server CPU per message";

/// What the comparison shows.
const COMPARED: [&str; 5] =
    [TIME_PER_MESSAGE, "messages per second", "latency p50", "latency p99", "sending to receiving p99"];

/// The output of the load generator.
#[derive(Deserialize)]
struct Report {
    measurements: Vec<Measurement>,
}

#[derive(Deserialize)]
struct Measurement {
    name: String,
    value: f64,
    unit: String,
}

impl Report {
    fn find(&self, name: &str) -> Option<&Measurement> {
        self.measurements.iter().find(|measurement| measurement.name == name)
    }
}

pub(crate) fn run(checkout: &Checkout, args: &[String]) -> Result<bool> {
    let against = match args {
        [] => None,
        [option, program] if option == "--against" => {
            Some(Path::new(program).canonicalize().with_context(|| format!("cannot find {program}"))?)
        }
        [option] if option == "--help" || option == "-h" => {
            print!("{USAGE}");
            return Ok(true);
        }
        _ => bail!("unknown options\n\n{USAGE}"),
    };
    let folder = build(checkout)?;
    match against {
        None => print_stages(checkout, &folder)?,
        Some(other) => print_comparison(checkout, &folder, &other)?,
    }
    Ok(true)
}

/// Builds the server and the load generator, and returns their folder.
fn build(checkout: &Checkout) -> Result<PathBuf> {
    let mut cargo = checkout.cargo();
    cargo.args(["build", "--locked", "--profile=profiling", "--bin=alphorn", "--bin=alphorn-bench"]);
    ensure!(cargo.env("RUSTFLAGS", "-C force-frame-pointers=yes").status()?.success(), "the build failed");
    Ok(checkout.target_folder()?.join("profiling"))
}

fn measure(checkout: &Checkout, folder: &Path, server: &Path, options: &[&str]) -> Result<Report> {
    let mut bench = checkout.command(&folder.join("alphorn-bench").to_string_lossy());
    bench.args(["send", "--json", "--warmup=1", "--seconds=6"]).args(options).arg("--bin").arg(server);
    let output = bench.output()?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(serde_json::from_slice(&output.stdout)?)
}

fn print_stages(checkout: &Checkout, folder: &Path) -> Result<()> {
    let [first, second] = LOADS.map(|(_, readers)| {
        measure(checkout, folder, &folder.join("alphorn"), &["--stages", "--readers", readers])
    });
    let (first, second) = (first?, second?);
    println!("| of the processor time | {} |\n|---|---|---|", LOADS.map(|(name, _)| name).join(" | "));
    for Measurement { name, value, unit } in &first.measurements {
        let other = second.find(name).map_or(0.0, |other| other.value);
        if unit == "%" {
            println!("| {name} | {value:.0}% | {other:.0}% |");
        } else if name == TIME_PER_MESSAGE {
            println!("| total for a message, while sampling | {value:.3} ms | {other:.3} ms |");
        }
    }
    Ok(())
}

fn print_comparison(checkout: &Checkout, folder: &Path, other: &Path) -> Result<()> {
    println!("| load | median of {ROUNDS} | other build | this build | ratio |\n|---|---|---|---|---|");
    for (load, readers) in LOADS {
        let (mut theirs, mut ours) = (Vec::new(), Vec::new());
        for _ in 0..ROUNDS {
            theirs.push(measure(checkout, folder, other, &["--readers", readers])?);
            ours.push(measure(checkout, folder, &folder.join("alphorn"), &["--readers", readers])?);
        }
        for name in COMPARED {
            if let Some((theirs, ours)) = median(&theirs, name).zip(median(&ours, name)) {
                let (unit, theirs, ours) = (&ours.unit, theirs.value, ours.value);
                println!("| {load} | {name} ({unit}) | {theirs:.3} | {ours:.3} | {:.2} |", ours / theirs);
            }
        }
    }
    Ok(())
}

fn median<'a>(reports: &'a [Report], name: &str) -> Option<&'a Measurement> {
    let mut values: Vec<_> = reports.iter().filter_map(|report| report.find(name)).collect();
    values.sort_by(|one, other| one.value.total_cmp(&other.value));
    values.get(values.len() / 2).copied()
}
