//! The reference of all keys with type, default and description, generated from the types.

use std::fmt::Write as _;

use schemars::generate::SchemaSettings;
use serde::Deserialize as _;
use serde_json::Value as Json;
use toml::{Table, Value};

use crate::section::Sections;
use crate::{Config, SectionType};

/// Stands for the name of an entry in a table of tables.
const ANY_NAME: &str = "\"NAME\"";
/// The problem of a key that does not exist.
pub(super) const UNKNOWN_KEY: &str = "unknown key";

/// A key in the reference.
#[derive(Clone, Debug)]
struct Key {
    path: Vec<String>,
    kind: String,
    default: Option<String>,
    is_required: bool,
    text: String,
}

/// A section of the reference.
#[derive(Clone, Debug)]
struct Heading {
    path: Vec<String>,
    text: String,
    repeated: bool,
    keys: Vec<Key>,
}

/// All keys of the configuration.
pub struct Schema {
    pub(super) types: &'static [SectionType],
    pub(super) defaults: Table,
    json: Json,
    headings: Vec<Heading>,
}

impl Schema {
    /// Describes the shared settings, and these sections of features.
    #[must_use]
    pub fn new(types: &'static [SectionType]) -> Self {
        let settings = SchemaSettings::draft2020_12().with(|settings| settings.inline_subschemas = true);
        let mut generator = settings.into_generator();
        let mut json = generator.root_schema_for::<Config>().to_value();
        let mut defaults = Table::try_from(Config::default()).unwrap_or_default();
        for section in types {
            defaults.extend((section.defaults)().map(|value| (section.name.to_owned(), value)));
            if let Some(Json::Object(properties)) = json.get_mut("properties") {
                properties.insert(section.name.to_owned(), (section.schema)(&mut generator).to_value());
            }
        }
        let mut headings = Vec::new();
        collect(&mut headings, &Value::Table(defaults.clone()), Vec::new(), &json, false);
        Self { types, defaults, json, headings }
    }

    /// Returns the JSON Schema.
    #[must_use]
    pub const fn as_json(&self) -> &Json {
        &self.json
    }

    /// Returns the defaults, in the form of [`Config::to_json`].
    #[must_use]
    pub fn defaults_as_json(&self) -> Json {
        self.parse(self.defaults.clone()).unwrap_or_default().to_json()
    }

    /// Converts a complete table of settings.
    pub(super) fn parse(&self, mut table: Table) -> Result<Config, toml::de::Error> {
        let mut sections = Sections::default();
        for section in self.types {
            if let Some(value) = table.remove(section.name) {
                (section.parse)(value, &mut sections)?;
            }
        }
        Ok(Config { sections, ..Config::deserialize(Value::Table(table))? })
    }

    /// Returns the reference page in Markdown.
    #[must_use]
    pub fn reference_page(&self) -> String {
        reference_page(self)
    }
}

/// Sets a value in a tree of tables.
pub(super) fn insert(table: &mut Table, path: &[String], value: Value) {
    let Some((first, rest)) = path.split_first() else { return };
    if rest.is_empty() {
        table.insert(first.clone(), value);
        return;
    }
    let inner = table.entry(first.clone()).or_insert_with(|| Value::Table(Table::new()));
    if !inner.is_table() {
        *inner = Value::Table(Table::new());
    }
    if let Value::Table(inner) = inner {
        insert(inner, rest, value);
    }
}

/// Returns true if `path` is a key or a list of tables.
pub(super) fn is_key(schema: &Schema, path: &[String]) -> bool {
    schema.headings.iter().any(|section| {
        (section.repeated && section.path == path) || section.keys.iter().any(|key| key.path == path)
    })
}

/// Checks a single value. Returns the problem and its remedy.
pub(super) fn check_value(schema: &Schema, path: &[String], value: Value) -> Option<(String, String)> {
    let is_list =
        |section: &&Heading| section.repeated && section.path != path && path.starts_with(&section.path);
    if let Some(section) = schema.headings.iter().find(is_list) {
        let (list, key) = (section.path.join("."), path.last().map_or("", String::as_str));
        let remedy = format!("set the complete list, for example {list}=[{{{key}=\"...\"}}]");
        return Some((format!("`{list}` is a list of tables"), remedy));
    }
    let mut table = schema.defaults.clone();
    insert(&mut table, path, value);
    let error = schema.parse(table).err()?;
    if error.message().starts_with("unknown field") && !is_key(schema, path) {
        return Some((UNKNOWN_KEY.to_owned(), suggestion(schema, path)));
    }
    let remedy = match schema.headings.iter().flat_map(|section| &section.keys).find(|key| key.path == path) {
        Some(Key { kind, default: Some(default), .. }) => format!("expected: {kind}; for example {default}"),
        Some(Key { kind, .. }) => format!("expected: {kind}"),
        None => "`alphorn config reference` lists the keys of this table".to_owned(),
    };
    Some((error.message().to_owned(), remedy))
}

fn suggestion(schema: &Schema, path: &[String]) -> String {
    let name = path.join(".");
    let last = path.last().map_or("", String::as_str);
    let closeness = |key: &Key| {
        let whole = strsim::normalized_damerau_levenshtein(&name, &key.path.join("."));
        // The most common mistake is the right name in the wrong section.
        if key.path.last().is_some_and(|key| key == last) { whole.max(0.9) } else { whole }
    };
    let best = schema
        .headings
        .iter()
        .flat_map(|section| &section.keys)
        .map(|key| (closeness(key), key))
        .max_by(|one, other| one.0.total_cmp(&other.0));
    match best {
        Some((closeness, key)) if closeness > 0.6 => format!("did you mean `{}`?", key.path.join(".")),
        _ => "remove it; `alphorn config reference` lists all keys".to_owned(),
    }
}

fn collect(sections: &mut Vec<Heading>, defaults: &Value, path: Vec<String>, schema: &Json, repeated: bool) {
    let mut section = Heading { path: path.clone(), text: text_of(schema), repeated, keys: Vec::new() };
    let mut inner = Vec::new();
    if let Some(properties) = schema.get("properties").and_then(Json::as_object) {
        for (name, property) in properties {
            let mut path = path.clone();
            path.push(name.clone());
            let items = property.get("items").filter(|items| items.get("properties").is_some());
            let entries =
                property.get("additionalProperties").filter(|entry| entry.get("properties").is_some());
            match (property.get("properties").is_some(), items) {
                (true, _) => inner.push((path, property, false)),
                (_, Some(_)) => inner.push((path, property, true)),
                _ if entries.is_some() => {
                    inner.push(([path, vec![ANY_NAME.to_owned()]].concat(), property, false));
                }
                _ => {
                    let required = schema.get("required").and_then(Json::as_array);
                    let is_required = required.is_some_and(|all| all.iter().any(|one| one == name.as_str()));
                    section.keys.push(key_of(defaults, path, property, is_required));
                }
            }
        }
    }
    sections.push(section);
    for (path, property, repeated) in inner {
        if repeated || path.last().is_some_and(|name| name == ANY_NAME) {
            let table = property.get(if repeated { "items" } else { "additionalProperties" });
            let mut table = table.cloned().unwrap_or_default();
            if let (Some(table), Some(text)) = (table.as_object_mut(), property.get("description")) {
                table.insert("description".to_owned(), text.clone());
            }
            collect(sections, defaults, path, &table, repeated);
        } else {
            collect(sections, defaults, path, property, false);
        }
    }
}

fn key_of(defaults: &Value, path: Vec<String>, property: &Json, is_required: bool) -> Key {
    Key {
        kind: kind_of(property),
        default: default_of(defaults, &path, property),
        is_required,
        text: text_of(property),
        path,
    }
}

fn text_of(schema: &Json) -> String {
    let text = schema.get("description").and_then(Json::as_str).unwrap_or_default();
    text.lines().map(str::trim).collect::<Vec<_>>().join(" ")
}

/// Returns the default in TOML: from the default configuration, or from the schema for keys of repeated tables.
fn default_of(defaults: &Value, path: &[String], property: &Json) -> Option<String> {
    let found = path.iter().try_fold(defaults, |value, name| value.as_table()?.get(name)).cloned();
    let from_schema =
        || property.get("default").filter(|json| !json.is_null()).and_then(|json| Value::try_from(json).ok());
    Some(format!("`{}`", found.or_else(from_schema)?))
}

fn kind_of(schema: &Json) -> String {
    if let Some(options) = schema.get("oneOf").or_else(|| schema.get("anyOf")).and_then(Json::as_array) {
        let constants: Vec<_> = options.iter().filter_map(|option| option.get("const")?.as_str()).collect();
        if !constants.is_empty() {
            return one_of(&constants);
        }
        let kind = options.iter().find(|option| option.get("type").is_some_and(|kind| kind != "null"));
        return kind.map_or_else(|| "value".to_owned(), kind_of);
    }
    if let Some(options) = schema.get("enum").and_then(Json::as_array) {
        return one_of(&options.iter().filter_map(Json::as_str).collect::<Vec<_>>());
    }
    let kind = match schema.get("type") {
        Some(Json::Array(kinds)) => kinds.iter().filter_map(Json::as_str).find(|kind| *kind != "null"),
        Some(kind) => kind.as_str(),
        None => None,
    };
    match kind {
        Some("boolean") => "true or false",
        Some("integer") => "non-negative integer",
        Some("number") => "number",
        Some("array") => "list of strings",
        Some("string") => "string",
        Some("object") => "table of strings",
        _ => "value",
    }
    .to_owned()
}

fn one_of(options: &[&str]) -> String {
    let quoted: Vec<_> = options.iter().map(|option| format!("`\"{option}\"`")).collect();
    format!("one of {}", quoted.join(", "))
}

/// Returns the reference in Markdown. A test checks that `docs/reference/configuration.md` is the same text.
fn reference_page(schema: &Schema) -> String {
    let mut page = String::from(INTRODUCTION);
    for section in &schema.headings {
        let name = section.path.join(".");
        match (name.is_empty(), section.repeated) {
            (true, _) => page.push_str("\n## Top level\n"),
            (_, true) => {
                let _ = writeln!(page, "\n## `[[{name}]]`\n\n{}", section.text);
            }
            (_, false) => {
                let _ = writeln!(page, "\n## `[{name}]`\n\n{}", section.text);
            }
        }
        let name_varies = section.path.iter().any(|name| name == ANY_NAME);
        for key in &section.keys {
            let name = key.path.last().map_or("", String::as_str);
            let default =
                key.default.as_deref().unwrap_or(if key.is_required { "none (required)" } else { "not set" });
            let variable = if section.repeated || name_varies {
                String::new()
            } else {
                format!(" Environment variable: `ALPHORN_{}`.", key.path.join("__").to_uppercase())
            };
            let _ = write!(
                page,
                "\n### `{name}`\n\n{}\n\n{}. Default: {default}.{variable}\n",
                key.text,
                capital(&key.kind)
            );
        }
    }
    page
}

fn capital(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().map(|first| first.to_uppercase().chain(letters).collect()).unwrap_or_default()
}
const INTRODUCTION: &str = "# Configuration

<!-- Generated by `alphorn config reference`; change the doc comments in the program instead. -->

All settings are optional. Set them in a TOML file (`alphorn serve --config FILE`, or `ALPHORN_CONFIG`), in
environment variables (`ALPHORN_<SECTION>__<KEY>`), or on the command line (`--set section.key=value`). The command
line overrides environment variables, which override the file. `alphorn config check` reports all errors at once.
";
