//! Files come back from the backup while the server runs.

use alphorn_tests::alerts::until;
use alphorn_tests::{Response, Server, User};
use serde_json::json;

use super::damaged_database::doctor;
use super::{error_of, files_below, result_of, start_backups, texts};

/// Together more than a restore fetches by itself.
const FILES: u8 = 5;
const FILE_BYTES: usize = 4 << 20;

async fn download(user: &User, uri: &str) -> Response {
    user.get(&uri.replace("mxc://", "/_matrix/client/v1/media/download/")).await
}

#[tokio::test]
async fn a_restored_server_works_without_its_files_and_fetches_them_later() {
    let mut server = Server::builder().standalone().start().await;
    let anna = server.register("anna").await;
    let room = anna.create_room(json!({})).await;
    let mut uris = Vec::new();
    for number in 0..FILES {
        uris.push(anna.upload("application/octet-stream", vec![number; FILE_BYTES]).await);
    }
    let (folder, path) = start_backups(&server).await;
    server.stop().await;

    let mut copy = Server::builder().standalone().prepare().unwrap();
    let restored = result_of(&copy, &format!("restore --key {path}/recovery.key")).await;
    assert_eq!((&restored["files"], &restored["files_to_fetch"]), (&json!(0), &json!(FILES)));

    let (target, away) = (folder.path().join("target"), folder.path().join("away"));
    std::fs::rename(&target, &away).unwrap();
    copy.launch().await.unwrap();
    let anna = anna.with_client(copy.client().clone());
    anna.send_text(&room, "words come first").await;
    assert!(
        download(&anna, &uris[0]).await.status.is_server_error(),
        "a file that is late is not called missing"
    );
    until("the check says why", async || doctor(&copy).await.contains("the others wait")).await;

    copy.kill();
    std::fs::rename(&away, &target).unwrap();
    copy.start_again().await;
    assert!(download(&anna, &uris[0]).await.bytes == vec![0; FILE_BYTES]);
    until("all files are back", async || !doctor(&copy).await.contains("back from the backup")).await;

    std::fs::rename(&target, &away).unwrap();
    for (number, uri) in (0..).zip(&uris) {
        assert!(download(&anna, uri).await.bytes == vec![number; FILE_BYTES]);
    }
    assert_eq!(texts(&anna, &room).await, ["words come first"]);

    let has_key = |file: &_| std::fs::read_to_string(file).is_ok_and(|text| text.contains("AGE-SECRET-KEY"));
    assert!(!files_below(&copy.data_dir()).iter().any(has_key), "the key has left the server");
}

#[tokio::test]
async fn a_damaged_file_is_not_served_and_comes_back_from_the_backup() {
    let server = Server::builder().standalone().start().await;
    let anna = server.register("anna").await;
    let uri = anna.upload("text/plain", "Give 10 mg").await;
    let (_folder, path) = start_backups(&server).await;

    let files = files_below(&server.data_dir().join("media"));
    let file = files.iter().find(|file| std::fs::read(file).unwrap() == b"Give 10 mg").unwrap();
    std::fs::write(file, "Give 90 mg").unwrap();

    assert!(download(&anna, &uri).await.status.is_server_error());
    let id = uri.rsplit('/').next().unwrap();
    until("the check names it", async || doctor(&server).await.contains(id)).await;

    assert!(error_of(&server, "backup fetch").await.contains("--key"));
    assert_eq!(
        result_of(&server, &format!("backup fetch --key {path}/recovery.key")).await["lost"],
        json!([])
    );
    assert_eq!(download(&anna, &uri).await.bytes, "Give 10 mg");
    assert!(!doctor(&server).await.contains(id));
}
