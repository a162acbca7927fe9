//! Proofs other than passwords. Their secrets are sealed for their user, and every use is decided on the log, so a code
//! works once and wrong attempts count on all nodes together.

pub(crate) mod codes;
pub(crate) mod passkeys;
pub(crate) mod totp;

use alphorn_model::{
    Aggregate, ErrorCode, Fact, Refusal,
    fact::{Factor, FactorKind, SignInFact},
};
use serde::{Serialize, de::DeserializeOwned};

use crate::SignIn;

const FACTORS_MAX: usize = 20;

pub(crate) const fn set(factor: Factor) -> Fact {
    Fact::SignIn(SignInFact::FactorSet(factor))
}

pub(crate) const fn removed(id: String) -> Fact {
    Fact::SignIn(SignInFact::FactorRemoved { id })
}

impl SignIn {
    fn seal_factor(&self, user: &str, data: &impl Serialize) -> String {
        self.engine.seal(&format!("factor of {user}"), data)
    }

    fn open_factor<T: DeserializeOwned>(&self, user: &str, factor: &Factor) -> Option<T> {
        self.engine.open(&format!("factor of {user}"), &factor.data)
    }

    fn new_factor(&self, user: &str, (kind, id): (FactorKind, &str), data: &impl Serialize) -> Factor {
        let (data, created_at) = (self.seal_factor(user, data), self.engine.now_ms());
        Factor { id: id.to_owned(), kind, name: String::new(), data, created_at }
    }

    /// Adds factors, or replaces those with their ids, unless the credentials have changed since `stamp`.
    pub(crate) async fn add_factors(
        &self,
        user: &str,
        stamp: &str,
        factors: Vec<Factor>,
    ) -> Result<(), Refusal> {
        let (name, stamp) = (user.to_owned(), stamp.to_owned());
        let decided = self.engine.decide(Aggregate::User(name.clone()), move |reader| {
            if alphorn_engine::credentials_stamp(reader, &name)? != stamp {
                return Err(Refusal::forbidden("the credentials have changed").into());
            }
            if reader.factors(&name)?.len() >= FACTORS_MAX {
                return Err(Refusal::new(ErrorCode::ResourceLimitExceeded, "too many factors").into());
            }
            Ok((factors.iter().cloned().map(set).collect(), ()))
        });
        decided.await
    }

    /// Removes a second factor. The recovery codes go with the last one. Like [`SignIn::add_factors`], it checks `stamp`.
    pub(crate) async fn remove_factor(&self, user: &str, stamp: &str, id: &str) -> Result<(), Refusal> {
        let (name, stamp, id) = (user.to_owned(), stamp.to_owned(), id.to_owned());
        let decided = self.engine.decide(Aggregate::User(name.clone()), move |reader| {
            if alphorn_engine::credentials_stamp(reader, &name)? != stamp {
                return Err(Refusal::forbidden("the credentials have changed").into());
            }
            let factors = reader.factors(&name)?;
            let is_last = !factors.iter().any(|factor| factor.is_second_factor() && factor.id != id);
            let goes =
                |factor: &Factor| factor.id == id || (is_last && factor.kind == FactorKind::RecoveryCodes);
            Ok((factors.into_iter().filter(goes).map(|factor| removed(factor.id)).collect(), ()))
        });
        decided.await
    }
}
