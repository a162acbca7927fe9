//! Outgoing webhooks.

use alphorn_tests::alerts::{ALERTS, plan, raise, until};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use hmac::{Hmac, KeyInit as _, Mac as _};
use http::{HeaderMap, Request, Response};
use http_body_util::BodyExt as _;
use hyper::{body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};
use tokio::net::TcpListener;

use super::{hospital, run};

fn signature(secret: &str, id: &str, timestamp: &str, body: &str) -> String {
    let key = STANDARD.decode(secret.strip_prefix("whsec_").unwrap()).unwrap();
    let mac =
        Hmac::<sha2::Sha256>::new_from_slice(&key).unwrap().chain_update([id, timestamp, body].join("."));
    format!("v1,{}", STANDARD.encode(mac.finalize().into_bytes()))
}

/// Responds to one request. `None` if the connection was closed before.
async fn accept(listener: &TcpListener, status: u16) -> Option<(HeaderMap, String)> {
    let received = &std::sync::Mutex::new(None);
    let service = service_fn(|request: Request<Incoming>| async move {
        let (parts, body) = request.into_parts();
        let body = String::from_utf8(body.collect().await?.to_bytes().to_vec()).unwrap();
        *received.lock().unwrap() = Some((parts.headers, body));
        hyper::Result::Ok(Response::builder().status(status).body(String::new()).unwrap())
    });
    let connection = tokio::time::timeout(std::time::Duration::from_secs(120), listener.accept()).await;
    http1::Builder::new()
        .serve_connection(TokioIo::new(connection.unwrap().unwrap().0), service)
        .await
        .ok()?;
    received.lock().unwrap().take()
}

/// Waits for an event of a type, checks its signature, and returns its id and its data.
async fn receive(listener: &TcpListener, secret: &str, kind: &str, status: u16) -> (String, Value) {
    loop {
        let Some((headers, body)) = accept(listener, status).await else { continue };
        let [id, timestamp, signed] = ["webhook-id", "webhook-timestamp", "webhook-signature"]
            .map(|name| headers[name].to_str().unwrap());
        assert_eq!(signed, signature(secret, id, timestamp, &body));
        let event: Value = serde_json::from_str(&body).unwrap();
        if event["type"] == kind {
            return (id.to_owned(), event["data"].clone());
        }
        assert_ne!(event["type"], "alert.unanswered", "nobody has asked for this event");
    }
}

#[tokio::test]
async fn events_are_signed_and_repeated_with_the_same_id_after_failures_and_a_crash() {
    let (mut server, _providers, officer, [anna]) =
        hospital("[alerts]\nwebhook_internal_hosts = ['127.0.0.1']").await;
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (port, path) = (listener.local_addr().unwrap().port(), format!("{ALERTS}/webhooks"));
    let events = ["alert.raised", "alert.answered", "alert.closed"];
    let webhook = |host: &str| json!({ "name": "Tickets", "url": format!("http://{host}:{port}/hidden"), "events": events });
    run(&server, "alert roles nurse0 --planner --sender critical").await;
    anna.put(&format!("{path}/tickets"), webhook("127.0.0.1")).await.expect_status(403);
    officer.put(&format!("{path}/private"), webhook("localhost")).await.expect_ok();
    let saved = officer.put(&format!("{path}/tickets"), webhook("127.0.0.1")).await.expect_ok();
    let secret = saved["secret"].as_str().unwrap();
    assert!(!anna.get(&path).await.expect_ok().to_string().contains("hidden"));

    let alert = raise(&officer, plan("Fire")).await;
    let first = receive(&listener, secret, "alert.raised", 500).await;
    assert_eq!(first.1["alert"]["title"], "Fire");
    let state = async || officer.get(&path).await.expect_ok()["webhooks"].clone();
    until("the failure is shown", async || state().await[1]["error"].is_string()).await;
    server.kill();
    server.start_again().await;
    assert_eq!(receive(&listener, secret, "alert.raised", 204).await, first);

    officer.post(&format!("{alert}/escalate"), json!({ "steps_taken": 1 })).await.expect_ok();
    anna.put(&format!("{alert}/answer"), json!({ "choice": 2 })).await.expect_ok();
    assert_eq!(receive(&listener, secret, "alert.answered", 200).await.1["answer"]["choice"], 2);
    officer.post(&format!("{alert}/withdraw"), json!({})).await.expect_ok();
    assert_eq!(receive(&listener, secret, "alert.closed", 200).await.1["closure"]["ending"], "withdrawn");
    run(&server, "webhook test tickets --from officer").await;
    receive(&listener, secret, "webhook.test", 200).await;
    tokio::select! {
        () = until("nothing waits", async || state().await[1]["waiting"] == 0) => {}
        _ = receive(&listener, secret, "only repetitions can follow", 200) => {}
    }
    until("the private address is refused", async || {
        run(&server, "webhook list").await.contains("private address")
    })
    .await;
}
