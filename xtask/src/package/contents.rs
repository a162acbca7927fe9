//! What several packages contain: programs, manual, completions and notices.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result, bail};

use super::build::Programs;
use super::nats_server::NatsServer;
use super::tree::Tree;
use crate::checkout::Checkout;

/// The folder of the checkout with unit, configuration and scripts.
const SOURCES: &str = "packaging";

/// Shells and where they look for completions, below a folder such as `/usr/share`.
const COMPLETIONS: [(&str, &str); 3] = [
    ("bash", "bash-completion/completions/alphorn"),
    ("zsh", "zsh/vendor-completions/_alphorn"),
    ("fish", "fish/vendor_completions.d/alphorn.fish"),
];

/// The units of systemd.
const UNITS: [&str; 7] = [
    "alphorn.service",
    "alphorn-edge.service",
    "alphorn-log.service",
    "alphorn-upgrade.service",
    "alphorn-archiver.service",
    "alphorn-rehearsal.service",
    "alphorn-rehearsal.timer",
];

/// The parts of all packages.
pub(super) struct Contents<'a> {
    checkout: &'a Checkout,
    pub(super) programs: Programs,
    /// The log server of clusters.
    pub(super) nats_server: NatsServer,
    /// The pages of the manual by file name.
    pub(super) manual: Vec<(String, Vec<u8>)>,
    /// Completions by path, as in [`COMPLETIONS`].
    completions: Vec<(&'static str, Vec<u8>)>,
    /// Licences of all packages that the program contains.
    pub(super) notices: String,
}

impl<'a> Contents<'a> {
    /// Lets the program write its manual and completions.
    pub(super) fn collect(
        checkout: &'a Checkout,
        programs: Programs,
        nats_server: NatsServer,
        notices: String,
    ) -> Result<Self> {
        let completions = COMPLETIONS.iter().map(|(shell, path)| {
            let output = Command::new(&programs.path).args(["completions", shell]).output()?;
            if !output.status.success() {
                bail!("alphorn completions {shell} failed ({})", output.status);
            }
            Ok((*path, output.stdout))
        });
        let completions = completions.collect::<Result<_>>()?;
        let manual = manual(&programs.path)?;
        Ok(Self { checkout, programs, nats_server, manual, completions, notices })
    }

    /// A file of the folder `packaging`.
    pub(super) fn source(&self, name: &str) -> Result<String> {
        self.checkout.read(&format!("{SOURCES}/{name}"))
    }

    /// A file at the root of the repository.
    pub(super) fn document(&self, name: &str) -> Result<String> {
        self.checkout.read(name)
    }

    /// Adds the units of systemd, for a program that is installed below `prefix`.
    pub(super) fn add_units(&self, tree: &mut Tree, prefix: &str) -> Result<()> {
        for unit in UNITS {
            tree.add(&format!("lib/systemd/system/{unit}"), self.source_for(unit, prefix)?);
        }
        Ok(())
    }

    /// A file of the folder `packaging`, with the paths of an installation below `prefix`.
    fn source_for(&self, name: &str, prefix: &str) -> Result<String> {
        let moved =
            |text: String, path: &str| text.replace(&format!("/usr/{path}"), &format!("{prefix}/{path}"));
        Ok(["bin/alphorn", "share/doc/alphorn"].into_iter().fold(self.source(name)?, moved))
    }

    /// Adds the alert rules and the dashboard below a folder such as `usr/share`.
    pub(super) fn add_monitoring(&self, tree: &mut Tree, folder: &str, prefix: &str) -> Result<()> {
        for name in ["monitoring/alerts.yml", "monitoring/dashboard.json"] {
            tree.add(&format!("{folder}/alphorn/{name}"), self.source_for(name, prefix)?);
        }
        Ok(())
    }

    /// Adds the folder `docs` with its subfolders and pictures. The alert rules link to it, because it is readable while the server is down.
    pub(super) fn add_documents(&self, tree: &mut Tree, folder: &str) -> Result<()> {
        for file in self.checkout.files()? {
            for name in installed_names(&file) {
                tree.add(
                    &format!("{folder}/{}", name.display()),
                    fs::read(self.checkout.root().join(&file))?,
                );
            }
        }
        Ok(())
    }

    /// Adds the completions below `folder`.
    pub(super) fn add_completions(&self, tree: &mut Tree, folder: &str) {
        for (path, script) in &self.completions {
            tree.add(&format!("{folder}/{path}"), script.as_slice());
        }
    }
}

/// Returns the paths of a file of the checkout in the installed `docs`. The OpenAPI documents are also at its top, where
/// version 1.1 installed them.
fn installed_names(file: &Path) -> impl Iterator<Item = &Path> {
    ["docs", "docs/openapi"].into_iter().filter_map(move |folder| file.strip_prefix(folder).ok())
}

fn manual(program: &Path) -> Result<Vec<(String, Vec<u8>)>> {
    let folder = program.with_extension("manual");
    if folder.exists() {
        fs::remove_dir_all(&folder)?;
    }
    if !Command::new(program).arg("man").arg(&folder).status()?.success() {
        bail!("alphorn man failed");
    }
    let mut pages = Vec::new();
    for entry in fs::read_dir(&folder)? {
        let path = entry?.path();
        let name = path.file_name().and_then(|name| name.to_str()).context("a page's name is not UTF-8")?;
        pages.push((name.to_owned(), fs::read(&path)?));
    }
    pages.sort();
    Ok(pages)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The APIs whose documents version 1.1 installed.
    const RELEASED_APIS: &str = "admin alerts approvals appservices archive backups cases compliance conferences \
        directory drills evidence federation integrations journal meetings moves operation privacy ringing sign-in";

    #[test]
    fn released_openapi_documents_are_installed_at_their_old_and_new_paths() {
        let files = Checkout::find().unwrap().files().unwrap();
        let installed: Vec<_> = files.iter().flat_map(|file| installed_names(file)).collect();

        for api in RELEASED_APIS.split_whitespace() {
            for name in [format!("{api}-api.openapi.json"), format!("openapi/{api}-api.openapi.json")] {
                assert!(installed.contains(&Path::new(&name)), "{name}");
            }
        }
    }
}
