//! User-interactive authentication (UIAA): users prove their identity again before sensitive operations. A session
//! belongs to one operation, user and set of parameters. Specification: Client-Server API, "User-Interactive
//! Authentication API".

mod stages;

use alphorn_engine::token_hash;
use alphorn_model::{ErrorCode, Refusal, UserId, secret};
use serde_json::{Map, Value, json};

use crate::{
    ApiError, App, Client, Confirmation, PeerAddr, ThirdParties,
    uiaa_sessions::{Session, Stage},
};

/// Separates the session of the password from that of the page, if a client can choose between them.
const SESSION_SEPARATOR: char = '~';

/// What a client must prove for an operation.
pub struct AuthRequirement<'a> {
    /// The method and path, with all parameters that identify the target.
    pub operation: String,
    /// The user, or `None` if nobody is signed in yet.
    pub user: Option<&'a UserId>,
    /// The possible flows.
    pub flows: &'a [&'a [Stage]],
    /// The parameters of the request, without `auth`.
    pub parameters: Parameters,
}

/// How a session treats the parameters of its first request.
pub enum Parameters {
    /// Later requests of the session must have the same parameters.
    Fixed(Value),
    /// Later requests can omit parameters of the first one: see [`App::resume_auth_session`]. They should be small.
    Remembered(Value),
}

/// The stored data of a session.
#[derive(Debug, Clone)]
pub struct AuthSession {
    /// The parameters of the first request.
    pub parameters: Value,
    /// The result; `None` if the operation has not run.
    pub outcome: Option<String>,
}

/// A completed authentication.
#[derive(Debug, Default)]
pub struct CompletedAuth {
    session: Option<String>,
    /// The registration token, if that was a stage.
    pub registration_token: Option<String>,
    /// The proof of an e-mail address, if that was a stage.
    pub address_proof: Option<String>,
}

impl Parameters {
    fn fingerprint(&self) -> Option<String> {
        match self {
            Self::Fixed(value) => Some(token_hash(&value.to_string())),
            Self::Remembered(_) => None,
        }
    }
}

/// The fields of `auth` that all stages share.
struct AuthData<'a> {
    stage: Option<&'a str>,
    session: Option<&'a str>,
    fields: &'a Map<String, Value>,
}

impl<'a> AuthData<'a> {
    /// Parses `auth`. A missing or empty object requests the flows.
    fn read(auth: Option<&'a Value>) -> Result<Option<Self>, ApiError> {
        let fields = match auth {
            None | Some(Value::Null) => return Ok(None),
            Some(Value::Object(fields)) if fields.is_empty() => return Ok(None),
            Some(Value::Object(fields)) => fields,
            Some(_) => return Err(Refusal::bad_json("`auth` must be an object").into()),
        };
        let session = text(fields, "session")?.and_then(|session| session.split(SESSION_SEPARATOR).next());
        Ok(Some(Self { stage: text(fields, "type")?, session, fields }))
    }
}

/// Returns a string field of an object. Other types are refused.
fn text<'a>(fields: &'a Map<String, Value>, name: &str) -> Result<Option<&'a str>, ApiError> {
    match fields.get(name) {
        None | Some(Value::Null) => Ok(None),
        Some(Value::String(text)) => Ok(Some(text)),
        Some(_) => Err(Refusal::bad_json(format!("`{name}` must be a string")).into()),
    }
}

/// Adds single sign-on to the flows of a challenge.
fn offer_page(mut error: ApiError, page_session: Option<String>) -> ApiError {
    let Some(page_session) = page_session else { return error };
    let extra = &mut error.0.extra;
    if let Some(Value::Array(flows)) = extra.get_mut("flows") {
        flows.push(json!({ "stages": ["m.login.sso"] }));
    }
    if let Some(Value::String(session)) = extra.get_mut("session") {
        session.push(SESSION_SEPARATOR);
        session.push_str(&page_session);
    }
    error
}

impl App {
    /// Requires the user's password, or a confirmation in the browser where that is not enough. Application services
    /// are exempt for the accounts that they created, which have none, and are refused for all others. `body` is the
    /// request's whole body, including `auth`.
    ///
    /// # Errors
    /// The 401 response with the remaining stages, or what is wrong with `auth`.
    pub async fn require_user_auth(
        &self,
        client: &Client,
        operation: &str,
        body: &Map<String, Value>,
        client_address: PeerAddr,
    ) -> Result<CompletedAuth, ApiError> {
        if client.appservice.is_some() {
            if client.owner != client.appservice {
                return Err(Refusal::forbidden("the application service has not created this account").into());
            }
            return Ok(CompletedAuth::default());
        }
        let mut parameters = body.clone();
        parameters.remove("auth");
        let confirmation = match self.sign_in_rules() {
            Some(rules) => rules.check_confirmation(client, operation, &parameters).await?,
            None => Confirmation::ByPassword(None),
        };
        let Confirmation::ByPassword(page_session) = confirmation else {
            return Ok(CompletedAuth::default());
        };
        let requirement = AuthRequirement {
            operation: operation.to_owned(),
            user: Some(&client.user),
            flows: &[&[Stage::Password]],
            parameters: Parameters::Fixed(Value::Object(parameters)),
        };
        let result = self.require_auth(&requirement, body.get("auth"), client_address).await;
        result.map_err(|error| offer_page(error, page_session))
    }

    /// Requires authentication.
    ///
    /// # Errors
    /// The 401 response with the remaining stages, or what is wrong with `auth`.
    pub async fn require_auth(
        &self,
        requirement: &AuthRequirement<'_>,
        auth: Option<&Value>,
        client_address: PeerAddr,
    ) -> Result<CompletedAuth, ApiError> {
        let Some(auth_data) = AuthData::read(auth)? else {
            return Err(self.challenge(requirement, &self.create_session(requirement), &[], ""));
        };
        let session = match auth_data.session {
            None => self.create_session(requirement),
            Some(session) => match self.check_session(requirement, session)? {
                true => session.to_owned(),
                false => {
                    return Err(self.challenge(
                        requirement,
                        &self.create_session(requirement),
                        &[],
                        "the session has expired",
                    ));
                }
            },
        };
        if let Some(stage) = auth_data.stage {
            self.complete_stage(requirement, &session, stage, auth_data.fields, client_address).await?;
        }
        let (completed, completed_auth) = self.progress(requirement, &session);
        if requirement.flows.iter().any(|flow| completed.starts_with(flow)) {
            return Ok(completed_auth);
        }
        Err(self.challenge(requirement, &session, &completed, ""))
    }

    /// Deletes the session of a completed authentication after its operation has run.
    pub fn finish_auth(&self, completed_auth: &CompletedAuth) {
        if let Some(session) = &completed_auth.session {
            let now = self.engine().now_ms();
            for known_user in [false, true] {
                self.uiaa_sessions().sessions(known_user).take(session, now);
            }
        }
    }

    /// Stores the result of an operation in its session, so that a repeated request receives the same response.
    pub fn store_auth_result(&self, completed_auth: &CompletedAuth, outcome: &str) {
        if let Some(session) = &completed_auth.session {
            let now = self.engine().now_ms();
            self.uiaa_sessions()
                .unauthenticated
                .with(session, now, |session| session.outcome = Some(outcome.to_owned()));
        }
    }

    /// Returns the stored data of the session that `auth` names, for operations without an access token.
    #[must_use]
    pub fn resume_auth_session(&self, operation: &str, auth: Option<&Value>) -> Option<AuthSession> {
        let session = auth?.get("session")?.as_str()?;
        let stored = self.uiaa_sessions().unauthenticated.with(session, self.engine().now_ms(), |session| {
            (session.operation == operation).then(|| AuthSession {
                parameters: session.remembered.clone(),
                outcome: session.outcome.clone(),
            })
        });
        stored.flatten()
    }

    fn create_session(&self, requirement: &AuthRequirement<'_>) -> String {
        let name = secret::alphanumeric(self.engine().entropy(), 24);
        let session = Session {
            operation: requirement.operation.clone(),
            user: requirement.user.map(ToString::to_string),
            fingerprint: requirement.parameters.fingerprint(),
            remembered: match &requirement.parameters {
                Parameters::Fixed(_) => Value::Null,
                Parameters::Remembered(value) => value.clone(),
            },
            outcome: None,
            completed: Vec::new(),
            registration_token: None,
            address_proof: None,
        };
        let sessions = self.uiaa_sessions().sessions(requirement.user.is_some());
        sessions.put(name.clone(), session, self.engine().now_ms());
        name
    }

    /// Returns true if the session exists. A session of another request is refused.
    fn check_session(&self, requirement: &AuthRequirement<'_>, session: &str) -> Result<bool, ApiError> {
        let sessions = self.uiaa_sessions().sessions(requirement.user.is_some());
        let fingerprint = requirement.parameters.fingerprint();
        let same = sessions.with(session, self.engine().now_ms(), |session| {
            session.operation == requirement.operation
                && session.user.as_deref() == requirement.user.map(UserId::as_str)
                && session.fingerprint == fingerprint
        });
        if same == Some(false) {
            return Err(Refusal::forbidden("the session belongs to another request").into());
        }
        Ok(same.is_some())
    }

    fn progress(&self, requirement: &AuthRequirement<'_>, session: &str) -> (Vec<Stage>, CompletedAuth) {
        let sessions = self.uiaa_sessions().sessions(requirement.user.is_some());
        let progress = sessions.with(session, self.engine().now_ms(), |stored| {
            let completed_auth = CompletedAuth {
                session: Some(session.to_owned()),
                registration_token: stored.registration_token.clone(),
                address_proof: stored.address_proof.clone(),
            };
            (stored.completed.clone(), completed_auth)
        });
        progress.unwrap_or_default()
    }

    /// Checks one stage. Completed stages are not checked again.
    async fn complete_stage(
        &self,
        requirement: &AuthRequirement<'_>,
        session: &str,
        stage: &str,
        fields: &Map<String, Value>,
        client_address: PeerAddr,
    ) -> Result<(), ApiError> {
        let (completed, _) = self.progress(requirement, session);
        let is_next = |stage: Stage| {
            requirement
                .flows
                .iter()
                .any(|flow| flow.starts_with(&completed) && flow.get(completed.len()) == Some(&stage))
        };
        let stage = match Stage::parse(stage) {
            Some(stage) if completed.contains(&stage) => return Ok(()),
            Some(stage) if is_next(stage) => stage,
            _ => {
                return Err(self.challenge(requirement, session, &completed, "unexpected stage"));
            }
        };
        let value = match self.check_stage(requirement, stage, fields, client_address).await? {
            Ok(value) => value,
            Err(error) => return Err(self.challenge(requirement, session, &completed, error)),
        };
        let sessions = self.uiaa_sessions().sessions(requirement.user.is_some());
        sessions.with(session, self.engine().now_ms(), |session| {
            if !session.completed.contains(&stage) {
                session.completed.push(stage);
            }
            match stage {
                Stage::RegistrationToken => session.registration_token = value,
                Stage::Email => session.address_proof = value,
                _ => {}
            }
        });
        Ok(())
    }

    fn challenge(
        &self,
        requirement: &AuthRequirement<'_>,
        session: &str,
        completed: &[Stage],
        error: &str,
    ) -> ApiError {
        let flows: Vec<Value> = requirement
            .flows
            .iter()
            .map(|flow| json!({"stages": flow.iter().map(|stage| stage.as_str()).collect::<Vec<_>>()}))
            .collect();
        let has_captcha = requirement.flows.iter().any(|flow| flow.contains(&Stage::Captcha));
        let key = self.third_parties().and_then(ThirdParties::captcha_key).filter(|_| has_captcha);
        let params =
            key.map_or_else(|| json!({}), |key| json!({ Stage::Captcha.as_str(): { "public_key": key } }));
        let mut refusal = Refusal::new(ErrorCode::Forbidden, error)
            .with_status(401)
            .with("flows", flows)
            .with("params", params)
            .with("session", session);
        if !completed.is_empty() || !error.is_empty() {
            let completed: Vec<_> = completed.iter().map(|stage| stage.as_str()).collect();
            refusal = refusal.with("completed", completed);
        }
        refusal.into()
    }
}
