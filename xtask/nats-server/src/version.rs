//! Versions of the NATS server, and the oldest supported one.

use std::fmt;

/// The oldest version that Alphorn supports.
///
/// docs/install/own-nats.md explains why older versions cannot be used.
pub const VERSION_MIN: Version = Version { major: 2, minor: 14, patch: 4 };

/// The version with which Alphorn is tested.
pub const VERSION_TESTED: Version = Version { major: 2, minor: 15, patch: 1 };

/// A released version.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Version {
    major: u32,
    minor: u32,
    patch: u32,
}

impl Version {
    /// Parses `nats-server: v2.15.1` or `2.15.1`. Previews of a release, such as `2.15.0-RC.1`, are refused.
    #[must_use]
    pub fn parse(output: &str) -> Option<Self> {
        let word = output.split_whitespace().last()?;
        let number = word.strip_prefix('v').unwrap_or(word);
        // A suffix after a plus sign is the packager's, and is ignored.
        let (number, _) = number.split_once('+').unwrap_or((number, ""));
        let mut parts = number.split('.').map(|part| part.parse().ok());
        let version = Self { major: parts.next()??, minor: parts.next()??, patch: parts.next()?? };
        parts.next().is_none().then_some(version)
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.major, self.minor, self.patch)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_versions_of_releases_are_parsed() {
        assert_eq!(Version::parse("nats-server: v2.15.1\n"), Some(VERSION_TESTED));
        assert_eq!(Version::parse("2.14.4+ds"), Some(VERSION_MIN));
        for wrong in ["", "nats-server: v2.15", "v2.15.0-RC.1", "2.15.1.0", "two"] {
            assert_eq!(Version::parse(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn versions_are_compared_by_number() {
        let parse = |text| Version::parse(text).unwrap();
        assert!(
            parse("2.9.10") < VERSION_MIN
                && VERSION_MIN < parse("2.14.10")
                && parse("2.14.10") < VERSION_TESTED
        );
    }
}
