//! The user ids, aliases and room ids in which a service is interested. Specification: Application Service API,
//! "Registration".

use alphorn_http::Namespaces;
use alphorn_model::{OwnedUserId, alert, hook::HOOK_USER_PREFIX};
use regex::bytes::{Regex, RegexBuilder};
use serde::{Deserialize, Serialize};

/// The memory of a compiled regular expression.
const REGEX_BYTES_MAX: usize = 256 << 10;

/// Returns true for the local users as which the server itself writes. They are members of private rooms, and have no
/// account that would protect them.
pub(crate) fn belongs_to_server(user: &str) -> bool {
    user.starts_with(HOOK_USER_PREFIX) || alert::is_service(user, user)
}

/// A namespace as it is written in a registration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Pattern {
    pub(crate) regex: String,
    #[serde(default)]
    pub(crate) exclusive: bool,
}

impl Pattern {
    /// Like Synapse, matches the beginning of an id. Registrations in use rely on that.
    pub(crate) fn compile(&self) -> Option<Regex> {
        let build =
            |regex: &str| RegexBuilder::new(regex).unicode(false).size_limit(REGEX_BYTES_MAX).build().ok();
        // Unbalanced parentheses would escape from the group.
        build(&self.regex)?;
        build(&format!("^(?:{})", self.regex))
    }

    /// Returns a text with which all matching ids start, so that an index can find them.
    pub(crate) fn prefix(&self) -> String {
        let mut prefix = String::new();
        if self.regex.contains('|') {
            return prefix;
        }
        let mut chars = self.regex.strip_prefix('^').unwrap_or(&self.regex).chars();
        while let Some(next) = chars.next() {
            match next {
                '\\' => match chars.next().filter(|escaped| "\\.+*?()[]{}^$#@_:=/-".contains(*escaped)) {
                    Some(escaped) => prefix.push(escaped),
                    None => break,
                },
                '*' | '?' | '{' | '+' => {
                    prefix.pop();
                    break;
                }
                '.' | '(' | ')' | '[' | '^' | '$' => break,
                literal => prefix.push(literal),
            }
        }
        prefix
    }
}

/// The compiled namespaces of a service.
#[derive(Debug)]
pub(crate) struct NamespaceSet {
    pub(crate) sender: OwnedUserId,
    /// Regular expressions, and whether they are exclusive.
    users: Vec<(Regex, bool)>,
    aliases: Vec<(Regex, bool)>,
    rooms: Vec<(Regex, bool)>,
    /// Each user id of the service starts with one of these.
    pub(crate) user_prefixes: Vec<String>,
}

impl NamespaceSet {
    /// Compiles the patterns for users, aliases and rooms. Invalid ones match nothing.
    pub(crate) fn new(sender: OwnedUserId, [users, aliases, rooms]: [&[Pattern]; 3]) -> Self {
        let compile = |patterns: &[Pattern]| {
            patterns.iter().filter_map(|pattern| Some((pattern.compile()?, pattern.exclusive))).collect()
        };
        let mut user_prefixes: Vec<_> =
            users.iter().map(Pattern::prefix).chain([sender.to_string()]).collect();
        user_prefixes.sort_unstable();
        user_prefixes.dedup_by(|longer, shorter| longer.starts_with(shorter.as_str()));
        Self {
            sender,
            users: compile(users),
            aliases: compile(aliases),
            rooms: compile(rooms),
            user_prefixes,
        }
    }

    pub(crate) const fn has_aliases(&self) -> bool {
        !self.aliases.is_empty()
    }

    fn matches(&self, id: &str, must_be_exclusive: bool) -> bool {
        let is_local =
            id.split_once(':').is_some_and(|(_, server)| server == self.sender.server_name().as_str());
        let patterns = match id.chars().next() {
            Some('@') if belongs_to_server(id) => return false,
            Some('@') if self.sender == id => return true,
            Some('@') if is_local => &self.users,
            Some('#') if is_local => &self.aliases,
            Some('!') => &self.rooms,
            _ => return false,
        };
        patterns
            .iter()
            .any(|(regex, exclusive)| (*exclusive || !must_be_exclusive) && regex.is_match(id.as_bytes()))
    }
}

impl Namespaces for NamespaceSet {
    fn contains(&self, id: &str) -> bool {
        self.matches(id, false)
    }

    fn reserves(&self, id: &str) -> bool {
        self.matches(id, true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pattern(regex: &str, exclusive: bool) -> Pattern {
        Pattern { regex: regex.to_owned(), exclusive }
    }

    #[test]
    fn the_prefix_is_shared_by_all_matches() {
        for (regex, prefix) in [
            (r"^@whatsapp_.*:example\.org$", "@whatsapp_"),
            (r"@a\.b\d+", "@a.b"),
            ("@bots?:x", "@bot"),
            ("@ab+?", "@a"),
            ("@irc_.*|@anna:x", ""),
            ("(?i)@irc_", ""),
        ] {
            assert_eq!(pattern(regex, true).prefix(), prefix, "{regex}");
        }
    }

    #[test]
    fn namespaces_contain_the_sender_and_local_matches() {
        let users = [pattern(r"@irc_\d+", true), pattern(".*_log:", false)];
        let set = NamespaceSet::new("@bot:x".try_into().unwrap(), [&users, &[pattern("#irc_", true)], &[]]);
        for (id, contains, reserves) in [
            ("@bot:x", true, true),
            ("@irc_1:x", true, true),
            ("@irc_1:elsewhere", false, false),
            ("@a@irc_1:x", false, false),
            ("@audit_log:x", true, false),
            ("#audit_log:x", false, false),
            ("#irc_z\u{fc}rich:x", true, true),
        ] {
            assert_eq!((set.contains(id), set.reserves(id)), (contains, reserves), "{id}");
        }
        assert!(pattern("@irc_)|(.*", true).compile().is_none());
    }
}
