//! The receptionist raises an alert each day. The staff answer it, or do not, as one of several stories says.

use alphorn_tests::alerts::{ALERTS, raise as raise_plan};
use rand::RngExt as _;
use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use serde_json::{Value, json};

use super::rotas::DOCTORS;
use crate::calendar::{HOUR, LAST_DAY, MINUTE, SECOND};
use crate::history::Span;
use crate::hospital::{
    CHIEF, DAY_DOCTORS, DUTY_OFFICER, NIGHT_DOCTORS, Name, RECEPTIONIST, WARD, items, medical_staff, user_id,
};
use crate::month::Month;

#[derive(Clone, Copy)]
pub(crate) enum Audience {
    DoctorOnCall,
    /// The deputies of those who have not answered.
    Deputies,
    Ward,
}

#[derive(Clone)]
pub(crate) struct Step {
    pub(crate) audience: Audience,
    pub(crate) sms: bool,
    pub(crate) email: bool,
    pub(crate) wait: u64,
}

#[derive(Clone)]
pub(crate) struct Plan {
    pub(crate) steps: Vec<Step>,
    pub(crate) lifetime: u64,
    /// How many people have to accept. Without it, everybody has to answer.
    pub(crate) needed: Option<usize>,
}

pub(crate) struct Alert {
    /// Its path in the API.
    pub(crate) path: String,
    pub(crate) title: String,
    pub(crate) plan: Plan,
    pub(crate) raised: Span,
}

/// Somebody has tried to accept an alert.
pub(crate) struct Answer {
    pub(crate) path: String,
    pub(crate) person: Name,
    pub(crate) at: Span,
    pub(crate) was_counted: bool,
}

/// The sender has given the all-clear.
pub(crate) struct AllClear {
    pub(crate) path: String,
    pub(crate) at: Span,
}

pub(crate) struct Deputy {
    pub(crate) of: Name,
    pub(crate) person: Name,
}

#[derive(Clone, Copy)]
pub(crate) enum Reaction {
    /// This many of those who have not answered accept.
    Accept(usize),
    End,
}

/// A plan, and the reactions with their delays.
pub(crate) type Story = (Plan, Vec<(u64, Reaction)>);

const EVERYBODY: Reaction = Reaction::Accept(usize::MAX);

/// How long people take to react to a step.
const REACTION_TIME: u64 = 2 * MINUTE;

pub(crate) fn plan(month: &mut Month, random: &mut StdRng) {
    month.at_first(choose_deputies);

    let calendar = month.hospital.calendar.clone();
    let mut week = stories(random);
    week.shuffle(random);

    for (day, story) in (1..=LAST_DAY).zip(week.into_iter().cycle()) {
        // The steps of some alerts fall on both sides of a handover.
        let meets_handover = matches!(story.0.steps[1].audience, Audience::DoctorOnCall);
        let time = match meets_handover {
            true => calendar.at(day, 18, 57),
            false => calendar.at(day, random.random_range(0..=15), random.random_range(5..=20)),
        };
        month.at(time, async move |month| raise(month, story).await);
    }
}

/// Returns the usual plan: the doctor on call, then also their deputy, then also the ward.
pub(crate) fn escalating_plan(random: &mut StdRng) -> Plan {
    let steps = [
        (Audience::DoctorOnCall, true, false),
        (Audience::Deputies, false, true),
        (Audience::Ward, true, true),
    ];
    let steps = steps.map(|(audience, sms, email)| Step {
        audience,
        sms,
        email,
        wait: random.random_range(5..=12) * MINUTE,
    });

    Plan { steps: steps.into(), lifetime: random.random_range(1..=4) * HOUR, needed: None }
}

/// Returns one story for each day of the week.
fn stories(random: &mut StdRng) -> Vec<Story> {
    let usual = escalating_plan(random);
    let in_step_2 = usual.steps[0].wait + REACTION_TIME;
    let in_step_3 = in_step_2 + usual.steps[1].wait;

    let mut across_handover = usual.clone();
    across_handover.steps[1].audience = Audience::DoctorOnCall;
    let mut two_nurses = Plan { needed: Some(2), ..usual.clone() };
    two_nurses.steps[0].audience = Audience::Ward;

    vec![
        (usual.clone(), vec![(REACTION_TIME, EVERYBODY), (in_step_3, Reaction::End)]),
        (usual.clone(), vec![(in_step_2, EVERYBODY)]),
        (usual.clone(), vec![(usual.lifetime + REACTION_TIME, Reaction::Accept(1))]),
        (usual.clone(), vec![(in_step_2, Reaction::Accept(1)), (in_step_3, Reaction::End)]),
        (across_handover, vec![(in_step_3, Reaction::Accept(2))]),
        (two_nurses, vec![(REACTION_TIME, Reaction::Accept(1)), (in_step_2, Reaction::Accept(1))]),
        (usual, vec![(in_step_2, Reaction::End)]),
    ]
}

async fn choose_deputies(month: &mut Month) {
    let doctors = [&DAY_DOCTORS[..], &NIGHT_DOCTORS, &[CHIEF]].concat();
    for (&of, &person) in doctors.iter().zip(doctors.iter().cycle().skip(2)) {
        let contact = json!({ "deputy": user_id(person) });
        month.hospital.user(of).put(&format!("{ALERTS}/contact"), contact).await.expect_ok();
        month.history.add(Deputy { of, person });
    }
}

/// Raises an alert, and puts the reactions on the agenda.
pub(crate) async fn raise(month: &mut Month, (plan, reactions): Story) {
    let title = format!("Case {:03}", month.history.all::<Alert>().len() + 1);
    let body = json!({
        "severity": "critical", "title": title, "answers": ["Coming", "Cannot come"], "needed": plan.needed,
        "lifetime_seconds": plan.lifetime / SECOND, "duty_officer": user_id(DUTY_OFFICER),
        "steps": Value::from_iter(plan.steps.iter().map(step_json)),
    });
    let (path, raised) = month.hospital.timed(raise_plan(month.hospital.user(RECEPTIONIST), body)).await;

    for (delay, reaction) in reactions {
        let path = path.clone();
        month.at(raised.latest + delay, async move |month| match reaction {
            Reaction::Accept(count) => accept(month, path, count).await,
            Reaction::End => end(month, path).await,
        });
    }
    month.history.add(Alert { path, title, plan, raised });
}

fn step_json(step: &Step) -> Value {
    let audience = match step.audience {
        Audience::DoctorOnCall => json!([{ "kind": "on_call", "id": DOCTORS }]),
        Audience::Deputies => json!([]),
        Audience::Ward => json!([{ "kind": "department", "id": WARD }]),
    };
    json!({
        "audience": audience, "deputies": matches!(step.audience, Audience::Deputies),
        "sms": step.sms, "email": step.email, "wait_seconds": step.wait / SECOND,
    })
}

async fn accept(month: &mut Month, path: String, count: usize) {
    let hospital = &month.hospital;
    let board = hospital.user(DUTY_OFFICER).get(&format!("{path}/recipients")).await.expect_ok();
    let is_missing = |name: &Name| {
        let mut recipients = items(&board["recipients"]).iter();
        recipients.any(|one| one["person"]["user_id"] == user_id(name) && one["answer"].is_null())
    };

    for person in medical_staff().into_iter().filter(is_missing).take(count) {
        let own_answer = format!("{path}/answer");
        let (response, at) =
            hospital.timed(hospital.user(person).put(&own_answer, json!({ "choice": 1 }))).await;
        month.history.add(Answer { path: path.clone(), person, at, was_counted: response.status == 200 });
    }
}

async fn end(month: &mut Month, path: String) {
    let hospital = &month.hospital;
    let board = hospital.user(RECEPTIONIST).get(&path).await.expect_ok();
    // It may have expired during an outage.
    if !board["alert"]["closure"].is_null() {
        return;
    }

    let (response, at) =
        hospital.timed(hospital.user(RECEPTIONIST).post(&format!("{path}/end"), json!({}))).await;
    response.expect_ok();
    month.history.add(AllClear { path, at });
}
