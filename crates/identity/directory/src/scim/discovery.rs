//! What this server supports. RFC 7644, section 4.

use serde_json::{Value, json};

use super::{
    error::{Result, ScimError, respond},
    query::{Page, RESULTS_MAX},
    request::{Call, Id},
    schema::{Attribute, ENTERPRISE, ENTERPRISE_ATTRIBUTES, GROUP, Kind, USER},
};

/// Adds the schema and the location to a document.
fn document(call: &Call, kind: &str, path: &str, mut document: Value) -> Value {
    document["schemas"] = json!([format!("urn:ietf:params:scim:schemas:core:2.0:{kind}")]);
    document["meta"] = json!({ "resourceType": kind, "location": format!("{}/{path}", call.base) });
    document
}

fn list(resources: Vec<Value>) -> Result {
    Ok(Page { total: resources.len(), resources }.response(0))
}

fn one(resources: &[Value], id: &str) -> Result {
    Ok(respond(200, resources.iter().find(|resource| resource["id"] == id).ok_or_else(ScimError::not_found)?))
}

pub(super) async fn config(call: Call) -> Result {
    let config = json!({
        "patch": { "supported": true },
        "bulk": { "supported": false, "maxOperations": 0, "maxPayloadSize": 0 },
        "filter": { "supported": true, "maxResults": RESULTS_MAX },
        "changePassword": { "supported": false },
        "sort": { "supported": false },
        "etag": { "supported": false },
        "authenticationSchemes": [{
            "type": "oauthbearertoken",
            "name": "Bearer token",
            "description": "A token that an administrator creates on the page \"Directory\".",
            "primary": true,
        }],
    });
    Ok(respond(200, &document(&call, "ServiceProviderConfig", "ServiceProviderConfig", config)))
}

fn all_resource_types(call: &Call) -> Vec<Value> {
    let types = [USER, GROUP].map(|schema| {
        let name = schema.name;
        let mut resource =
            json!({ "id": name, "name": name, "endpoint": format!("/{name}s"), "schema": schema.urn });
        if schema.attribute(ENTERPRISE).is_some() {
            resource["schemaExtensions"] = json!([{ "schema": ENTERPRISE, "required": false }]);
        }
        document(call, "ResourceType", &format!("ResourceTypes/{name}"), resource)
    });
    types.into()
}

pub(super) async fn resource_types(call: Call) -> Result {
    list(all_resource_types(&call))
}

pub(super) async fn resource_type(call: Call, Id(id): Id) -> Result {
    one(&all_resource_types(&call), &id)
}

/// Describes attributes. `key` is the one that is required and unique. RFC 7643, section 7.
fn describe(attributes: &[Attribute], key: &str) -> Vec<Value> {
    let own =
        attributes.iter().filter(|attribute| attribute.name != ENTERPRISE && attribute.name != "externalId");
    let describe_one = |&Attribute { name, kind }: &Attribute| {
        let mut description = json!({
            "name": name,
            "type": "string",
            "multiValued": matches!(kind, Kind::List(_)),
            "required": name == key,
            "caseExact": false,
            "mutability": "readWrite",
            "returned": "default",
            "uniqueness": if name == key { "server" } else { "none" },
        });
        match kind {
            Kind::Text if name == "$ref" => {
                description["type"] = "reference".into();
                description["referenceTypes"] = json!(["User"]);
            }
            Kind::Text => {}
            Kind::Boolean => description["type"] = "boolean".into(),
            Kind::Complex(parts) | Kind::List(parts) => {
                description["type"] = "complex".into();
                description["subAttributes"] = describe(parts, "").into();
            }
        }
        description
    };
    own.map(describe_one).collect()
}

fn all_schemas(call: &Call) -> Vec<Value> {
    let schemas = [
        (USER.urn, USER.name, describe(USER.attributes, USER.key)),
        (GROUP.urn, GROUP.name, describe(GROUP.attributes, GROUP.key)),
        (ENTERPRISE, "EnterpriseUser", describe(ENTERPRISE_ATTRIBUTES, "")),
    ];
    let schemas = schemas.map(|(id, name, attributes)| {
        document(
            call,
            "Schema",
            &format!("Schemas/{id}"),
            json!({ "id": id, "name": name, "attributes": attributes }),
        )
    });
    schemas.into()
}

pub(super) async fn schemas(call: Call) -> Result {
    list(all_schemas(&call))
}

pub(super) async fn schema(call: Call, Id(id): Id) -> Result {
    one(&all_schemas(&call), &id)
}
