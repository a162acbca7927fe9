//! Evaluates filters, which `scim_v2` parses. RFC 7644, section 3.4.2.2.

use scim_v2::filter::{AttrExp, AttrPath, CompValue, CompareOp, Filter, ValFilter};
use serde_json::Value;

use super::{
    error::{Result, ScimError},
    schema::{Object, Schema, field},
};
use crate::text::clean_line;

/// Longest filter or path in bytes.
pub(super) const FILTER_BYTES_MAX: usize = 1_000;

/// A comparison that an index answers.
pub(super) enum Lookup {
    Id(String),
    ExternalId(String),
    /// `userName` of users, `displayName` of groups.
    Name(String),
    /// The address of a user's profile.
    Email(String),
}

pub(super) fn parse(filter: &str) -> Result<Filter> {
    if filter.len() > FILTER_BYTES_MAX {
        return Err(ScimError::bad(
            "invalidFilter",
            format!("the filter is longer than {FILTER_BYTES_MAX} bytes"),
        ));
    }
    // Entra ID writes `emails[type eq "work"].value eq "…"`, which the grammar allows only in paths.
    let standard = || filter.split_once("].").map(|(list, rest)| format!("{list} and {rest}]"))?.parse().ok();
    let parsed = filter.parse().ok().or_else(standard);
    parsed.ok_or_else(|| {
        ScimError::bad("invalidFilter", "the filter does not follow RFC 7644, section 3.4.2.2")
    })
}

fn compared_value(filter: &ValFilter) -> Option<&String> {
    match filter {
        ValFilter::Attr(AttrExp::Comparison(path, CompareOp::Eq, CompValue::Str(value))) => {
            path.name.eq_ignore_ascii_case("value").then_some(value)
        }
        ValFilter::And(parts) => parts.iter().find_map(compared_value),
        _ => None,
    }
}

/// Returns lookups that together find every match of a filter. Filters that need a scan are refused.
pub(super) fn lookups(schema: &Schema, filter: &Filter) -> Result<Vec<Lookup>> {
    indexed(schema, filter).ok_or_else(|| {
        ScimError::bad(
            "invalidFilter",
            format!("a filter must compare id, externalId, emails or {} with `eq`", schema.key),
        )
    })
}

fn indexed(schema: &Schema, filter: &Filter) -> Option<Vec<Lookup>> {
    match filter {
        Filter::Attr(AttrExp::Comparison(path, CompareOp::Eq, CompValue::Str(value))) => {
            let (name, part) = schema.names(path)?;
            let lookup = match name.to_ascii_lowercase().as_str() {
                "emails" if part.is_none_or(|part| part.eq_ignore_ascii_case("value")) => Lookup::Email,
                _ if part.is_some() => return None,
                "id" => Lookup::Id,
                "externalid" => Lookup::ExternalId,
                name if name.eq_ignore_ascii_case(schema.key) => Lookup::Name,
                _ => return None,
            };
            Some(vec![lookup(value.clone())])
        }
        Filter::ValuePath(path) if path.attr.name.eq_ignore_ascii_case("emails") => {
            Some(vec![Lookup::Email(compared_value(&path.filter)?.clone())])
        }
        Filter::And(parts) => parts.iter().find_map(|part| indexed(schema, part)),
        Filter::Or(parts) => {
            let all: Option<Vec<_>> = parts.iter().map(|part| indexed(schema, part)).collect();
            Some(all?.into_iter().flatten().collect())
        }
        _ => None,
    }
}

/// Returns the values of an attribute: none, one, or those of a list.
fn values<'a>(object: &'a Object, name: &str) -> &'a [Value] {
    match field(object, name) {
        Some(Value::Array(items)) => items,
        Some(value) => std::slice::from_ref(value),
        None => &[],
    }
}

pub(super) fn matches(schema: &Schema, filter: &Filter, resource: &Object) -> bool {
    match filter {
        Filter::Attr(expression) => {
            let Some((name, part)) = schema.names(path_of(expression)) else { return false };
            values(resource, name).iter().any(|value| match value {
                Value::Object(_) if part.is_none() && matches!(expression, AttrExp::Present(_)) => true,
                Value::Object(object) => {
                    field(object, part.unwrap_or("value")).is_some_and(|value| holds(expression, value))
                }
                value => holds(expression, value),
            })
        }
        Filter::ValuePath(path) => {
            values(resource, &path.attr.name).iter().any(|item| matches_item(&path.filter, item))
        }
        Filter::Not(filter) => !matches(schema, filter, resource),
        Filter::And(parts) => parts.iter().all(|part| matches(schema, part, resource)),
        Filter::Or(parts) => parts.iter().any(|part| matches(schema, part, resource)),
    }
}

/// Returns true if an item of a list matches the filter in brackets.
pub(super) fn matches_item(filter: &ValFilter, item: &Value) -> bool {
    match filter {
        ValFilter::Attr(expression) => {
            let value = item.as_object().and_then(|item| field(item, &path_of(expression).name));
            value.is_some_and(|value| holds(expression, value))
        }
        ValFilter::Not(filter) => !matches_item(filter, item),
        ValFilter::And(parts) => parts.iter().all(|part| matches_item(part, item)),
        ValFilter::Or(parts) => parts.iter().any(|part| matches_item(part, item)),
    }
}

const fn path_of(expression: &AttrExp) -> &AttrPath {
    let (AttrExp::Present(path) | AttrExp::Comparison(path, ..)) = expression;
    path
}

fn holds(expression: &AttrExp, value: &Value) -> bool {
    let AttrExp::Comparison(path, operator, expected) = expression else { return !value.is_null() };
    let is_exact = ["id", "externalId"].iter().any(|name| name.eq_ignore_ascii_case(&path.name));
    let key = |text: &str| match is_exact {
        true => text.to_owned(),
        // Names of groups are stored without surrounding blanks.
        false if matches!(operator, CompareOp::Eq | CompareOp::Ne) => clean_line(text).to_lowercase(),
        false => text.to_lowercase(),
    };
    let (found, expected) = match (value, expected) {
        (Value::String(found), CompValue::Str(expected)) => (key(found), key(expected)),
        (Value::Bool(found), CompValue::True | CompValue::False) => (found.to_string(), expected.to_string()),
        _ => return *operator == CompareOp::Ne,
    };
    match operator {
        CompareOp::Eq => found == expected,
        CompareOp::Ne => found != expected,
        CompareOp::Co => found.contains(&expected),
        CompareOp::Sw => found.starts_with(&expected),
        CompareOp::Ew => found.ends_with(&expected),
        CompareOp::Gt => found > expected,
        CompareOp::Lt => found < expected,
        CompareOp::Ge => found >= expected,
        CompareOp::Le => found <= expected,
    }
}
