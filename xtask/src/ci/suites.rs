//! `--all`: the suites that take too long for every change, or need programs that `./test` does not install.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, bail};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use sha2::{Digest as _, Sha256};

use super::steps::{self, Step, Work};
use crate::checkout::Checkout;

/// The name of a suite, its command, and what it needs: programs, or one of [`CONDITIONS`].
const SUITES: &[(&str, &str, &str)] = &[
    ("jetstream", "ALPHORN_TEST_LOG=jetstream cargo test --workspace --locked --test=capabilities", ""),
    ("outage-measured", "tests/clients/outage/run alone cluster", "root /usr/sbin/dnsmasq /usr/sbin/slapd"),
    ("web-slowest", "npm --prefix web run --silent e2e -- --slowest", "chromium"),
    ("web-shifts", "npm --prefix web run --silent simulation -- --people 6 --days 2", ""),
    ("web-upgrade", "tests/clients/web-upgrade/run", "chromium"),
    ("webkit", "xvfb-run --auto-servernum node web/e2e/inWebKit.mjs", "chromium WebKitWebDriver xvfb-run"),
    (
        "real-files",
        "xvfb-run --auto-servernum node web/e2e/realFiles.mjs",
        "chromium xvfb-run openbox xdotool xclip soffice ffmpeg heif-enc exiftool",
    ),
    ("web-interop", "npm --prefix web run --silent e2e:interop", "chromium"),
    ("web-continuity", "npm --prefix web run --silent e2e:continuity", "chromium"),
    ("element-call", "npm --prefix web run --silent e2e:calls -- element-call", "chromium"),
    (
        "call-clients",
        "npm --prefix web run --silent e2e:call-clients",
        "root ip chromium firefox-esr pulseaudio venv",
    ),
    (
        "meetings",
        "npm --prefix web run --silent e2e:meetings",
        "root ip chromium firefox-esr pulseaudio venv khal",
    ),
    ("sdks", "tests/clients/run", "venv"),
    ("oauth", "npm --prefix tests/clients/oauth ci && node tests/clients/oauth/scenario.mjs", "chromium"),
    ("oauth-cluster", "cargo test --workspace --locked --test=sign-in-cluster", ""),
    ("channels", "tests/clients/channels/run", "root postfix bearerbox tinyproxy ip"),
    (
        "ringing",
        "tests/clients/ringing/run house",
        "root baresip espeak-ng kamailio kamailio-tls mmdebstrap openbox pulseaudio wine wixl xdotool Xvfb windows-target x86_64-w64-mingw32-gcc",
    ),
    (
        "desktop-lifecycle",
        "cargo build --locked --manifest-path desktop/Cargo.toml --target-dir desktop/target && desktop/tests/lifecycle.py desktop/target/debug/alphorn-desktop",
        "dbus-daemon openbox pgrep xdotool xprop xset Xvfb",
    ),
    ("more-deliveries", "tests/clients/delivery/run --only simulation --seed 2 3 4", ""),
    ("more-conferences", "tests/clients/delivery/run --conferences", ""),
    ("evacuation", "tests/clients/ringing/run evacuation", "root baresip espeak-ng mmdebstrap chromium"),
    ("conference", "tests/clients/ringing/run conference", "root baresip espeak-ng mmdebstrap chromium"),
    ("hooks", "tests/clients/hooks/run", "venv prometheus-alertmanager"),
    (
        "sources",
        "tests/clients/sources/run",
        "root ip prometheus-alertmanager icinga2 nagios4 postfix mail swaks khal",
    ),
    ("devices", "tests/clients/devices/run", "swaks msmtp curl monit /lib/nut/dummy-ups /lib/nut/upsmon"),
    ("calendars", "tests/clients/calendars/run", "venv"),
    ("bridges", "tests/clients/bridges/run", "venv ngircd"),
    ("push", "tests/clients/push/run", "venv ntfy"),
    ("directory", "tests/clients/directory/run", "root venv slapd ldapsearch samba-tool"),
    ("migration", "tests/clients/migration/run", "venv"),
    ("federation", "tests/clients/federation/run interop", "root venv ip"),
    ("backups", "tests/clients/backups/run", "root micromamba mmdebstrap faketime curl ip"),
    ("journal", "tests/clients/journal/run", "micromamba faketime curl"),
    ("archive", "tests/clients/archive/run --minutes 10", "chromium"),
    ("monitoring", "tests/clients/monitoring/run", "promtool"),
    (
        "deployment",
        "tests/clients/deployment/run lint && tests/clients/deployment/run helm",
        "root venv helm",
    ),
    ("cluster", "tests/clients/cluster/run", "root cgroups mmdebstrap ip"),
    ("upgrade", "tests/clients/upgrade/run", "root cgroups mmdebstrap ip"),
    ("self-drill", "tests/clients/self-drill/run", "root cgroups mmdebstrap ip"),
    ("web-push", "npm --prefix web run --silent e2e:push", "root chromium firefox-esr"),
    // Two slow cores carry only three people, and miss the targets for silence: bench/results/calls.md.
    (
        "web-call-drill",
        "PEOPLE=3 CAMERAS=1 MEASURED=2 SLACK=2 npm --prefix web run --silent e2e:call-drill",
        "chromium chrt",
    ),
    ("web-call-network", "npm --prefix web run --silent e2e:call-network", "root chromium ip tc nft"),
    ("asterisk", "\"$CARGO_TARGET_DIR/debug/alert-drill\" asterisk", "root mmdebstrap espeak-ng"),
    (
        "alert-drills",
        "for name in cluster election providers watcher; do \"$CARGO_TARGET_DIR/debug/alert-drill\" $name --people 200 || exit; done",
        "",
    ),
    (
        "fault-drills",
        "drill=$CARGO_TARGET_DIR/debug/drill && names=$(\"$drill\" list) && \
         for name in $names; do \"$drill\" $name --rounds 1 --from \"$ALPHORN_BIN\" || exit; done",
        "root ip",
    ),
    ("push-drill", "ulimit -n \"$(ulimit -Hn)\" && \"$CARGO_TARGET_DIR/debug/push-drill\"", ""),
    // Its limit for delays applies to a release build.
    (
        "hostile-load",
        "cargo build --locked --release --package alphorn --bin alphorn && \
         \"$CARGO_TARGET_DIR/debug/hostile-load\" --minutes 5 --bin \"$CARGO_TARGET_DIR/release/alphorn\"",
        "",
    ),
    ("hooks-cluster", "tests/clients/hooks/run --cluster", "venv prometheus-alertmanager"),
    ("federation-drill", "tests/clients/federation/run drill --rounds 10", "root venv ip faketime"),
    ("federation-absence", "tests/clients/federation/run absence", "root venv ip faketime"),
    ("self-drill-sites", "tests/clients/self-drill/run sites", "root ip"),
    ("monitoring-faults", "tests/clients/monitoring/run --faults", "root promtool prometheus ip"),
    (
        "monitoring-neglect",
        "tests/clients/monitoring/run --neglect",
        "root promtool prometheus ip faketime strace micromamba",
    ),
    ("monitoring-rules-off", "tests/clients/monitoring/run --switched-off", "promtool yaml"),
    (
        "ansible",
        "\"$CARGO_TARGET_DIR/debug/xtask\" package --program \"$ALPHORN_BIN\" && \
         tests/clients/deployment/run ansible \"$CARGO_TARGET_DIR\"/packages/alphorn_*.deb",
        "root cgroups venv mmdebstrap ip espeak-ng",
    ),
    (
        "kubernetes",
        "tests/clients/deployment/run kubernetes",
        "root cgroups-1 busybox containerd coredns etcd helm iptables kube-apiserver kubectl kubelet runc",
    ),
    (
        "installation",
        "xtask=$CARGO_TARGET_DIR/debug/xtask && \"$xtask\" package --program \"$ALPHORN_BIN\" && \"$xtask\" package test",
        "root cgroups mmdebstrap ip chromium espeak-ng",
    ),
    ("release", "xtask/rehearse-release", "cargo-deny ssh-keygen espeak-ng"),
    (
        "desktop-windows",
        "tests/clients/ringing/windows-cargo check --locked",
        "windows-target x86_64-w64-mingw32-gcc",
    ),
    ("workflows", "xtask/tool actionlint", "actionlint"),
    ("switched-off", "env -u ALPHORN_BIN tests/clients/switched-off/run", ""),
];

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

pub(super) fn all() -> impl Iterator<Item = Step> {
    SUITES.iter().map(|(name, command, needs)| Step {
        needs,
        ..Step::new(name, true, Duration::from_secs(2 * 3_600), Work::Shell(command))
    })
}

/// The suites of one of several machines.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Share {
    /// From 1 to `count`.
    number: usize,
    count: usize,
}

impl Share {
    pub(super) fn parse(text: &str) -> Result<Self> {
        match text.split_once('/').map(|(number, count)| (number.parse(), count.parse())) {
            Some((Ok(number), Ok(count))) if (1..=count).contains(&number) => Ok(Self { number, count }),
            _ => bail!("expected a share such as 2/8 after --suites, found `{text}`"),
        }
    }

    /// The suites, after the steps that provide their programs.
    pub(super) fn steps(self) -> Vec<Step> {
        let preparation = steps::every().into_iter().filter(|step| ["nats", "programs"].contains(&step.name));
        preparation.chain(all().skip(self.number - 1).step_by(self.count)).collect()
    }
}

/// Returns what a step needs and this machine lacks.
pub(super) fn missing(checkout: &Checkout, step: &Step) -> Vec<&'static str> {
    let lacks = |need: &'static str| {
        let condition = CONDITIONS.iter().find(|(word, ..)| *word == need);
        let test = condition.map_or_else(|| format!("command -v {need}"), |(.., test)| (*test).to_owned());
        let is_met =
            checkout.command("sh").args(["-c", &test]).output().is_ok_and(|output| output.status.success());
        (!is_met).then_some(condition.map_or(need, |(_, shown, _)| shown))
    };
    step.needs.split_whitespace().filter_map(lacks).collect()
}

/// The steps that have passed with exactly the present files.
pub(super) struct Progress {
    folder: PathBuf,
}

impl Progress {
    pub(super) fn open(checkout: &Checkout) -> Result<Self> {
        let mut hash = Sha256::new();
        for file in checkout.files()? {
            hash.update(Sha256::digest(file.as_os_str().as_encoded_bytes()));
            hash.update(Sha256::digest(std::fs::read(checkout.root().join(file))?));
        }
        Ok(Self {
            folder: checkout.target_folder()?.join("passed").join(URL_SAFE_NO_PAD.encode(hash.finalize())),
        })
    }

    pub(super) fn has_passed(&self, step: &Step) -> bool {
        self.folder.join(step.name).exists()
    }

    pub(super) fn record(&self, step: &Step) -> Result<()> {
        std::fs::create_dir_all(&self.folder)?;
        Ok(std::fs::write(self.folder.join(step.name), "")?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_suite_with_other_programs_is_listed() {
        for file in Checkout::find().unwrap().files().unwrap() {
            if file.starts_with("tests/clients") && file.ends_with("run") {
                let path = file.to_string_lossy();
                assert!(SUITES.iter().any(|(_, command, _)| command.contains(&*path)), "{path}");
            }
        }
    }

    #[test]
    fn every_browser_suite_is_listed() {
        let manifest = Checkout::find().unwrap().read("web/package.json").unwrap();
        let manifest: serde_json::Value = serde_json::from_str(&manifest).unwrap();
        for script in manifest["scripts"].as_object().unwrap().keys().filter(|name| name.starts_with("e2e:"))
        {
            assert!(
                SUITES.iter().any(|(_, command, _)| command.split(' ').any(|word| word == script)),
                "{script}"
            );
        }
    }

    #[test]
    fn the_shares_contain_each_suite_once() {
        let steps: Vec<_> =
            ["1/3", "2/3", "3/3"].iter().flat_map(|share| Share::parse(share).unwrap().steps()).collect();
        for (name, ..) in SUITES {
            assert_eq!(steps.iter().filter(|step| step.name == *name).count(), 1, "{name}");
        }
        for invalid in ["", "3", "0/3", "4/3", "1/0"] {
            assert!(Share::parse(invalid).is_err(), "{invalid}");
        }
    }

    #[test]
    fn missing_programs_are_named() {
        let step = Step { needs: "sh no-such-program", ..all().next().unwrap() };
        assert_eq!(missing(&Checkout::find().unwrap(), &step), ["no-such-program"]);
    }
}
