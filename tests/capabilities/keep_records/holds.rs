//! Legal holds, and the roles that manage them.

use std::path::Path;

use alphorn_tests::{User, user::room_path};
use serde_json::{Value, json};

use super::{
    ADMIN, API, Attachment, Office, change, confirm, expire, has_message, preview, role_path, segment,
};

/// Returns true if a file in a folder contains a text.
fn folder_contains(folder: &Path, text: &str) -> bool {
    std::fs::read_dir(folder).into_iter().flatten().flatten().any(|entry| match std::fs::read(entry.path()) {
        Ok(bytes) => String::from_utf8_lossy(&bytes).contains(text),
        Err(_) => folder_contains(&entry.path(), text),
    })
}

#[tokio::test]
async fn only_records_managers_know_of_holds_and_two_of_them_release_one() {
    let office = Office::open().await;
    let (root, rita, remo) = (&office.root, &office.rita, &office.remo);
    let anna = office.server.register("anna").await;
    let manager = json!({ "records_manager": true });
    root.put(&role_path(root), manager.clone()).await.expect_error(403, "M_FORBIDDEN");
    rita.put(&role_path(&anna), manager.clone()).await.expect_error(403, "M_FORBIDDEN");
    office.run(&["role", "set", "anna", "--privacy-officer"]);
    let roles = anna.get(&format!("{API}/me")).await.expect_ok();
    assert_eq!(
        roles,
        json!({ "records_manager": false, "privacy_officer": true, "auditor": false, "reviewer": false, "operator": false })
    );

    let mistyped = json!({ "name": "Case", "people": ["@ana:test.localhost"] });
    rita.put(&format!("{API}/holds/a"), mistyped).await.expect_error(404, "M_NOT_FOUND");
    let placed = office.hold("a", json!({ "people": [anna.user_id] })).await;
    assert_eq!(office.hold("a", json!({ "people": [anna.user_id] })).await, placed);
    let release = json!({ "release_hold": { "hold_id": "a" } });
    for user in [&anna, root] {
        for path in ["holds", "holds/a/export", "holds/b/export", "holds/a/files/x", "proposals"] {
            user.get(&format!("{API}/{path}")).await.expect_error(403, "M_FORBIDDEN");
        }
        user.put(&format!("{API}/holds/b"), placed["hold"].clone()).await.expect_error(403, "M_FORBIDDEN");
        change(user, &release).await.expect_error(403, "M_FORBIDDEN");
    }
    office.export("a").await;

    let proposal = change(rita, &release).await.expect_ok();
    for user in [rita, root, &anna] {
        confirm(user, &proposal).await.expect_error(403, "M_FORBIDDEN");
    }
    root.put(&role_path(rita), json!({})).await.expect_ok();
    confirm(remo, &proposal).await.expect_status(409);
    assert_eq!(office.run(&["hold", "list"])["holds"], json!([placed]));
    root.put(&role_path(rita), manager).await.expect_ok();
    confirm(remo, &proposal).await.expect_ok();
    assert_eq!(office.run(&["hold", "list"])["holds"], json!([]));
    rita.get(&format!("{API}/holds/a/export")).await.expect_status(409);

    let audit = root.get(&format!("{ADMIN}/audit?area=holds")).await.expect_ok();
    let actions: Vec<_> = audit["entries"].as_array().unwrap().iter().map(|entry| &entry["action"]).collect();
    assert_eq!(
        json!(actions),
        json!(["holds.release", "holds.propose_release", "holds.export", "holds.place"])
    );
    assert!(!audit.to_string().contains("anna") && !audit.to_string().contains("Meier"), "{audit}");
}

#[tokio::test]
async fn under_a_hold_deleting_hides_and_the_release_destroys() {
    let mut office = Office::with("[compatibility]\nself_destructing_messages = true").await;
    let (anna, ben) = (office.server.register("anna").await, office.server.register("ben").await);
    let public = json!({ "preset": "public_chat", "name": "word-name" });
    let (expiring, purged) = (ben.create_room(public.clone()).await, ben.create_room(public).await);
    let other = ben.create_room(json!({})).await;
    anna.join(&expiring).await;
    let expired = Attachment::send(&ben, &expiring, "word-expired").await;
    assert_eq!(office.hold("a", json!({ "people": [anna.user_id] })).await["rooms"], 1);
    let in_purge = Attachment::send(&ben, &purged, "word-purged").await;
    anna.join(&purged).await;
    assert_eq!(office.run(&["hold", "list"])["holds"][0]["rooms"], 2);

    let redacted = Attachment::send(&ben, &expiring, "word-redacted").await;
    ben.redact(&expiring, &redacted.event).await;
    let deleted = Attachment::send(&anna, &expiring, "word-deleted").await;
    office.root.delete(&format!("{ADMIN}/media/{}", deleted.media)).await.expect_ok();
    let timed = json!({ "msgtype": "m.text", "body": "word-timed", "org.matrix.self_destruct_after": 1 });
    anna.send(&expiring, "m.room.message", timed).await;
    let not_held = Attachment::send(&ben, &other, "unrelated-word").await;
    office.held_file("a", &not_held).await.expect_error(404, "M_NOT_FOUND");
    office
        .wait_for("the message has redacted itself", |office| {
            office.query("SELECT target FROM redactions").lines().count() == 2
        })
        .await;
    let erase = format!("{ADMIN}/people/{}/deactivate", segment(&anna.user_id));
    office.root.post(&erase, json!({ "erase": true })).await.expect_ok();
    expire(&ben, &expiring).await;
    expire(&ben, &other).await;
    office.purge(&purged).await.expect_ok();
    let files = [expired, in_purge, redacted, deleted];
    office
        .wait_for("everything is hidden", |office| {
            let (listed, log) = (office.listed(), office.log());
            files.iter().all(|file| !listed.contains(&file.media))
                && office.query("SELECT event_id FROM timeline WHERE state = 0 AND redacted = 0").is_empty()
                && office
                    .query("SELECT user FROM members WHERE user LIKE '@anna:%' AND membership = 0")
                    .is_empty()
                && log.contains("purge_ended")
                && !log.contains("unrelated-word")
        })
        .await;

    // Nothing comes back with a longer lifetime or a rebuild, which would reveal the hold.
    ben.send_state(&expiring, "m.room.retention", "", json!({})).await;
    office.check_store().await;
    assert!(office.server.run(&["store", "rebuild"]).status.success());
    office.server.start_again().await;
    for room in [&expiring, &purged] {
        let seen = ben.get(&room_path(room, "messages?dir=b&limit=100")).await.json().to_string();
        assert_eq!(seen.matches("word-").count(), usize::from(*room == expiring), "{seen}");
    }
    assert_only_the_export_has(&office, &ben, &files).await;
    assert_the_release_destroys(&mut office, &files).await;
}

async fn assert_only_the_export_has(office: &Office, member: &User, files: &[Attachment]) {
    let export = office.export("a").await;
    for file in files {
        file.download(member).await.expect_error(404, "M_NOT_FOUND");
        assert_eq!(office.held_file("a", file).await.bytes, file.word);
        assert!(has_message(&export, &file.word) && export.iter().any(|line| line["media_id"] == file.media));
    }
    assert!(has_message(&export, "word-timed"));
    let printed = String::from_utf8(office.server.run(&["hold", "export", "a"]).stdout).unwrap();
    let printed: Vec<Value> = printed.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert_eq!(printed[1..], export[1..]);
}

/// Only the name of the room that was not purged remains.
async fn assert_the_release_destroys(office: &mut Office, files: &[Attachment]) {
    let going = preview(&office.rita, &json!({ "release_hold": { "hold_id": "a" } })).await;
    assert_eq!((&going["rooms"], &going["files"]), (&json!(2), &json!(4)), "{going}");
    let (folder, pid) = (office.server.data_dir(), office.server.pid());
    assert!(files.iter().all(|file| folder_contains(&folder.join("media"), &file.word)));
    office.release("a").await;
    let is_destroyed =
        |office: &Office| office.log().matches("word-").count() == 1 && office.stored_files().is_empty();
    office.wait_for("everything is destroyed", is_destroyed).await;
    // A restart between the record and the deletion leaves the content to garbage collection.
    if office.server.pid() == pid {
        let is_deleted = |file: &Attachment| !folder_contains(&folder.join("media"), &file.word);
        office.wait_for("the contents are deleted", |_| files.iter().all(is_deleted)).await;
    }
    office.check_store().await;
    let database = std::fs::read(folder.join("alphorn.db")).unwrap();
    assert!(files.iter().all(|file| !String::from_utf8_lossy(&database).contains(&file.word)));
}

#[tokio::test]
async fn a_hold_covers_its_period_and_the_unknown_files_of_encrypted_rooms() {
    let office = Office::open().await;
    let ben = office.server.register("ben").await;
    let room = ben.create_room(json!({})).await;
    ben.send_text(&room, "before the period").await;
    let all = office.hold("all", json!({ "rooms": [room] })).await;
    let from = all["placed_at_ms"].as_u64().unwrap() + 1;
    office.release("all").await;
    office.hold("a", json!({ "rooms": [room], "from_ms": from })).await;
    // More than one page of the export, and more than one step of the release.
    for number in 0..205 {
        ben.send_text(&room, &format!("in the period {number}")).await;
    }
    ben.send_state(&room, "m.room.encryption", "", json!({ "algorithm": "m.megolm.v1.aes-sha2" })).await;
    let media =
        ben.upload("application/octet-stream", "ciphertext").await.rsplit('/').next().unwrap().to_owned();
    office.root.delete(&format!("{ADMIN}/media/{media}")).await.expect_ok();
    office.root.get(&format!("{ADMIN}/media/{media}")).await.expect_error(404, "M_NOT_FOUND");
    assert_eq!(office.rita.get(&format!("{API}/holds/a/files/{media}")).await.bytes, "ciphertext");
    // A readable message without a hold does not take the protection away.
    let elsewhere = ben.create_room(json!({})).await;
    let shown = Attachment::send(&ben, &elsewhere, "also readable").await;
    office.root.delete(&format!("{ADMIN}/media/{}", shown.media)).await.expect_ok();
    assert_eq!(office.held_file("a", &shown).await.bytes, "also readable");
    expire(&ben, &elsewhere).await;
    expire(&ben, &room).await;
    office
        .wait_for("the messages have expired", |office| {
            office.query("SELECT event_id FROM timeline WHERE state = 0").is_empty()
        })
        .await;
    assert!(!office.log().contains("before the period"));
    office.hold("b", json!({ "rooms": [room] })).await;
    office.release("b").await;
    office
        .wait_for("the release is done", |office| {
            office.query("SELECT 'room' FROM released_rooms").is_empty()
        })
        .await;
    let kept = office.export("a").await.iter().filter(|line| line["expired"] == true).count();
    assert_eq!(kept, 205, "the other hold keeps them");
    office.release("a").await;
    office
        .wait_for("they are destroyed", |office| {
            !office.log().contains("in the period") && office.stored_files().is_empty()
        })
        .await;
}
