//! One order of a certificate (RFC 8555, section 7.4).

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use alphorn_egress::Egress;
use anyhow::Context as _;
use bytes::Bytes;
use futures_util::future::BoxFuture;
use http_body_util::{BodyExt as _, Full};
use instant_acme::{
    Account, AuthorizationStatus, BodyWrapper, BytesResponse, ChallengeType, Error, HttpClient, Identifier,
    NewOrder, Order, OrderStatus, RetryPolicy,
};
use zeroize::Zeroizing;

use crate::acme::account_key::AccountKey;

const POLLING: RetryPolicy = RetryPolicy::new().backoff(1.5).timeout(Duration::from_secs(90));

/// Orders a certificate for `names`. Returns its private key and its chain in PEM format.
pub(super) async fn order(
    egress: Arc<Egress>,
    directory_url: &str,
    key: &AccountKey,
    names: &BTreeSet<String>,
) -> anyhow::Result<Zeroizing<String>> {
    let builder = Account::builder_with_http(Box::new(Transport(egress)));
    // The authority returns the existing account of a known key.
    let account = builder.create_from_key(key.to_credentials()?, directory_url.to_owned()).await;
    let (account, _) =
        account.with_context(|| format!("cannot use the certificate authority at {directory_url}"))?;
    let identifiers: Vec<_> = names.iter().cloned().map(Identifier::Dns).collect();
    let order = account.new_order(&NewOrder::new(&identifiers)).await;
    let mut order = order.context("the certificate authority refused the order")?;
    validate(&mut order)
        .await
        .context("the certificate authority could not verify this server on port 80")?;
    let private_key = Zeroizing::new(order.finalize().await?);
    let chain = order.poll_certificate(&POLLING).await?;
    Ok(Zeroizing::new(format!("{}{chain}", *private_key)))
}

/// Lets the authority check all names, and waits for the result.
async fn validate(order: &mut Order) -> anyhow::Result<()> {
    let mut authorizations = order.authorizations();
    while let Some(mut authorization) = authorizations.next().await.transpose()? {
        if authorization.status == AuthorizationStatus::Pending {
            let challenge = authorization.challenge(ChallengeType::Http01);
            challenge.context("it offers no HTTP challenge")?.set_ready().await?;
        }
    }
    if order.poll_ready(&POLLING).await? == OrderStatus::Ready {
        return Ok(());
    }
    let mut authorizations = order.authorizations();
    while let Some(mut authorization) = authorizations.next().await.transpose()? {
        let challenges = &authorization.refresh().await?.challenges;
        if let Some(problem) = challenges.iter().find_map(|challenge| challenge.error.clone()) {
            return Err(problem.into());
        }
    }
    anyhow::bail!("it gave no reason")
}

/// Sends the library's requests with the limits of all outgoing requests.
struct Transport(Arc<Egress>);

impl HttpClient for Transport {
    fn request(
        &self,
        request: http::Request<BodyWrapper<Bytes>>,
    ) -> BoxFuture<'static, Result<BytesResponse, Error>> {
        let egress = Arc::clone(&self.0);
        Box::pin(async move {
            let (parts, body) = request.into_parts();
            let Ok(body) = body.collect().await;
            let response = egress.exchange(http::Request::from_parts(parts, body.to_bytes())).await;
            Ok(response.map_err(|error| Error::Other(error.into()))?.map(Full::new).into())
        })
    }
}
