//! Sync and pagination tokens, and what devices send to the push server. Clients return them, and can invent others.

use alphorn_engine::push::{is_listed_service, topic_of_url};
use alphorn_model::{Position, SyncToken};
use alphorn_push::server::{BrowserCommand, MessageId, parse_topics};

use super::Target;

pub(super) const TARGET: Target = Target {
    name: "sync_token",
    about: "tokens of /sync and of pagination; topics, ids and commands of the push server",
    run,
    tokens: &[
        "v1.",
        "p",
        ".",
        "4294967295",
        "4294967296",
        "9223372036854775807",
        "1125899906842624",
        "+1",
        ",",
        "https://",
        "upAbCdEfGh1234",
        "\"messageType\":",
    ],
};

fn run(input: &[u8]) -> String {
    let Ok(text) = str::from_utf8(input) else { return "not text".to_owned() };
    let token = SyncToken::parse(text);
    if let Some(token) = token {
        assert_eq!(
            SyncToken::parse(&token.to_string()),
            Some(token),
            "a token must be valid when it is returned"
        );
    }
    let position = Position::from_token(text);
    if let Some(position) = position {
        assert!(position >= Position::EARLIEST, "a position must not be before all backfilled events");
        assert_eq!(Position::from_token(&position.to_token()), Some(position));
    }
    if let Some(id) = MessageId::parse(text) {
        assert_eq!(id.to_string(), text, "a message must have only one id");
    }
    if let Some((_, topic)) = topic_of_url(text) {
        assert_eq!(parse_topics(topic), Some(vec![topic.to_owned()]), "the topic of a pusher must be valid");
    }
    if is_listed_service(text, &["*.example.org".to_owned()]) {
        assert!(text.split('/').nth(2).is_some_and(|host| !host.contains(['@', '?', '#', '\\'])));
    }
    format!(
        "topics {}, command {}, token {}, position {}, dots {}",
        parse_topics(text).is_some(),
        BrowserCommand::parse(text).is_some(),
        token.is_some(),
        position.is_some(),
        text.matches('.').count().min(6)
    )
}
