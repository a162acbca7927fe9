//! Layers: which packages each package can depend on.
//!
//! A package depends only on packages of lower layers, so there are no cycles. ARCHITECTURE.md shows the layers, and
//! `docs/decisions/0002-layers-as-crates.md` explains them.

use super::Finding;
use super::manifests::{Kind, Manifest};

/// The rule for a package. Each package of the project needs one.
struct Layer {
    package: &'static str,
    /// The packages of the project that it can depend on.
    may_use: &'static [&'static [&'static str]],
    /// External packages that it must not depend on, except for its tests.
    never: &'static [&'static [&'static str]],
}

const MODEL: &str = "alphorn-model";
/// The dependencies of packages with endpoints. They read and write only through the engine, and use domain and store
/// for the types that the engine returns.
const BELOW_HANDLERS: &[&str] = &[MODEL, "alphorn-domain", "alphorn-store", "alphorn-engine", "alphorn-http"];
const BELOW_ENGINE: &[&str] = &[MODEL, "alphorn-domain", "alphorn-log", "alphorn-store", "alphorn-media"];
const ALL: &[&str] = &[
    MODEL,
    "alphorn-domain",
    "alphorn-log",
    "alphorn-store",
    "alphorn-media",
    "alphorn-egress",
    "alphorn-payloads",
    "alphorn-sfu",
    "alphorn-turn",
    "alphorn-object-storage",
    "alphorn-engine",
    "alphorn-http",
    "alphorn-mail",
    "alphorn-push",
    "alphorn-admin",
    "alphorn-alerts",
    "alphorn-approvals",
    "alphorn-holds",
    "alphorn-client-account",
    "alphorn-client-calls",
    "alphorn-client-rooms",
    "alphorn-client-sync",
    "alphorn-client-keys",
    "alphorn-client-media",
    "alphorn-cluster",
    "alphorn-push-server",
    "alphorn-signin",
    "alphorn-directory",
    "alphorn-appservices",
    "alphorn-hooks",
    "alphorn-monitoring",
    "alphorn-threepids",
    "alphorn-migration",
    "alphorn-account-moves",
    "alphorn-federation",
    "alphorn-federation-rooms",
    "alphorn-federation-sender",
    "alphorn-privacy",
    "alphorn-backup",
    "alphorn-self-drill",
    "alphorn-room-journal-format",
    "alphorn-archive-keys",
    "alphorn-room-journal",
    "alphorn-archive",
    "alphorn-archiver",
    "alphorn-cases",
    "alphorn-evidence",
    "alphorn-web",
];

const RUNTIME: &[&str] = &["tokio", "tokio-rustls", "tokio-util", "async-std", "smol"];
const HTTP: &[&str] = &["axum", "http-body-util", "hyper", "hyper-util", "tower", "tower-http", "reqwest"];
const DATABASE: &[&str] = &["rusqlite", "libsqlite3-sys", "redb", "heed", "fjall", "sqlx"];
const BROKER: &[&str] = &["async-nats"];
const RANDOMNESS: &[&str] = &["rand", "getrandom", "fastrand"];
const CLOCK: &[&str] = &["chrono", "time", "jiff"];
/// Handlers parse requests with types of their own (`docs/decisions/0003-own-request-types-over-ruma-client-api.md`).
const CLIENT_API_TYPES: &[&str] = &["ruma", "ruma-client-api"];
/// Generic error types are only for programs. Libraries have specific ones.
const ANY_ERROR: &[&str] = &["anyhow", "eyre", "clap"];

const LAYERS: &[Layer] = &[
    Layer {
        package: MODEL,
        may_use: &[],
        never: &[RUNTIME, HTTP, DATABASE, BROKER, CLOCK, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-domain",
        may_use: &[&[MODEL]],
        never: &[RUNTIME, HTTP, DATABASE, BROKER, RANDOMNESS, CLOCK, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-payloads",
        may_use: &[&[MODEL]],
        never: &[RUNTIME, HTTP, DATABASE, BROKER, RANDOMNESS, CLOCK, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer { package: "alphorn-log", may_use: &[&[MODEL]], never: &[HTTP, CLIENT_API_TYPES, ANY_ERROR] },
    Layer {
        package: "alphorn-store",
        may_use: &[&[MODEL]],
        never: &[RUNTIME, HTTP, BROKER, RANDOMNESS, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-media",
        may_use: &[&[MODEL]],
        never: &[HTTP, DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-egress",
        may_use: &[&[MODEL]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-sfu",
        may_use: &[&[MODEL]],
        never: &[RUNTIME, HTTP, DATABASE, BROKER, RANDOMNESS, CLOCK, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-turn",
        may_use: &[&[MODEL]],
        never: &[RUNTIME, HTTP, DATABASE, BROKER, RANDOMNESS, CLOCK, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-push",
        may_use: &[&[MODEL, "alphorn-domain", "alphorn-store", "alphorn-egress", "alphorn-engine"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-mail",
        may_use: &[&[MODEL, "alphorn-store", "alphorn-egress", "alphorn-engine"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-engine",
        may_use: &[BELOW_ENGINE],
        never: &[HTTP, DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-http",
        may_use: &[&[MODEL, "alphorn-domain", "alphorn-store", "alphorn-engine"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    handlers("alphorn-approvals"),
    Layer {
        package: "alphorn-holds",
        may_use: &[BELOW_HANDLERS, &["alphorn-media"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    handlers("alphorn-monitoring"),
    handlers("alphorn-privacy"),
    handlers("alphorn-client-account"),
    handlers("alphorn-client-rooms"),
    handlers("alphorn-client-sync"),
    handlers("alphorn-client-keys"),
    Layer {
        package: "alphorn-client-calls",
        may_use: &[BELOW_HANDLERS, &["alphorn-sfu", "alphorn-turn"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-admin",
        may_use: &[BELOW_HANDLERS, &["alphorn-media"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-alerts",
        may_use: &[BELOW_HANDLERS, &["alphorn-egress", "alphorn-payloads"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-client-media",
        may_use: &[BELOW_HANDLERS, &["alphorn-media", "alphorn-egress"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-push-server",
        may_use: &[BELOW_HANDLERS],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-signin",
        may_use: &[BELOW_HANDLERS, &["alphorn-egress"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-directory",
        may_use: &[BELOW_HANDLERS, &["alphorn-egress"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-appservices",
        may_use: &[BELOW_HANDLERS, &["alphorn-egress"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-threepids",
        may_use: &[BELOW_HANDLERS, &["alphorn-egress"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-hooks",
        may_use: &[BELOW_HANDLERS, &["alphorn-egress", "alphorn-payloads"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-federation",
        may_use: &[BELOW_HANDLERS, &["alphorn-egress"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    handlers("alphorn-account-moves"),
    handlers("alphorn-federation-rooms"),
    handlers("alphorn-federation-sender"),
    Layer {
        package: "alphorn-object-storage",
        may_use: &[&[MODEL, "alphorn-egress"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-backup",
        may_use: &[BELOW_HANDLERS, &["alphorn-media", "alphorn-egress", "alphorn-object-storage"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-self-drill",
        may_use: &[BELOW_HANDLERS, &["alphorn-egress"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-room-journal-format",
        may_use: &[&[MODEL]],
        never: &[RUNTIME, HTTP, DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-archive-keys",
        may_use: &[&[MODEL]],
        never: &[RUNTIME, HTTP, DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-room-journal",
        may_use: &[
            BELOW_HANDLERS,
            &["alphorn-media", "alphorn-egress", "alphorn-object-storage", "alphorn-room-journal-format"],
        ],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-archive",
        may_use: &[BELOW_HANDLERS, &["alphorn-media", "alphorn-archive-keys"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    // A client on another machine, without access to engine or store.
    Layer {
        package: "alphorn-archiver",
        may_use: &[&[MODEL, "alphorn-egress", "alphorn-archive-keys"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    // A case file is a database of its own.
    Layer {
        package: "alphorn-cases",
        may_use: &[
            BELOW_HANDLERS,
            &["alphorn-media", "alphorn-egress", "alphorn-room-journal-format", "alphorn-archive-keys"],
        ],
        never: &[BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-evidence",
        may_use: &[BELOW_HANDLERS, &["alphorn-egress"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    // It reads the databases of other homeservers.
    Layer {
        package: "alphorn-migration",
        may_use: &[BELOW_HANDLERS, &["alphorn-media"]],
        never: &[BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    // Besides the log, this is the only package that uses NATS.
    Layer {
        package: "alphorn-cluster",
        may_use: &[&[
            "alphorn-log",
            "alphorn-media",
            "alphorn-engine",
            "alphorn-http",
            "alphorn-store",
            MODEL,
        ]],
        never: &[DATABASE, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-web",
        may_use: &[],
        never: &[DATABASE, BROKER, RANDOMNESS, CLOCK, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer { package: "alphorn", may_use: &[ALL], never: &[] },
    Layer { package: "alphorn-nats-server", may_use: &[], never: &[RUNTIME, HTTP, ANY_ERROR] },
    Layer { package: "alphorn-tests", may_use: &[ALL, &["alphorn-nats-server"]], never: &[] },
    Layer { package: "alphorn-bench", may_use: &[ALL, &["alphorn-tests"]], never: &[] },
    Layer { package: "alphorn-fuzz", may_use: &[ALL], never: &[] },
    Layer { package: "xtask", may_use: &[&["alphorn-nats-server"]], never: &[] },
];

/// Returns the rule for a package with endpoints.
const fn handlers(package: &'static str) -> Layer {
    Layer { package, may_use: &[BELOW_HANDLERS], never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR] }
}

pub(super) fn check(manifests: &[Manifest]) -> Vec<Finding> {
    manifests.iter().filter(|manifest| manifest.is_member()).flat_map(check_package).collect()
}

fn check_package(manifest: &Manifest) -> Vec<Finding> {
    let Some(name) = &manifest.name else { return Vec::new() };
    let Some(layer) = LAYERS.iter().find(|layer| layer.package == name) else {
        let message = format!("`{name}` has no layer: add it to xtask/src/tidy/layers.rs");
        return vec![Finding::in_file(&manifest.file, message)];
    };
    let problems =
        manifest.dependencies.iter().filter_map(|(kind, listed)| layer.find_problem(*kind, listed));
    problems.map(|message| Finding::in_file(&manifest.file, message)).collect()
}

impl Layer {
    fn find_problem(&self, kind: Kind, listed: &str) -> Option<String> {
        let package = self.package;
        if LAYERS.iter().any(|layer| layer.package == listed) {
            // This also holds for tests. Otherwise, a change of a higher layer would rebuild them.
            return (!self.may_use.iter().any(|group| group.contains(&listed)))
                .then(|| format!("`{package}` depends on `{listed}`, which is not in a lower layer"));
        }
        let forbidden = kind != Kind::Dev && self.never.iter().any(|group| group.contains(&listed));
        forbidden.then(|| format!("`{package}` depends on `{listed}`, which is not allowed in its layer"))
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    fn findings(package: &str, rest: &str) -> Vec<String> {
        let text = format!("[package]\nname = '{package}'\n{rest}");
        let manifest = Manifest::parse(Path::new("Cargo.toml"), &text).unwrap();
        check(&[manifest]).into_iter().map(|finding| finding.to_string()).collect()
    }

    #[test]
    fn packages_depend_only_on_lower_layers() {
        assert_eq!(findings("alphorn-engine", "[dependencies]\nalphorn-log = '1'"), [""; 0]);
        assert_eq!(findings("alphorn-log", "[dependencies]\nalphorn-engine = '1'").len(), 1);
    }

    #[test]
    fn packages_of_one_layer_do_not_depend_on_each_other() {
        assert_eq!(findings("alphorn-store", "[dependencies]\nalphorn-log = '1'").len(), 1);
        assert_eq!(findings("alphorn-client-rooms", "[dependencies]\nalphorn-client-sync = '1'").len(), 1);
        assert_eq!(
            findings("alphorn-client-rooms", "[dev-dependencies]\nalphorn-client-sync = '1'").len(),
            1
        );
    }

    #[test]
    fn handlers_cannot_append_to_the_log_themselves() {
        assert_eq!(findings("alphorn-client-keys", "[dependencies]\nalphorn-log = '1'").len(), 1);
        assert_eq!(findings("alphorn-client-keys", "[dependencies]\nalphorn-engine = '1'").len(), 0);
    }

    #[test]
    fn pure_layers_have_external_dependencies_only_in_tests() {
        assert_eq!(findings("alphorn-domain", "[dependencies]\ntokio = '1'").len(), 1);
        assert_eq!(
            findings("alphorn-domain", "[dependencies]\nr = { package = 'rand', version = '1' }").len(),
            1
        );
        assert_eq!(findings("alphorn-domain", "[dev-dependencies]\nrand = '1'").len(), 0);
    }

    #[test]
    fn a_new_package_needs_a_layer() {
        assert_eq!(findings("alphorn-odds-and-ends", "").len(), 1);
    }

    #[test]
    fn every_listed_package_has_a_layer() {
        for layer in LAYERS {
            for used in layer.may_use.iter().copied().flatten() {
                assert!(LAYERS.iter().any(|layer| layer.package == *used), "{used}");
            }
        }
    }
}
