//! Compares the residency labels that two sites have in their configurations.

use std::collections::BTreeSet;

use alphorn_domain::Signer;
use alphorn_http::federation::FederationRequest;
use alphorn_model::ServerName;
use serde::{Deserialize, Serialize};

use crate::{
    client::Client,
    settings::{Settings, SiteSettings},
};

pub(crate) const PATH: &str = "/_matrix/federation/unstable/io.alphorn/labels";

const RESPONSE_BYTES_MAX: usize = 16 << 10;

/// The labels that the responding site has for itself, and for the one that asks.
#[derive(Serialize, Deserialize)]
pub(crate) struct Labels {
    own: BTreeSet<String>,
    yours: BTreeSet<String>,
}

fn set(labels: &[String]) -> BTreeSet<String> {
    labels.iter().cloned().collect()
}

/// Returns the labels for a site that asks. `None` if the server is not a site.
pub(crate) fn for_site(settings: &Settings, origin: &ServerName) -> Option<Labels> {
    Some(Labels { own: set(&settings.labels), yours: set(&settings.site(origin)?.site.labels) })
}

/// Checks that both sites agree about the labels of both.
pub(crate) async fn compare(
    client: &Client,
    signer: &Signer,
    entry: &SiteSettings,
) -> Result<String, String> {
    let server = &entry.site.server;
    let request = FederationRequest {
        response_bytes_max: RESPONSE_BYTES_MAX,
        ..FederationRequest::get(PATH.to_owned())
    };
    let theirs: Labels = match client.fetch_json(signer, server, request).await {
        Ok(text) => {
            serde_json::from_str(text.get()).map_err(|_| "the response of the site is invalid".to_owned())?
        }
        Err(error) if error.is_unsupported() => {
            return Ok("not compared: the site does not report any".to_owned());
        }
        Err(error) => return Err(error.to_string()),
    };
    let (own, listed, mut problems) = (set(&client.settings.labels), set(&entry.site.labels), Vec::new());
    if theirs.own != listed {
        let (actual, listed) = (Vec::from_iter(&theirs.own), Vec::from_iter(&listed));
        problems.push(format!("{server} has the labels {actual:?}, but its entry here has {listed:?}"));
    }
    if theirs.yours != own {
        let (actual, listed) = (Vec::from_iter(&own), Vec::from_iter(&theirs.yours));
        problems
            .push(format!("this site has the labels {actual:?}, but its entry at {server} has {listed:?}"));
    }
    match problems.is_empty() {
        true => Ok("both sites agree about their labels".to_owned()),
        false => Err(problems.join("; ")),
    }
}
