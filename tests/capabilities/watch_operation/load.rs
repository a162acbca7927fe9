//! Administrators see what an overloaded server delays.

use alphorn_tests::Server;
use alphorn_tests::alerts::until;
use alphorn_tests::server::PASSWORD;
use futures_util::future::join_all;
use serde_json::json;

/// Together, these keep the last of the crowd waiting for over two seconds, also on a fast machine.
const SLOW_HASHES: &str = "passwords = { memory_kib = 19456, iterations = 20 }";
const CROWD: usize = 150;

async fn doctor(server: &Server) -> String {
    String::from_utf8_lossy(&server.run_async(&["doctor"]).await.stdout).into_owned()
}

#[tokio::test]
async fn a_wave_of_sign_ins_shows_as_an_overload() {
    let server = Server::builder().config(SLOW_HASHES).start().await;
    server.register("anna").await;
    assert!(!doctor(&server).await.contains("overloaded"));

    let sign_in_repeatedly = async |_| {
        let identifier = json!({ "type": "m.id.user", "user": "anna" });
        let body = json!({ "type": "m.login.password", "identifier": identifier, "password": PASSWORD });
        loop {
            server.post("/_matrix/client/v3/login", body.clone()).await;
        }
    };
    let is_reported = async || doctor(&server).await.contains("the server is overloaded: sign-ins");

    tokio::select! {
        _ = join_all((0..CROWD).map(sign_in_repeatedly)) => unreachable!("the crowd never stops"),
        () = until("the doctor names the sign-ins", is_reported) => {}
    }
}
