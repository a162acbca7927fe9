//! Parameters of queries, and lists of resources. RFC 7644, sections 3.4.2 and 3.9.

use alphorn_http::{App, Query};
use axum::{
    extract::{FromRequest, FromRequestParts, Request},
    response::Response,
};
use http::request::Parts;
use scim_v2::filter::{AttrPath, Filter, PatchPath};
use serde_json::{Value, json};

use super::{
    error::{Result, ScimError, respond},
    filter::{self, FILTER_BYTES_MAX},
    request::Body,
    schema::{Object, Schema, field},
};

/// Most resources in a response.
pub(super) const RESULTS_MAX: usize = 200;

/// Most attributes that a request can name.
const PATHS_MAX: usize = 100;

/// The parameters in the URL.
#[derive(Clone)]
pub(super) struct Search {
    pub(super) filter: Option<Filter>,
    pub(super) offset: usize,
    pub(super) count: usize,
    pub(super) attributes: Vec<AttrPath>,
    pub(super) excluded: Vec<AttrPath>,
}

/// The parameters in the body of `.search`.
pub(super) struct SearchBody(pub(super) Search);

impl FromRequestParts<App> for Search {
    type Rejection = ScimError;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self> {
        let Query(pairs) = Query::<Vec<(String, String)>>::from_request_parts(parts, app).await?;
        let mut parameters = Object::new();
        for (name, value) in pairs {
            match parameters.get_mut(&name) {
                Some(Value::String(earlier)) => earlier.extend([",", &value]),
                _ => drop(parameters.insert(name, value.into())),
            }
        }
        Self::new(&parameters)
    }
}

impl FromRequest<App> for SearchBody {
    type Rejection = ScimError;

    async fn from_request(request: Request, app: &App) -> Result<Self> {
        Search::new(&Body::from_request(request, app).await?.0).map(Self)
    }
}

fn number(parameters: &Object, name: &str) -> Result<Option<usize>> {
    let Some(value) = field(parameters, name).filter(|value| !value.is_null()) else { return Ok(None) };
    let number = value.as_i64().or_else(|| value.as_str()?.parse().ok());
    let number =
        number.ok_or_else(|| ScimError::bad("invalidValue", format!("`{name}` must be an integer")))?;
    Ok(Some(usize::try_from(number).unwrap_or(0)))
}

fn paths(parameters: &Object, name: &str) -> Vec<AttrPath> {
    let names: Vec<&str> = match field(parameters, name) {
        Some(Value::String(names)) => names.split(',').collect(),
        Some(Value::Array(names)) => names.iter().filter_map(Value::as_str).collect(),
        _ => Vec::new(),
    };
    let parse = |name: &str| match name.trim().parse() {
        Ok(PatchPath::Attr(path)) => Some(path),
        _ => None,
    };
    names
        .into_iter()
        .take(PATHS_MAX)
        .filter(|name| name.len() <= FILTER_BYTES_MAX)
        .filter_map(parse)
        .collect()
}

impl Search {
    fn new(parameters: &Object) -> Result<Self> {
        let filter = field(parameters, "filter").filter(|filter| !filter.is_null());
        Ok(Self {
            filter: filter.map(|filter| filter::parse(filter.as_str().unwrap_or_default())).transpose()?,
            offset: number(parameters, "startIndex")?.unwrap_or(1).saturating_sub(1),
            count: number(parameters, "count")?.unwrap_or(RESULTS_MAX).min(RESULTS_MAX),
            attributes: paths(parameters, "attributes"),
            excluded: paths(parameters, "excludedAttributes"),
        })
    }

    /// Returns true if the response contains an attribute, or some of its parts.
    pub(super) fn includes(&self, schema: &Schema, name: &str) -> bool {
        let is_excluded = parts(schema, &self.excluded, name).contains(&None);
        !is_excluded && (self.attributes.is_empty() || !parts(schema, &self.attributes, name).is_empty())
    }

    /// Removes the attributes that the client does not want.
    pub(super) fn project(&self, schema: &Schema, mut resource: Object) -> Value {
        resource.retain(|name, _| name == "id" || name == "schemas" || self.includes(schema, name));
        for (name, value) in &mut resource {
            let (included, excluded) =
                (parts(schema, &self.attributes, name), parts(schema, &self.excluded, name));
            let names = |parts: &[Option<&str>], key: &str| {
                parts.iter().any(|part| part.is_none_or(|part| part.eq_ignore_ascii_case(key)))
            };
            let items = match value {
                Value::Array(items) => items.as_mut_slice(),
                value => std::slice::from_mut(value),
            };
            for item in items.iter_mut().filter_map(Value::as_object_mut) {
                item.retain(|key, _| {
                    (included.is_empty() || names(&included, key)) && !names(&excluded, key)
                });
            }
        }
        resource.into()
    }

    /// Returns the requested page of all matches of a filter.
    pub(super) fn page(&self, schema: &Schema, matches: Vec<Object>) -> Page {
        let total = matches.len();
        let resources = matches.into_iter().skip(self.offset).take(self.count);
        Page { total, resources: resources.map(|resource| self.project(schema, resource)).collect() }
    }
}

/// Returns the parts of an attribute that paths name. `None` stands for the whole attribute.
fn parts<'a>(schema: &Schema, paths: &'a [AttrPath], name: &str) -> Vec<Option<&'a str>> {
    let names = paths.iter().filter_map(|path| schema.names(path));
    names.filter(|(other, _)| other.eq_ignore_ascii_case(name)).map(|(_, part)| part).collect()
}

/// A page of a list.
pub(super) struct Page {
    pub(super) total: usize,
    pub(super) resources: Vec<Value>,
}

impl Page {
    pub(super) fn response(self, offset: usize) -> Response {
        let mut body = json!({
            "schemas": ["urn:ietf:params:scim:api:messages:2.0:ListResponse"],
            "totalResults": self.total,
            "startIndex": offset + 1,
            "itemsPerPage": self.resources.len(),
        });
        body["Resources"] = self.resources.into();
        respond(200, &body)
    }
}
