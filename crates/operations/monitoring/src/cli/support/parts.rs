//! The files of a support bundle.

use std::os::unix::fs::MetadataExt as _;

use alphorn_config::{Config, Problem};
use alphorn_host::backend::DATABASE;
use alphorn_host::data_dir::RESTORING;
use alphorn_host::doctor::Finding;
use alphorn_host::os;
use alphorn_model::{Clock as _, SystemClock};
use serde_json::{Map, Value, json};

use crate::cli::plan;
use crate::cli::support::{BundleOptions, Program, sources};
use crate::support;
use crate::support::Filter;

/// The files of the data directory whose size and permissions are reported.
const FILES: [&str; 7] =
    [".", DATABASE, "alphorn.db-wal", "signing.key", "server_name", "cluster", RESTORING];

/// A file of the bundle.
pub(super) struct Part {
    pub(super) name: &'static str,
    pub(super) about: &'static str,
    pub(super) content: String,
}

fn json_part(name: &'static str, about: &'static str, content: &Value) -> Part {
    Part { name, about, content: format!("{content:#}\n") }
}

pub(super) fn collect(
    program: &Program,
    config: &Config,
    problems: &[Problem],
    options: &BundleOptions,
    filter: &Filter,
) -> anyhow::Result<Vec<Part>> {
    let measurements = plan::measurements(&config.data_dir)?;
    let responds = !measurements.metrics.is_empty();
    let mut parts = vec![json_part(
        "system.json",
        "versions, processors, memory, disk, sizes of files",
        &system(config, responds),
    )];
    if problems.is_empty() {
        let (settings, defaults) = (config.to_json(), program.schema.defaults_as_json());
        let settings = support::configuration(&settings, &defaults, program.schema.as_json(), filter);
        parts.push(json_part(
            "configuration.json",
            "numbers and switches; of texts only whether they are set",
            &settings,
        ));
        let findings = filtered_findings((program.examine)(config), filter);
        parts.push(json_part("doctor.json", "the findings of `alphorn doctor`", &findings));
    } else {
        let keys: Vec<_> = problems.iter().map(|problem| invalid_key(&problem.key, filter)).collect();
        parts.push(json_part(
            "configuration.json",
            "the configuration is invalid: the keys with errors",
            &json!({ "invalid": keys }),
        ));
    }
    parts.push(Part {
        name: "metrics.txt",
        about: if responds { "the current metrics" } else { "empty: the server does not respond" },
        content: support::metrics(&measurements.metrics, filter),
    });
    let histories = serde_json::to_value(&measurements.histories)?;
    parts.push(json_part(
        "history.json",
        "counts, outages and disk space of all nodes, by hour and day",
        &histories,
    ));
    let lines = sources::log_lines(options)?;
    // The number of searches is limited, and the newest lines matter most.
    let filtered: Vec<_> =
        lines.iter().rev().map(|line| format!("{}\n", support::log_line(line, filter))).collect();
    parts.push(Part {
        name: "log.jsonl",
        about: match lines.is_empty() {
            true => "empty: no log was found; run this as root, or use --log",
            false => "the end of the log: times, numbers and the program's own words",
        },
        content: filtered.into_iter().rev().collect(),
    });
    Ok(parts)
}

/// Keeps the section and the key. Deeper parts can be names.
fn invalid_key(key: &str, filter: &Filter) -> String {
    let part = |(depth, part)| if depth < 2 { filter.identifier(part, ".") } else { filter.hash(part) };
    key.split('.').enumerate().map(part).collect::<Vec<_>>().join(".")
}

fn system(config: &Config, responds: bool) -> Value {
    let file = |name: &&str| {
        let metadata = std::fs::metadata(config.data_dir.join(name)).ok();
        let about = metadata.map(
            |file| json!({ "bytes": file.size(), "mode": format!("{:o}", file.mode()), "owner": file.uid() }),
        );
        ((*name).to_owned(), about.into())
    };
    let (free_bytes, size_bytes) = os::disk_space(&config.data_dir).unzip();
    let (kernel, system) = (rustix::system::uname(), rustix::system::sysinfo());
    // The rest of the release can contain the name of the kernel's builder.
    let kernel: String =
        kernel.release().to_string_lossy().chars().take_while(|c| c.is_ascii_digit() || *c == '.').collect();
    json!({
        "created_ms": SystemClock.now_ms(),
        "version": env!("CARGO_PKG_VERSION"),
        "server_responds": responds,
        "architecture": std::env::consts::ARCH,
        "kernel": kernel,
        "uptime_s": system.uptime,
        "processors": std::thread::available_parallelism().map(std::num::NonZero::get).ok(),
        "memory_bytes": system.totalram.saturating_mul(system.mem_unit.into()),
        "disk": { "free_bytes": free_bytes, "size_bytes": size_bytes },
        "files": FILES.iter().map(file).collect::<Map<String, Value>>(),
    })
}

fn filtered_findings(findings: anyhow::Result<Vec<Finding>>, filter: &Filter) -> Value {
    let filtered = |finding: &Finding| json!({ "check": finding.check, "grade": finding.grade, "found": filter.sentence(&finding.found) });
    match findings {
        Ok(findings) => json!({ "findings": findings.iter().map(filtered).collect::<Vec<_>>() }),
        Err(error) => json!({ "error": filter.sentence(&format!("{error:#}")) }),
    }
}
