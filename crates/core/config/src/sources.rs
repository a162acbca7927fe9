//! The sources of settings, by priority: command-line options, environment, file, defaults.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use toml::{Table, Value};

use crate::used_settings::{UsedSettings, ignored_setting, is_simulated, read_used_settings};
use crate::{Config, Problem, Problems, Schema, Source, check, reference};

/// Environment variables of Alphorn that are not configuration keys. The last has no effect, but releases accept it.
const OTHER_VARIABLES: [&str; 4] =
    ["ALPHORN_CONFIG", "ALPHORN_BIN", NATS_SERVER, "ALPHORN_SIMULATE_NEXT_RELEASE"];
/// The environment variable with the path of the NATS server that Alphorn runs.
pub const NATS_SERVER: &str = "ALPHORN_NATS_SERVER";
const PREFIX: &str = "ALPHORN_";
/// The file in the data directory with the settings that were chosen at the first start. All other sources override it.
pub const SETUP_FILE: &str = "setup.toml";
/// The file in the data directory with the settings of a node whose log server Alphorn manages.
pub const NODE_FILE: &str = "cluster/node.toml";
/// Keys of these files with paths, which are relative to the data directory.
const SETUP_PATHS: [&str; 3] = ["cert_file", "key_file", "ca_file"];

/// The environment of the process. It is read once and passed on, so that tests can replace it.
#[derive(Clone, Debug, Default)]
pub struct Environment(BTreeMap<String, String>);

impl Environment {
    /// Reads the environment of this process.
    pub fn of_process() -> Self {
        let text = |value: std::ffi::OsString| value.to_string_lossy().into_owned();
        Self(std::env::vars_os().map(|(name, value)| (text(name), text(value))).collect())
    }

    /// Returns the value of a variable, if it is set and not empty.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str).filter(|value| !value.is_empty())
    }
}

impl<const N: usize> From<[(&str, &str); N]> for Environment {
    fn from(pairs: [(&str, &str); N]) -> Self {
        Self(pairs.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect())
    }
}

/// A setting from the command line.
#[derive(Clone, Debug)]
pub struct Flag {
    /// The name of the option, for messages.
    pub name: String,
    /// The key, with dots between its parts.
    pub key: String,
    /// The value. Options that can be repeated have a list, and all others a string.
    pub value: Value,
}

/// A valid configuration.
#[derive(Clone, Debug)]
pub struct Loaded {
    /// The settings.
    pub config: Config,
    /// Warnings about settings that are valid but questionable.
    pub warnings: Vec<String>,
    /// The source of each setting that differs from its default.
    pub origins: BTreeMap<String, Source>,
    /// Settings that only another release knows.
    pub ignored: UsedSettings,
}

struct Setting {
    path: Vec<String>,
    value: Value,
    source: Source,
}

/// Reads and merges all sources, and validates the result.
pub fn load(
    schema: &Schema,
    environment: &Environment,
    file: Option<&Path>,
    flags: &[Flag],
) -> Result<Loaded, Problems> {
    let mut problems = Vec::new();
    let mut settings = Vec::new();
    let file = file.map(Path::to_path_buf).or_else(|| environment.get("ALPHORN_CONFIG").map(PathBuf::from));
    if let Some(path) = file {
        match read_file(&path) {
            Ok(table) => flatten_table(&mut Vec::new(), table, &Source::File(path), &mut settings),
            Err(problem) => problems.push(problem),
        }
    }
    let mut warnings = from_environment(schema, environment, &mut settings);
    for flag in flags {
        settings.push(Setting {
            path: flag.key.split('.').map(str::to_owned).collect(),
            value: flag.value.clone(),
            source: Source::Flag(flag.name.clone()),
        });
    }
    let data_dir = data_dir(environment, &settings);
    for file in [NODE_FILE, SETUP_FILE] {
        match from_data_dir(&data_dir, file) {
            Ok(mut stored) => {
                stored.append(&mut settings);
                settings = stored;
            }
            Err(problem) => problems.push(problem),
        }
    }
    let mut merged = schema.defaults.clone();
    let mut origins = BTreeMap::new();
    let ignored = remove_ignored(schema, &mut settings, &read_used_settings(&data_dir));
    warnings.extend(ignored.iter().map(|(key, version)| ignored_setting(key, version)));
    for setting in settings {
        match convert(schema, &setting) {
            Err(_) if is_simulated(&setting.path.join(".")) => {
                origins.insert(setting.path.join("."), setting.source);
            }
            Ok(value) => {
                origins.insert(setting.path.join("."), setting.source);
                reference::insert(&mut merged, &setting.path, value);
            }
            Err(found) => problems.extend(found),
        }
    }
    if !origins.contains_key("data_dir")
        && let Some(folder) = environment.get("STATE_DIRECTORY").and_then(|list| list.split(':').next())
    {
        merged.insert("data_dir".to_owned(), Value::String(folder.to_owned()));
    }
    finish(schema, merged, origins, warnings, problems).map(|loaded| Loaded { ignored, ..loaded })
}

/// Removes and returns the settings that this release does not know, but another one has used.
fn remove_ignored(schema: &Schema, settings: &mut Vec<Setting>, used: &UsedSettings) -> UsedSettings {
    let mut ignored = UsedSettings::new();
    settings.retain(|setting| {
        let key = setting.path.join(".");
        let is_unknown = || {
            let problem = reference::check_value(schema, &setting.path, setting.value.clone());
            problem.is_some_and(|(what, _)| what == reference::UNKNOWN_KEY)
        };
        let version = used.get(&key).filter(|version| *version != alphorn_model::release::version());
        let Some(version) = version.filter(|_| is_unknown()) else { return true };
        ignored.insert(key, version.clone());
        false
    });
    ignored
}

/// The data directory that the settings name, or the default.
fn data_dir(environment: &Environment, settings: &[Setting]) -> PathBuf {
    let named = settings.iter().rev().find(|setting| setting.path == ["data_dir"]);
    let state = || environment.get("STATE_DIRECTORY").and_then(|list| list.split(':').next());
    let named = named.and_then(|setting| setting.value.as_str()).or_else(state);
    named.map_or_else(|| Config::default().data_dir, PathBuf::from)
}

/// Reads settings that the program has stored in the data directory.
fn from_data_dir(data_dir: &Path, file: &str) -> Result<Vec<Setting>, Problem> {
    let path = data_dir.join(file);
    // Only the server's user can read it, and others need no settings of the server.
    if std::fs::File::open(&path).is_err() {
        return Ok(Vec::new());
    }
    let mut settings = Vec::new();
    flatten_table(&mut Vec::new(), read_file(&path)?, &Source::File(path), &mut settings);
    for setting in &mut settings {
        let is_path = setting.path.last().is_some_and(|key| SETUP_PATHS.contains(&key.as_str()));
        if let (true, Value::String(path)) = (is_path, &mut setting.value) {
            *path = data_dir.join(&*path).to_string_lossy().into_owned();
        }
    }
    Ok(settings)
}

fn finish(
    schema: &Schema,
    merged: Table,
    origins: BTreeMap<String, Source>,
    mut warnings: Vec<String>,
    mut problems: Vec<Problem>,
) -> Result<Loaded, Problems> {
    let config = match schema.parse(merged) {
        Ok(config) => config,
        Err(error) => {
            // Each setting is valid by itself, so one source has a table where another has a value.
            problems.push(Problem {
                source: Source::Default,
                key: String::new(),
                what: error.message().to_owned(),
                remedy: "use the same type for a key in all sources".to_owned(),
            });
            return Err(Problems(problems));
        }
    };
    check::check(
        schema.types.iter().map(|section| section.check),
        &config,
        &origins,
        &mut problems,
        &mut warnings,
    );
    if problems.is_empty() {
        Ok(Loaded { config, warnings, origins, ignored: UsedSettings::new() })
    } else {
        Err(Problems(problems))
    }
}

fn read_file(path: &Path) -> Result<Table, Problem> {
    let problem = |what: String, remedy: &str| Problem {
        source: Source::File(path.to_path_buf()),
        key: String::new(),
        what,
        remedy: remedy.to_owned(),
    };
    let text = std::fs::read_to_string(path).map_err(|error| {
        problem(format!("cannot be read: {error}"), "check the path and its permissions, or omit --config")
    })?;
    text.parse::<Table>().map_err(|error| {
        problem(format!("is not valid TOML: {}", error.to_string().trim_end()), "correct the marked position")
    })
}

/// Splits a table into single settings, so that each can be checked and attributed to its source.
fn flatten_table(prefix: &mut Vec<String>, table: Table, source: &Source, settings: &mut Vec<Setting>) {
    for (key, value) in table {
        prefix.push(key);
        match value {
            Value::Table(inner) if !inner.is_empty() => flatten_table(prefix, inner, source, settings),
            value => settings.push(Setting { path: prefix.clone(), value, source: source.clone() }),
        }
        prefix.pop();
    }
}

fn from_environment(schema: &Schema, environment: &Environment, settings: &mut Vec<Setting>) -> Vec<String> {
    let mut warnings = Vec::new();
    for (name, text) in &environment.0 {
        let Some(rest) = name.strip_prefix(PREFIX) else { continue };
        if OTHER_VARIABLES.contains(&name.as_str()) {
            continue;
        }
        let path: Vec<String> = rest.to_lowercase().split("__").map(str::to_owned).collect();
        // Orchestrators set variables such as ALPHORN_SERVICE_HOST for a service with this name. So an unknown name
        // without a section is not an error.
        if path.len() == 1 && !reference::is_key(schema, &path) {
            warnings.push(format!("the environment variable {name} does not match any configuration key"));
            continue;
        }
        settings.push(Setting {
            path,
            value: Value::String(text.clone()),
            source: Source::Environment(name.clone()),
        });
    }
    warnings
}

/// Converts a setting to the type of its key, or returns the problems. A string from the environment or the command
/// line is tried as string, as TOML, and as a comma-separated list.
fn convert(schema: &Schema, setting: &Setting) -> Result<Value, Vec<Problem>> {
    let from_file = matches!(setting.source, Source::File(_));
    let mut first_error = None;
    for candidate in candidates(&setting.value, from_file) {
        match errors_of(schema, setting, &candidate) {
            errors if errors.is_empty() => return Ok(candidate),
            errors => first_error = first_error.or(Some(errors)),
        }
    }
    Err(first_error.unwrap_or_default())
}

fn candidates(value: &Value, from_file: bool) -> Vec<Value> {
    let mut all = vec![value.clone()];
    if let (Value::String(text), false) = (value, from_file) {
        if let Some(parsed) =
            format!("x = {text}").parse::<Table>().ok().and_then(|mut table| table.remove("x"))
        {
            all.push(parsed);
        }
        let items = text.split(',').map(str::trim).filter(|item| !item.is_empty());
        all.push(Value::Array(items.map(|item| Value::String(item.to_owned())).collect()));
    }
    all
}

fn errors_of(schema: &Schema, setting: &Setting, value: &Value) -> Vec<Problem> {
    let key = setting.path.join(".");
    let parts: Vec<(String, Value)> = match value {
        Value::Array(items) if items.iter().any(Value::is_table) => items
            .iter()
            .enumerate()
            .map(|(index, item)| (format!("{key}[{index}]"), Value::Array(vec![item.clone()])))
            .collect(),
        value => vec![(key, value.clone())],
    };
    parts
        .into_iter()
        .filter_map(|(key, value)| {
            let (what, remedy) = reference::check_value(schema, &setting.path, value)?;
            Some(Problem { source: setting.source.clone(), key, what, remedy })
        })
        .collect()
}
