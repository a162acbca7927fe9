//! CAP messages, and the feeds that list them. The responses of CAS servers are XML, too.

use alphorn_alert_sources::cap::{parse_feed, parse_message};

use super::Target;

pub(super) const TARGET: Target = Target {
    name: "cap",
    about: "CAP messages, Atom and RSS feeds, and responses of CAS servers",
    run,
    tokens: &[
        "<info>",
        "</info>",
        "<![CDATA[",
        "]]>",
        "&#7;",
        "&amp;",
        "<!DOCTYPE",
        "<a/>",
        "ISO-8859-1",
        "ü",
    ],
};

fn run(input: &[u8]) -> String {
    if let Some(person) = alphorn_signin::parse_cas_response(input) {
        assert!(
            (1..=255).contains(&person.user.len()) && !person.user.contains(char::is_control),
            "{person:?}"
        );
        return "CAS".to_owned();
    }
    let message = parse_message(input);
    for info in message.iter().flat_map(|message| &message.infos) {
        assert!(info.title.chars().count() <= 120 && info.text.chars().count() <= 600, "{info:?}");
        assert!(
            !format!("{}{}", info.title, info.text.replace('\n', "")).contains(char::is_control),
            "{info:?}"
        );
    }
    format!(
        "{:?} {:?}",
        message.err().map(|refusal| refusal.message),
        parse_feed(input).ok().map(|entries| entries.len().min(3))
    )
}
