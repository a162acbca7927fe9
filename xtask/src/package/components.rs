//! The packages of others that the program contains: from Cargo, from npm for the web client, two C libraries, and a font.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result, bail, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::Deserialize;

use super::hex;
use crate::checkout::Checkout;

/// A package that is part of the program.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Component {
    /// Its address as a package URL, such as `pkg:cargo/serde@1.0.0`.
    pub(super) url: String,
    pub(super) name: String,
    pub(super) version: String,
    /// An SPDX expression.
    pub(super) licence: Option<String>,
    /// Algorithm and hexadecimal value.
    pub(super) checksum: Option<(&'static str, String)>,
    /// Package URLs of the packages that it uses.
    pub(super) dependencies: BTreeSet<String>,
    /// Where its source is on this machine.
    pub(super) folder: Option<PathBuf>,
}

/// All of them, sorted. The first package of each kind is Alphorn's own.
pub(super) fn collect(checkout: &Checkout) -> Result<Vec<Component>> {
    let mut components = of_cargo(checkout)?;
    components.extend(of_npm(checkout)?);
    components.extend(of_c(checkout, &components)?);
    components.push(font(checkout));
    components.sort();
    Ok(components)
}

/// The font of the PDF files in the export of a case.
fn font(checkout: &Checkout) -> Component {
    Component {
        url: "pkg:generic/dejavu-sans-mono@2.37".to_owned(),
        name: "dejavu-sans-mono".to_owned(),
        version: "2.37".to_owned(),
        licence: Some("Bitstream-Vera".to_owned()),
        checksum: None,
        dependencies: BTreeSet::new(),
        folder: Some(checkout.root().join("crates/compliance/cases/font")),
    }
}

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

fn of_cargo(checkout: &Checkout) -> Result<Vec<Component>> {
    let target = checkout.host_target()?;
    let used = packages_in_program(checkout, &target)?;
    let metadata: Metadata = checkout.metadata(&["--locked", "--filter-platform", &target])?;
    let checksums =
        lock_checksums(&checkout.text(Path::new("Cargo.lock"))?.context("Cargo.lock is not text")?)?;
    let url = |package: &Package| format!("pkg:cargo/{}@{}", package.name, package.version);
    let packages: BTreeMap<&str, &Package> = metadata
        .packages
        .iter()
        .filter(|package| used.contains(&(package.name.clone(), package.version.clone())))
        .map(|package| (package.id.as_str(), package))
        .collect();
    let components = metadata.resolve.nodes.iter().filter_map(|node| {
        let package = packages.get(node.id.as_str())?;
        let dependencies = node.dependencies.iter().filter_map(|id| packages.get(id.as_str()));
        let checksum = checksums.get(&(package.name.clone(), package.version.clone()));
        Some(Component {
            url: url(package),
            name: package.name.clone(),
            version: package.version.clone(),
            // Older manifests write `MIT/Apache-2.0` for a choice.
            licence: package.license.as_ref().map(|licence| licence.replace('/', " OR ")),
            checksum: checksum.map(|checksum| ("SHA-256", checksum.clone())),
            dependencies: dependencies.map(|package| url(package)).collect(),
            folder: package.manifest_path.parent().map(Path::to_owned),
        })
    });
    Ok(components.collect())
}

/// Names and versions of the packages that are linked into the program. `cargo metadata` would also list those that
/// only tests or build scripts use.
fn packages_in_program(checkout: &Checkout, target: &str) -> Result<BTreeSet<(String, String)>> {
    let mut command = checkout.cargo();
    command.args(["tree", "--locked", "--package", "alphorn", "--edges", "normal,no-proc-macro"]);
    let output = command.args(["--prefix", "none", "--target", target]).output()?;
    ensure!(output.status.success(), "cargo tree failed: {}", String::from_utf8_lossy(&output.stderr).trim());
    let text = String::from_utf8(output.stdout)?;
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

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct NpmPackage {
    #[serde(default)]
    version: String,
    license: Option<String>,
    integrity: Option<String>,
    #[serde(default)]
    dependencies: BTreeMap<String, String>,
    #[serde(default)]
    optional_dependencies: BTreeMap<String, String>,
}

type NpmPackages = BTreeMap<String, NpmPackage>;

fn of_npm(checkout: &Checkout) -> Result<Vec<Component>> {
    #[derive(Deserialize)]
    struct Lock {
        packages: NpmPackages,
    }
    let lock = checkout.text(Path::new("web/package-lock.json"))?.context("package-lock.json is not text")?;
    let lock: Lock = serde_json::from_str(&lock).context("package-lock.json")?;
    let mut components = npm_components(&lock.packages)?;
    for component in &mut components {
        component.folder = component.folder.take().map(|folder| checkout.root().join("web").join(folder));
    }
    Ok(components)
}

/// The packages that the web client uses, directly or through others. Development dependencies are not in it.
fn npm_components(packages: &NpmPackages) -> Result<Vec<Component>> {
    let mut components = Vec::new();
    let mut found = BTreeSet::from([String::new()]);
    let mut waiting = vec![String::new()];
    while let Some(path) = waiting.pop() {
        let package = packages.get(&path).with_context(|| format!("package-lock.json has no {path:?}"))?;
        let mut dependencies = BTreeSet::new();
        for name in package.dependencies.keys().chain(package.optional_dependencies.keys()) {
            // Optional dependencies may be missing.
            let Some(used) = npm_resolve(packages, &path, name) else { continue };
            dependencies.insert(npm_url(packages, &used));
            if found.insert(used.clone()) {
                waiting.push(used);
            }
        }
        components.push(Component {
            url: npm_url(packages, &path),
            name: npm_name(&path).to_owned(),
            version: package.version.clone(),
            licence: package.license.clone(),
            checksum: package.integrity.as_deref().map(npm_checksum).transpose()?,
            dependencies,
            folder: Some(PathBuf::from(path)),
        });
    }
    Ok(components)
}

/// Where `name` is found by the package at `path`: in its own folder or in one above.
fn npm_resolve(packages: &NpmPackages, path: &str, name: &str) -> Option<String> {
    let mut folder = path;
    loop {
        let slash = if folder.is_empty() { "" } else { "/" };
        let candidate = format!("{folder}{slash}node_modules/{name}");
        if packages.contains_key(&candidate) {
            return Some(candidate);
        }
        if folder.is_empty() {
            return None;
        }
        let above = folder.rfind("node_modules/").and_then(|start| folder.get(..start)).unwrap_or_default();
        folder = above.trim_end_matches('/');
    }
}

fn npm_name(path: &str) -> &str {
    path.rsplit("node_modules/").next().filter(|name| !name.is_empty()).unwrap_or("alphorn-web")
}

fn npm_url(packages: &NpmPackages, path: &str) -> String {
    let version = packages.get(path).map_or("", |package| package.version.as_str());
    format!("pkg:npm/{}@{version}", npm_name(path).replace('@', "%40"))
}

fn npm_checksum(integrity: &str) -> Result<(&'static str, String)> {
    let encoded =
        integrity.strip_prefix("sha512-").with_context(|| format!("unknown checksum {integrity}"))?;
    Ok(("SHA-512", hex(&STANDARD.decode(encoded)?)))
}

/// SQLite, which a Cargo package brings, and the C library of the standalone program.
fn of_c(checkout: &Checkout, components: &[Component]) -> Result<Vec<Component>> {
    let sqlite = components.iter().find(|component| component.name == "libsqlite3-sys");
    let folder =
        sqlite.and_then(|component| component.folder.clone()).context("libsqlite3-sys is not used")?;
    let header = fs::read_to_string(folder.join("sqlite3/sqlite3.h")).context("SQLite's header")?;
    let version = header.lines().find_map(|line| line.strip_prefix("#define SQLITE_VERSION "));
    let sqlite = version.context("SQLite's header has no version")?.trim().trim_matches('"');
    let output = Command::new("getconf").arg("GNU_LIBC_VERSION").current_dir(checkout.root()).output()?;
    let output = String::from_utf8(output.stdout)?;
    let Some(glibc) = output.trim().strip_prefix("glibc ") else {
        bail!("getconf names no version of glibc but {output:?}");
    };
    let component = |name: &str, version: &str, licence: &str| Component {
        url: format!("pkg:generic/{name}@{version}"),
        name: name.to_owned(),
        version: version.to_owned(),
        licence: Some(licence.to_owned()),
        checksum: None,
        dependencies: BTreeSet::new(),
        folder: None,
    };
    Ok(vec![component("sqlite", sqlite, "blessing"), component("glibc", glibc, "LGPL-2.1-or-later")])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn web_client_has_direct_and_indirect_dependencies_but_not_those_of_its_development() {
        let lock = r#"{
            "": { "version": "1.0.0", "dependencies": { "a": "*" }, "devDependencies": { "tests": "*" } },
            "node_modules/a": { "version": "2.0.0", "dependencies": { "@b/c": "*", "d": "*" } },
            "node_modules/a/node_modules/d": { "version": "3.0.0", "dependencies": { "@b/c": "*" } },
            "node_modules/@b/c": { "version": "4.0.0", "integrity": "sha512-q80=" },
            "node_modules/d": { "version": "5.0.0" },
            "node_modules/tests": { "version": "6.0.0" }
        }"#;
        let mut components = npm_components(&serde_json::from_str(lock).unwrap()).unwrap();
        components.sort();
        let urls: Vec<_> = components.iter().map(|component| component.url.as_str()).collect();
        assert_eq!(
            urls,
            ["pkg:npm/%40b/c@4.0.0", "pkg:npm/a@2.0.0", "pkg:npm/alphorn-web@1.0.0", "pkg:npm/d@3.0.0"]
        );
        assert_eq!(components[0].checksum, Some(("SHA-512", "abcd".to_owned())));
        assert!(components[3].dependencies.contains("pkg:npm/%40b/c@4.0.0"));
    }

    #[test]
    fn checksums_come_from_the_lock_file() {
        let lock = "version = 4\n[[package]]\nname = 'a'\nversion = '1.0.0'\nchecksum = 'ab'\n[[package]]\nname = 'own'\nversion = '0.0.0'";
        let checksums = lock_checksums(lock).unwrap();
        assert_eq!(checksums.into_iter().collect::<Vec<_>>(), [(("a".into(), "1.0.0".into()), "ab".into())]);
    }
}
