//! Registrations of application services, which administrators paste.

use alphorn_appservices::Registration;

use super::Target;

pub(super) const TARGET: Target = Target {
    name: "appservice_registration",
    about: "the YAML and the regular expressions of an application service",
    run,
    tokens: &[
        "url: null",
        "rooms:",
        "- regex: ",
        "&a ",
        "*a",
        "<<: ",
        "!!binary ",
        "(?i)",
        "{999}",
        "\\",
        "|",
    ],
};

fn run(input: &[u8]) -> String {
    match Registration::parse(&String::from_utf8_lossy(input)) {
        Ok(_) => "valid".to_owned(),
        Err(error) => super::label(&error),
    }
}
