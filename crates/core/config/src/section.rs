//! The settings of a feature: a table of the configuration that the feature's package defines and validates.

use std::any::Any;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::Arc;

use schemars::{JsonSchema, SchemaGenerator};
use serde::Serialize;
use serde::de::DeserializeOwned;
use toml::Value;

use crate::{Check, Config};

/// The settings of a feature. The doc comments of the type are the text of the reference page.
pub trait Section:
    Debug + Default + DeserializeOwned + JsonSchema + Serialize + Send + Sync + 'static
{
    /// The name of the table.
    const NAME: &'static str;

    /// Reports what the types do not prevent: invalid values, missing files, and keys that depend on each other.
    fn check(_check: &mut Check<'_>, _config: &Config) {}
}

/// A [`Section`] in the program's list of them.
#[derive(Clone, Copy)]
pub struct SectionType {
    pub(super) name: &'static str,
    pub(super) schema: fn(&mut SchemaGenerator) -> schemars::Schema,
    pub(super) defaults: fn() -> Option<Value>,
    pub(super) parse: fn(Value, &mut Sections) -> Result<(), toml::de::Error>,
    pub(super) check: fn(&mut Check<'_>, &Config),
}

impl SectionType {
    /// Describes a section.
    #[must_use]
    pub const fn of<S: Section>() -> Self {
        Self {
            name: S::NAME,
            schema: SchemaGenerator::subschema_for::<S>,
            defaults: || Value::try_from(S::default()).ok(),
            parse: |value, sections| {
                sections.0.insert(S::NAME, Arc::new(S::deserialize(value)?));
                Ok(())
            },
            check: S::check,
        }
    }
}

trait AnySection: Any + Debug + Send + Sync {
    fn to_json(&self) -> serde_json::Value;
}

impl<S: Section> AnySection for S {
    fn to_json(&self) -> serde_json::Value {
        serde_json::json!(self)
    }
}

/// The values of all sections, by name.
#[derive(Clone, Debug, Default)]
pub struct Sections(BTreeMap<&'static str, Arc<dyn AnySection>>);

impl Sections {
    pub(super) fn get<S: Section>(&self) -> Option<&S> {
        let section: &dyn Any = &**self.0.get(S::NAME)?;
        section.downcast_ref()
    }

    pub(super) fn set<S: Section>(&mut self, section: S) {
        self.0.insert(S::NAME, Arc::new(section));
    }

    pub(super) fn to_json(&self) -> impl Iterator<Item = (String, serde_json::Value)> {
        self.0.iter().map(|(name, section)| ((*name).to_owned(), section.to_json()))
    }
}
