//! Runs imports and exports.

use std::{collections::BTreeMap, path::Path};

use alphorn_tests::Server;
use serde_json::Value;

/// Returns a server that has never run.
pub(super) fn new_server() -> Server {
    Server::builder().prepare().unwrap()
}

/// Runs a command that must succeed, and returns its report.
pub(super) fn report(server: &Server, arguments: &[&str]) -> Value {
    let output = server.run(&[arguments, &["--json"]].concat());
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice::<Value>(&output.stdout).unwrap()["report"].take()
}

/// Runs a command that must fail with this text in its error.
pub(super) fn check_refused(server: &Server, arguments: &[&str], text: &str) {
    let output = server.run(arguments);
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && error.contains(text), "{arguments:?}: {error}");
}

/// Returns the path of a file in a folder.
pub(super) fn path(folder: &Path, name: &str) -> String {
    folder.join(name).to_str().unwrap().to_owned()
}

/// Returns the text of all files below a folder, by their relative paths.
pub(super) fn contents(folder: &Path) -> BTreeMap<String, String> {
    let mut files = BTreeMap::new();
    for entry in std::fs::read_dir(folder).unwrap().map(Result::unwrap) {
        let name = entry.file_name().into_string().unwrap();
        if entry.path().is_dir() {
            files.extend(
                contents(&entry.path()).into_iter().map(|(file, text)| (format!("{name}/{file}"), text)),
            );
        } else {
            files.insert(name, std::fs::read_to_string(entry.path()).unwrap());
        }
    }
    files
}

/// Returns the texts of messages in the order in which they were sent, given the newest event first.
pub(super) fn bodies(events: &[Value]) -> Vec<&str> {
    events.iter().rev().filter_map(|event| event["content"]["body"].as_str()).collect()
}
