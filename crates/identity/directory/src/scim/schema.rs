//! The attributes that this server stores. Others are ignored, because directories send many that a messenger does not
//! need. RFC 7643, sections 4.1 to 4.3.

use scim_v2::filter::AttrPath;
use serde_json::{Map, Value};

use super::error::{Result, ScimError};

pub(super) type Object = Map<String, Value>;

pub(super) const ENTERPRISE: &str = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User";

/// Longest text in bytes, and most values of a list other than `members`.
const TEXT_BYTES_MAX: usize = 255;
const VALUES_MAX: usize = 20;

#[derive(Clone, Copy)]
pub(super) enum Kind {
    Text,
    Boolean,
    Complex(&'static [Attribute]),
    List(&'static [Attribute]),
}

#[derive(Clone, Copy)]
pub(super) struct Attribute {
    pub(super) name: &'static str,
    pub(super) kind: Kind,
}

/// A type of resource.
pub(super) struct Schema {
    pub(super) name: &'static str,
    pub(super) urn: &'static str,
    /// The only attribute that is required, and unique.
    pub(super) key: &'static str,
    /// An extension is treated as a complex attribute that is named by its URN.
    pub(super) attributes: &'static [Attribute],
}

const fn text(name: &'static str) -> Attribute {
    Attribute { name, kind: Kind::Text }
}

const PRIMARY: Attribute = Attribute { name: "primary", kind: Kind::Boolean };
const CONTACT: Kind = Kind::List(&[text("value"), text("type"), PRIMARY]);
pub(super) const ENTERPRISE_ATTRIBUTES: &[Attribute] = &[text("department")];
pub(super) const MEMBERS: &str = "members";

pub(super) const USER: Schema = Schema {
    name: "User",
    urn: "urn:ietf:params:scim:schemas:core:2.0:User",
    key: "userName",
    attributes: &[
        text("userName"),
        text("externalId"),
        Attribute {
            name: "name",
            kind: Kind::Complex(&[text("formatted"), text("givenName"), text("familyName")]),
        },
        text("displayName"),
        text("title"),
        Attribute { name: "active", kind: Kind::Boolean },
        Attribute { name: "emails", kind: CONTACT },
        Attribute { name: "phoneNumbers", kind: CONTACT },
        Attribute { name: "addresses", kind: Kind::List(&[text("locality"), text("type"), PRIMARY]) },
        Attribute { name: ENTERPRISE, kind: Kind::Complex(ENTERPRISE_ATTRIBUTES) },
    ],
};

pub(super) const GROUP: Schema = Schema {
    name: "Group",
    urn: "urn:ietf:params:scim:schemas:core:2.0:Group",
    key: "displayName",
    attributes: &[
        text("displayName"),
        text("externalId"),
        Attribute { name: MEMBERS, kind: Kind::List(&[text("value"), text("$ref")]) },
    ],
};

/// Returns a field of an object. The case of names does not matter in SCIM.
pub(super) fn field<'a>(object: &'a Object, name: &str) -> Option<&'a Value> {
    object.iter().find(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| value)
}

pub(super) fn text_of(object: &Object, name: &str) -> Option<String> {
    object.get(name)?.as_str().map(str::to_owned)
}

fn find(attributes: &[Attribute], name: &str) -> Option<Attribute> {
    attributes.iter().find(|attribute| attribute.name.eq_ignore_ascii_case(name)).copied()
}

impl Attribute {
    pub(super) fn part(self, name: &str) -> Option<Self> {
        match self.kind {
            Kind::Complex(parts) | Kind::List(parts) => find(parts, name),
            Kind::Text | Kind::Boolean => None,
        }
    }

    /// Checks the type of a value, corrects the case of names, and drops unknown attributes. `null` remains.
    pub(super) fn clean(self, value: &Value) -> Result<Value> {
        let invalid = |what: &str| ScimError::bad("invalidValue", format!("`{}` {what}", self.name));
        match (self.kind, value) {
            (_, Value::Null) | (Kind::Boolean, Value::Bool(_)) => Ok(value.clone()),
            (Kind::Text, Value::String(text))
                if text.len() > TEXT_BYTES_MAX && ["userName", "externalId"].contains(&self.name) =>
            {
                Err(invalid("is too long"))
            }
            // People can often edit such texts themselves, and must not be able to block changes of their account.
            (Kind::Text, Value::String(text)) => {
                Ok(text.get(..text.floor_char_boundary(TEXT_BYTES_MAX)).into())
            }
            // Entra ID sends "True" and "False".
            (Kind::Boolean, Value::String(text)) => text
                .to_ascii_lowercase()
                .parse()
                .map(Value::Bool)
                .map_err(|_| invalid("must be true or false")),
            (Kind::Complex(parts), Value::Object(object)) => clean_object(parts, object).map(Value::Object),
            (Kind::List(parts), Value::Object(object)) => {
                Ok(Value::Array(vec![clean_object(parts, object)?.into()]))
            }
            (Kind::List(parts), Value::Array(items)) => {
                let clean = |item: &Value| {
                    clean_object(parts, item.as_object().ok_or_else(|| invalid("must contain objects"))?)
                };
                let count = if self.name == MEMBERS { usize::MAX } else { VALUES_MAX };
                items.iter().take(count).map(|item| clean(item).map(Value::Object)).collect()
            }
            _ => Err(invalid("has the wrong type")),
        }
    }
}

fn clean_object(attributes: &[Attribute], object: &Object) -> Result<Object> {
    let known = object.iter().filter_map(|(name, value)| Some((find(attributes, name)?, value)));
    known.map(|(attribute, value)| Ok((attribute.name.to_owned(), attribute.clean(value)?))).collect()
}

/// Removes unassigned attributes. Returns true if a value remains. RFC 7643, section 2.5.
fn prune(value: &mut Value) -> bool {
    match value {
        Value::Null => false,
        Value::String(text) => !text.is_empty(),
        Value::Array(items) => {
            items.retain_mut(prune);
            !items.is_empty()
        }
        Value::Object(object) => {
            object.retain(|_, value| prune(value));
            !object.is_empty()
        }
        Value::Bool(_) | Value::Number(_) => true,
    }
}

impl Schema {
    /// Returns the valid attributes of a resource.
    pub(super) fn clean(&self, resource: &Object) -> Result<Object> {
        let mut resource = clean_object(self.attributes, resource)?;
        resource.retain(|_, value| prune(value));
        let key = text_of(&resource, self.key).unwrap_or_default();
        if key.trim().is_empty() || key.contains(char::is_control) {
            return Err(ScimError::bad(
                "invalidValue",
                format!("`{}` is required, and must be one line", self.key),
            ));
        }
        Ok(resource)
    }

    /// Returns the names of the attribute and the sub-attribute in a path; `None` if it belongs to another schema.
    pub(super) fn names<'a>(&self, path: &'a AttrPath) -> Option<(&'a str, Option<&'a str>)> {
        match &path.uri {
            Some(uri) if uri.eq_ignore_ascii_case(ENTERPRISE) => Some((ENTERPRISE, Some(&path.name))),
            Some(uri) if format!("{uri}:{}", path.name).eq_ignore_ascii_case(ENTERPRISE) => {
                Some((ENTERPRISE, None))
            }
            Some(uri) if !uri.eq_ignore_ascii_case(self.urn) => None,
            _ => Some((&path.name, path.sub_attr.as_deref())),
        }
    }

    pub(super) fn attribute(&self, name: &str) -> Option<Attribute> {
        find(self.attributes, name)
    }

    /// Adds the common attributes to a resource. RFC 7643, section 3.1.
    pub(super) fn resource(
        &self,
        mut attributes: Object,
        base: &str,
        id: &str,
        times: (u64, Option<u64>),
    ) -> Object {
        let time =
            |ms: u64| jiff::Timestamp::from_millisecond(ms.cast_signed()).unwrap_or_default().to_string();
        let location = format!("{base}/{}s/{id}", self.name);
        let mut meta =
            serde_json::json!({ "resourceType": self.name, "location": location, "created": time(times.0) });
        if let Some(changed_at) = times.1 {
            meta["lastModified"] = time(changed_at).into();
        }
        let mut schemas = vec![self.urn];
        schemas.extend(attributes.contains_key(ENTERPRISE).then_some(ENTERPRISE));
        attributes.extend([
            ("schemas".to_owned(), schemas.into()),
            ("id".to_owned(), id.into()),
            ("meta".to_owned(), meta),
        ]);
        attributes
    }
}
