//! `PATCH`, including the forms that Entra ID and Okta send. RFC 7644, section 3.5.2.

use scim_v2::filter::{AttrExp, CompValue, CompareOp, PatchPath, ValFilter};
use serde_json::{Value, json};

use super::{
    error::{Result, ScimError},
    filter::{FILTER_BYTES_MAX, matches_item},
    schema::{Attribute, Kind, Object, Schema, USER, field},
};

/// Most operations in a request. Entra ID sends one for each member of a group.
const OPERATIONS_MAX: usize = 2_000;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Verb {
    Add,
    Replace,
    Remove,
}

/// An operation on an attribute that this server stores.
pub(super) struct Operation {
    pub(super) verb: Verb,
    pub(super) attribute: Attribute,
    pub(super) filter: Option<ValFilter>,
    pub(super) part: Option<Attribute>,
    pub(super) value: Value,
}

/// Applies the body of a request to the attributes of a user.
///
/// # Errors
/// If an operation or the result is invalid.
pub fn patch_user(user: &Object, body: &Object) -> Result<Object> {
    let mut user = user.clone();
    for operation in parse(&USER, body)? {
        operation.apply(&mut user)?;
    }
    USER.clean(&user)
}

pub(super) fn parse(schema: &Schema, body: &Object) -> Result<Vec<Operation>> {
    let invalid = |detail: &str| ScimError::bad("invalidSyntax", detail);
    let items = field(body, "Operations")
        .and_then(Value::as_array)
        .ok_or_else(|| invalid("`Operations` must be a list"))?;
    let (mut operations, mut paths) = (Vec::new(), 0);
    for item in items {
        let item = item.as_object().ok_or_else(|| invalid("an operation must be an object"))?;
        let verb = match field(item, "op").and_then(Value::as_str).map(str::to_ascii_lowercase).as_deref() {
            Some("add") => Verb::Add,
            Some("replace") => Verb::Replace,
            Some("remove") => Verb::Remove,
            _ => return Err(invalid("`op` must be add, replace or remove")),
        };
        let targets: Vec<(&String, &Value)> =
            match (field(item, "path").filter(|path| !path.is_null()), field(item, "value")) {
                (Some(Value::String(path)), _) if ["id", "meta"].contains(&path.as_str()) => {
                    return Err(ScimError::bad("mutability", format!("`{path}` cannot be changed")));
                }
                (Some(Value::String(path)), Some(value)) => vec![(path, value)],
                (Some(Value::String(path)), None) if verb == Verb::Remove => vec![(path, &Value::Null)],
                (None, _) if verb == Verb::Remove => {
                    return Err(ScimError::bad("noTarget", "`remove` needs a path"));
                }
                // Entra ID also uses paths as the keys of this object.
                (None, Some(Value::Object(values))) => values.iter().collect(),
                _ => {
                    return Err(ScimError::bad(
                        "invalidValue",
                        "an operation needs a path and a value, or an object",
                    ));
                }
            };
        paths += targets.len();
        if paths > OPERATIONS_MAX {
            return Err(ScimError::new(413, format!("a request has at most {OPERATIONS_MAX} operations")));
        }
        for (path, value) in targets {
            operations.extend(operation(schema, verb, path, value)?);
        }
    }
    Ok(operations)
}

/// Returns `None` for an attribute that this server does not store.
fn operation(schema: &Schema, verb: Verb, path: &str, value: &Value) -> Result<Option<Operation>> {
    let parsed = Some(path).filter(|path| path.len() <= FILTER_BYTES_MAX).and_then(|path| path.parse().ok());
    let (path, filter, last) =
        match parsed.ok_or_else(|| ScimError::bad("invalidPath", "a path is invalid or too long"))? {
            PatchPath::Attr(path) => (path, None, None),
            PatchPath::Value(path) => (path.attr, Some(path.filter), path.sub_attr),
        };
    let Some((name, part)) = schema.names(&path) else { return Ok(None) };
    let Some(attribute) = schema.attribute(name) else { return Ok(None) };
    if filter.is_some() && !matches!(attribute.kind, Kind::List(_)) {
        return Err(ScimError::bad("invalidPath", format!("`{}` is not a list", attribute.name)));
    }
    if verb == Verb::Remove && attribute.name == schema.key {
        return Err(ScimError::bad("mutability", format!("`{}` is required", schema.key)));
    }
    let part = match last.as_deref().or(part).map(|name| attribute.part(name)) {
        Some(None) => return Ok(None),
        part => part.flatten(),
    };
    let value = part.unwrap_or(attribute).clean(value)?;
    Ok(Some(Operation { verb, attribute, filter, part, value }))
}

impl Operation {
    /// Changes a resource. Attributes that are removed become `null`.
    pub(super) fn apply(&self, resource: &mut Object) -> Result<()> {
        let target = resource.entry(self.attribute.name).or_insert(Value::Null);
        match (self.attribute.kind, self.part) {
            (Kind::List(_), _) => {
                let items = target.as_array().cloned().unwrap_or_default();
                *target = self.attribute.clean(&self.apply_to_list(items)?.into())?;
            }
            (Kind::Complex(_), _) => self.apply_to_object(target),
            _ if self.verb == Verb::Remove => *target = Value::Null,
            _ => target.clone_from(&self.value),
        }
        Ok(())
    }

    fn apply_to_object(&self, target: &mut Value) {
        let value = if self.verb == Verb::Remove { &Value::Null } else { &self.value };
        // The value for an item of a list was cleaned like a list.
        let value = value.as_array().and_then(|items| items.first()).unwrap_or(value);
        let mut object = target.as_object().cloned().unwrap_or_default();
        match (self.part, value) {
            (Some(part), _) => drop(object.insert(part.name.to_owned(), value.clone())),
            (None, Value::Object(parts)) => object.extend(parts.clone()),
            (None, _) => object.clear(),
        }
        *target = object.into();
    }

    fn apply_to_list(&self, mut items: Vec<Value>) -> Result<Vec<Value>> {
        if self.filter.is_none() && self.part.is_none() {
            return Ok(self.apply_to_whole_list(items));
        }
        let is_selected = |item: &Value| self.filter.as_ref().is_none_or(|filter| matches_item(filter, item));
        if self.verb != Verb::Remove && !items.iter().any(is_selected) {
            // Entra ID sets `emails[type eq "work"].value` also if there is no such address yet.
            items.push(match &self.filter {
                None => json!({}),
                Some(ValFilter::Attr(AttrExp::Comparison(path, CompareOp::Eq, CompValue::Str(value)))) => {
                    json!({ &path.name: value })
                }
                Some(_) => return Err(ScimError::bad("noTarget", "the filter of a path matches nothing")),
            });
        }
        items.iter_mut().filter(|item| is_selected(item)).for_each(|item| self.apply_to_object(item));
        Ok(items)
    }

    fn apply_to_whole_list(&self, mut items: Vec<Value>) -> Vec<Value> {
        let values = self.value.as_array().cloned().unwrap_or_default();
        match self.verb {
            Verb::Replace => return values,
            Verb::Remove if self.value.is_null() => items.clear(),
            Verb::Remove => {
                items.retain(|item| !values.iter().any(|value| value.get("value") == item.get("value")));
            }
            Verb::Add => {
                items.retain(|item| !values.contains(item));
                if values.iter().any(|value| value["primary"] == true) {
                    items
                        .iter_mut()
                        .filter_map(|item| item.get_mut("primary"))
                        .for_each(|primary| *primary = false.into());
                }
                items.extend(values);
            }
        }
        items
    }
}
