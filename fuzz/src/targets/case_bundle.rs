//! Bundles of cases, which a dishonest server can give to the officers.

use std::sync::LazyLock;

use alphorn_archive_keys::Manifest;
use alphorn_cases::{Coverage, Trust, inspect};

use super::Target;

pub(super) const TARGET: Target = Target {
    name: "case_bundle",
    about: "sealed bundles of cases, with their approvals and the proofs of the journal, and trust files",
    run,
    tokens: &[
        "{\"end\":{}}\n",
        "{\"entry\":",
        "{\"head\":",
        "{\"chain\":",
        "{\"key\":",
        "\"content\":null",
        "\n",
        "[]",
    ],
};

const TRUST: &[u8] = include_bytes!("../../corpus/case_bundle/trust");
const MANIFEST: &[u8] = include_bytes!("../../corpus/case_bundle/manifest");
const BUNDLE: &[u8] = include_bytes!("../../corpus/case_bundle/bundle");

static ORIGINAL: LazyLock<Result<Coverage, String>> = LazyLock::new(|| coverage(BUNDLE));

fn coverage(bundle: &[u8]) -> Result<Coverage, String> {
    let trust = Trust::parse(TRUST).map_err(|error| error.to_string())?;
    let manifest = Manifest::parse(MANIFEST).map_err(|error| error.to_string())?;
    inspect(bundle, &trust, &manifest)
        .map(|inspection| inspection.coverage)
        .map_err(|error| error.to_string())
}

fn run(input: &[u8]) -> String {
    assert!(ORIGINAL.is_ok(), "{:?}", *ORIGINAL);
    let result = coverage(input);
    if let (Ok(found), Ok(original)) = (&result, &*ORIGINAL) {
        assert_eq!(found.approval.request, original.approval.request, "the scope must not change");
        let events = |coverage: &Coverage| coverage.rooms.iter().map(|room| room.events).collect::<Vec<_>>();
        assert_eq!(events(found), events(original), "no event may be added or left out");
    }
    format!("{:?} {:?}", result.err(), Trust::parse(input).err())
}
