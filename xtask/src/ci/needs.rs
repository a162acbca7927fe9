//! What a step needs, and whether this machine has it.

use crate::catalogue::Step;
use crate::checkout::Checkout;

/// Needs that are no programs: their word, how they are shown, and a command that tests them.
const CONDITIONS: &[(&str, &str, &str)] = &[
    ("root", "root", "[ \"$(id -u)\" = 0 ]"),
    ("venv", "python3-venv", "python3 -c 'import ensurepip'"),
    ("cgroups", "cgroups of version 2", "grep -q cgroup2 /proc/mounts"),
    ("cgroups-1", "cgroups of version 1", "grep -q ' cgroup ' /proc/mounts"),
    ("yaml", "python3-yaml", "python3 -c 'import yaml'"),
    ("kamailio-tls", "kamailio-tls-modules", "ls /usr/lib/*/kamailio/modules/tls.so"),
    ("cargo-deny", "cargo-deny or micromamba", "command -v cargo-deny || command -v micromamba"),
    ("actionlint", "actionlint or micromamba", "command -v actionlint || command -v micromamba"),
    (
        "windows-target",
        "Rust's target x86_64-pc-windows-msvc",
        "[ -d \"${WINDOWS_SYSROOT:-$(rustc --print sysroot)}/lib/rustlib/x86_64-pc-windows-msvc\" ]",
    ),
];

/// Returns what a step needs and this machine lacks.
pub(super) fn missing<'a>(checkout: &Checkout, step: &'a Step) -> Vec<&'a str> {
    let lacks = |need: &'a str| {
        let condition = CONDITIONS.iter().find(|(word, ..)| *word == need);
        let test = condition.map_or_else(|| format!("command -v {need}"), |(.., test)| (*test).to_owned());
        let is_met =
            checkout.command("sh").args(["-c", &test]).output().is_ok_and(|output| output.status.success());
        (!is_met).then_some(condition.map_or(need, |(_, shown, _)| shown))
    };
    step.needs.iter().filter_map(lacks).collect()
}
