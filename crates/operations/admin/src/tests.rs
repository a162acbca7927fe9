//! Checks that the document in `docs` is up to date.

use std::path::Path;

#[test]
fn the_document_is_up_to_date() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../docs/openapi/admin-api.openapi.json");
    let settings = serde_json::to_string_pretty(&crate::document()).unwrap() + "\n";
    if std::env::var_os("ALPHORN_WRITE_DOCS").is_some() {
        std::fs::write(&path, &settings).unwrap();
    }
    let stored = std::fs::read_to_string(&path).unwrap_or_default();
    let remedy = "run `ALPHORN_WRITE_DOCS=1 cargo test -p alphorn-admin` and review the changes";
    assert!(stored == settings, "docs/openapi/admin-api.openapi.json is outdated: {remedy}");
}

#[test]
fn operation_ids_are_unique_and_references_resolve() {
    let document = crate::document();
    let mut names = std::collections::BTreeSet::new();
    for (path, methods) in document["paths"].as_object().unwrap() {
        for (method, operation) in methods.as_object().unwrap() {
            let id = operation["operationId"].as_str().unwrap();
            assert!(names.insert(id.to_owned()), "{method} {path}: duplicate operation id {id}");
            assert!(operation["summary"].as_str().is_some_and(|message| message.ends_with('.')), "{id}");
        }
    }
    assert!(names.len() > 10);
    let text = document.to_string();
    for reference in text.split("\"$ref\":\"#").skip(1) {
        let pointer = reference.split('"').next().unwrap();
        assert!(document.pointer(pointer).is_some(), "unresolved reference {pointer}");
    }
}
