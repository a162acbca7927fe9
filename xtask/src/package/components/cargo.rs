//! The crates that are linked into a program.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use anyhow::{Context as _, Result};
use serde::Deserialize;

use super::{Component, licence_files, native};
use crate::checkout::Checkout;
use crate::processes::output_of;

#[derive(Deserialize)]
struct Metadata {
    packages: Vec<Package>,
    resolve: Resolve,
}

#[derive(Deserialize)]
struct Package {
    id: String,
    name: String,
    version: String,
    license: Option<String>,
    manifest_path: PathBuf,
    authors: Vec<String>,
    /// `None` for packages of this project.
    source: Option<String>,
    dependencies: Vec<Dependency>,
}

#[derive(Deserialize)]
struct Dependency {
    name: String,
    kind: Option<String>,
}

impl Package {
    fn url(&self) -> String {
        format!("pkg:cargo/{}@{}", self.name, self.version.replace('+', "%2B"))
    }

    fn key(&self) -> (String, String) {
        (self.name.clone(), self.version.clone())
    }

    fn can_compile_c(&self) -> bool {
        let mut for_building = self.dependencies.iter().filter(|used| used.kind.as_deref() == Some("build"));
        for_building.any(|used| native::BUILDERS.contains(&used.name.as_str()))
    }
}

#[derive(Deserialize)]
struct Resolve {
    nodes: Vec<Node>,
}

#[derive(Deserialize)]
struct Node {
    id: String,
    dependencies: Vec<String>,
}

/// The package `root` of a workspace, with all crates and C libraries that it contains on this target.
pub(super) fn collect(workspace: &Checkout, root: &str, target: &str) -> Result<Vec<Component>> {
    let used = packages_in_program(workspace, root, target)?;
    let metadata: Metadata = workspace.metadata(&["--locked", "--filter-platform", target])?;
    let checksums = lock_checksums(&workspace.read("Cargo.lock")?)?;
    let packages = metadata.packages.iter().filter(|package| used.contains(&package.key()));
    let packages: BTreeMap<_, _> = packages.map(|package| (&package.id, package)).collect();

    let mut components = Vec::new();
    for node in &metadata.resolve.nodes {
        let Some(package) = packages.get(&node.id) else { continue };
        let folder = package.manifest_path.parent().context("a manifest is in no folder")?;
        let mut dependencies: BTreeSet<_> =
            node.dependencies.iter().filter_map(|id| Some(packages.get(id)?.url())).collect();

        if package.can_compile_c()
            && let Some(library) = native::library(&package.name, folder)?
        {
            dependencies.insert(library.url.clone());
            components.push(library);
        }

        components.push(Component {
            url: package.url(),
            name: package.name.clone(),
            version: package.version.clone(),
            // Older manifests write `MIT/Apache-2.0` for a choice.
            licence: package.license.as_ref().map(|licence| licence.replace(" / ", "/").replace('/', " OR ")),
            authors: package.authors.clone(),
            checksum: checksums.get(&package.key()).map(|checksum| ("SHA-256", checksum.clone())),
            dependencies,
            texts: if package.source.is_some() { licence_files(folder)? } else { Vec::new() },
            ..Component::default()
        });
    }
    Ok(components)
}

/// Names and versions of the packages that are linked into the program. `cargo metadata` would also list those that
/// only tests or build scripts use.
fn packages_in_program(workspace: &Checkout, root: &str, target: &str) -> Result<BTreeSet<(String, String)>> {
    let mut command = workspace.cargo();
    command.args(["tree", "--locked", "--package", root, "--edges", "normal,no-proc-macro"]);
    let text = output_of(command.args(["--prefix", "none", "--target", target]))?;

    // Packages that were filtered out leave empty lines.
    let packages = text.lines().filter(|line| !line.is_empty()).map(|line| {
        let mut words = line.split(' ');
        let name = words.next().unwrap_or_default();
        let version = words.next().and_then(|word| word.strip_prefix('v'));
        Ok((name.to_owned(), version.with_context(|| format!("cargo tree printed {line:?}"))?.to_owned()))
    });
    packages.collect()
}

/// Checksums of the lock file by name and version.
fn lock_checksums(lock: &str) -> Result<BTreeMap<(String, String), String>> {
    #[derive(Deserialize)]
    struct Lock {
        package: Vec<Locked>,
    }
    #[derive(Deserialize)]
    struct Locked {
        name: String,
        version: String,
        checksum: Option<String>,
    }
    let lock: Lock = toml::from_str(lock).context("Cargo.lock")?;
    let packages = lock.package.into_iter();
    Ok(packages.filter_map(|package| Some(((package.name, package.version), package.checksum?))).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn checksums_come_from_the_lock_file() {
        let lock = "version = 4\n[[package]]\nname = 'a'\nversion = '1.0.0'\nchecksum = 'ab'\n[[package]]\nname = 'own'\nversion = '0.0.0'";
        let checksums = lock_checksums(lock).unwrap();
        assert_eq!(checksums.into_iter().collect::<Vec<_>>(), [(("a".into(), "1.0.0".into()), "ab".into())]);
    }
}
