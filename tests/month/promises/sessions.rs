//! Limited sessions and invitation codes end on time.

use futures_util::future::LocalBoxFuture;

use crate::actors::locums::{InvitationCode, Session};
use crate::calendar::Time;
use crate::history::History;
use crate::hospital::Hospital;
use crate::observer::{Clause, Observer, Promise, around};

const SESSION_WORKS: Clause =
    Clause { page: "people/sign-in-policies.md", says: "A session works for `max_session_hours`." };
const SESSION_ENDS: Clause =
    Clause { page: "people/sign-in-policies.md", says: "Then the person has to sign in again." };
const CODE_WORKS: Clause =
    Clause { page: "people/invitation-codes.md", says: "An invitation code works until its expiry." };
const CODE_EXPIRES: Clause = Clause { page: "people/invitation-codes.md", says: "Then the code is refused." };

const VALIDITY: &str = "/_matrix/client/v1/register/m.login.registration_token/validity";

pub(super) struct Sessions;

impl Promise for Sessions {
    fn clauses(&self) -> Vec<Clause> {
        vec![SESSION_WORKS, SESSION_ENDS, CODE_WORKS, CODE_EXPIRES]
    }

    fn stops(&self, _: &Hospital, history: &History) -> Vec<Time> {
        let sessions = history.all::<Session>().iter().map(|session| session.begun.plus(session.limit));
        let codes = history.all::<InvitationCode>().iter().map(|code| code.created.plus(code.lifetime));
        sessions.chain(codes).flat_map(around).collect()
    }

    fn check<'a>(&'a mut self, observer: &'a mut Observer<'_>) -> LocalBoxFuture<'a, ()> {
        Box::pin(async move {
            let history = observer.history;
            if let Some(Session { user, begun, limit }) = history.all::<Session>().last() {
                let has_ended = user.get("/_matrix/client/v3/account/whoami").await.status == 401;
                observer.expect_change(
                    [SESSION_WORKS, SESSION_ENDS],
                    "the end of the session",
                    begun.plus(*limit),
                    has_ended,
                );
            }

            for InvitationCode { code, created, lifetime } in history.all() {
                let validity =
                    observer.hospital.server.get(&format!("{VALIDITY}?token={code}")).await.expect_ok();
                let what = format!("the expiry of {code}");
                observer.expect_change(
                    [CODE_WORKS, CODE_EXPIRES],
                    &what,
                    created.plus(*lifetime),
                    validity["valid"] == false,
                );
            }
        })
    }
}
