//! The npm packages of the web client, and the check of their licences.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, Result, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::Deserialize;

use super::{Component, licence_files};
use crate::checkout::Checkout;
use crate::dependencies::allowed_licences;

/// Allowed in addition to the licences of `deny.toml`. Its conditions concern only the fonts themselves.
const FONT_LICENCE: &str = "OFL-1.1";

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
    /// Set for native modules of Node, which never reach a browser.
    os: Option<Vec<String>>,
}

type NpmPackages = BTreeMap<String, NpmPackage>;

/// The components with their licence files, which must be installed.
pub(super) fn collect(checkout: &Checkout) -> Result<Vec<Component>> {
    let mut components = checked_components(checkout)?;
    for (path, component) in components.iter_mut().filter(|(path, _)| !path.is_empty()) {
        component.texts = licence_files(&checkout.root().join("web").join(path))?;
    }
    Ok(components.into_values().collect())
}

/// The components of the lock file, by their folders. Fails if a licence is not allowed.
fn checked_components(checkout: &Checkout) -> Result<BTreeMap<String, Component>> {
    #[derive(Deserialize)]
    struct Lock {
        packages: NpmPackages,
    }
    let lock: Lock =
        serde_json::from_str(&checkout.read("web/package-lock.json")?).context("package-lock.json")?;
    let components = npm_components(&lock.packages)?;

    let mut allowed = allowed_licences(checkout)?;
    allowed.push(FONT_LICENCE.to_owned());
    for Component { name, licence, .. } in components.values() {
        let licence = licence.as_deref().unwrap_or("none");
        ensure!(
            is_allowed(licence, &allowed),
            "deny.toml does not allow the licence of the npm package {name}: {licence}"
        );
    }
    Ok(components)
}

/// Evaluates an SPDX expression. One with inner brackets is refused instead of guessed at.
fn is_allowed(expression: &str, allowed: &[String]) -> bool {
    let expression = expression.trim_matches(['(', ')']);
    let is_listed = |licence: &str| allowed.iter().any(|known| known == licence);
    !expression.contains(['(', ')'])
        && expression.split(" OR ").any(|choice| choice.split(" AND ").all(is_listed))
}

/// The packages that the web client uses, directly or through others. Development dependencies are not in it.
fn npm_components(packages: &NpmPackages) -> Result<BTreeMap<String, Component>> {
    let mut components = BTreeMap::new();
    let mut found = BTreeSet::from([String::new()]);
    let mut waiting = vec![String::new()];
    while let Some(path) = waiting.pop() {
        let package = packages.get(&path).with_context(|| format!("package-lock.json has no {path:?}"))?;
        let mut dependencies = BTreeSet::new();
        for name in package.dependencies.keys().chain(package.optional_dependencies.keys()) {
            // Optional dependencies may be missing.
            let Some(used) = npm_resolve(packages, &path, name) else { continue };
            if packages.get(&used).is_some_and(|package| package.os.is_some()) {
                continue;
            }
            dependencies.insert(npm_url(packages, &used));
            if found.insert(used.clone()) {
                waiting.push(used);
            }
        }

        let component = Component {
            url: npm_url(packages, &path),
            name: npm_name(&path).to_owned(),
            version: package.version.clone(),
            licence: package.license.clone(),
            checksum: package.integrity.as_deref().map(npm_checksum).transpose()?,
            dependencies,
            ..Component::default()
        };
        components.insert(path, component);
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
    Ok(("SHA-512", hex::encode(STANDARD.decode(encoded)?)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn web_client_has_direct_and_indirect_dependencies_but_not_those_of_its_development() {
        let lock = r#"{
            "": { "version": "1.0.0", "dependencies": { "a": "*" }, "devDependencies": { "tests": "*" } },
            "node_modules/a": { "version": "2.0.0", "dependencies": { "@b/c": "*", "d": "*" }, "optionalDependencies": { "native": "*" } },
            "node_modules/native": { "version": "7.0.0", "os": ["android"] },
            "node_modules/a/node_modules/d": { "version": "3.0.0", "dependencies": { "@b/c": "*" } },
            "node_modules/@b/c": { "version": "4.0.0", "integrity": "sha512-q80=" },
            "node_modules/d": { "version": "5.0.0" },
            "node_modules/tests": { "version": "6.0.0" }
        }"#;
        let mut components: Vec<_> =
            npm_components(&serde_json::from_str(lock).unwrap()).unwrap().into_values().collect();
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
    fn all_packages_of_the_web_client_have_allowed_licences() {
        let components = checked_components(&Checkout::find().unwrap()).unwrap();
        assert!(components.contains_key("node_modules/react"));
    }

    #[test]
    fn one_licence_of_a_choice_and_all_of_a_combination_must_be_allowed() {
        let allowed = ["MIT".to_owned(), "ISC".to_owned()];
        for expression in ["MIT", "(GPL-3.0-only OR MIT)", "(MIT AND ISC)"] {
            assert!(is_allowed(expression, &allowed), "{expression}");
        }
        for expression in ["", "GPL-3.0-only", "MIT AND GPL-3.0-only", "(MIT OR ISC) AND (GPL-3.0-only)"] {
            assert!(!is_allowed(expression, &allowed), "{expression}");
        }
    }
}
