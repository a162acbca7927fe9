//! People sign in at a CAS server.

use std::sync::Arc;

use alphorn_tests::{Server, segment};
use serde_json::json;

use super::browser::{Browser, OAuthApp, parameter, start};
use crate::admin_api::administrator;
use crate::use_addresses::service::Service;

/// Starts a CAS server whose tickets are usernames, and a server that uses it.
async fn start_with_cas(config: &str) -> (Service, Server) {
    let validate = |_: &str, target: &str, _: &str| {
        let ticket = target.split("ticket=").nth(1).unwrap_or_default().split('&').next().unwrap_or_default();
        let more = match ticket {
            "proxied" => "<cas:proxies><cas:proxy>https://another.example</cas:proxy></cas:proxies>",
            "injected" => "<cas:user>alice</cas:user>",
            _ => "<cas:attributes><cas:displayName>A &amp; B</cas:displayName></cas:attributes>",
        };
        format!(
            "<cas:serviceResponse xmlns:cas='http://www.yale.edu/tp/cas'><cas:authenticationSuccess>\
             <cas:user>{ticket}</cas:user>{more}</cas:authenticationSuccess></cas:serviceResponse>"
        )
    };
    let cas = Service::start(false, Arc::new(validate)).await;
    let entry = format!("name = 'University'\nurl = 'http://{}/cas'\ncreate_accounts = true", cas.host);
    (cas, start(&format!("[[signin.cas]]\n{entry}\n{config}")).await)
}

async fn visit(browser: &mut Browser, ticket: &str) {
    browser.submit("provider", &[("provider", "0")]).await;
    let state = parameter(&browser.left_for, "service").rsplit("%3D").next().unwrap().to_owned();
    browser.open(&format!("/sign-in/callback?state={state}&ticket={ticket}")).await;
}

#[tokio::test]
async fn a_namesake_at_the_cas_server_gets_a_new_account() {
    let (_cas, server) = start_with_cas("").await;
    server.register("alice").await;
    assert!(!server.get("/_matrix/client/v3/login").await.expect_ok().to_string().contains("m.login.cas"));
    let path = "/_matrix/client/r0/login/cas/ticket?redirectUrl=https://app.example&ticket=alice";
    assert_eq!(server.get(path).await.status, 400);
    let app = OAuthApp::register(server.client()).await;
    let mut browser = Browser::at(&server, &app.url("PHONE")).await;
    for ticket in ["proxied", "injected"] {
        visit(&mut browser, ticket).await;
        browser.expect("didn’t confirm");
    }
    visit(&mut browser, "alice").await;
    browser.expect("A &amp; B");
    browser.submit("create_account", &[]).await;
    let user = app.user(&app.finish(&mut browser).await).await;
    assert!(user.user_id.starts_with("@alice2:"), "{}", user.user_id);
}

#[tokio::test]
async fn usernames_are_matched_except_those_of_administrators() {
    let (cas, server) = start_with_cas("match_usernames = true\nlegacy_endpoints = true").await;
    let (alice, _root) = (server.register("alice").await, administrator(&server).await);
    let ticket = "/_matrix/client/r0/login/cas/ticket";
    for (name, account) in [("alice", "@alice:"), ("root", "@root2:"), ("Alice", "@alice2:")] {
        let browser =
            Browser::at(&server, &format!("{ticket}?redirectUrl=https://app.example&ticket={name}")).await;
        let login = json!({ "type": "m.login.token", "token": browser.between("loginToken=", "\"") });
        let session = server.post("/_matrix/client/v3/login", login).await.expect_ok();
        assert!(session["user_id"].as_str().unwrap().starts_with(account), "{session}");
    }

    let delete =
        async || alice.post("/_matrix/client/v3/delete_devices", json!({ "devices": ["OLD"] })).await;
    let challenge = delete().await.expect_status(401);
    assert_eq!(
        challenge["flows"],
        json!([{ "stages": ["m.login.password"] }, { "stages": ["m.login.sso"] }])
    );
    let session = segment(challenge["session"].as_str().unwrap());
    let page = format!("/_matrix/client/v3/auth/m.login.sso/fallback/web?session={session}");
    Browser::at(&server, &page).await.expect("renew=true");
    Browser::at(&server, &format!("{ticket}?session={session}&ticket=root")).await.expect("same account");
    delete().await.expect_error(403, "M_FORBIDDEN");
    Browser::at(&server, &format!("{ticket}?session={session}&ticket=alice")).await;
    delete().await.expect_ok();
    delete().await.expect_status(401);
    assert_eq!(cas.count("renew=true"), 2);
}
