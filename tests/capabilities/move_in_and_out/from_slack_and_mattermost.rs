//! Imports of chat systems whose people have no Matrix accounts yet.

use std::{collections::BTreeMap, io::Write as _};

use alphorn_tests::{Server, User, user::room_path};
use serde_json::{Value, json};

use super::commands::{bodies, check_refused, contents, new_server, path, report};

fn write_zip(path: &str, files: &[(&str, String)]) {
    let mut zip = zip::ZipWriter::new(std::fs::File::create(path).unwrap());
    for (name, content) in files {
        zip.start_file(*name, zip::write::SimpleFileOptions::default()).unwrap();
        zip.write_all(content.as_bytes()).unwrap();
    }
    zip.finish().unwrap();
}

/// Returns the ids of a user's rooms by their names. A direct chat has the empty name.
async fn rooms(user: &User) -> BTreeMap<String, String> {
    let mut rooms = BTreeMap::new();
    let joined = user.get("/_matrix/client/v3/joined_rooms").await.expect_ok();
    for room in joined["joined_rooms"].as_array().unwrap().iter().filter_map(Value::as_str) {
        let name = user.get(&room_path(room, "state/m.room.name/")).await.json();
        rooms.insert(name["name"].as_str().unwrap_or_default().to_owned(), room.to_owned());
    }
    rooms
}

fn slack_export(last_day: &Value) -> Vec<(&'static str, String)> {
    let users = json!([
        { "id": "U1", "name": "anna", "profile": { "real_name": "Anna Amrein", "email": "anna@example.org" } },
        { "id": "U2", "name": "b.keller", "profile": { "real_name": "Ben Keller", "email": "ben@example.org" } },
        { "id": "U3", "name": "cleo", "deleted": true, "profile": { "real_name": "Cleo Caduff" } },
        { "id": "U4", "name": "guest", "is_restricted": true, "profile": {} },
        { "id": "U5", "name": "dora", "profile": { "email": "dora@example.org" } },
    ]);
    let first_day = json!([
        { "user": "U2", "ts": "1500000002.000100", "thread_ts": "1500000001.000100", "text": "*I* am, <@U3>" },
        { "user": "U3", "ts": "1500000001.000100", "text": "Who is on call?", "reactions": [{ "name": "+1", "users": ["U1"] }] },
        { "user": "U2", "ts": "1500000003.000100", "subtype": "channel_join", "text": "joined" },
        { "bot_id": "B1", "username": "Monitor", "subtype": "bot_message", "ts": "1500000004.000100", "text": "All well" },
        { "user": "U1", "ts": "1500000005.000100", "files": [
            { "id": "F1", "name": "rota.txt", "mimetype": "text/plain" }, { "id": "F2", "name": "lost.pdf" },
        ] },
    ]);
    let message = |text: &str| json!([{ "user": "U2", "ts": "1500000001.000100", "text": text }]).to_string();
    vec![
        ("users.json", users.to_string()),
        (
            "channels.json",
            json!([{ "id": "C1", "name": "ward", "creator": "U1", "members": ["U1", "U2", "U3"] }])
                .to_string(),
        ),
        ("groups.json", json!([{ "id": "G1", "name": "board", "members": ["U2", "U4"] }]).to_string()),
        ("dms.json", json!([{ "id": "D1", "members": ["U1", "U2"] }]).to_string()),
        ("ward/2017-07-14.json", first_day.to_string()),
        ("ward/2017-07-15.json", last_day.to_string()),
        ("board/2017-07-14.json", message("Salaries")),
        ("D1/2017-07-14.json", message("Lunch?")),
        ("__uploads/F1/rota.txt", "the rota".to_owned()),
    ]
}

#[tokio::test]
async fn slack_arrives_with_its_history_and_only_the_list_assigns_accounts() {
    let (mut server, folder) = (Server::start().await, tempfile::tempdir().unwrap());
    let (anna, ben) = (server.register("anna").await, server.register("ben").await);
    let (guest, dora) = (server.register("visitor").await, server.register("dora").await);
    server.stop().await;
    let (archive, list) = (path(folder.path(), "slack.zip"), path(folder.path(), "people.csv"));
    write_zip(&archive, &slack_export(&json!([])));
    check_refused(&server, &["import", "slack", &archive], "U1,anna");
    std::fs::write(&list, "U1,anna\nben@example.org, @ben:test.localhost\nguest,visitor\ndora,dora\n")
        .unwrap();
    let import = ["import", "slack", &archive, "--people", &list];
    let imported = report(&server, &import);
    assert_eq!(imported["notes"]["Not imported: files that are missing"]["count"], 1);
    assert_eq!(report(&server, &import)["counts"], json!({}));
    server.start_again().await;

    let of_anna = rooms(&anna).await;
    assert_eq!(Vec::from_iter(of_anna.keys()), ["", "Slack", "ward"]);
    let (ward, board) = (&of_anna["ward"], &rooms(&ben).await["board"]);
    let events = anna.messages(ward).await;
    let gap = "The export did not contain the file lost.pdf.";
    assert_eq!(bodies(&events), ["Who is on call?", "*I* am, Cleo Caduff", "All well", "rota.txt", gap]);
    let find = |text: &str| events.iter().find(|event| event["content"].to_string().contains(text)).unwrap();
    let root = find("Who is on call?");
    assert_eq!(
        (&root["sender"], &root["origin_server_ts"]),
        (&json!("@former.cleo:test.localhost"), &json!(1_500_000_001_000_u64))
    );
    assert_eq!(find("<strong>I</strong>")["content"]["m.relates_to"]["event_id"], root["event_id"]);
    assert_eq!(find("👍")["content"]["m.relates_to"]["event_id"], root["event_id"]);
    let file = find("rota.txt")["content"]["url"]
        .as_str()
        .unwrap()
        .replace("mxc://", "/_matrix/client/v1/media/download/");
    assert_eq!(ben.get(&file).await.bytes, "the rota");
    let members = anna.get(&room_path(ward, "joined_members")).await.expect_ok();
    assert_eq!(members["joined"].as_object().unwrap().len(), 2);
    let sync = anna.sync(None).await;
    assert_eq!(sync["rooms"]["join"][ward]["unread_notifications"]["notification_count"], 0);
    let directs = anna.get(&format!("/_matrix/client/v3/user/{}/account_data/m.direct", anna.user_id)).await;
    assert_eq!(directs.expect_ok()[&ben.user_id], json!([of_anna[""]]));

    // Only full members of the workspace can join its public channels.
    dora.join(ward).await;
    guest.post(&room_path(ward, "join"), json!({})).await.expect_error(403, "M_FORBIDDEN");
    dora.post(&room_path(board, "join"), json!({})).await.expect_error(403, "M_FORBIDDEN");

    // A later export does not bring back somebody who has left the room here.
    ben.leave(ward).await;
    server.stop().await;
    let late = ["U1", "U2"]
        .map(|user| json!({ "user": user, "ts": format!("1500100000.{}", &user[1..]), "text": user }));
    write_zip(&archive, &slack_export(&json!(late)));
    assert_eq!(report(&server, &import)["counts"], json!({ "messages": 1 }));
    assert_eq!(report(&server, &import)["counts"], json!({}));
    report(&server, &["store", "check"]);
}

#[tokio::test]
async fn mattermost_arrives_with_teams_as_spaces_and_without_files_from_outside() {
    let (mut server, folder) = (Server::start().await, tempfile::tempdir().unwrap());
    let anna = server.register("anna").await;
    server.stop().await;
    let export = folder.path().join("export");
    std::fs::create_dir_all(export.join("data/a")).unwrap();
    std::fs::write(export.join("data/a/plan.png"), "a picture").unwrap();
    std::os::unix::fs::symlink(server.data_dir().join("signing.key"), export.join("data/a/link")).unwrap();
    let list = path(folder.path(), "people.csv");
    std::fs::write(&list, "anna,anna").unwrap();
    let teams = json!([{ "name": "clinic", "channels": [{ "name": "ward", "roles": "channel_user channel_admin" }] }]);
    let files =
        ["a/plan.png", "a/link", "../../people.csv", "../import.jsonl"].map(|path| json!({ "path": path }));
    let reply = json!({ "user": "anna", "message": "**Yes** @ben", "create_at": 3000 });
    let post = |time: u64, message: &str| json!({ "team": "clinic", "channel": "ward", "user": "ben", "message": message, "create_at": time });
    let (mut root, mut last) = (post(1000, "Anybody?"), post(4000, ""));
    (root["replies"], last["attachments"]) = (json!([reply]), json!(files));
    let lines = [
        ("version", json!(1)),
        ("team", json!({ "name": "clinic", "display_name": "Clinic" })),
        ("channel", json!({ "team": "clinic", "name": "ward", "display_name": "Ward", "type": "O" })),
        ("user", json!({ "username": "anna", "teams": teams })),
        (
            "user",
            json!({ "username": "ben", "first_name": "Ben", "email": "ben@example.org", "teams": teams }),
        ),
        ("post", last),
        ("post", post(2000, "One")),
        ("post", post(2000, "Two")),
        ("post", root),
        (
            "direct_post",
            json!({ "channel_members": ["ben", "anna"], "user": "ben", "message": "Lunch?", "create_at": 1 }),
        ),
    ];
    let lines = lines.map(|(kind, entry)| json!({ "type": kind, kind: entry }).to_string());
    std::fs::write(export.join("import.jsonl"), lines.join("\n")).unwrap();
    let import = ["import", "mattermost", export.to_str().unwrap(), "--people", &list];
    let counts = report(&server, &import)["counts"].take();
    assert_eq!((&counts["accounts"], &counts["files"]), (&json!(1), &json!(1)));
    assert_eq!(report(&server, &import)["counts"], json!({}));
    server.start_again().await;

    let rooms = rooms(&anna).await;
    assert!(anna.state(&rooms["Clinic"], "m.space.child", &rooms["Ward"]).await["via"].is_array());
    let events = anna.messages(&rooms["Ward"]).await;
    assert_eq!(bodies(&events)[..5], ["Anybody?", "One", "Two", "**Yes** Ben", "plan.png"]);
    assert_eq!(bodies(&anna.messages(&rooms[""]).await), ["Lunch?"]);
}

#[test]
fn names_that_have_changed_hands_in_mattermost_do_not_lead_to_what_others_had() {
    let (server, folder) = (new_server(), tempfile::tempdir().unwrap());
    let (file, list) = (path(folder.path(), "import.jsonl"), path(folder.path(), "people.csv"));
    let export = |email: &str, time: u64| {
        let teams = json!([{ "name": "clinic", "channels": [{ "name": "board" }] }]);
        let lines = [
            ("version", json!(1)),
            ("channel", json!({ "team": "clinic", "name": "board", "type": "P" })),
            ("user", json!({ "username": "ben", "email": email, "teams": teams })),
            (
                "post",
                json!({ "team": "clinic", "channel": "board", "user": "ben", "message": "Hi", "create_at": time }),
            ),
        ];
        let lines = lines.map(|(kind, entry)| json!({ "type": kind, kind: entry }).to_string());
        std::fs::write(&file, lines.join("\n")).unwrap();
    };
    let import = ["import", "mattermost", &file, "--people", &list];
    std::fs::write(&list, "ben,ben").unwrap();
    export("keller@example.org", 1000);
    report(&server, &import);
    export("meier@example.org", 2000);
    check_refused(&server, &import, "ben meier@example.org");
    std::fs::write(&list, "meier@example.org,ben").unwrap();
    assert_eq!(report(&server, &import)["counts"]["rooms, not encrypted"], 1);
    assert_eq!(report(&server, &import)["counts"], json!({}));
}

/// Returns how many messages or files were in the export, imported, imported earlier and skipped, which must add up.
fn balance(report: &Value, kind: &str) -> [u64; 4] {
    let tally = &report["balance"][kind];
    let [all, new, earlier] =
        ["in_export", "imported", "imported_earlier"].map(|key| tally[key].as_u64().unwrap());
    let skipped: u64 = tally["skipped"].as_object().unwrap().values().filter_map(Value::as_u64).sum();
    assert_eq!(all, new + earlier + skipped, "{tally}");
    [all, new, earlier, skipped]
}

/// Returns the events of each room as text.
fn exported_rooms(server: &Server) -> Vec<String> {
    let folder = tempfile::tempdir().unwrap();
    report(server, &["export", &path(folder.path(), "out")]);
    contents(&folder.path().join("out/rooms")).into_values().collect()
}

#[test]
fn a_repacked_export_of_slack_arrives_whole_and_the_report_adds_up() {
    let (server, folder) = (new_server(), tempfile::tempdir().unwrap());
    let files = json!([
        { "id": "F1", "name": "a:b.txt" }, { "id": "F2", "mode": "tombstone" }, { "id": "F3", "mode": "hidden_by_limit" },
        { "id": "F4", "name": "Plan", "is_external": true, "url_private": "https://drive.example/plan" },
    ]);
    let day = json!([
        { "user": "U1", "ts": "1.0", "text": "one", "attachments": [{ "is_share": true, "from_url": "x", "text": "forwarded" }] },
        { "user": "U1", "ts": "1.0", "text": "simultaneous" },
        { "user": "U1", "ts": "1.0", "text": "simultaneous" },
        { "user": "U1", "ts": 2.5, "subtype": "of_the_future", "text": "unknown kind" },
        { "ts": "3.0", "subtype": "file_comment", "comment": { "user": "U1", "comment": "remark" }, "file": { "id": "F1" } },
        { "user": "U1", "ts": "4.0", "files": files },
        { "user": "U1", "ts": "5.0", "subtype": "channel_join", "text": "joined" },
        { "user": "U1", "ts": "6.0", "text": " " },
    ]);
    let message = |text: &str| json!([{ "user": "U1", "ts": "1.0", "text": text }]).to_string();
    let users = json!([{ "id": "U1", "name": "anna" }]);
    let channels = |id: &str, name: &str| json!([{ "id": id, "name": name, "members": ["U1"] }]).to_string();
    let archive = path(folder.path(), "slack.zip");
    write_zip(
        &archive,
        &[
            ("Export/org_users.json", format!("\u{feff}{users}")),
            ("Export/channels.json", channels("C1", "küche")),
            ("Export/ku\u{308}che/1970-01-01.json", day.to_string()),
            ("__MACOSX/Export/ku\u{308}che/._1970-01-01.json", "binary".to_owned()),
            ("Export/teams/north/users.json", users.to_string()),
            ("Export/teams/north/channels.json", channels("C2", "ward")),
            ("Export\\teams\\north\\ward\\1970-01-01.json", message("northern")),
            ("Export/unlisted/1970-01-01.json", message("secret")),
            ("Export/__uploads/F1/a_b.txt", "a file".to_owned()),
            ("Export/__uploads/F9/orphan.txt", "another".to_owned()),
        ],
    );
    let first = report(&server, &["import", "slack", &archive]);
    assert_eq!((balance(&first, "messages"), balance(&first, "files")), ([10, 6, 0, 4], [5, 1, 0, 4]));
    let second = report(&server, &["import", "slack", &archive]);
    assert_eq!((balance(&second, "messages"), balance(&second, "files")), ([10, 0, 6, 4], [5, 0, 1, 4]));
    let events = exported_rooms(&server).concat();
    for word in
        ["forwarded", "simultaneous", "unknown kind", "remark", "https://drive.example/plan", "northern"]
    {
        assert!(events.contains(word), "{word}");
    }
    assert!(!events.contains("secret"));
}

#[test]
fn mattermost_keeps_chats_without_members_apart_and_the_report_adds_up() {
    let (server, folder) = (new_server(), tempfile::tempdir().unwrap());
    let direct = |members: Value, user: &str, text: &str| {
        ("direct_post", json!({ "channel_members": members, "user": user, "message": text, "create_at": 1 }))
    };
    let mut card = direct(json!(["anna", "ben"]), "anna", "");
    card.1["props"] = json!({ "attachments": [{ "fields": [{ "title": "Fridge", "value": "**warm**" }] }] });
    card.1["attachments"] = json!([{ "path": "data/a/büro.txt" }, { "path": "a/lost.txt" }]);
    let reply = json!({ "user": "ben", "message": "reply", "create_at": 2, "attachments": [{ "path": "a/old.txt" }] });
    let lines = [
        ("version", json!(1)),
        ("user", json!({ "username": "anna" })),
        ("user", json!({ "username": "ben" })),
        (
            "post",
            json!({ "team": "a", "channel": "archived", "user": "anna", "create_at": 1, "replies": [reply] }),
        ),
        direct(json!([]), "anna", "private one"),
        direct(Value::Null, "ben", "private two"),
        direct(json!(["anna"]), "cleo", "private three"),
        card,
    ];
    let lines = lines.map(|(kind, entry)| json!({ "type": kind, kind: entry }).to_string());
    let archive = path(folder.path(), "export.zip");
    let files = ["e/data/a/bu\u{308}ro.txt", "e/data/a/old.txt", "e/data/users/profile.png"];
    let mut files = files.map(|name| (name, "a file".to_owned())).to_vec();
    files.push(("e/import.jsonl", lines.join("\r\n")));
    write_zip(&archive, &files);
    let imported = report(&server, &["import", "mattermost", &archive]);
    assert_eq!((balance(&imported, "messages"), balance(&imported, "files")), ([6, 4, 0, 2], [4, 1, 0, 3]));
    let rooms = exported_rooms(&server);
    assert_eq!(rooms.iter().filter(|events| events.contains("private ")).count(), 3);
    assert!(rooms.concat().contains("<strong>Fridge</strong>: <strong>warm</strong>"));
}

#[test]
fn archives_that_expand_too_much_are_refused() {
    let (server, folder) = (new_server(), tempfile::tempdir().unwrap());
    let archive = path(folder.path(), "bomb.zip");
    write_zip(&archive, &[("users.json", format!("[{}]", " ".repeat(1 << 20)))]);
    let honest = std::fs::read(&archive).unwrap();
    let size = ((1_u32 << 20) + 2).to_le_bytes();
    for (declared, error) in [(4_000_000_000_u32, "would expand to"), (2, "cannot read users.json")] {
        let mut bytes = honest.clone();
        for at in (0..honest.len()).filter(|at| honest[*at..].starts_with(&size)) {
            bytes[at..at + 4].copy_from_slice(&declared.to_le_bytes());
        }
        std::fs::write(&archive, bytes).unwrap();
        check_refused(&server, &["import", "slack", &archive], error);
    }
    write_zip(&archive, &[("users.json", format!("[{}{{}}]", "{},".repeat(1_100_000)))]);
    check_refused(&server, &["import", "slack", &archive], "too many values");
}
