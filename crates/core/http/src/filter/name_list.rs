//! Lists of names in filters. They are untrusted, and are searched for every event.

use std::{collections::HashSet, fmt};

use serde::{
    Deserialize, Deserializer, Serialize, Serializer,
    de::{Error as _, SeqAccess, Visitor},
};

/// The maximum number of names in a list.
const NAMES_MAX: usize = 1_000;

/// The maximum length of a name in bytes. No identifier and no event type is longer.
const NAME_BYTES_MAX: usize = 255;

/// User ids, room ids, event types or relation types.
#[derive(Debug, Clone, Default)]
pub struct NameList {
    all: HashSet<String>,
    /// Names that contain `*`, which matches any text.
    patterns: Vec<String>,
}

impl NameList {
    /// Returns true if the list is empty.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// Returns true if the list contains a name.
    #[must_use]
    pub fn contains(&self, name: &str) -> bool {
        self.all.contains(name)
    }

    /// Returns true if a name or pattern in the list matches.
    #[must_use]
    pub fn matches(&self, name: &str) -> bool {
        self.contains(name) || self.patterns.iter().any(|pattern| matches(pattern, name))
    }

    /// Iterates over all names.
    pub fn iter(&self) -> impl Iterator<Item = &str> {
        self.all.iter().map(String::as_str)
    }
}

impl Serialize for NameList {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(&self.all)
    }
}

impl<'de> Deserialize<'de> for NameList {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_seq(NameListVisitor)
    }
}

struct NameListVisitor;

impl<'de> Visitor<'de> for NameListVisitor {
    type Value = NameList;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list of names")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<NameList, A::Error> {
        let mut names = NameList::default();
        while let Some(name) = list.next_element::<String>()? {
            if names.all.len() >= NAMES_MAX {
                return Err(A::Error::custom(format!(
                    "a list in a filter can have at most {NAMES_MAX} entries"
                )));
            }
            if name.len() > NAME_BYTES_MAX {
                return Err(A::Error::custom(format!(
                    "a name in a filter can have at most {NAME_BYTES_MAX} bytes"
                )));
            }
            if name.contains('*') {
                names.patterns.push(name.clone());
            }
            names.all.insert(name);
        }
        Ok(names)
    }
}

/// Matches a name against a pattern.
fn matches(pattern: &str, name: &str) -> bool {
    let Some((start, rest)) = pattern.split_once('*') else { return pattern == name };
    let Some(mut name) = name.strip_prefix(start) else { return false };
    let mut parts = rest.split('*').peekable();
    while let Some(part) = parts.next() {
        if parts.peek().is_none() {
            return name.ends_with(part);
        }
        match name.find(part) {
            Some(at) => name = name.get(at + part.len()..).unwrap_or(""),
            None => return false,
        }
    }
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_match_as_the_specification_says() {
        for (pattern, name, expected) in [
            ("m.room.*", "m.room.member", true),
            ("m.room.*", "m.rooms", false),
            ("*", "", true),
            ("m.*.x", "m.a.b.x", true),
            ("m.*.x", "m.x", false),
            ("m.room.name", "m.room.name", true),
            ("m.room.name", "m.room.names", false),
            ("*a*b", "xxaxxb", true),
            ("*a*b", "xxbxxa", false),
        ] {
            let names: NameList = serde_json::from_value(serde_json::json!(["x", pattern])).unwrap();
            assert_eq!(names.matches(name), expected, "{pattern} {name}");
            assert_eq!(names.contains(name), pattern == name);
        }
    }

    #[test]
    fn long_lists_are_refused() {
        let read = |list: Vec<String>| serde_json::from_value::<NameList>(serde_json::json!(list)).is_ok();
        let many = |count: usize| (0..count).map(|n| format!("*x{n}")).collect();
        assert!(read(many(NAMES_MAX)) && !read(many(NAMES_MAX + 1)));
        assert!(read(vec!["x".repeat(255)]) && !read(vec!["x".repeat(256)]));
    }
}
