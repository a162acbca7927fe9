//! On the day of an outage, one text message lets somebody in who has never signed in.

mod failures;
mod guards;

use std::time::Duration;

use alphorn_tests::alerts::{ALERTS, Providers, command, number, until};
use alphorn_tests::{Response, Server, User, segment};
use serde_json::{Value, json};

use crate::admin_api::{ADMIN, administrator};
use crate::administer_server::patch;

const DAY: Duration = Duration::from_secs(86_400);
/// Longer than a link works.
const EXPIRY: Duration = Duration::from_secs(601);

struct Ward {
    server: Server,
    providers: Providers,
    root: User,
    group: String,
}

impl Ward {
    /// Imports people with private numbers, and lets eight days pass.
    async fn start(people: &[(&str, Option<usize>)]) -> Self {
        Self::start_with(people, |providers| providers.config.clone()).await
    }

    async fn start_with(people: &[(&str, Option<usize>)], config: impl FnOnce(&Providers) -> String) -> Self {
        let providers = Providers::start().await;
        let server = Server::builder().moving_clock().config(&config(&providers)).start().await;
        let root = administrator(&server).await;
        let mut ward = Self { server, providers, root, group: String::new() };
        ward.import(people).await;

        let groups = ward.root.get(&format!("{ADMIN}/groups")).await.expect_ok();
        groups["entries"][0]["group_id"].as_str().unwrap().clone_into(&mut ward.group);
        ward.server.advance(8 * DAY).await;
        ward
    }

    async fn import(&self, people: &[(&str, Option<usize>)]) {
        let row = |(name, index): &(&str, Option<usize>)| {
            json!({
                "username": name, "display_name": name, "email": format!("{name}@example.org"),
                "private_mobile": index.map(number), "groups": ["Ward"],
            })
        };
        let people = Vec::from_iter(people.iter().map(row));
        self.root.post(&format!("{ADMIN}/people/import"), json!({ "people": people })).await.expect_ok();
    }

    async fn open(&self) {
        let opening = json!({ "groups": [self.group], "hours": 4, "wifi": "Staff" });
        self.root.put(&format!("{ALERTS}/entry"), opening).await.expect_ok();
    }

    async fn overview(&self) -> Value {
        self.root.get(&format!("{ALERTS}/entry?groups={}", self.group)).await.expect_ok()
    }

    fn codes_sent_to(&self, index: usize) -> Vec<String> {
        let messages =
            self.providers.sms.messages("/#/enter/").into_iter().filter(|sms| sms.to == number(index));
        messages.map(|sms| code_in(&sms.text)).collect()
    }

    async fn wait_for_code(&self, index: usize, count: usize) -> String {
        until("the text message", async || self.codes_sent_to(index).len() >= count).await;
        self.codes_sent_to(index).remove(count - 1)
    }

    async fn enter(&self, code: &str, name: &str) -> Response {
        self.server.post(&format!("{ALERTS}/entry/session"), json!({ "code": code, "name": name })).await
    }

    async fn refusal(&self, code: &str, name: &str) -> Value {
        self.enter(code, name).await.expect_status(403)["io.alphorn.reason"].clone()
    }

    fn user_id(&self, name: &str) -> String {
        format!("@{name}:{}", self.root.user_id.split_once(':').unwrap().1)
    }

    /// Returns the id of a new group.
    async fn add_group(&self, name: &str, member: &str) -> String {
        let created = self.root.post(&format!("{ADMIN}/groups"), json!({ "name": name })).await.expect_ok();
        let group = created["group"]["group_id"].as_str().unwrap();
        self.change_member(group, "add", member).await;
        group.to_owned()
    }

    async fn change_member(&self, group: &str, change: &str, name: &str) {
        let body = json!({ change: [self.user_id(name)] });
        self.root.post(&format!("{ADMIN}/groups/{group}/members"), body).await.expect_ok();
    }

    /// Returns how many wait for a link, have been sent one, and need another way.
    async fn counts(&self) -> Value {
        let overview = self.overview().await;
        json!([overview["waiting"], overview["sent"], overview["others"]])
    }

    async fn qr_code(&self, name: &str) -> String {
        code_in(self.show_code(name).await.expect_ok()["link"].as_str().unwrap())
    }

    async fn show_code(&self, name: &str) -> Response {
        let user = self.user_id(name);
        self.root.post(&format!("{ALERTS}/entry/people/{}/link", segment(&user)), json!({})).await
    }
}

fn code_in(text: &str) -> String {
    text.rsplit('/').next().unwrap().to_owned()
}

#[tokio::test]
async fn a_link_and_her_name_let_a_newcomer_in_once_and_colleagues_never_see_her_number() {
    let mut ward = Ward::start(&[("anna", Some(1)), ("ben", Some(2))]).await;
    let readiness = ward.root.get(&format!("{ALERTS}/readiness")).await.expect_ok();
    assert_eq!(json!([readiness["could_be_let_in"], readiness["signed_in"]]), json!([2, 1]));
    assert!(ward.codes_sent_to(1).is_empty());

    patch(&ward.root, &format!("{ADMIN}/settings"), json!({ "organisation_name": "Hochmatt" }))
        .await
        .expect_ok();
    ward.open().await;
    let code = ward.wait_for_code(1, 1).await;
    let text = ward.providers.sms.messages("Wi-Fi: Staff\n").remove(0).text;
    assert!(text.starts_with("Hochmatt\n") && text.len() <= 160, "{text}");
    assert_eq!(ward.refusal(&code, "ben").await, "wrong_name");
    let session = ward.enter(&code, " Anna@Example.org ").await.expect_ok();
    assert_eq!(ward.refusal(&code, "anna").await, "invalid_link");

    let anna = session["user_id"].as_str().unwrap();
    let own = ward.server.client().get(session["access_token"].as_str(), &format!("{ALERTS}/contact")).await;
    assert_eq!(own.unwrap().expect_ok()["contact"]["mobile"], number(1));
    let profile = ward.root.get(&format!("/_matrix/client/v3/profile/{}", segment(anna))).await.expect_ok();
    assert!(!profile.to_string().contains(&number(1)), "{profile}");

    let for_ben = ward.wait_for_code(2, 1).await;
    ward.root.delete(&format!("{ALERTS}/entry")).await.expect_ok();
    assert_eq!(ward.refusal(&for_ben, "ben").await, "invalid_link");

    assert!(!ward.server.log_text().contains(&code));
    ward.server.stop().await;
    assert!(ward.server.run(&["store", "check"]).status.success());
}

#[tokio::test]
async fn a_role_a_doubtful_number_and_a_lock_keep_people_out_and_an_officer_helps_in_person() {
    let people =
        [("anna", Some(1)), ("twin", Some(2)), ("twine", Some(2)), ("boss", Some(3)), ("moved", Some(4))];
    let ward =
        Ward::start(&[&people[..], &[("nophone", None), ("leaver", Some(5)), ("zoe", Some(6))]].concat())
            .await;
    command(&ward.server, "roles boss --planner").await;
    ward.import(&[("moved", Some(7))]).await;
    assert!(ward.server.run_async(&["user", "leave", "leaver", "--yes"]).await.status.success());

    let overview = ward.overview().await;
    let obstacle = |name: &str| {
        let found = overview["outside"].as_array().unwrap().iter().find(|one| one["name"] == name);
        found.map(|one| one["obstacle"].clone())
    };
    let obstacles = ["anna", "twin", "boss", "moved", "nophone"].map(obstacle);
    assert_eq!(json!(obstacles), json!([null, "shared_number", "protected", "new_number", "no_number"]));
    ward.show_code("nophone").await.expect_status(409);

    ward.open().await;
    let for_zoe = ward.wait_for_code(6, 1).await;
    assert_eq!(ward.providers.sms.messages("/#/enter/").len(), 2);
    ward.show_code("boss").await.expect_status(409);
    ward.show_code("leaver").await.expect_status(409);
    ward.enter(&ward.qr_code("nophone").await, "nophone").await.expect_ok();

    // What changes after the sending counts, too.
    ward.import(&[("twin", Some(6))]).await;
    assert_eq!(ward.refusal(&for_zoe, "zoe").await, "invalid_link");
    ward.import(&[("twin", Some(2))]).await;
    assert_eq!(ward.refusal(&for_zoe, "somebody").await, "wrong_name");
    command(&ward.server, "roles zoe --planner").await;
    assert_eq!(ward.refusal(&for_zoe, "zoe").await, "invalid_link");
    ward.import(&[("anna", Some(8))]).await;
    assert_eq!(ward.refusal(&ward.wait_for_code(1, 1).await, "anna").await, "invalid_link");
}

#[tokio::test]
async fn an_expired_link_brings_a_new_one_and_five_wrong_names_end_it() {
    let ward = Ward::start(&[("anna", Some(1)), ("ben", Some(2)), ("cleo", Some(3))]).await;
    ward.open().await;
    let [for_anna, for_ben] = [ward.wait_for_code(1, 1).await, ward.wait_for_code(2, 1).await];

    for guess in ["a", "b", "c", "d", "e"] {
        assert_eq!(ward.refusal(&for_ben, guess).await, "wrong_name");
    }
    assert_eq!(ward.refusal(&for_ben, "ben").await, "invalid_link");
    assert_eq!(ward.overview().await["outside"][0]["is_blocked"], true);

    ward.wait_for_code(3, 1).await;
    ward.server.advance(EXPIRY).await;
    assert_eq!(ward.refusal(&for_anna, "anna").await, "sent_again");
    ward.server.settle().await;
    let again = ward.codes_sent_to(1).get(1).cloned().expect("the new link is sent at once");
    assert_eq!(ward.refusal(&for_anna, "anna").await, "invalid_link");
    ward.enter(&again, "anna").await.expect_ok();

    ward.server.advance(DAY).await;
    assert_eq!(ward.refusal(&ward.wait_for_code(3, 1).await, "cleo").await, "invalid_link");
    assert_eq!(ward.providers.sms.messages("/#/enter/").len(), 4);
}

#[tokio::test]
async fn a_group_is_added_while_the_links_of_the_first_keep_working() {
    let ward = Ward::start(&[("anna", Some(1)), ("ben", Some(2))]).await;
    ward.change_member(&ward.group, "remove", "ben").await;
    let kitchen = ward.add_group("Kitchen", "ben").await;
    let add = async |group: &str| {
        ward.root.post(&format!("{ALERTS}/entry/groups"), json!({ "groups": [group] })).await
    };
    add(&kitchen).await.expect_status(409);

    ward.open().await;
    let for_anna = ward.wait_for_code(1, 1).await;
    add("nothing").await.expect_status(404);
    add(&kitchen).await.expect_ok();
    add(&kitchen).await.expect_ok();
    assert_eq!(ward.overview().await["opening"]["groups"], json!([ward.group, kitchen]));

    ward.enter(&ward.wait_for_code(2, 1).await, "ben").await.expect_ok();
    ward.enter(&for_anna, "anna").await.expect_ok();
    assert_eq!(ward.providers.sms.messages("/#/enter/").len(), 2);
}

#[tokio::test]
async fn an_import_does_not_replace_a_number_that_its_owner_has_entered() {
    let ward = Ward::start(&[("ben", Some(1))]).await;
    let anna = ward.server.register("anna").await;
    let path = format!("{ALERTS}/contact");
    let mobile = async || anna.get(&path).await.expect_ok()["contact"]["mobile"].clone();

    for index in [2, 3] {
        ward.import(&[("anna", Some(index))]).await;
        assert_eq!(mobile().await, number(index));
    }
    anna.put(&path, json!({ "mobile": number(4) })).await.expect_ok();
    ward.import(&[("anna", Some(5))]).await;
    assert_eq!(mobile().await, number(4));
}

#[tokio::test]
async fn a_rehearsal_says_who_could_be_let_in_without_the_internet() {
    let ward = Ward::start(&[("anna", Some(1)), ("twin", Some(2)), ("twine", Some(2)), ("ben", None)]).await;
    let rehearse = async |expected: &str| {
        let output = ward.server.run_async(&["outage", "rehearse"]).await;
        let report = String::from_utf8_lossy(&output.stdout);
        assert!(report.contains(expected), "{report}{}", String::from_utf8_lossy(&output.stderr));
    };
    rehearse("could let in 1 of the 4 who are not signed in").await;

    for gateway in ["sms:first", "sms:second"] {
        assert!(ward.server.run_async(&["outage", "locate", gateway, "outside"]).await.status.success());
    }
    ward.server.advance(DAY).await;
    rehearse("could let in 0 of the 4 who are not signed in").await;
}
