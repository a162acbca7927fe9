//! Support bundles contain what helps, and none of a thousand planted secrets and names.

use std::collections::{BTreeMap, HashSet};
use std::io::Read as _;
use std::path::Path;

use alphorn_tests::Server;
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE};
use rand::RngExt as _;
use serde_json::{Value, json};

use super::run;

/// This many bytes of a planted text in any encoding count as a leak.
const FRAGMENT: usize = 12;

#[derive(Default)]
struct Plants(Vec<String>);

impl Plants {
    fn plant(&mut self) -> String {
        let text: String = (0..18).map(|_| rand::rng().random_range('a'..='z')).collect();
        self.0.push(text.clone());
        text
    }

    /// Replaces each `%` by a new plant.
    fn fill(&mut self, template: &str) -> String {
        template.chars().map(|c| if c == '%' { self.plant() } else { c.to_string() }).collect()
    }

    /// Returns the plants that a text contains: raw, in hex, in URL form, or in base64 at any offset.
    fn find(&self, text: &str) -> Vec<&String> {
        let text = text.to_lowercase();
        let fragments: HashSet<_> = text.as_bytes().windows(FRAGMENT).collect();
        let is_found = |plant: &&String| {
            let hex =
                |before: &str| plant.bytes().map(|byte| format!("{before}{byte:02x}")).collect::<String>();
            let base64 =
                (0..3).flat_map(|skip| [STANDARD.encode(&plant[skip..]), URL_SAFE.encode(&plant[skip..])]);
            let mut forms = base64.chain([(*plant).clone(), hex(""), hex("%")]);
            forms.any(|form| fragments.contains(&form.to_lowercase().as_bytes()[..FRAGMENT]))
        };
        self.0.iter().filter(is_found).collect()
    }
}

fn configuration(plants: &mut Plants) -> String {
    let mut template = "public_base_url = 'http://127.0.0.1:9'\n[tls]\nextra_names = ['%.test']\n\
        [email]\nserver = '%.test'\nsender = '% <%@%.test>'\nuser = '%'\npassword = '%'\nport = 2525\n\
        [alerts]\nsms_prefixes = ['+417']\n\
        [[alerts.sms_gateways]]\nname = '%'\nurl = 'https://%.test/?key=%'\nheaders = ['Authorization: Bearer %']\n\
        body = '{\"to\": \"{to}\", \"text\": \"{text}\", \"key\": \"%\"}'\ncallback_token = '%%'\n\
        [federation]\nenabled = true\nmode = 'open'\nsite_listeners = []\nname = '%'\nlabels = ['%']\n"
        .to_owned();
    template += &format!("blocked_servers = [{}]\n", "'%.test', ".repeat(100));
    template += &"[federation.sites.'%.test']\nname = '%'\nlabels = ['%']\naddresses = ['127.0.0.1:9']\nmutual_tls = false\n\
        keys = { 'ed25519:%' = 'O2onvM62pC1io6jQKm8Nc2UyFXcd4kOmOsBIoYtZ2ik' }\n"
        .repeat(10);
    plants.fill(&(template + "[log]\nlevel = 'debug,%=info'\nformat = 'json'\n"))
}

async fn use_server(server: &Server, plants: &mut Plants) {
    for _ in 0..15 {
        let body = json!({
            "username": plants.plant(), "password": plants.plant(), "device_id": plants.plant(),
            "initial_device_display_name": plants.plant(), "auth": {"type": "m.login.dummy"},
        });
        let login = server.post("/_matrix/client/v3/register", body).await.expect_ok();
        let user = alphorn_tests::User::from_login(server.client(), &login).unwrap();
        let room = user.create_room(json!({"name": plants.plant(), "room_alias_name": plants.plant()})).await;
        user.send_text(&room, &plants.plant()).await;
        user.get(&plants.fill("/_matrix/client/v3/%/%?access_token=%")).await;
        plants.0.extend([&login["access_token"].as_str().unwrap()[6..], &room[1..]].map(str::to_owned));
    }
    let key = std::fs::read_to_string(server.data_dir().join("signing.key")).unwrap();
    plants.0.push(key.split_whitespace().last().unwrap().to_owned());
}

/// Lines as a careless future version, or another program, could write them.
fn careless_log(plants: &mut Plants, count: usize) -> String {
    let lines = r#"{"timestamp":"%","level":"%","target":"alphorn::%","message":"request failed for %: %","route":"/_matrix/%"}
{"error":"cannot read /home/%/%: No space left on device (os error 28)","user":"@%:%","%":"%","status":"%","seq":["%"]}
{"message":"panicked at %:7","reason":{"%":"%"},"thread":"%","why":"% % (os error 2)"}
error: the configuration is not valid: password = "%" in https://%:%@%/
{"message":"cut off %
"#;
    plants.fill(&lines.repeat(count))
}

fn unpack(file: &Path) -> BTreeMap<String, String> {
    let mut archive = zip::ZipArchive::new(std::fs::File::open(file).unwrap()).unwrap();
    let names: Vec<String> = archive.file_names().map(|name| name.unwrap().into_owned()).collect();
    let read = |name: String| {
        let mut content = String::new();
        archive.by_name(&name).unwrap().read_to_string(&mut content).unwrap();
        (name, content)
    };
    names.into_iter().map(read).collect()
}

#[tokio::test]
async fn a_bundle_contains_none_of_a_thousand_secrets_and_names() {
    let mut plants = Plants::default();
    let config = configuration(&mut plants);
    let mut server = Server::builder().config(&config).start().await;
    use_server(&server, &mut plants).await;
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
    let (log, careless) = (path("log"), careless_log(&mut plants, 26));
    std::fs::write(&log, careless.clone() + &server.log_text()).unwrap();
    // Each unknown text costs a search in the program, so only one bundle gets the long log.
    let short_log = path("short");
    std::fs::write(&short_log, careless_log(&mut plants, 1)).unwrap();
    assert!(plants.0.len() >= 1_000, "{}", plants.0.len());
    assert!(plants.find(&STANDARD.encode(careless + &config)).len() > 800, "the search finds nothing");

    let listed = run(&server, &["support", "bundle", &path("up.zip"), "--log", &short_log, "--list"]).await;
    assert!(listed.contains("log.jsonl") && !Path::new(&path("up.zip")).exists(), "{listed}");
    run(&server, &["support", "bundle", &path("up.zip"), "--log", &log]).await;
    assert!(!server.run(&["support", "bundle", &path("up.zip")]).status.success(), "it overwrites a file");
    let hashes: Value =
        serde_json::from_str(&run(&server, &["support", "hash", "test.localhost", "--json"]).await).unwrap();
    server.kill();
    run(&server, &["support", "bundle", &path("down.zip"), "--log", &short_log, "--json"]).await;
    let file = std::fs::read_to_string(server.config_file()).unwrap();
    std::fs::write(
        server.config_file(),
        file + &plants.fill("\n[rooms]\n% = '%'\nanyone_may_publish = '%'\n"),
    )
    .unwrap();
    run(&server, &["support", "bundle", &path("invalid.zip"), "--log", &short_log]).await;
    plants.0.push(std::fs::read_to_string(server.data_dir().join("support.key")).unwrap());

    let [up, down, invalid] =
        ["up.zip", "down.zip", "invalid.zip"].map(|name| unpack(Path::new(&path(name))));
    for bundle in [&up, &down, &invalid] {
        let text: String = bundle.iter().map(|(name, content)| format!("{name}\n{content}")).collect();
        assert_eq!(plants.find(&text), [] as [&String; 0]);
        assert!(!text.contains("test.localhost"));
        assert!(bundle["log.jsonl"].contains("No space left on device (os error 28)"));
    }
    let settings: Value = serde_json::from_str(&up["configuration.json"]).unwrap();
    assert_eq!((&settings["email"]["port"], &settings["email"]["password"]), (&json!(2525), &json!("(set)")));
    assert_eq!(settings["server_name"], hashes["test.localhost"]);
    assert!(up["log.jsonl"].contains("/_matrix/client/v3/createRoom"), "{}", up["log.jsonl"]);
    assert!(
        up["metrics.txt"].contains("alphorn_federation_site_up{site=\"#") && down["metrics.txt"].is_empty()
    );
    assert!(down["doctor.json"].contains("it is not running"), "{}", down["doctor.json"]);
    assert!(invalid["configuration.json"].contains("rooms.anyone_may_publish"));
}
