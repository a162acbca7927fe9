//! Layers: which packages each package can depend on.
//!
//! A package depends on packages of lower layers, and a feature also on the few others that are listed for it. ARCHITECTURE.md
//! shows the layers, and `docs/decisions/0117-features-own-their-settings-and-commands.md` explains them.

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
/// What every feature can use. It reads and writes through the engine, and never appends to the log itself.
const CORE: &[&str] = &[
    MODEL,
    "alphorn-config",
    "alphorn-domain",
    "alphorn-egress",
    "alphorn-engine",
    "alphorn-host",
    "alphorn-http",
    "alphorn-media",
    "alphorn-store",
    "alphorn-texts",
    "alphorn-worker",
];
const BELOW_ENGINE: &[&str] =
    &[MODEL, "alphorn-domain", "alphorn-log", "alphorn-store", "alphorn-media", "alphorn-worker"];
/// Stands for all packages in `crates`.
const ALL: &[&str] = &["*"];

const RUNTIME: &[&str] = &["tokio", "tokio-rustls", "tokio-util", "async-std", "smol"];
const HTTP: &[&str] = &["axum", "http-body-util", "hyper", "hyper-util", "tower", "tower-http", "reqwest"];
const DATABASE: &[&str] = &["rusqlite", "libsqlite3-sys", "redb", "heed", "fjall", "sqlx"];
const BROKER: &[&str] = &["async-nats"];
const RANDOMNESS: &[&str] = &["rand", "getrandom", "fastrand"];
const CLOCK: &[&str] = &["chrono", "time", "jiff"];
/// Handlers parse requests with types of their own (`docs/decisions/0003-own-request-types-over-ruma-client-api.md`).
const CLIENT_API_TYPES: &[&str] = &["ruma", "ruma-client-api"];
/// Generic error types are only for commands and the start of features. The core has specific ones.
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
    Layer { package: "alphorn-calendar", may_use: &[], never: &[RUNTIME, HTTP, DATABASE, BROKER, ANY_ERROR] },
    Layer {
        package: "alphorn-rosters",
        may_use: &[&[MODEL, "alphorn-calendar"]],
        never: &[RUNTIME, HTTP, DATABASE, BROKER, ANY_ERROR],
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
        package: "alphorn-worker",
        may_use: &[&[MODEL]],
        never: &[HTTP, DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-egress",
        may_use: &[&[MODEL]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-sip",
        may_use: &[&[MODEL, "alphorn-egress"]],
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
        package: "alphorn-engine",
        may_use: &[BELOW_ENGINE],
        never: &[HTTP, DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    Layer {
        package: "alphorn-http",
        may_use: &[&[MODEL, "alphorn-domain", "alphorn-store", "alphorn-engine"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    // It uses NATS for what nodes exchange without the log.
    Layer {
        package: "alphorn-cluster",
        may_use: &[&[
            "alphorn-log",
            "alphorn-media",
            "alphorn-engine",
            "alphorn-http",
            "alphorn-store",
            "alphorn-worker",
            MODEL,
        ]],
        never: &[DATABASE, CLIENT_API_TYPES, ANY_ERROR],
    },
    // A client on another machine, without access to engine or store.
    Layer {
        package: "alphorn-archiver",
        may_use: &[&[MODEL, "alphorn-egress", "alphorn-archive-keys"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES, ANY_ERROR],
    },
    // It starts the program, and is a client of its public API.
    Layer {
        package: "alphorn-demo",
        may_use: &[&[MODEL, "alphorn-egress"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES],
    },
    Layer { package: "alphorn-texts", may_use: &[], never: &[RUNTIME, HTTP, DATABASE, BROKER] },
    Layer {
        package: "alphorn-config",
        may_use: &[&[MODEL, "alphorn-egress"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES],
    },
    Layer {
        package: "alphorn-host",
        may_use: &[CORE, &["alphorn-log", "alphorn-cluster"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES],
    },
    Layer {
        package: "alphorn-object-storage",
        may_use: &[&[MODEL, "alphorn-config", "alphorn-egress"]],
        never: &[DATABASE, BROKER, CLIENT_API_TYPES],
    },
    Layer {
        package: "alphorn-web",
        may_use: &[&["alphorn-config"]],
        never: &[DATABASE, BROKER, RANDOMNESS, CLOCK, CLIENT_API_TYPES, ANY_ERROR],
    },
    feature("alphorn-alert-tables", &[&[MODEL, "alphorn-store"]]),
    feature("alphorn-archive-tables", &[&[MODEL, "alphorn-domain", "alphorn-store"]]),
    // Its nodes talk to each other through NATS, without the log.
    Layer {
        package: "alphorn-emergency-journal",
        may_use: &[CORE, &["alphorn-alert-tables", "alphorn-log"]],
        never: &[DATABASE, CLIENT_API_TYPES],
    },
    feature("alphorn-account-moves", &[CORE, &["alphorn-federation"]]),
    feature("alphorn-admin", &[CORE, &["alphorn-mail"]]),
    feature(
        "alphorn-alerts",
        &[
            CORE,
            &[
                "alphorn-alert-channels",
                "alphorn-alert-tables",
                "alphorn-emergency-journal",
                "alphorn-mail",
                "alphorn-meetings",
                "alphorn-rosters",
                "alphorn-sip",
            ],
        ],
    ),
    feature("alphorn-alert-channels", &[CORE, &["alphorn-mail", "alphorn-payloads", "alphorn-sip"]]),
    feature(
        "alphorn-alert-sources",
        &[CORE, &["alphorn-alert-channels", "alphorn-alert-tables", "alphorn-alerts", "alphorn-payloads"]],
    ),
    feature(
        "alphorn-on-call",
        &[
            CORE,
            &[
                "alphorn-alert-tables",
                "alphorn-alerts",
                "alphorn-calendar",
                "alphorn-payloads",
                "alphorn-rosters",
            ],
        ],
    ),
    feature("alphorn-incidents", &[CORE, &["alphorn-alert-tables", "alphorn-alerts"]]),
    feature("alphorn-approvals", &[CORE]),
    feature("alphorn-appservices", &[CORE]),
    feature(
        "alphorn-archive",
        &[CORE, &["alphorn-archive-keys", "alphorn-archive-tables", "alphorn-archiver", "alphorn-cases"]],
    ),
    feature(
        "alphorn-backup",
        &[CORE, &["alphorn-log", "alphorn-maintenance", "alphorn-object-storage", "alphorn-privacy"]],
    ),
    // A case file is a database of its own.
    Layer {
        package: "alphorn-cases",
        may_use: &[
            CORE,
            &[
                "alphorn-archive-keys",
                "alphorn-archive-tables",
                "alphorn-mail",
                "alphorn-room-journal-format",
            ],
        ],
        never: &[BROKER, CLIENT_API_TYPES],
    },
    feature("alphorn-client-account", &[CORE]),
    feature("alphorn-client-calls", &[CORE, &["alphorn-cluster", "alphorn-sfu", "alphorn-turn"]]),
    feature("alphorn-client-keys", &[CORE]),
    feature("alphorn-client-media", &[CORE]),
    feature("alphorn-client-rooms", &[CORE]),
    feature("alphorn-client-sync", &[CORE]),
    feature("alphorn-directory", &[CORE]),
    feature("alphorn-evidence", &[CORE, &["alphorn-alert-tables", "alphorn-archive-tables"]]),
    feature(
        "alphorn-edge",
        &[CORE, &["alphorn-client-calls", "alphorn-cluster", "alphorn-federation", "alphorn-listener"]],
    ),
    feature("alphorn-federation", &[CORE, &["alphorn-client-keys", "alphorn-cluster"]]),
    feature("alphorn-holds", &[CORE, &["alphorn-archive-tables"]]),
    feature("alphorn-hooks", &[CORE, &["alphorn-payloads"]]),
    feature("alphorn-listener", &[CORE, &["alphorn-client-calls", "alphorn-federation"]]),
    feature(
        "alphorn-log-server",
        &[CORE, &["alphorn-cluster", "alphorn-listener", "alphorn-log", "alphorn-maintenance"]],
    ),
    feature("alphorn-mail", &[CORE]),
    feature("alphorn-maintenance", &[CORE, &["alphorn-log", "alphorn-object-storage"]]),
    feature(
        "alphorn-conferences",
        &[
            CORE,
            &["alphorn-alert-channels", "alphorn-alert-tables", "alphorn-alerts", "alphorn-sip"],
            &["alphorn-client-calls", "alphorn-meetings", "alphorn-phone-gateway"],
        ],
    ),
    feature("alphorn-leavers", &[CORE, &["alphorn-alert-tables", "alphorn-meetings"]]),
    feature("alphorn-meetings", &[CORE, &["alphorn-calendar", "alphorn-client-calls", "alphorn-mail"]]),
    // It reads the databases of other homeservers.
    Layer {
        package: "alphorn-migration",
        may_use: &[CORE, &["alphorn-cluster", "alphorn-log", "alphorn-maintenance", "alphorn-payloads"]],
        never: &[BROKER, CLIENT_API_TYPES],
    },
    feature(
        "alphorn-monitoring",
        &[CORE, &["alphorn-cluster", "alphorn-listener", "alphorn-log", "alphorn-log-server"]],
    ),
    feature("alphorn-phone-gateway", &[CORE, &["alphorn-client-calls", "alphorn-sfu", "alphorn-sip"]]),
    feature("alphorn-privacy", &[CORE, &["alphorn-archive-tables", "alphorn-maintenance"]]),
    feature("alphorn-push", &[CORE, &["alphorn-log"]]),
    feature(
        "alphorn-room-journal",
        &[CORE, &["alphorn-archive-tables", "alphorn-object-storage", "alphorn-room-journal-format"]],
    ),
    feature(
        "alphorn-self-drill",
        &[CORE, &["alphorn-alert-tables", "alphorn-cluster", "alphorn-log", "alphorn-log-server"]],
    ),
    feature(
        "alphorn-setup",
        &[CORE, &["alphorn-admin", "alphorn-alerts", "alphorn-listener", "alphorn-web"]],
    ),
    feature("alphorn-signin", &[CORE, &["alphorn-alert-tables", "alphorn-cluster", "alphorn-log"]]),
    feature("alphorn-threepids", &[CORE, &["alphorn-mail"]]),
    feature(
        "alphorn-upgrade",
        &[CORE, &["alphorn-admin", "alphorn-backup", "alphorn-cluster", "alphorn-log", "alphorn-log-server"]],
    ),
    Layer { package: "alphorn", may_use: &[ALL], never: &[] },
    Layer { package: "alphorn-moving-clock", may_use: &[&[MODEL, "alphorn", "alphorn-worker"]], never: &[] },
    Layer { package: "alphorn-next-release", may_use: &[&[MODEL, "alphorn"]], never: &[] },
    Layer { package: "alphorn-nats-server", may_use: &[], never: &[RUNTIME, HTTP, ANY_ERROR] },
    Layer { package: "alphorn-tests", may_use: &[ALL, &["alphorn-nats-server"]], never: &[] },
    Layer { package: "alphorn-bench", may_use: &[ALL, &["alphorn-tests"]], never: &[] },
    Layer { package: "alphorn-fuzz", may_use: &[ALL], never: &[] },
    Layer { package: "xtask", may_use: &[&["alphorn-nats-server"]], never: &[] },
];

const fn feature(package: &'static str, may_use: &'static [&'static [&'static str]]) -> Layer {
    Layer { package, may_use, never: &[DATABASE, BROKER, CLIENT_API_TYPES] }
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
            let is_tool = matches!(
                listed,
                "alphorn"
                    | "alphorn-nats-server"
                    | "alphorn-tests"
                    | "alphorn-bench"
                    | "alphorn-fuzz"
                    | "xtask"
            );
            return (!self
                .may_use
                .iter()
                .any(|group| group.contains(&listed) || (*group == ALL && !is_tool)))
            .then(|| format!("`{package}` depends on `{listed}`, which is not listed for it"));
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
            for used in layer.may_use.iter().filter(|group| **group != ALL).copied().flatten() {
                assert!(LAYERS.iter().any(|layer| layer.package == *used), "{used}");
            }
        }
    }
}
