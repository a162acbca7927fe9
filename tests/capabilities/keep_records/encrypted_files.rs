//! The files of encrypted messages, which clients name next to the ciphertext.

use alphorn_tests::User;
use serde_json::json;

use super::{Attachment, Office, expire};

const ENCRYPTED: &str = "m.room.encrypted";

async fn encrypted_room(user: &User) -> String {
    let room = user.create_room(json!({})).await;
    user.send_state(&room, "m.room.encryption", "", json!({ "algorithm": "m.megolm.v1.aes-sha2" })).await;

    room
}

async fn send(user: &User, room: &str, uri: &str) -> Attachment {
    let content =
        json!({ "algorithm": "m.megolm.v1.aes-sha2", "ciphertext": "x", "io.alphorn.files": [uri] });
    let event = user.send(room, ENCRYPTED, content).await;

    Attachment { word: String::new(), event, media: uri.rsplit('/').next().unwrap().to_owned() }
}

#[tokio::test]
async fn an_encrypted_file_has_the_lifetime_and_the_holds_of_its_own_message() {
    let mut office = Office::open().await;
    let (anna, ben) = (office.server.register("anna").await, office.server.register("ben").await);
    let (expiring, lasting, held) =
        (encrypted_room(&anna).await, encrypted_room(&ben).await, encrypted_room(&ben).await);

    let uri = anna.upload("application/octet-stream", "the plan").await;
    let original = send(&anna, &expiring, &uri).await;
    let copy = ben
        .post(&uri.replace("mxc://", "/_matrix/media/unstable/io.alphorn/copy/"), json!({}))
        .await
        .expect_ok();
    let forwarded = send(&ben, &lasting, copy["content_uri"].as_str().unwrap()).await;

    // Nobody can make the file of somebody else expire.
    let foreign = send(&anna, &expiring, &ben.upload("application/octet-stream", "of ben").await).await;
    let unnamed = anna.upload("application/octet-stream", "from another client").await;

    expire(&anna, &expiring).await;
    office
        .wait_for("the original is destroyed", |office| !office.stored_files().contains(&original.media))
        .await;
    original.download(&ben).await.expect_error(404, "M_NOT_FOUND");
    assert_eq!(forwarded.download(&anna).await.bytes, "the plan");
    assert_eq!(foreign.download(&anna).await.bytes, "of ben");
    assert!(office.stored_files().contains(unnamed.rsplit('/').next().unwrap()));

    let evidence = send(&ben, &held, &ben.upload("application/octet-stream", "evidence").await).await;
    office.hold("a", json!({ "rooms": [held] })).await;
    expire(&ben, &held).await;
    office.wait_for("the held file is hidden", |office| !office.listed().contains(&evidence.media)).await;
    assert_eq!(office.held_file("a", &evidence).await.bytes, "evidence");

    office.release("a").await;
    office
        .wait_for("the released file is destroyed", |office| !office.stored_files().contains(&evidence.media))
        .await;
    office.check_store().await;
}
