//! The Debian package: an `ar` archive with the package's description and scripts, and the files it installs.

use std::fmt::Write as _;
use std::io::Write as _;

use anyhow::{Context as _, Result};
use md5::{Digest as _, Md5};

use super::contents::Contents;
use super::release::Release;
use super::tree::{Tree, gzip};
use super::{Architecture, File};

/// The file that administrators change. Upgrades preserve their changes.
const CONFIGURATION: &str = "etc/alphorn/alphorn.toml";

/// The scripts that Debian's package manager runs.
const SCRIPTS: [&str; 5] = ["config", "preinst", "postinst", "prerm", "postrm"];

const MAINTAINER: &str = "Alphorn contributors <alphorn@alphorn.invalid>";

const DESCRIPTION: &str = "\
Description: Matrix homeserver with its own web client
 Alphorn is a messenger for organisations that must be able to communicate when
 things fail. A single server needs no database server, message broker or
 reverse proxy, and its web client also works while no server is reachable.
";

/// Creates the package.
pub(super) fn package(contents: &Contents<'_>, release: &Release) -> Result<File> {
    let version = release.debian_version();
    let architecture = Architecture::current()?.debian;
    let installed = installed_files(contents, release)?;
    let mut control = Tree::default();
    let libc = libc_version(&contents.programs.dynamic).context("the program does not use glibc")?;
    control.add("control", description(&version, architecture, &libc, &installed));
    control.add("conffiles", format!("/{CONFIGURATION}\n"));
    control.add("md5sums", checksums(&installed));
    control.add("templates", contents.source("debian/templates")?);
    for script in SCRIPTS {
        control.add_program(script, contents.source(&format!("debian/{script}"))?);
    }
    let parts = [
        ("debian-binary", b"2.0\n".to_vec()),
        ("control.tar.gz", gzip(&control.tar("./", release.time)?, release.compression)?),
        ("data.tar.gz", gzip(&installed.tar("./", release.time)?, release.compression)?),
    ];
    let name = format!("alphorn_{version}_{architecture}.deb");
    Ok(File { name, content: archive(&parts, release.time)? })
}

fn installed_files(contents: &Contents<'_>, release: &Release) -> Result<Tree> {
    let mut tree = Tree::default();
    tree.add_program("usr/bin/alphorn", contents.programs.dynamic.as_slice());
    tree.add(CONFIGURATION, contents.source("alphorn.toml")?);
    tree.add_program("usr/lib/alphorn/nats-server", contents.nats_server.program.as_slice());
    contents.add_units(&mut tree, "/usr")?;
    contents.add_completions(&mut tree, "usr/share");
    contents.add_monitoring(&mut tree, "usr/share", "/usr")?;
    for (name, page) in &contents.manual {
        tree.add(&format!("usr/share/man/man1/{name}.gz"), gzip(page, release.compression)?);
    }
    let documents = "usr/share/doc/alphorn";
    contents.add_documents(&mut tree, documents)?;
    tree.add(&format!("{documents}/copyright"), contents.source("debian/copyright")?);
    tree.add(&format!("{documents}/notices.gz"), gzip(contents.notices.as_bytes(), release.compression)?);
    tree.add(&format!("{documents}/changelog.gz"), gzip(changes(release).as_bytes(), release.compression)?);
    tree.add(&format!("{documents}/CHANGELOG.md"), contents.document("CHANGELOG.md")?);
    Ok(tree)
}

/// The entry for this version, in the format that Debian's tools read.
fn changes(release: &Release) -> String {
    format!(
        "alphorn ({}) stable; urgency=medium\n\n  * CHANGELOG.md in this folder lists all changes.\n\n -- {MAINTAINER}  {}\n",
        release.debian_version(),
        release.mail_date
    )
}

fn description(version: &str, architecture: &str, libc: &str, installed: &Tree) -> String {
    let size_kib: usize = installed.files().map(|(_, content)| content.len().div_ceil(1024)).sum();
    format!(
        "Package: alphorn\n\
         Version: {version}\n\
         Architecture: {architecture}\n\
         Maintainer: {MAINTAINER}\n\
         Installed-Size: {size_kib}\n\
         Depends: adduser, debconf (>= 0.5) | debconf-2.0, libc6 (>= {libc}), libgcc-s1 (>= 4.2)\n\
         Recommends: ca-certificates, espeak-ng\n\
         Section: net\n\
         Priority: optional\n\
         {DESCRIPTION}"
    )
}

/// The oldest glibc with all functions that the program uses. Their versions are in its table of symbols.
fn libc_version(program: &[u8]) -> Option<String> {
    const MARK: &[u8] = b"\0GLIBC_2.";
    let minors = program.windows(MARK.len()).enumerate().filter(|(_, window)| *window == MARK);
    let minors = minors.filter_map(|(start, _)| {
        let digits = program.get(start + MARK.len()..)?.iter().take_while(|byte| byte.is_ascii_digit());
        String::from_utf8(digits.copied().collect()).ok()?.parse::<u32>().ok()
    });
    Some(format!("2.{}", minors.max()?))
}

fn checksums(installed: &Tree) -> String {
    let mut text = String::new();
    for (path, content) in installed.files().filter(|(path, _)| *path != CONFIGURATION) {
        let _ = writeln!(text, "{}  {path}", hex::encode(Md5::digest(content)));
    }
    text
}

/// An archive in the format of `ar`.
fn archive(parts: &[(&str, Vec<u8>)], time: u64) -> Result<Vec<u8>> {
    let mut archive = b"!<arch>\n".to_vec();
    for (name, content) in parts {
        writeln!(archive, "{name:<16}{time:<12}0     0     100644  {:<10}`", content.len())?;
        archive.extend_from_slice(content);
        if content.len() % 2 == 1 {
            archive.push(b'\n');
        }
    }
    Ok(archive)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn archive_has_headers_of_60_bytes_and_even_offsets() {
        let archive =
            archive(&[("debian-binary", b"2.0".to_vec()), ("data.tar.gz", b"data".to_vec())], 7).unwrap();
        let expected = "!<arch>\n\
            debian-binary   7           0     0     100644  3         `\n2.0\n\
            data.tar.gz     7           0     0     100644  4         `\ndata";
        assert_eq!(String::from_utf8(archive).unwrap(), expected);
    }

    #[test]
    fn newest_symbol_determines_the_required_libc() {
        let program = b"..\0GLIBC_2.2.5\0GLIBC_2.34\0GLIBC_2.9\0GLIBC_PRIVATE\0";
        assert_eq!(libc_version(program).unwrap(), "2.34");
        assert_eq!(libc_version(b"static"), None);
    }

    #[test]
    fn checksums_leave_out_what_the_administrator_changes() {
        let mut tree = Tree::default();
        tree.add(CONFIGURATION, "settings");
        tree.add("usr/bin/alphorn", "");
        assert_eq!(checksums(&tree), "d41d8cd98f00b204e9800998ecf8427e  usr/bin/alphorn\n");
    }
}
