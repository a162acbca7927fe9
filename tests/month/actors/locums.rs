//! Temporary staff. A policy limits their sessions, and the codes that invite them expire.

use alphorn_tests::User;
use alphorn_tests::server::PASSWORD;
use rand::RngExt as _;
use rand::rngs::StdRng;
use serde_json::json;

use crate::calendar::{HOUR, LAST_DAY};
use crate::history::Span;
use crate::month::Month;

const LOCUM: &str = "lena";
const SESSION_HOURS: u64 = 10;

/// The days of each week on which the locum works.
const WORKING_DAYS: [u64; 2] = [2, 6];

pub(crate) struct Session {
    pub(crate) user: User,
    pub(crate) begun: Span,
    pub(crate) limit: u64,
}

pub(crate) struct InvitationCode {
    pub(crate) code: String,
    pub(crate) created: Span,
    pub(crate) lifetime: u64,
}

pub(crate) fn plan(month: &mut Month, random: &mut StdRng) {
    month.at_first(introduce_policy);

    let calendar = month.hospital.calendar.clone();
    for day in (1..=LAST_DAY).filter(|day| WORKING_DAYS.contains(&(day % 7))) {
        month.at(calendar.at(day, random.random_range(17..=22), 0), sign_in);
    }

    for day in [3, 12] {
        let hours = random.random_range(48..=96);
        month.at(calendar.at(day, 9, 0), async move |month| {
            create_code(month, format!("course-{day}"), hours).await;
        });
    }
}

async fn introduce_policy(month: &mut Month) {
    let hospital = &mut month.hospital;
    hospital.server.register(LOCUM).await;
    hospital.run(&format!("group add --create Locums {LOCUM}")).await;

    let policy = format!("[[signin.policies]]\ngroups = ['Locums']\nmax_session_hours = {SESSION_HOURS}");
    hospital.server.stop().await;
    hospital.server.configure(policy.parse().unwrap());
    hospital.server.start_again().await;
}

async fn sign_in(month: &mut Month) {
    let server = &month.hospital.server;
    let identifier = json!({ "type": "m.id.user", "user": LOCUM });
    let body = json!({ "type": "m.login.password", "identifier": identifier, "password": PASSWORD, "device_id": "WARD" });

    let (response, begun) = month.hospital.timed(server.post("/_matrix/client/v3/login", body)).await;
    let user = User::from_login(server.client(), &response.expect_ok()).unwrap();
    month.history.add(Session { user, begun, limit: SESSION_HOURS * HOUR });
}

async fn create_code(month: &mut Month, code: String, hours: u64) {
    month.hospital.change_settings(json!({ "registration_mode": "token" })).await;

    let command = format!("token add --token {code} --expires-in {hours}h");
    let (_, created) = month.hospital.timed(month.hospital.run(&command)).await;
    month.history.add(InvitationCode { code, created, lifetime: hours * HOUR });
}
