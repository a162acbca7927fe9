//! Reads one table in all languages, and checks that they agree.

use std::collections::{BTreeMap, BTreeSet};

use toml::{Table, Value};

/// In the order of `Language::choose`.
pub(crate) const LANGUAGES: [&str; 4] = ["en", "de", "fr", "it"];

#[derive(Debug)]
pub(crate) enum Text {
    One(String),
    List(Vec<String>),
}

impl Text {
    fn from_value(value: Value) -> Option<Self> {
        match value {
            Value::String(text) => Some(Self::One(text)),
            list => list.try_into().ok().map(Self::List),
        }
    }

    /// Returns the text as Rust source.
    pub(crate) fn literal(&self) -> String {
        match self {
            Self::One(text) => format!("{text:?}"),
            Self::List(list) => format!("{list:?}"),
        }
    }

    /// Returns the placeholders of each string.
    fn placeholders(&self) -> Vec<BTreeSet<&str>> {
        let strings = match self {
            Self::One(text) => std::slice::from_ref(text),
            Self::List(list) => list,
        };
        let names =
            strings.iter().map(|text| text.split('{').skip(1).filter_map(|rest| rest.split_once('}')));
        names.map(|names| names.map(|(name, _)| name).collect()).collect()
    }
}

#[derive(Debug)]
pub(crate) struct Catalogue {
    pub(crate) texts: BTreeMap<String, [Text; 4]>,
}

impl Catalogue {
    /// Reads the table `name` from the contents of the four files.
    pub(crate) fn parse(name: &str, files: [&str; 4]) -> Result<Self, String> {
        let mut tables = Vec::new();
        for (language, file) in LANGUAGES.into_iter().zip(files) {
            let mut all: Table = file.parse().map_err(|error| format!("texts/{language}.toml: {error}"))?;
            let Some(Value::Table(table)) = all.remove(name) else {
                return Err(format!("texts/{language}.toml lacks the table [{name}]"));
            };
            tables.push((language, table));
        }
        let keys: BTreeSet<String> = tables.iter().flat_map(|(_, table)| table.keys().cloned()).collect();
        let mut texts = BTreeMap::new();
        for key in keys {
            let mut translations: Vec<Text> = Vec::new();
            for (language, table) in &mut tables {
                let text = table.remove(&key).and_then(Text::from_value);
                let text =
                    text.ok_or_else(|| format!("texts/{language}.toml lacks the text {name}.{key}"))?;
                if translations.first().is_some_and(|english| english.placeholders() != text.placeholders()) {
                    return Err(format!(
                        "texts/{language}.toml: {name}.{key} has other placeholders than in English"
                    ));
                }
                translations.push(text);
            }
            texts.extend(translations.try_into().ok().map(|translations| (key, translations)));
        }
        Ok(Self { texts })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GOOD: &str = "[Mail]\nhello = 'Hello {name}'\ndays = ['Monday', 'Tuesday']";

    fn with_french(french: &str) -> Result<Catalogue, String> {
        Catalogue::parse("Mail", [GOOD, GOOD, french, GOOD])
    }

    #[test]
    fn texts_keep_their_quotes_and_spaces() {
        let catalogue = with_french("[Mail]\nhello = '\"{name}\"\u{a0}!'\ndays = ['a', 'b']").unwrap();
        assert_eq!(catalogue.texts["hello"][2].literal(), r#""\"{name}\"\u{a0}!""#);
        assert_eq!(catalogue.texts["days"][2].literal(), r#"["a", "b"]"#);
    }

    #[test]
    fn a_translation_that_does_not_fit_is_named() {
        for (french, expected) in [
            ("", "texts/fr.toml lacks the table [Mail]"),
            ("[Mail]\ndays = ['a', 'b']", "texts/fr.toml lacks the text Mail.hello"),
            (
                "[Mail]\nhello = '{nom}'\ndays = ['a', 'b']",
                "texts/fr.toml: Mail.hello has other placeholders",
            ),
            ("[Mail]\nhello = '{name}'\ndays = ['a']", "texts/fr.toml: Mail.days has other placeholders"),
            (&format!("{GOOD}\nbye = 'Salut'"), "texts/en.toml lacks the text Mail.bye"),
        ] {
            let why = with_french(french).unwrap_err();
            assert!(why.starts_with(expected), "{why}");
        }
    }
}
