//! The target of backups or of the journal, as the command line names it.

use alphorn_config::Environment;
use anyhow::Context as _;

use crate::{S3Access, Target};

/// Reads the access to a bucket from the variables that other programs for S3 use, too.
pub fn s3_access(location: &str) -> anyhow::Result<Option<S3Access>> {
    let environment = Environment::of_process();
    let key = environment.get("AWS_ACCESS_KEY_ID").zip(environment.get("AWS_SECRET_ACCESS_KEY"));
    let Some((key_id, secret)) = key.filter(|_| Target::is_bucket(location)) else { return Ok(None) };
    let ca_pem = environment.get("AWS_CA_BUNDLE").map(std::fs::read_to_string).transpose();
    Ok(Some(S3Access {
        key_id: key_id.to_owned(),
        secret: secret.to_owned(),
        region: environment.get("AWS_REGION").unwrap_or("us-east-1").to_owned(),
        ca_pem: ca_pem.context("cannot read AWS_CA_BUNDLE")?,
    }))
}

/// The server has another working directory.
pub fn absolute(location: &str) -> anyhow::Result<String> {
    if Target::is_bucket(location) {
        return Ok(location.to_owned());
    }
    Ok(std::path::absolute(location)?.to_string_lossy().into_owned())
}
