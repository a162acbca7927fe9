//! The data folders and backups of each release open whole. `releases/` has at least one archive for each release.
//!
//! To add one, build the program of the release, and run:
//!
//! ```sh
//! ALPHORN_BIN=PROGRAM ALPHORN_RELEASE=NAME cargo test --workspace --test=capabilities released_data::the_data
//! ```
//!
//! Then name the new archive in `PREVIOUS_RELEASE`.

use std::path::{Path, PathBuf};
use std::process::Command;

use alphorn_model::release::PUBLISHED_LEVEL;
use alphorn_tests::alerts::{ALERTS, nurse, officer, plan, raise, recipient, until};
use alphorn_tests::sites::Sites;
use alphorn_tests::user::room_path;
use alphorn_tests::working_day::Ward;
use alphorn_tests::{Server, User, segment};
use serde_json::{Value, json};

use super::{body_of, first_difference};
use crate::approve_requests::approved_request;
use crate::back_up_continuously::{result_of, start_backups};
use crate::be_on_call::rota;
use crate::compact_the_log::random_work::{RandomWork, send_to_devices};

const RELEASES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/capabilities/upgrade_server/releases");
const COMPLIANCE: &str = "/_alphorn/v1/compliance";
const DAY_MS: u64 = 86_400_000;

/// The archive of the latest release. Only an upgrade from that one keeps the tables that have not changed.
const PREVIOUS_RELEASE: &str = "56395b73.tar.gz";

/// A user, and the paths whose responses are saved.
type Reads = (User, Vec<String>);

fn run(command: &mut Command) {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{command:?}: {output:?}");
}

fn copy(from: &Path, to: &Path) {
    run(Command::new("cp").arg("-a").arg(from).arg(to));
}

fn login_of(user: &User) -> Value {
    json!({ "user_id": user.user_id, "access_token": user.access_token, "device_id": user.device_id })
}

async fn has_message(user: &User, room: &str, text: &str) -> bool {
    user.messages(room).await.iter().any(|event| event["content"]["body"] == text)
}

/// Creates a rota, a template, and an alert that was answered and has ended.
async fn create_alerts(officer: &User, [anna, ben]: &[User; 2]) -> Vec<String> {
    officer.put(&format!("{ALERTS}/rotas/icu"), rota(anna, ben)).await.expect_ok();
    let mut fire = plan("Fire in the Küche");
    fire["steps"][0] = json!({ "audience": [{ "kind": "department", "id": "Ward" }], "wait_seconds": 3_600 });
    officer.put(&format!("{ALERTS}/templates/fire"), fire.clone()).await.expect_ok();
    let alert = raise(officer, fire).await;
    anna.put(&format!("{alert}/answer"), json!({ "choice": 2 })).await.expect_ok();
    until("the delivery", async || recipient(officer, &alert, &ben.user_id).await["stage"] == "handed_over")
        .await;
    officer.post(&format!("{alert}/end"), json!({ "note": "Put out" })).await.expect_ok();
    let lists =
        ["templates", "roles", "rotas/icu?from=2027-03-27&days=3"].map(|path| format!("{ALERTS}/{path}"));
    [format!("{alert}/recipients"), alert].into_iter().chain(lists).collect()
}

/// Creates a room that both sites share. A hold keeps a message there that its sender has deleted.
async fn create_hold(root: &User, rita: &User, anna: &User, remote: &User) -> (String, [Reads; 2]) {
    let role = format!("{COMPLIANCE}/roles/{}", segment(&rita.user_id));
    root.put(&role, json!({ "records_manager": true })).await.expect_ok();
    let room = anna.create_room(json!({ "preset": "private_chat", "invite": [&remote.user_id] })).await;
    remote.sync_until(None, |sync| sync["rooms"]["invite"].get(&room).cloned()).await;
    remote.join(&room).await;
    let hold = format!("{COMPLIANCE}/holds/meier");
    rita.put(&hold, json!({ "name": "Case Meier", "people": [anna.user_id] })).await.expect_ok();
    anna.redact(&room, &anna.send_text(&room, "Deleted, but held").await).await;
    let file = anna.upload("text/plain", "the content of a file").await;
    remote.send_text(&room, "From the branch").await;
    until("the other site's message", async || has_message(anna, &room, "From the branch").await).await;
    let download = file.replacen("mxc://", "/_matrix/client/v1/media/download/", 1);
    let of_anna = vec![room_path(&room, "messages?dir=b&limit=100"), room_path(&room, "members"), download];
    (room, [(anna.clone(), of_anna), (rita.clone(), vec![format!("{COMPLIANCE}/holds")])])
}

/// Leaves names and a message with apostrophes and hyphens in the indexes of search.
async fn create_words(anna: &User, remote: &User, room: &str) {
    for (user, name) in [(anna, "Anna N’Diaye"), (remote, "Jean Pierre D’Amico")] {
        let path = format!("/_matrix/client/v3/profile/{}/displayname", segment(&user.user_id));
        user.put(&path, json!({ "displayname": name })).await.expect_ok();
    }
    let member = room_path(room, &format!("state/m.room.member/{}", segment(&remote.user_id)));
    until("the new name", async || {
        anna.get(&member).await.expect_ok()["displayname"] == "Jean Pierre D’Amico"
    })
    .await;

    anna.send_state(room, "m.room.name", "", json!({ "name": "L’équipe" })).await;
    anna.send_text(room, "La clé de l’armoire").await;
}

/// Leaves a message that was corrected twice, and two scheduled ones, of which one was cancelled.
async fn create_changes(anna: &User) -> Reads {
    let text = |body: &str| json!({ "msgtype": "m.text", "body": body });
    let room = anna.create_room(json!({})).await;
    let original = anna.send_text(&room, "Heparin 25000").await;
    for (index, body) in ["Heparin 250", "Heparin 2500"].into_iter().enumerate() {
        let mut edit = text(&format!("* {body}"));
        edit["m.new_content"] = text(body);
        edit["m.relates_to"] = json!({ "rel_type": "m.replace", "event_id": original });
        anna.put(&room_path(&room, &format!("send/m.room.message/edit{index}")), edit).await.expect_ok();
    }

    // The responses of this room are not saved, because they change when the message is due.
    let other = anna.create_room(json!({})).await;
    for name in ["waiting", "cancelled"] {
        let path = room_path(&other, &format!("delayed_event/m.room.message/{name}"));
        let scheduled =
            anna.put(&path, json!({ "delay_ms": DAY_MS, "content": text(name) })).await.expect_ok();
        if name == "cancelled" {
            let id = scheduled["delay_id"].as_str().unwrap();
            anna.post(&format!("/_matrix/client/v1/delayed_events/{id}/cancel"), json!({})).await.expect_ok();
        }
    }
    (anna.clone(), vec![room_path(&room, "messages?dir=b&limit=100")])
}

/// Leaves read marks and keys, an inbox that has overflowed, and a person who was erased.
async fn create_keys(server: &Server) -> Vec<Reads> {
    let mut work = RandomWork::begin(server, 1).await;
    work.work(server).await;
    let ward = Ward::open(server.register("lea").await, server.register("max").await).await;
    ward.work(3).await;
    result_of(server, "user deactivate max").await;
    result_of(server, "person erase max --reason Request --yes").await;
    for _ in 0..260 {
        send_to_devices(
            &ward.author,
            json!({ &ward.author.user_id: { "*": { "text": "x".repeat(50_000) } } }),
        )
        .await;
    }
    work.work(server).await;
    work.reads(false)
}

async fn save_the_data_of(release: &str) {
    let mut sites = Sites::start(2).await;
    let (server, remote) = (&sites[0], sites[1].register("remote").await);
    let mut reads = vec![Box::pin(approved_request(server)).await];
    let (root, rita, officer) =
        (server.login("root").await, server.login("rita").await, officer(server).await);
    let nurses = [nurse(server, 0).await, nurse(server, 1).await];
    reads.push((officer.clone(), create_alerts(&officer, &nurses).await));
    let (room, of_hold) = create_hold(&root, &rita, &nurses[0], &remote).await;
    reads.extend(of_hold);
    create_words(&nurses[0], &remote, &room).await;
    reads.push(create_changes(&nurses[0]).await);
    reads.extend(Box::pin(create_keys(server)).await);
    nurses[0].send_text(&room, "Not yet in the index: l’armoire").await;
    let mut responses = Vec::new();
    for (user, paths) in &reads {
        for path in paths {
            let response = body_of(&user.get(path).await);
            responses.push(json!({ "user": login_of(user), "path": path, "response": response }));
        }
    }
    let folder = tempfile::tempdir().unwrap();
    let users = [&nurses[0], &rita, &remote].map(login_of);
    let saved = json!({ "users": users, "room": room, "responses": responses });
    std::fs::write(folder.path().join("saved.json"), format!("{saved:#}\n")).unwrap();
    result_of(server, &format!("backup {}", folder.path().join("single-backup").display())).await;
    for site in 0..2 {
        sites[site].stop().await;
        copy(&sites[site].data_dir(), &folder.path().join(Sites::name(site)));
    }
    sites[0].start_again().await;
    let (backups, _) = start_backups(&sites[0]).await;
    sites[0].stop().await;
    copy(backups.path(), &folder.path().join("continuous-backup"));
    let archive = format!("{RELEASES}/{release}.tar.gz");
    run(Command::new("tar")
        .args(["--owner=0", "--group=0", "-czf", &archive, "-C"])
        .arg(folder.path())
        .arg("."));
}

/// The content of a release's archive.
struct Release {
    folder: tempfile::TempDir,
    saved: Value,
}

impl Release {
    fn all() -> Vec<Self> {
        let releases: Vec<_> =
            std::fs::read_dir(RELEASES).unwrap().map(|entry| entry.unwrap().path()).collect();
        assert!(!releases.is_empty());
        releases.iter().map(|archive| Self::unpack(archive)).collect()
    }

    fn unpack(archive: &Path) -> Self {
        let folder = tempfile::tempdir().unwrap();
        run(Command::new("tar").args(["--no-same-owner", "-xzf"]).arg(archive).arg("-C").arg(folder.path()));
        let saved =
            serde_json::from_slice(&std::fs::read(folder.path().join("saved.json")).unwrap()).unwrap();
        Self { folder, saved }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn user(&self, server: &Server, index: usize) -> User {
        User::from_login(server.client(), &self.saved["users"][index]).unwrap()
    }

    /// Compares the responses with those of the release, and the tables with the log.
    async fn assert_is_whole(&self, server: &Server) {
        for saved in self.saved["responses"].as_array().unwrap() {
            let (user, path) =
                (User::from_login(server.client(), &saved["user"]).unwrap(), saved["path"].as_str());
            let response = body_of(&user.get(path.unwrap()).await);
            assert_eq!(first_difference(&saved["response"], &response), None, "{path:?}");
        }
        let export = self.user(server, 1).get(&format!("{COMPLIANCE}/holds/meier/export")).await;
        assert!(String::from_utf8_lossy(&export.bytes).contains("Deleted, but held"));
        result_of(server, "store check").await;
    }
}

#[tokio::test]
async fn the_data_folders_of_two_sites_open_and_the_sites_keep_talking() {
    if let Some(release) = alphorn_tests::binary::environment("ALPHORN_RELEASE") {
        Box::pin(save_the_data_of(&release)).await;
    }
    for release in Release::all() {
        let mut sites = Sites::start(2).await;
        if sites[0].cluster_name().is_some() {
            return alphorn_tests::skip::only_for_single_servers();
        }
        for site in 0..2 {
            sites[site].stop().await;
            std::fs::remove_dir_all(sites[site].data_dir()).unwrap();
            copy(&release.path(&Sites::name(site)), &sites[site].data_dir());
        }
        for site in 0..2 {
            sites[site].start_again().await;
        }
        release.assert_is_whole(&sites[0]).await;
        let level = result_of(&sites[0], "upgrade status").await["feature_level"].as_u64().unwrap();
        assert_eq!(
            sites[0].log_text().contains("rebuilding tables"),
            level < u64::from(PUBLISHED_LEVEL),
            "{}",
            sites[0].log_tail()
        );
        let (anna, remote) = (release.user(&sites[0], 0), release.user(&sites[1], 2));
        let room = release.saved["room"].as_str().unwrap();
        anna.send_text(room, "After the upgrade").await;
        until("the new message", async || has_message(&remote, room, "After the upgrade").await).await;
    }
}

#[tokio::test]
async fn single_and_continuous_backups_are_restored_and_compacted() {
    for release in Release::all() {
        let [single, continuous] = ["single-backup", "continuous-backup"].map(|name| release.path(name));
        let (single, continuous) = (single.display(), continuous.display());
        for command in [
            format!("restore {single}"),
            format!("restore --at latest --key {continuous}/recovery.key --from {continuous}/target"),
        ] {
            let name = format!("server_name = '{}'", Sites::name(0));
            let mut server = Server::builder().standalone().config(&name).prepare().unwrap();
            result_of(&server, &command).await;
            server.start_again().await;
            release.assert_is_whole(&server).await;
            result_of(&server, "upgrade finalise --yes --force").await;
            crate::compact_the_log::compact(&mut server).await;
            server.stop().await;
            result_of(&server, "store rebuild").await;
            server.start_again().await;
            release.assert_is_whole(&server).await;
        }
    }
}

#[tokio::test]
async fn an_upgrade_that_fails_halfway_rebuilds_all_tables() {
    let release = Release::unpack(&Path::new(RELEASES).join(PREVIOUS_RELEASE));
    let name = format!("server_name = '{}'", Sites::name(0));
    let mut server = Server::builder().standalone().config(&name).prepare().unwrap();
    copy(&release.path(&Sites::name(0)).join("."), &server.data_dir());
    // This fails the last step, whichever tables have changed. A rebuild removes the trigger.
    let fault = "CREATE TRIGGER fault BEFORE INSERT ON meta WHEN new.key = 'tables' \
                 BEGIN SELECT raise(FAIL, 'a fault'); END";
    rusqlite::Connection::open(server.data_dir().join("alphorn.db")).unwrap().execute_batch(fault).unwrap();
    server.start_again().await;
    assert!(
        server.log_text().contains("a fault") && server.log_text().contains("rebuilding tables"),
        "{}",
        server.log_tail()
    );
    release.assert_is_whole(&server).await;
}

#[tokio::test]
async fn what_a_release_has_indexed_is_found_as_people_type_it() {
    for archive in ["509e36d2.tar.gz", PREVIOUS_RELEASE] {
        Box::pin(search_in(&Release::unpack(&Path::new(RELEASES).join(archive)))).await;
    }
}

async fn search_in(release: &Release) {
    let mut sites = Sites::start(2).await;
    if sites[0].cluster_name().is_some() {
        return alphorn_tests::skip::only_for_single_servers();
    }
    sites[0].stop().await;
    std::fs::remove_dir_all(sites[0].data_dir()).unwrap();
    copy(&release.path(&Sites::name(0)), &sites[0].data_dir());
    sites[0].start_again().await;
    let anna = release.user(&sites[0], 0);

    let search = json!({ "search_categories": { "room_events": { "search_term": "larmoire" } } });
    let found = anna.post("/_matrix/client/v3/search", search).await.expect_ok();
    assert_eq!(found["search_categories"]["room_events"]["count"], 2);

    let search = json!({ "search_term": "jean-pierre damico" });
    let found = anna.post("/_matrix/client/v3/user_directory/search", search).await.expect_ok();
    assert_eq!(found["results"][0]["user_id"], release.user(&sites[1], 2).user_id);

    let root = sites[0].login("root").await;
    let found = root.get("/_alphorn/admin/v1/people?search=ndiaye").await.expect_ok();
    assert_eq!(found["entries"][0]["user_id"], anna.user_id);

    let found = root.get("/_alphorn/admin/v1/rooms?search=lequipe").await.expect_ok();
    assert_eq!(found["entries"][0]["room_id"], release.saved["room"]);
}

#[tokio::test]
async fn a_message_that_was_corrected_in_version_1_2_is_found_only_in_its_latest_form() {
    let release = Release::unpack(&Path::new(RELEASES).join("56395b73.tar.gz"));
    let name = format!("server_name = '{}'", Sites::name(0));
    let mut server = Server::builder().standalone().config(&name).prepare().unwrap();
    copy(&release.path(&Sites::name(0)).join("."), &server.data_dir());
    server.start_again().await;

    for (term, count) in [("25000", 0), ("heparin", 1), ("2500", 1)] {
        let search = json!({ "search_categories": { "room_events": { "search_term": term } } });
        let found = release.user(&server, 0).post("/_matrix/client/v3/search", search).await.expect_ok();
        let results = found["search_categories"]["room_events"]["results"].as_array().unwrap();
        assert_eq!(results.len(), count, "{term}: {found}");
    }
}

#[tokio::test]
async fn finalising_renews_the_standard_templates_that_nobody_has_edited() {
    let release = Release::unpack(&Path::new(RELEASES).join("2c616f3c.tar.gz"));
    let name = format!("server_name = '{}'", Sites::name(0));
    let mut server = Server::builder().standalone().config(&name).prepare().unwrap();
    copy(&release.path(&Sites::name(0)).join("."), &server.data_dir());
    server.start_again().await;

    let officer = server.login("officer").await;
    officer.post(&format!("{ALERTS}/readiness/templates"), json!({ "language": "de" })).await.expect_ok();
    let template = async |id: &str| {
        let list = officer.get(&format!("{ALERTS}/templates")).await.expect_ok();
        list["templates"].as_array().unwrap().iter().find(|one| one["id"] == id).unwrap()["plan"].clone()
    };
    let mut edited = template("evacuation-de").await;
    edited["text"] = "Zum Hof.".into();
    officer.put(&format!("{ALERTS}/templates/evacuation-de"), edited.clone()).await.expect_ok();
    assert_eq!(template("it-outage-de").await["steps"][0]["voice"], false);

    result_of(&server, "upgrade finalise --yes --force").await;
    until("the renewal", async || template("it-outage-de").await["steps"][0]["voice"] == true).await;
    assert_eq!(template("evacuation-de").await, edited);
    result_of(&server, "store check").await;
}

#[tokio::test]
async fn a_source_works_before_the_finalisation_and_has_an_inbox_after_it() {
    let release = Release::unpack(&Path::new(RELEASES).join("2c616f3c.tar.gz"));
    let name = format!("server_name = '{}'", Sites::name(0));
    let mut server = Server::builder().standalone().config(&name).prepare().unwrap();
    result_of(&server, &format!("restore {}", release.path("single-backup").display())).await;
    server.start_again().await;

    let saved = result_of(&server, "source save ups --template fire --format slack --from officer").await;
    let path = format!("{ALERTS}/sources/ups/signals?access_token={}", saved["token"].as_str().unwrap());
    for (state, outcome) in [("battery", "problem"), ("line+power", "recovery"), ("battery", "problem")] {
        server.get(&format!("{path}&text=UPS+1+on+{state}")).await;
        assert_eq!(result_of(&server, "source list").await["sources"][0]["last_request"]["outcome"], outcome);
    }
    assert_eq!(result_of(&server, "source inbox ups").await["awaits_upgrade"], true);

    result_of(&server, "upgrade finalise --yes").await;
    server.get(&format!("{path}&text=UPS+1+on+line+power")).await;
    assert_eq!(result_of(&server, "source inbox ups").await["messages"][0]["outcome"], "ended");
}
