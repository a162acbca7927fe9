//! The bill of materials in CycloneDX format, and the licences of everything that it lists.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::path::PathBuf;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::File;
use super::components::{Component, PUBLIC_DOMAIN_OF_SQLITE, read_text};
use super::release::Release;
use crate::checkout::Checkout;

/// For packages that name a licence without including its text.
const STANDARD_TEXTS: [(&str, &str); 3] = [
    ("Apache-2.0", "LICENSE"),
    ("BSD-3-Clause", "packaging/licences/BSD-3-Clause.txt"),
    ("MIT", "packaging/licences/MIT.txt"),
];

const SOURCE_OFFER: &str = "packaging/licences/source-offer.txt";

/// Creates the bill of materials.
pub(super) fn bill(product: &str, components: &[Component], release: &Release) -> Result<File> {
    let version = release.semantic_version();
    let url = format!("pkg:generic/{product}@{version}");

    let indirect: BTreeSet<_> = components.iter().flat_map(|component| &component.dependencies).collect();
    let direct = components.iter().filter(|component| !indirect.contains(&component.url));
    let mut dependencies = vec![json!({
        "ref": url,
        "dependsOn": direct.map(|component| &component.url).collect::<Vec<_>>(),
    })];
    dependencies.extend(
        components
            .iter()
            .map(|component| json!({ "ref": component.url, "dependsOn": component.dependencies })),
    );

    let bill = json!({
        "$schema": "http://cyclonedx.org/schema/bom-1.6.schema.json",
        "bomFormat": "CycloneDX",
        "specVersion": "1.6",
        "version": 1,
        "metadata": {
            "timestamp": release.date,
            "component": {
                "type": "application",
                "bom-ref": url,
                "name": product,
                "version": version,
                "licenses": [{ "expression": "Apache-2.0" }],
            },
        },
        "components": components.iter().map(entry).collect::<Vec<_>>(),
        "dependencies": dependencies,
    });
    let content = serde_json::to_vec_pretty(&bill)?;
    Ok(File { name: format!("{product}-{version}.cdx.json"), content })
}

fn entry(component: &Component) -> Value {
    let mut entry = json!({
        "type": "library",
        "bom-ref": component.url,
        "name": component.name,
        "version": component.version,
        "purl": component.url,
    });
    if let Some(licence) = &component.licence {
        entry["licenses"] = json!([{ "expression": licence }]);
    } else {
        entry["licenses"] =
            json!([{ "license": { "name": "See the package's copyright file in the notices" } }]);
    }
    if let Some(scope) = component.scope {
        entry["description"] = json!(scope);
    }
    if let Some(source) = &component.source {
        entry["externalReferences"] = json!([{ "type": "source-distribution", "url": source.address() }]);
    }
    if let Some((algorithm, value)) = &component.checksum {
        entry["hashes"] = json!([{ "alg": algorithm, "content": value }]);
    }
    entry
}

/// The licence of each component, followed by the texts that come with them, each text once.
pub(super) fn notices(checkout: &Checkout, components: &[Component]) -> Result<String> {
    let mut notices = String::new();
    if components.iter().any(|component| component.source.is_some()) {
        writeln!(notices, "{}", checkout.read(SOURCE_OFFER)?)?;
    }

    notices.push_str("Alphorn contains the following packages.\n\n");
    let mut texts: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for component in components {
        let name = format!("{} {}", component.name, component.version).trim_end().to_owned();
        writeln!(notices, "{name}: {}", component.licence.as_deref().unwrap_or("see below"))?;
        if component.texts.is_empty() && !component.authors.is_empty() {
            writeln!(notices, "    by {}", component.authors.join(", "))?;
        }
        if let Some(scope) = component.scope {
            writeln!(notices, "    {scope}")?;
        }
        if let Some(source) = &component.source {
            writeln!(notices, "    source: {}", source.address())?;
        }

        for file in texts_of(checkout, component)? {
            texts.entry(read_text(&file)?.trim().to_owned()).or_default().insert(name.clone());
        }
    }

    for (text, names) in texts {
        write!(notices, "\n{}\n{}\n\n{text}\n", "-".repeat(72), Vec::from_iter(names).join(", "))?;
    }
    Ok(notices)
}

/// The component's own licence files, or else the standard texts of its licences.
fn texts_of(checkout: &Checkout, component: &Component) -> Result<Vec<PathBuf>> {
    let licence = component.licence.as_deref().unwrap_or_default();
    if !component.texts.is_empty() || licence == PUBLIC_DOMAIN_OF_SQLITE {
        return Ok(component.texts.clone());
    }

    let identifiers: Vec<_> = licence.split([' ', '(', ')']).collect();
    let standard = STANDARD_TEXTS.iter().filter(|(identifier, _)| identifiers.contains(identifier));
    let files: Vec<_> = standard.map(|(_, file)| checkout.root().join(file)).collect();
    ensure!(
        !files.is_empty(),
        "{} has no text of its licence `{licence}`: add a standard text in {}",
        component.name,
        file!()
    );
    Ok(files)
}

pub(super) fn notices_file(product: &str, notices: &str, release: &Release) -> File {
    File { name: format!("{product}-{}.notices.txt", release.semantic_version()), content: notices.into() }
}

/// The source packages that the offer covers, as arguments for `apt-get source`.
pub(super) fn sources(components: &[Component]) -> File {
    let sources: BTreeSet<_> = components.iter().filter_map(|component| component.source.as_ref()).collect();
    let lines: String =
        sources.iter().map(|source| format!("{}={}\n", source.name, source.version)).collect();
    File { name: "debian-sources.txt".to_owned(), content: lines.into() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::package::components::debian::Source;

    fn component(name: &str) -> Component {
        Component::generic(name, "1.0.0", "MIT")
    }

    #[test]
    fn a_text_that_several_packages_share_appears_once() {
        let notices = notices(&Checkout::find().unwrap(), &[component("a"), component("b")]).unwrap();
        assert_eq!(notices.matches("Permission is hereby granted").count(), 1);
        assert!(notices.contains("\na 1.0.0, b 1.0.0\n") && !notices.contains("GPL"), "{notices}");
    }

    #[test]
    fn a_package_without_any_licence_text_is_refused() {
        let error =
            notices(&Checkout::find().unwrap(), &[Component::generic("a", "1", "MIT-0")]).unwrap_err();
        assert!(error.to_string().starts_with("a has no text"), "{error}");
    }

    #[test]
    fn a_debian_package_comes_with_the_offer_and_the_address_of_its_source() {
        let source = Some(Source { name: "speech".to_owned(), version: "1:2+dfsg".to_owned() });
        let components = [Component { source, ..component("a") }];

        let notices = notices(&Checkout::find().unwrap(), &components).unwrap();
        assert!(notices.contains("three years") && notices.contains("/speech/1%3A2%2Bdfsg/"), "{notices}");
        assert_eq!(sources(&components).content, b"speech=1:2+dfsg\n");
    }

    #[test]
    fn every_dependency_of_the_bill_is_one_of_its_components() {
        let mut alphorn = component("alphorn");
        alphorn.dependencies.insert("pkg:generic/a@1.0.0".to_owned());
        let file = bill("product", &[alphorn, component("a")], &super::super::release::example()).unwrap();
        let bill: Value = serde_json::from_slice(&file.content).unwrap();
        assert_eq!(bill["dependencies"][0]["dependsOn"], json!(["pkg:generic/alphorn@1.0.0"]));
        assert_eq!(bill["dependencies"][1]["dependsOn"][0], bill["components"][1]["bom-ref"]);
    }
}
