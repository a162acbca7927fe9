//! The version and time of what is packaged, from the manifest and the commit.

use anyhow::{Context as _, Result, bail};
use flate2::Compression;

use crate::checkout::Checkout;

/// Ends the version of packages whose programs were not built for them.
pub(super) const REHEARSAL: &str = ".rehearsal";

/// What is packaged.
#[derive(Clone, Debug)]
pub(super) struct Release {
    /// The version in the manifest.
    pub(super) number: String,
    /// Time and hash of a commit that is not tagged as that version.
    snapshot: Option<String>,
    /// Seconds since 1970 at which the commit was made. All files get this time.
    pub(super) time: u64,
    /// The same time in the format of RFC 3339.
    pub(super) date: String,
    /// The same time in the format of e-mails.
    pub(super) mail_date: String,
    pub(super) compression: Compression,
}

impl Release {
    /// The release that the checkout's current commit is. A rehearsal says so in its version, and is not compressed.
    pub(super) fn of(checkout: &Checkout, is_rehearsal: bool) -> Result<Self> {
        let manifest = checkout.text("Cargo.toml".as_ref())?.context("Cargo.toml is not text")?;
        let manifest: toml::Table = manifest.parse().context("Cargo.toml")?;
        let number = manifest
            .get("workspace")
            .and_then(|workspace| workspace.get("package")?.get("version")?.as_str())
            .context("Cargo.toml has no workspace version")?;
        let commit_date =
            |format: &str| git(checkout, &["log", "-1", &format!("--date={format}"), "--format=%cd"]);
        let digits = commit_date("format-local:%Y%m%d%H%M%S")?;
        let hash = git(checkout, &["log", "-1", "--abbrev=10", "--format=%h"])?;
        let tagged =
            git(checkout, &["tag", "--points-at", "HEAD"])?.lines().any(|tag| tag == format!("v{number}"));
        let mark = if is_rehearsal { REHEARSAL } else { "" };

        Ok(Self {
            number: number.to_owned(),
            snapshot: (is_rehearsal || !tagged).then(|| format!("git{digits}.{hash}{mark}")),
            compression: if is_rehearsal { Compression::none() } else { Compression::best() },
            time: commit_date("format-local:%s")?.parse().context("git's time of the commit")?,
            date: commit_date("format-local:%Y-%m-%dT%H:%M:%SZ")?,
            mail_date: commit_date("rfc-local")?,
        })
    }

    /// The version in Debian's format. A snapshot sorts before the release that follows it.
    pub(super) fn debian_version(&self) -> String {
        self.version('~')
    }

    /// The version in the format of Semantic Versioning.
    pub(super) fn semantic_version(&self) -> String {
        self.version('-')
    }

    fn version(&self, separator: char) -> String {
        match &self.snapshot {
            Some(snapshot) => format!("{}{separator}{snapshot}", self.number),
            None => self.number.clone(),
        }
    }
}

fn git(checkout: &Checkout, args: &[&str]) -> Result<String> {
    let output = checkout.command("git").args(args).env("TZ", "UTC").output().context("cannot run git")?;
    if !output.status.success() {
        bail!("git {} failed: {}", args.join(" "), String::from_utf8_lossy(&output.stderr).trim());
    }
    Ok(String::from_utf8(output.stdout)?.trim().to_owned())
}

#[cfg(test)]
pub(super) fn example() -> Release {
    Release {
        number: "1.2.0".to_owned(),
        snapshot: Some("git20261218165501.9a7d1e8".to_owned()),
        compression: Compression::none(),
        time: 1_797_612_901,
        date: "2026-12-18T16:55:01Z".to_owned(),
        mail_date: "Fri, 18 Dec 2026 16:55:01 +0000".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn snapshots_are_older_than_their_release_in_each_format() {
        let snapshot = example();
        assert_eq!(snapshot.debian_version(), "1.2.0~git20261218165501.9a7d1e8");
        assert_eq!(snapshot.semantic_version(), "1.2.0-git20261218165501.9a7d1e8");
        let release = Release { snapshot: None, ..snapshot };
        assert_eq!(release.debian_version(), "1.2.0");
    }
}
