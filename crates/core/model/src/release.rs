//! The release of this program: its version, and the highest [feature level](crate::feature_level) that it reads and
//! writes.

use std::sync::atomic::{AtomicBool, Ordering};

/// The highest feature level of this release. Raise it with the first change of facts after a release.
pub const FEATURE_LEVEL: u32 = 7;

/// The highest feature level whose kinds of facts never change again: that of the latest release.
pub const PUBLISHED_LEVEL: u32 = 6;

static SIMULATES_NEXT: AtomicBool = AtomicBool::new(false);

/// Lets this process act as the next release, for tests of upgrades: it has a higher version and feature level, other
/// tables and another setting, and registration tokens count as a new kind of fact. Only `tests/next-release` calls this.
pub fn simulate_next() {
    SIMULATES_NEXT.store(true, Ordering::Relaxed);
}

/// Returns true if this program acts as the next release.
#[must_use]
pub fn simulates_next() -> bool {
    SIMULATES_NEXT.load(Ordering::Relaxed)
}

/// The version of this program.
#[must_use]
pub fn version() -> &'static str {
    if simulates_next() { "999.0.0" } else { env!("CARGO_PKG_VERSION") }
}

/// The highest feature level of this program.
#[must_use]
pub fn highest_level() -> u32 {
    FEATURE_LEVEL + u32::from(simulates_next())
}

/// Returns true if a version has a higher number than another one.
#[must_use]
pub fn is_newer(version: &str, other: &str) -> bool {
    let numbers = |version: &str| -> Vec<u64> {
        version.split(['.', '-', '+']).take(3).map(|number| number.parse().unwrap_or(0)).collect()
    };
    numbers(version) > numbers(other)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_compared_by_their_numbers() {
        assert!(is_newer("1.10.0", "1.9.3"));
        assert!(!is_newer("1.9.3", "1.10.0"));
        assert!(!is_newer("1.2.0", "1.2.0"));
    }

    /// The version and feature level of each release since 1.0.0. Commits 6cc424f3 and 2c616f3c share a version by mistake.
    const RELEASES: &[(&str, u32)] = &[("1.0.0", 3), ("1.0.0", 4), ("1.1.0", 5), ("1.2.0", 6)];

    /// The safeguards of an upgrade compare versions, and take an equal one for the same program.
    #[test]
    fn the_version_rises_with_the_feature_level() {
        assert_eq!(RELEASES.last().unwrap().1, PUBLISHED_LEVEL, "add the release to this list");
        for (released, level) in RELEASES.iter().filter(|(_, level)| *level < FEATURE_LEVEL) {
            assert!(
                is_newer(version(), released),
                "{released} has level {level}: raise the version in Cargo.toml"
            );
        }
    }

    #[test]
    fn the_chart_has_the_version_of_the_program() {
        let chart = include_str!("../../../../packaging/helm/alphorn/Chart.yaml");
        assert!(chart.contains(&format!("appVersion: \"{}\"", version())));
    }

    #[test]
    fn the_package_knows_its_feature_level() {
        let script = include_str!("../../../../packaging/debian/preinst");
        assert!(script.contains(&format!("\nhighest_level={FEATURE_LEVEL}\n")));
    }
}
