//! The targets: one function for each parser of untrusted input.

mod alert_phone;
mod alert_source;
mod alert_text;
mod api;
mod approval_proof;
mod appservice_registration;
mod archive_keys;
mod call;
mod canary;
mod canonical_json;
mod cap;
mod case_bundle;
mod identifiers;
mod journal;
mod json;
mod link_preview;
mod media_header;
mod media_name;
mod media_thumbnail;
mod received_event;
mod record;
mod room;
mod roster;
mod scim;
mod search_term;
mod sync_token;
mod turn;

/// A function to be fuzzed.
#[derive(Debug)]
pub struct Target {
    /// The name, which is also the name of the folder in the corpus.
    pub name: &'static str,
    /// A short description.
    pub about: &'static str,
    /// Accepts any input and returns a label that describes the result. A panic is a finding.
    pub run: fn(&[u8]) -> String,
    /// Strings that the parser recognises, to be inserted into inputs.
    pub tokens: &'static [&'static str],
}

/// All targets.
pub const ALL: &[Target] = &[
    sync_token::TARGET,
    identifiers::TARGET,
    json::TARGET,
    canonical_json::TARGET,
    record::TARGET,
    media_header::TARGET,
    media_name::TARGET,
    media_thumbnail::TARGET,
    link_preview::TARGET,
    approval_proof::TARGET,
    archive_keys::TARGET,
    journal::TARGET,
    scim::TARGET,
    appservice_registration::TARGET,
    search_term::TARGET,
    alert_phone::TARGET,
    cap::TARGET,
    case_bundle::TARGET,
    alert_source::TARGET,
    roster::TARGET,
    alert_text::TARGET,
    received_event::TARGET,
    room::TARGET,
    api::TARGET,
    call::TARGET,
    turn::TARGET,
];

/// Returns the target with this name.
#[must_use]
pub fn find(name: &str) -> Option<&'static Target> {
    ALL.iter().chain([&canary::TARGET]).find(|target| target.name == name)
}

/// Turns an error into a label. Quoted input is removed, so that there are few different labels.
fn label(error: &dyn std::fmt::Display) -> String {
    let text = error.to_string();
    // Backticks contain names of the format, except in errors about unknown names.
    let quote = if text.starts_with("unknown") { ['"', '`'] } else { ['"', '"'] };
    let before = text.split(quote).next().unwrap_or_default();
    let after = if before.len() < text.len() { text.rsplit(quote).next().unwrap_or_default() } else { "" };
    before.chars().chain(after.chars()).filter(|c| !c.is_ascii_digit()).take(200).collect()
}

#[cfg(test)]
mod tests {
    use crate::corpus;
    use crate::search::Search;

    /// Runs a short search with a fixed seed, so that fixed bugs do not return. `cargo run -p alphorn-fuzz`
    /// finds new ones.
    #[test]
    fn every_target_accepts_its_corpus_and_mutations_of_it() {
        for target in super::ALL {
            let inputs = corpus::load(target.name).unwrap();
            assert!(!inputs.is_empty(), "{} has no corpus", target.name);
            let mut search = Search::new(target, inputs, 1);
            for _ in 0..500 {
                let input = search.next_input();
                search.run(input);
            }
            assert!(search.labels() > 1, "{}: every input has the same label", target.name);
        }
    }

    #[test]
    fn every_corpus_folder_belongs_to_a_target() {
        let corpus = corpus::folder("").read_dir().unwrap();
        for folder in corpus {
            let name = folder.unwrap().file_name().into_string().unwrap();
            assert!(super::find(&name).is_some(), "corpus/{name} belongs to no target");
        }
    }

    #[test]
    fn labels_do_not_contain_quoted_input() {
        assert_eq!(super::label(&"unknown field `a`b` at line 3"), "unknown field  at line ");
        assert_eq!(super::label(&"missing field `type` at line 3"), "missing field `type` at line ");
        assert_eq!(
            super::label(&"invalid type: string \"a\\\"b\" at line 1"),
            "invalid type: string  at line "
        );
    }
}
