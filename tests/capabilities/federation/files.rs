//! People get the files of other sites, also during a cut, and files stay where their rooms may be held.

use std::{path::Path, time::Duration};

use alphorn_tests::{Response, User, segment, sites::Sites};
use http::Method;
use serde_json::json;

use crate::admin_api::{ADMIN, administrator};
use crate::exchange_files::png_image;

pub(crate) async fn download(user: &User, uri: &str) -> Response {
    user.get(&uri.replace("mxc://", "/_matrix/client/v1/media/download/")).await
}

async fn upload(user: &User, query: &str, content: &'static str) -> String {
    let path = format!("/_matrix/media/v3/upload?{query}");
    let response = user.raw(Method::POST, &path, &[("content-type", "text/plain")], content.into()).await;
    response.expect_ok()["content_uri"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn files_are_copied_within_a_quota_and_served_during_a_cut() {
    let limits = "[limits]\nmax_remote_file_bytes = 100000\nmax_remote_media_bytes = 150000";
    let sites = Sites::builder(2).site_config(1, limits).with_peer().start().await;
    let (anna, root) = (sites[0].register("anna").await, administrator(&sites[1]).await);

    let named = upload(&anna, "filename=R%C3%B6ntgen.txt", "finding").await;
    let (one, other) = tokio::join!(download(&root, &named), download(&root, &named));
    assert_eq!((&*one.bytes, &*other.bytes), (&b"finding"[..], &b"finding"[..]));
    assert_eq!(one.header("content-disposition"), Some("inline; filename*=utf-8''R%C3%B6ntgen.txt"));
    assert_eq!(download(&root, &upload(&anna, "", "").await).await.status, 200);
    download(&root, "mxc://site0.test/unknown").await.expect_error(404, "M_NOT_FOUND");
    download(&root, "mxc://stranger.test/file").await.expect_error(404, "M_NOT_FOUND");
    let large = anna.upload("text/plain", vec![b'x'; 100_001]).await;
    download(&root, &large).await.expect_error(502, "M_TOO_LARGE");

    let image = anna.upload("image/png", png_image(128, 64)).await;
    let size = "?width=32&height=32&method=crop";
    let thumbnail = root.get(&(image.replace("mxc://", "/_matrix/client/v1/media/thumbnail/") + size)).await;
    assert_eq!(image::load_from_memory(&thumbnail.bytes).unwrap().width(), 32);
    let path = image.replace("mxc://site0.test", "/_matrix/federation/v1/media/thumbnail") + size;
    let parts = sites.peer(0).get(&path).await;
    assert!(parts.bytes.windows(thumbnail.bytes.len()).any(|part| part == thumbnail.bytes));
    sites[0].get(&path).await.expect_error(401, "M_UNAUTHORIZED");

    let file = format!("{ADMIN}/media/{}", segment(named.trim_start_matches("mxc://")));
    let held = root.put(&format!("{file}/quarantine"), json!({"quarantined": true})).await.expect_ok();
    assert_eq!(held["uri"], named);
    let older = anna.upload("text/plain", vec![b'a'; 90_000]).await;
    let newer = anna.upload("text/plain", vec![b'b'; 90_000]).await;
    for uri in [&older, &newer] {
        assert_eq!(download(&root, uri).await.bytes.len(), 90_000);
    }
    let listed = root.get(&format!("{ADMIN}/people/site0.test/media")).await.expect_ok();
    let uris: Vec<_> = listed["entries"].as_array().unwrap().iter().map(|file| &file["uri"]).collect();
    assert_eq!(uris, [&json!(newer), &json!(named)], "eviction does not lift a quarantine");
    download(&root, &named).await.expect_error(404, "M_NOT_FOUND");

    sites.cut(0, 1);
    assert_eq!(download(&root, &newer).await.bytes, vec![b'b'; 90_000]);
    download(&root, &older).await.expect_error(502, "M_UNKNOWN");
    // The copy is deleted with the last message that has it.
    let room = root.create_room(json!({})).await;
    let sent =
        root.send(&room, "m.room.message", json!({"msgtype": "m.file", "body": "b", "url": newer})).await;
    root.redact(&room, &sent).await;
    download(&root, &newer).await.expect_error(502, "M_UNKNOWN");
}

fn bytes_in(path: &Path) -> u64 {
    match std::fs::read_dir(path) {
        Ok(entries) => entries.flatten().map(|entry| bytes_in(&entry.path())).sum(),
        Err(_) => path.metadata().map_or(0, |file| file.len()),
    }
}

#[tokio::test]
async fn a_broken_transfer_continues() {
    let sites = Sites::start(2).await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    let content = (0..=250).collect::<Vec<u8>>().repeat(160_000);
    let folder = sites[1].data_dir().join("media");
    // On a busy machine, a transfer can end before this test cuts the link.
    for _ in 0..5 {
        let (uri, before) =
            (anna.upload("application/octet-stream", content.clone()).await, bytes_in(&folder));
        let interrupt = async {
            while bytes_in(&folder) <= before {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
            sites.cut(0, 1);
            tokio::time::sleep(Duration::from_millis(200)).await;
            let received = bytes_in(&folder).saturating_sub(before);
            sites.heal(0, 1);
            received
        };
        let both = async { tokio::join!(download(&ben, &uri), interrupt) };
        let (response, received) = tokio::time::timeout(Duration::from_secs(120), both).await.unwrap();
        assert!(response.bytes == content, "status {} with {} bytes", response.status, response.bytes.len());
        if received < content.len() as u64 {
            return;
        }
    }
    panic!("each transfer was complete before the cut");
}

#[tokio::test]
async fn files_of_a_room_with_residency_go_only_to_its_sites() {
    let sites = Sites::builder(2).labels(0, &["ch"]).labels(1, &["ch"]).with_peer().start().await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    let partner = sites.peer(0);
    let partner_gets = async |uri: &str| {
        partner.get(&uri.replace("mxc://site0.test", "/_matrix/federation/v1/media/download")).await.status
            == 200
    };
    let unnamed = upload(&anna, "", "unnamed").await;
    let carl = sites[0].register("carl").await;
    let public = carl.create_room(json!({"preset": "public_chat"})).await;
    anna.join(&public).await;
    anna.leave(&public).await;
    let path = format!("/_matrix/client/v3/rooms/{}/state/io.alphorn.residency", segment(&public));
    carl.put(&path, json!({"labels": ["ch"]})).await.expect_ok();
    assert!(partner_gets(&unnamed).await, "a residency does not bind those who left before");

    let residency = json!({"type": "io.alphorn.residency", "content": {"labels": ["ch"]}});
    let ward = anna.create_room(json!({"initial_state": [residency]})).await;
    let cafeteria = anna.create_room(json!({})).await;
    let finding = upload(&anna, &format!("io.alphorn.room_id={}", segment(&ward)), "finding").await;
    let menu = upload(&anna, &format!("io.alphorn.room_id={}", segment(&cafeteria)), "menu").await;
    assert_eq!(
        (partner_gets(&finding).await, partner_gets(&unnamed).await, partner_gets(&menu).await),
        (false, false, true)
    );
    for uri in [&finding, &unnamed] {
        download(&ben, uri).await.expect_error(404, "M_NOT_FOUND");
    }

    anna.invite(&ward, &ben.user_id).await;
    ben.join(&ward).await;
    assert_eq!(download(&ben, &finding).await.bytes, "finding");
    assert_eq!(download(&ben, &unnamed).await.bytes, "unnamed");
    anna.leave(&ward).await;
    assert!(!partner_gets(&unnamed).await, "a file can belong to a room that its uploader has left");
}
