//! The options of `cargo xtask release`.

use std::path::{PathBuf, absolute};

use anyhow::{Context as _, Result, bail, ensure};

pub(super) const USAGE: &str = "\
usage: cargo xtask release --key FILE --windows-desktop FILE [OPTIONS]

Creates a folder with the packages of the server and the desktop program, their bills of materials and notices, and signed
checksums. It checks all prerequisites first. See docs/contributors/release.md.

  --key FILE              the SSH key that signs: a private key, or the public key of one in ssh-agent
  --windows-desktop FILE  alphorn-desktop.exe, which desktop/build has made on Windows from the same commit
  --without PART          leave out windows-desktop, linux-desktop or advisories, and record that; can be repeated
  --output FOLDER         a folder that does not exist yet; by default releases/VERSION in the target folder
  --check                 only check the prerequisites

With programs that are already built, the result is an uncompressed rehearsal, and is marked as one:

  --program FILE          the server
  --linux-desktop FILE    the desktop program for Linux
";

/// What a releaser can leave out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Part {
    WindowsDesktop,
    LinuxDesktop,
    Advisories,
}

impl Part {
    fn parse(name: &str) -> Result<Self> {
        match name {
            "windows-desktop" => Ok(Self::WindowsDesktop),
            "linux-desktop" => Ok(Self::LinuxDesktop),
            "advisories" => Ok(Self::Advisories),
            _ => {
                bail!("expected windows-desktop, linux-desktop or advisories after --without, found `{name}`")
            }
        }
    }

    const fn description(self) -> &'static str {
        match self {
            Self::WindowsDesktop => "the desktop program for Windows",
            Self::LinuxDesktop => "the desktop program for Linux",
            Self::Advisories => "the check for known vulnerabilities",
        }
    }
}

/// All paths are absolute, because commands run in other folders.
#[derive(Debug, Default)]
pub(super) struct Options {
    pub(super) key: Option<PathBuf>,
    pub(super) output: Option<PathBuf>,
    pub(super) program: Option<PathBuf>,
    pub(super) linux_program: Option<PathBuf>,
    pub(super) windows_program: Option<PathBuf>,
    pub(super) only_checks: bool,
    without: Vec<Part>,
}

impl Options {
    /// Returns `None` if the user asks for help.
    pub(super) fn parse(args: &[String]) -> Result<Option<Self>> {
        let mut options = Self::default();
        let mut args = args.iter();
        while let Some(option) = args.next() {
            let mut value = || args.next().with_context(|| format!("{option} needs a value"));
            match option.as_str() {
                "--key" => options.key = Some(absolute(value()?)?),
                "--output" => options.output = Some(absolute(value()?)?),
                "--program" => options.program = Some(absolute(value()?)?),
                "--linux-desktop" => options.linux_program = Some(absolute(value()?)?),
                "--windows-desktop" => options.windows_program = Some(absolute(value()?)?),
                "--without" => options.without.push(Part::parse(value()?)?),
                "--check" => options.only_checks = true,
                "--help" | "-h" => return Ok(None),
                _ => bail!("unknown option `{option}`\n\n{USAGE}"),
            }
        }

        for (part, program) in
            [(Part::LinuxDesktop, &options.linux_program), (Part::WindowsDesktop, &options.windows_program)]
        {
            ensure!(
                program.is_none() || options.includes(part),
                "{} is both given and left out",
                part.description()
            );
        }
        Ok(Some(options))
    }

    pub(super) fn includes(&self, part: Part) -> bool {
        !self.without.contains(&part)
    }

    pub(super) const fn is_rehearsal(&self) -> bool {
        self.program.is_some() || self.linux_program.is_some()
    }

    /// One line for each way in which the result differs from a complete release.
    pub(super) fn reservations(&self) -> String {
        let mut text: String =
            self.without.iter().map(|part| format!("Left out: {}\n", part.description())).collect();
        if self.is_rehearsal() {
            text.push_str("Rehearsal: the programs may not match the commit. Do not publish these files.\n");
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &str) -> Result<Option<Options>> {
        Options::parse(&line.split(' ').map(str::to_owned).collect::<Vec<_>>())
    }

    #[test]
    fn each_difference_from_a_complete_release_is_recorded() {
        let reservations = |line| parse(line).unwrap().unwrap().reservations();
        assert_eq!(reservations("--key k --windows-desktop a.exe"), "");
        assert_eq!(reservations("--without advisories"), "Left out: the check for known vulnerabilities\n");
        assert!(reservations("--program a").starts_with("Rehearsal"));
        assert!(reservations("--linux-desktop a").starts_with("Rehearsal"));
    }

    #[test]
    fn incomplete_unknown_and_contradictory_options_are_refused() {
        for line in
            ["--key", "--fast", "--without signature", "--windows-desktop a.exe --without windows-desktop"]
        {
            assert!(parse(line).is_err(), "{line}");
        }
    }
}
