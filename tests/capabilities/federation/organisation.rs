//! Sites keep copies of each other, and alert each other's people while their link is cut.

use alphorn_tests::User;
use alphorn_tests::alerts::{
    ALERTS, Providers, command, number, nurse, officer, plan, raise, recipient, try_raise, until,
};
use alphorn_tests::sites::Sites;
use alphorn_tests::wait;
use serde_json::{Value, json};

const HOSPITAL: usize = 0;
const CLINIC: usize = 1;

/// Two sites of one organisation, with a gateway and an officer each. Further sites are partners.
struct Group {
    sites: Sites,
    providers: [Providers; 2],
    officers: [User; 2],
}

impl Group {
    async fn start(count: usize) -> Self {
        let providers = [Providers::start().await, Providers::start().await];
        let accept = |site| format!("federation.sites.'{}'.accept_alerts = true", Sites::name(site));
        let builder = Sites::builder(count)
            .config(&accept(HOSPITAL))
            .config(&accept(CLINIC))
            .config("people.directory = 'everybody'");
        let builder = builder.site_config(HOSPITAL, &providers[HOSPITAL].config);
        let sites = builder.site_config(CLINIC, &providers[CLINIC].config).start().await;

        let officers = [officer(&sites[HOSPITAL]).await, officer(&sites[CLINIC]).await];
        Self { sites, providers, officers }
    }

    /// Registers somebody of whom only a private number is known.
    async fn doctor(&self, site: usize, index: usize) -> User {
        let doctor = self.sites[site].register(&format!("doctor{index}")).await;
        doctor.put(&format!("{ALERTS}/contact"), json!({ "mobile": number(index) })).await.expect_ok();
        doctor
    }

    /// A person of another site is accepted once its directory has arrived.
    async fn put_on_call(&self, site: usize, person: &User) {
        let layer = json!({
            "name": "Weeks", "people": [person.user_id], "first_day": "2025-01-06", "weekdays": [1, 2, 3, 4, 5, 6, 7],
            "from": "08:00", "to": "08:00", "shifts_per_turn": 7,
        });
        let officer = &self.officers[site];
        let rota = json!({ "name": "Surgeon", "zone": "UTC", "fallback": officer.user_id, "public": true, "layers": [layer] });
        until("the rota", async || {
            officer.put(&format!("{ALERTS}/rotas/duty"), rota.clone()).await.status == 200
        })
        .await;
    }

    fn numbers_texted(&self, site: usize, title: &str) -> Vec<String> {
        let mut numbers =
            Vec::from_iter(self.providers[site].sms.messages(title).into_iter().map(|sms| sms.to));
        numbers.sort();
        numbers
    }
}

fn at(site: usize, audience: &str) -> Value {
    json!({ "kind": "remote", "id": format!("{}{audience}", Sites::name(site)) })
}

fn plan_for(title: &str, audience: &[Value]) -> Value {
    let mut plan = plan(title);
    plan["steps"][0]["audience"] = json!(audience);
    plan
}

async fn wait_at(user: &User, path: &str, pointer: &str, value: Value) -> Value {
    let read = async || user.get(path).await.expect_ok();
    wait::for_value(pointer, read, |found| found.pointer(pointer) == Some(&value)).await
}

async fn wait_for_copy(user: &User, pointer: &str, value: Value) -> Value {
    wait_at(user, &format!("{ALERTS}/sites"), &format!("/sites/0{pointer}"), value).await
}

async fn answer(user: &User, title: &str) {
    let inbox = wait_at(user, &format!("{ALERTS}/inbox"), "/entries/0/alert/title", json!(title)).await;
    let id = inbox["entries"][0]["alert"]["id"].as_str().unwrap();
    user.put(&format!("{ALERTS}/{id}/answer"), json!({ "choice": 1 })).await.expect_ok();
}

#[tokio::test]
async fn a_clinic_that_is_cut_off_texts_the_doctor_on_call_also_after_a_restart() {
    let mut group = Group::start(2).await;
    let doctor = group.doctor(HOSPITAL, 1).await;
    group.put_on_call(HOSPITAL, &doctor).await;
    let staff = nurse(&group.sites[CLINIC], 2).await;
    let seen = wait_for_copy(&staff, "/rotas/0/people/0/user_id", json!(doctor.user_id)).await;
    assert!(!seen.to_string().contains(&number(1)) && seen["sites"][0]["readiness"].is_null(), "{seen}");

    group.sites.stall(HOSPITAL, CLINIC);
    group.sites[CLINIC].kill();
    group.sites[CLINIC].start_again().await;
    let sender = &group.officers[CLINIC];
    let alert = raise(sender, plan_for("Surgery", &[at(HOSPITAL, "/on_call/duty")])).await;
    until("the text message", async || group.numbers_texted(CLINIC, "Surgery") == [number(1)]).await;
    wait_at(sender, &alert, "/sites/0/alerted_from_here", json!(1)).await;

    group.sites.heal(HOSPITAL, CLINIC);
    answer(&doctor, "Surgery").await;
    let board = wait_at(sender, &alert, "/answer_counts", json!([1, 0])).await;
    assert_eq!(board["totals"]["recipients"], 1);
    group.sites[CLINIC].stop().await;
    assert!(group.sites[CLINIC].run(&["store", "check"]).status.success());
}

#[tokio::test]
async fn a_private_number_is_copied_only_once_a_template_needs_it_and_a_partner_gets_nothing() {
    let group = Group::start(3).await;
    let [owner, sender] = &group.officers;
    let partner = officer(&group.sites[2]).await;
    let doctor = group.doctor(HOSPITAL, 1).await;
    nurse(&group.sites[HOSPITAL], 2).await;
    wait_for_copy(sender, "/readiness/ringing", json!(3)).await;

    group.sites.cut(HOSPITAL, CLINIC);
    let alert = raise(sender, plan_for("Fire", &[at(HOSPITAL, "")])).await;
    wait_at(sender, &alert, "/sites/0/alerted_from_here", json!(3)).await;
    until("the work phones", async || group.numbers_texted(CLINIC, "Fire").len() == 2).await;
    let shown = recipient(sender, &alert, &doctor.user_id).await;
    assert!(!group.numbers_texted(CLINIC, "Fire").contains(&number(1)), "{shown}");

    // The copy that brings the hospital's new template answers a request with the clinic's new needs.
    let template = format!("{ALERTS}/templates/all");
    sender.put(&template, plan_for("Flood", &[at(HOSPITAL, "")])).await.expect_ok();
    owner.put(&template, plan("Storm")).await.expect_ok();
    group.sites.heal(HOSPITAL, CLINIC);
    let copy = wait_for_copy(sender, "/templates/0/plan/title", json!("Storm")).await;
    assert_eq!(
        copy["sites"][0]["templates"][0]["plan"]["steps"][0]["audience"],
        json!([at(HOSPITAL, "/department/Ward")])
    );

    group.sites.cut(HOSPITAL, CLINIC);
    raise(sender, plan_for("Flood", &[at(HOSPITAL, "")])).await;
    until("the private number", async || group.numbers_texted(CLINIC, "Flood").contains(&number(1))).await;

    assert_eq!(partner.get(&format!("{ALERTS}/sites")).await.expect_ok()["sites"], json!([]));
}

#[tokio::test]
async fn a_visitor_belongs_to_the_rota_and_to_everybody_and_counts_once() {
    let group = Group::start(2).await;
    let doctor = group.doctor(HOSPITAL, 1).await;
    let [at_hospital, at_clinic] = &group.officers;
    group.put_on_call(CLINIC, &doctor).await;
    let added =
        group.sites[CLINIC].run_async(&["group", "add", "--create", "Surgeons", &doctor.user_id]).await;
    assert!(added.status.success(), "{}", String::from_utf8_lossy(&added.stderr));

    let on_call = json!({ "kind": "on_call", "id": "duty" });
    let everybody = json!({ "kind": "everybody" });
    let cases = [
        ("Rota", at_clinic, vec![on_call], 1),
        ("Clinic", at_clinic, vec![everybody.clone()], 2),
        ("All", at_clinic, vec![everybody, at(HOSPITAL, "")], 3),
        ("Back", at_hospital, vec![at(CLINIC, "/on_call/duty")], 1),
    ];
    for (title, sender, audience, recipients) in cases {
        let preview =
            sender.post(&format!("{ALERTS}/audiences/preview"), json!({ "audience": audience })).await;
        assert_eq!(preview.expect_ok()["recipients"], recipients, "{title}");
        let alert = raise(sender, plan_for(title, &audience)).await;
        until("her own site's text message", async || {
            group.numbers_texted(HOSPITAL, title).contains(&number(1))
        })
        .await;
        answer(&doctor, title).await;
        wait_at(sender, &alert, "/answer_counts", json!([1, 0])).await;
        wait_at(sender, &alert, "/totals/recipients", json!(recipients)).await;
        sender.post(&format!("{alert}/end"), json!({})).await.expect_ok();
    }
}

#[tokio::test]
async fn places_and_the_emergency_folder_cross_sites() {
    let group = Group::start(2).await;
    let [sender, at_clinic] = &group.officers;
    assert!(group.sites[CLINIC].run_async(&["user", "admin", &at_clinic.user_id]).await.status.success());
    at_clinic.put(&format!("{ALERTS}/places/desk"), json!({ "name": "Ward 4B, desk" })).await.expect_ok();
    for (id, audience) in
        [("a", json!({ "kind": "department", "id": "Ward" })), ("b", json!({ "kind": "everybody" }))]
    {
        let item = json!({ "kind": "plan", "title": id, "text": "Use the stairs", "audience": [audience] });
        at_clinic.put(&format!("{ALERTS}/folder/items/{id}"), item).await.expect_ok();
    }

    let staff = nurse(&group.sites[HOSPITAL], 1).await;
    let folder =
        wait_at(&staff, &format!("{ALERTS}/folder"), "/items/0/origin/name", json!("site1.test")).await;
    assert_eq!(json!([folder["items"][0]["item"]["title"], folder["items"][1]]), json!(["b", null]));

    raise(sender, plan_for("Fire", &[at(CLINIC, "/place/desk")])).await;
    let alerts = wait_at(at_clinic, ALERTS, "/alerts/0/title", json!("Fire")).await;
    let alert = format!("{ALERTS}/{}", alerts["alerts"][0]["id"].as_str().unwrap());
    assert!(recipient(at_clinic, &alert, "place:desk").await.is_object());
}

#[tokio::test]
async fn a_role_is_limited_to_a_site_and_a_rehearsal_cuts_one_off() {
    let group = Group::start(2).await;
    let staff = nurse(&group.sites[CLINIC], 1).await;
    let sender = group.sites[CLINIC].register("sender").await;
    command(&group.sites[CLINIC], &format!("roles sender --sender critical --site {}", Sites::name(CLINIC)))
        .await;
    try_raise(&sender, json!({ "plan": plan_for("Fire", &[at(HOSPITAL, "")]) }))
        .await
        .expect_error(403, "M_FORBIDDEN");
    let remote = group.sites[CLINIC].register("remote").await;
    command(
        &group.sites[CLINIC],
        &format!("roles remote --sender critical --site {}", Sites::name(HOSPITAL)),
    )
    .await;
    let nested = at(HOSPITAL, &format!("/person/{}", staff.user_id));
    try_raise(&remote, json!({ "plan": plan_for("Fire", &[nested]) })).await.expect_error(403, "M_FORBIDDEN");
    raise(&sender, plan("Fire")).await;
    answer(&staff, "Fire").await;

    let tester = &group.officers[HOSPITAL];
    wait_for_copy(tester, "/readiness/people", json!(4)).await;
    let words = ["outage", "rehearse", "--cut-off", &Sites::name(CLINIC), "--json"];
    let output = group.sites[HOSPITAL].run_async(&words).await;
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(json!([report["cut_off"], report["people"]]), json!([Sites::name(CLINIC), 5]), "{report}");
    assert!(group.numbers_texted(HOSPITAL, "").contains(&number(1)));
    assert!(!staff.get(&format!("{ALERTS}/inbox")).await.expect_ok().to_string().contains("rehearsal"));
}

#[tokio::test]
async fn people_who_were_released_during_a_cut_are_called_back_and_a_silent_alert_sends_no_text() {
    let group = Group::start(2).await;
    let sender = &group.officers[CLINIC];
    let own = nurse(&group.sites[CLINIC], 1).await;
    nurse(&group.sites[HOSPITAL], 2).await;
    // A copy can count the nurse before she has her department and her number.
    wait_for_copy(sender, "/readiness/ringing", json!(2)).await;
    group.sites.cut(HOSPITAL, CLINIC);

    let mut call = plan_for(
        "Surgery",
        &[at(HOSPITAL, "/department/Ward"), json!({ "kind": "department", "id": "Ward" })],
    );
    call["needed"] = json!(1);
    let alert = raise(sender, call).await;
    let is_texted = |headline| group.numbers_texted(CLINIC, headline).contains(&number(2));
    until("the first text message", async || is_texted("CRITICAL: Surgery")).await;
    for choice in [1, 2] {
        own.put(&format!("{alert}/answer"), json!({ "choice": choice })).await.expect_ok();
    }
    until("the second text message", async || is_texted("CRITICAL (repeated): Surgery")).await;

    let mut lockdown = plan("Lockdown");
    lockdown["silent"] = json!(true);
    lockdown["steps"][0] = json!({ "audience": [at(HOSPITAL, "")], "wait_seconds": 3_600 });
    let alert = raise(sender, lockdown).await;
    let board = wait_at(sender, &alert, "/sites/0/problem", json!("unreachable")).await;
    assert_eq!(board["sites"][0]["alerted_from_here"], 0);
}
