//! The user agent on one connection: its own requests, and those of the phone system.

use std::{
    collections::HashMap,
    net::{IpAddr, SocketAddr},
    sync::Arc,
    time::Duration,
};

use alphorn_egress::Egress;
use parking_lot::Mutex;
use rsipstack::{
    EndpointBuilder,
    dialog::{
        authenticate::{AuthRetry, handle_client_authenticate},
        dialog_layer::DialogLayer,
    },
    sip::{Header, Method, SipMessage, StatusCode, Uri, prelude::HeadersExt as _, typed},
    transaction::{
        key::{TransactionKey, TransactionRole},
        make_tag,
        transaction::Transaction,
    },
};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use crate::{
    account::{SipAccount, SipError, SipTransport},
    transport,
};

/// Over UDP, a request is sent five times within this time.
pub(crate) const RESPONSE_TIMEOUT: Duration = Duration::from_secs(8);
const REGISTRATION_SECONDS: u32 = 3_600;

/// Receives the requests of each call, by its `Call-ID`.
type Calls = Arc<Mutex<HashMap<String, mpsc::Sender<Transaction>>>>;

pub(crate) struct Agent {
    pub(crate) account: SipAccount,
    pub(crate) dialogs: DialogLayer,
    pub(crate) local: SocketAddr,
    pub(crate) remote: IpAddr,
    pub(crate) calls: Calls,
    pub(crate) closed: CancellationToken,
}

impl Drop for Agent {
    fn drop(&mut self) {
        self.closed.cancel();
    }
}

impl Agent {
    pub(crate) async fn connect(account: &SipAccount, egress: &Egress) -> Result<Self, SipError> {
        let closed = CancellationToken::new();
        let link =
            tokio::time::timeout(RESPONSE_TIMEOUT, Box::pin(transport::open(account, egress, &closed)));
        let link = link.await.map_err(|_| SipError::Silent)??;
        let endpoint = EndpointBuilder::new()
            .with_user_agent("Alphorn")
            .with_cancel_token(closed.clone())
            .with_transport_layer(link.layer)
            .build();
        let (mut requests, calls) = (endpoint.incoming_transactions()?, Calls::default());
        let (dialogs, known, closes) =
            (DialogLayer::new(endpoint.inner.clone()), Arc::clone(&calls), closed.clone().drop_guard());
        tokio::spawn(async move {
            let _closes = closes;
            let dispatch = async {
                while let Some(request) = requests.recv().await {
                    dispatch(&known, request).await;
                }
            };
            tokio::select! { () = Box::pin(endpoint.serve()) => {}, () = Box::pin(dispatch) => {} }
        });
        Ok(Self { account: account.clone(), dialogs, local: link.local, remote: link.remote, calls, closed })
    }

    pub(crate) fn address_of(&self, user: &str) -> Result<Uri, SipError> {
        uri(&format!("sip:{user}@{}", self.account.domain))
    }

    pub(crate) fn contact(&self) -> Result<Uri, SipError> {
        let transport = match self.account.transport {
            SipTransport::Udp => "",
            SipTransport::Tcp => ";transport=tcp",
            SipTransport::Tls => ";transport=tls",
        };
        uri(&format!("sip:{}@{}{transport}", self.account.user, self.local))
    }

    /// Sends a request outside a call, and returns the final status.
    async fn request(&self, method: Method, headers: Vec<Header>) -> Result<u16, SipError> {
        let (endpoint, own) = (&self.dialogs.endpoint, self.address_of(&self.account.user)?);
        let from =
            typed::From { display_name: None, uri: own.clone(), params: Vec::new() }.with_tag(make_tag());
        let to = typed::To { display_name: None, uri: own, params: Vec::new() };
        let (target, mut sequence) = (uri(&format!("sip:{}", self.account.domain))?, 1);
        let mut request =
            endpoint.make_request(method, target, endpoint.get_via(None, None)?, from, to, sequence, None);
        request.headers.extend(headers);
        let key = TransactionKey::from_request(&request, TransactionRole::Client)?;
        let exchange = Box::pin(async {
            let (mut transaction, mut retry) =
                (Transaction::new_client(key, request, endpoint.clone(), None), AuthRetry::new());
            transaction.send().await?;
            while let Some(SipMessage::Response(response)) = transaction.receive().await {
                match (response.status_code.code(), self.account.credential()) {
                    (..200, _) => {}
                    (401 | 407, Some(credential)) if retry.should_answer(&response) => {
                        sequence += 1;
                        transaction =
                            handle_client_authenticate(sequence, &transaction, response, &credential).await?;
                        transaction.send().await?;
                    }
                    (status, _) => return Ok(status),
                }
            }
            Err(SipError::Silent)
        });
        let result = tokio::time::timeout(RESPONSE_TIMEOUT, self.closed.run_until_cancelled(exchange)).await;
        result.ok().flatten().unwrap_or_else(|| Err(self.give_up(0)))
    }

    /// Closes a silent connection, so that the next request opens another. Calls other than `own_calls` keep it open.
    pub(crate) fn give_up(&self, own_calls: usize) -> SipError {
        if self.calls.lock().len() <= own_calls || self.account.transport != SipTransport::Udp {
            self.closed.cancel();
        }
        SipError::Silent
    }

    pub(crate) async fn register(&self) -> Result<(), SipError> {
        let bind = |contact: &str, seconds: u32| {
            self.request(
                Method::Register,
                vec![Header::Contact(contact.into()), Header::Expires(seconds.into())],
            )
        };
        let contact = format!("<{}>", self.contact()?);
        let mut status = bind(&contact, REGISTRATION_SECONDS).await?;
        // An extension often has room for one device, and a node that has died may still occupy it.
        if matches!(status, 403 | 503) && bind("*", 0).await? == 200 {
            status = bind(&contact, REGISTRATION_SECONDS).await?;
        }
        if status < 300 { Ok(()) } else { Err(SipError::of_status(status)) }
    }

    /// Systems respond to `OPTIONS` with all kinds of statuses. Only a few of them mean that calls would fail.
    pub(crate) async fn ping(&self) -> Result<(), SipError> {
        match self.request(Method::Options, Vec::new()).await? {
            status @ (401 | 407 | 503) => Err(SipError::of_status(status)),
            _ => Ok(()),
        }
    }
}

fn uri(text: &str) -> Result<Uri, SipError> {
    Uri::try_from(text).map_err(|_| SipError::Protocol)
}

async fn dispatch(calls: &Calls, mut transaction: Transaction) {
    let request = &transaction.original;
    let call = request.call_id_header().ok().and_then(|id| calls.lock().get(id.value()).cloned());
    let is_in_dialog = request.to_header().is_ok_and(|to| to.tag().is_ok_and(|tag| tag.is_some()));
    let status = match (call, &request.method) {
        (Some(call), _) if is_in_dialog => return drop(call.try_send(transaction)),
        _ if is_in_dialog => StatusCode::CallTransactionDoesNotExist,
        (_, Method::Options | Method::Notify) => StatusCode::OK,
        _ => StatusCode::Forbidden,
    };
    let _the_system_repeats_it = transaction.reply(status).await;
}
