//! The priority of the sources, and messages about invalid settings.

use std::path::Path;

use crate::{Environment, Flag, Loaded, Problems, RegistrationMode, Schema, Source, load};

fn flag(key: &str, value: &str) -> Flag {
    Flag { name: format!("--set {key}"), key: key.to_owned(), value: toml::Value::String(value.to_owned()) }
}

fn load_text(text: &str, environment: &Environment, flags: &[Flag]) -> Result<Loaded, Problems> {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("alphorn.toml");
    std::fs::write(&path, text).unwrap();
    load(&Schema::new(&[]), environment, Some(&path), flags)
}

fn no_environment() -> Environment {
    Environment::default()
}

#[test]
fn no_setting_is_required() {
    let loaded = load(&Schema::new(&[]), &no_environment(), None, &[]).unwrap();
    assert_eq!(loaded.config.data_dir, Path::new("./alphorn-data"));
    assert_eq!(loaded.config.listeners.len(), 2);
    assert_eq!(loaded.config.registration.mode, RegistrationMode::Token);
    assert!(loaded.warnings.is_empty(), "{:?}", loaded.warnings);
}

#[test]
fn options_override_environment_file_and_defaults() {
    let file = "[limits]\nmax_upload_bytes = 1\nmax_connections = 1\nmax_body_bytes = 200000\n";
    let environment = Environment::from([
        ("ALPHORN_LIMITS__MAX_UPLOAD_BYTES", "2"),
        ("ALPHORN_LIMITS__MAX_CONNECTIONS", "2"),
        ("HOME", "/nowhere"),
    ]);
    let loaded = load_text(file, &environment, &[flag("limits.max_upload_bytes", "3")]).unwrap();
    let limits = &loaded.config.limits;
    assert_eq!((limits.max_upload_bytes, limits.max_connections, limits.max_body_bytes), (3, 2, 200_000));
    assert_eq!(limits.drain_seconds, 10);
    let origin = |key: &str| loaded.origins.get(key).cloned();
    assert_eq!(origin("limits.max_upload_bytes"), Some(Source::Flag("--set limits.max_upload_bytes".into())));
    assert_eq!(
        origin("limits.max_connections"),
        Some(Source::Environment("ALPHORN_LIMITS__MAX_CONNECTIONS".into()))
    );
}

#[test]
fn strings_are_converted_to_the_type_of_their_key() {
    let environment = Environment::from([
        ("ALPHORN_ROOMS__DEFAULT_VERSION", "11"),
        ("ALPHORN_LIMITS__RATE_LIMITS", "false"),
        ("ALPHORN_LIMITS__LOGIN__PER_SECOND", "3"),
        ("ALPHORN_TLS__EXTRA_NAMES", "a.example, b.example"),
        ("ALPHORN_LISTENERS", "[{ address = '127.0.0.1:1' }]"),
        ("ALPHORN_REGISTRATION__MODE", "open"),
    ]);
    let config = load(&Schema::new(&[]), &environment, None, &[]).unwrap().config;
    assert_eq!(config.rooms.default_version, "11");
    assert!(!config.limits.rate_limits);
    assert!((config.limits.login.per_second - 3.0).abs() < f64::EPSILON);
    assert_eq!(config.limits.login.burst, 10);
    assert_eq!(config.tls.extra_names, ["a.example", "b.example"]);
    assert_eq!(config.listeners.len(), 1);
    assert_eq!(config.registration.mode, RegistrationMode::Open);
}

#[test]
fn all_problems_are_reported_at_once() {
    let file = "server_nmae = 'x'\n[limits]\nmax_upload_bytes = 'many'\n[[listeners]]\naddress = '127.0.0.1:1'\n\
                [[listeners]]\nadress = '127.0.0.1:1'\n[log]\nlevel = 'loud=very=much'\n";
    let environment = Environment::from([("ALPHORN_PASSWORDS__MIN_LENGTH", "-1")]);
    let problems = load_text(file, &environment, &[flag("rooms.default_version", "13")]).unwrap_err();
    let text = problems.to_string();
    assert_eq!(problems.0.len(), 6, "{text}");
    for expected in [
        "alphorn.toml: server_nmae: unknown key\n    remedy: did you mean `server_name`?",
        "alphorn.toml: limits.max_upload_bytes: invalid type",
        "alphorn.toml: listeners[1]: ",
        "alphorn.toml: log.level: ",
        "environment ALPHORN_PASSWORDS__MIN_LENGTH: passwords.min_length: ",
        "flag --set rooms.default_version: rooms.default_version: `13`",
    ] {
        assert!(text.contains(expected), "{expected}\nis not in\n{text}");
    }
}

#[test]
fn a_key_in_the_wrong_section_is_recognised() {
    let problems = load_text("[limits]\nshared_secret = 'x'", &no_environment(), &[]).unwrap_err();
    assert!(problems.to_string().contains("did you mean `registration.shared_secret`?"), "{problems}");
}

#[test]
fn keys_of_lists_are_explained() {
    let problems =
        load(&Schema::new(&[]), &no_environment(), None, &[flag("listeners.address", "127.0.0.1:1")])
            .unwrap_err();
    let expected = "`listeners` is a list of tables\n    remedy: set the complete list, for example \
                    listeners=[{address=\"...\"}]";
    assert!(problems.to_string().contains(expected), "{problems}");
}

#[test]
fn contradictory_values_are_refused() {
    let file = "[tls]\nkey_file = '/nowhere/key.pem'\n[limits.message]\nper_second = 0\n\
                [egress]\nca_file = '/nowhere/ca.pem'\n";
    let text = load_text(file, &no_environment(), &[]).unwrap_err().to_string();
    for expected in [
        "needs `tls.cert_file`",
        "limits.message.per_second: 0 is not a valid rate",
        "/nowhere/ca.pem cannot be read",
    ] {
        assert!(text.contains(expected), "{expected}\nis not in\n{text}");
    }
}

#[test]
fn invalid_and_missing_files_are_reported() {
    let text = load_text("[limits\n", &no_environment(), &[]).unwrap_err().to_string();
    assert!(text.contains("alphorn.toml: is not valid TOML"), "{text}");
    let text = load(&Schema::new(&[]), &no_environment(), Some(Path::new("/nowhere/x.toml")), &[])
        .unwrap_err()
        .to_string();
    assert!(text.contains("file /nowhere/x.toml: cannot be read"), "{text}");
    let environment = Environment::from([("ALPHORN_CONFIG", "/nowhere/y.toml")]);
    assert!(
        load(&Schema::new(&[]), &environment, None, &[]).unwrap_err().to_string().contains("/nowhere/y.toml")
    );
}

#[test]
fn variables_of_orchestrators_are_ignored() {
    let environment = Environment::from([("ALPHORN_SERVICE_HOST", "10.0.0.1"), ("ALPHORN_BIN", "/x")]);
    let loaded = load(&Schema::new(&[]), &environment, None, &[]).unwrap();
    assert_eq!(loaded.warnings.len(), 1);
    let environment = Environment::from([("ALPHORN_LIMITS__LOGINS", "1")]);
    assert!(load(&Schema::new(&[]), &environment, None, &[]).is_err());
}

#[test]
fn the_data_directory_of_systemd_is_the_default() {
    let environment = Environment::from([("STATE_DIRECTORY", "/var/lib/alphorn:/var/lib/other")]);
    assert_eq!(
        load(&Schema::new(&[]), &environment, None, &[]).unwrap().config.data_dir,
        Path::new("/var/lib/alphorn")
    );
    let loaded = load(&Schema::new(&[]), &environment, None, &[flag("data_dir", "/srv/a")]).unwrap();
    assert_eq!(loaded.config.data_dir, Path::new("/srv/a"));
}

#[test]
fn debug_output_contains_no_secrets() {
    let loaded =
        load(&Schema::new(&[]), &no_environment(), None, &[flag("registration.shared_secret", "hunter2")])
            .unwrap();
    assert_eq!(loaded.config.registration.shared_secret.as_ref().unwrap().reveal(), "hunter2");
    assert!(!format!("{loaded:?}").contains("hunter2"));
}
