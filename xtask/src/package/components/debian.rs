//! The Debian packages from which files of the building machine are copied.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result, bail};

use super::Component;
use crate::processes::output_of;

/// Debian states licences in prose, file by file, and the notices contain that in full. These are the main licences of the source
/// packages that matter most.
const MAIN_LICENCES: [(&str, &str); 2] = [("espeak-ng", "GPL-3.0-or-later"), ("glibc", "LGPL-2.1-or-later")];

/// Debian's copyright files refer to the texts in this folder instead of quoting them.
const SHARED_TEXTS: &str = "/usr/share/common-licenses";

/// The exact source package of a component.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::package) struct Source {
    pub(in crate::package) name: String,
    pub(in crate::package) version: String,
}

impl Source {
    /// Where Debian stores it, also after it has left the mirrors.
    pub(in crate::package) fn address(&self) -> String {
        format!("https://snapshot.debian.org/package/{}/{}/", self.name, encode(&self.version))
    }
}

/// A Debian version as part of a URL.
pub(in crate::package) fn encode(version: &str) -> String {
    version.replace(':', "%3A").replace('+', "%2B")
}

/// The names of the packages that have installed these files. A file without a package is an error.
pub(super) fn owners(files: &[String]) -> Result<BTreeSet<String>> {
    // `/lib` is a link to `/usr/lib`, and dpkg knows each file by only one of its two paths.
    let paths = |file: &String| {
        let short = file.strip_prefix("/usr").unwrap_or(file);
        [short.to_owned(), format!("/usr{short}")]
    };
    let output = Command::new("dpkg-query").arg("--search").args(files.iter().flat_map(paths)).output();
    let listing = String::from_utf8(output.context("cannot run dpkg-query")?.stdout)?;

    let owner = |file: &String| {
        let mut entries = listing.lines().filter_map(|line| line.split_once(": "));
        // Lines about diversions have a sentence in the place of the name.
        let entry =
            entries.find(|(name, path)| !name.contains(' ') && paths(file).iter().any(|known| known == path));
        let (name, _) = entry
            .with_context(|| format!("{file} belongs to no Debian package, so its licence is unknown"))?;
        Ok(name.to_owned())
    };
    files.iter().map(owner).collect()
}

/// Describes an installed package.
pub(super) fn component(package: &str) -> Result<Component> {
    let format = "--showformat=${Package} ${Version} ${Architecture} ${source:Package} ${source:Version}";
    let fields = output_of(Command::new("dpkg-query").args(["--show", format, package]))?;
    let [name, version, architecture, source, source_version] = fields.split(' ').collect::<Vec<_>>()[..]
    else {
        bail!("expected five fields about {package} from dpkg-query, found {fields:?}");
    };

    let copyright = Path::new("/usr/share/doc").join(name).join("copyright");
    let text = super::read_text(&copyright)?;
    let mut texts = vec![copyright];
    for entry in std::fs::read_dir(SHARED_TEXTS)? {
        let path = entry?.path();
        if text.contains(&*path.to_string_lossy()) {
            texts.push(path);
        }
    }

    let licence = MAIN_LICENCES.iter().find(|(known, _)| *known == source);
    Ok(Component {
        url: format!("pkg:deb/debian/{name}@{}?arch={architecture}&upstream={source}", encode(version)),
        name: name.to_owned(),
        version: version.to_owned(),
        licence: licence.map(|(_, licence)| (*licence).to_owned()),
        source: Some(Source { name: source.to_owned(), version: source_version.to_owned() }),
        texts,
        ..Component::default()
    })
}
