//! Every operation of Alphorn's own APIs admits the callers that its OpenAPI document names, and nobody else.
//!
//! `declare_callers/requests.txt` has a request for each operation, in an order in which each creates what later ones need. Every
//! caller whom the operation does not admit sends that request first, and must be refused. Then the right caller sends the same.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use alphorn_tests::alerts::Providers;
use alphorn_tests::holdings::CONFIG;
use alphorn_tests::mock::Mock;
use alphorn_tests::server::PASSWORD;
use alphorn_tests::{Response, Server, User, segment};
use http::Method;
use serde_json::Value;

use crate::follow_directories::{ldap, ldap_server::LdapServer};

const ROOT: &str = env!("CARGO_MANIFEST_DIR");

/// A bridge that can act for everybody.
const BRIDGE: &str = "{id: chat, url: 'http://RECEIVER', as_token: a-token-of-the-bridge-0123456789abcdef, \
                      hs_token: a-token-of-the-server-0123456789abcdef, sender_localpart: bridge, \
                      namespaces: {users: [{regex: '@.*', exclusive: false}]}}";

struct Operation {
    method: String,
    path: String,
    callers: Value,
}

impl Operation {
    fn all() -> Vec<Self> {
        let files = std::fs::read_dir(Path::new(ROOT).join("../docs/openapi"))
            .unwrap()
            .map(|entry| entry.unwrap().path());
        let mut operations = Vec::new();
        for file in files.filter(|file| file.to_string_lossy().ends_with(".openapi.json")) {
            let document: Value = serde_json::from_slice(&std::fs::read(file).unwrap()).unwrap();
            for (path, methods) in document["paths"].as_object().unwrap() {
                for (method, operation) in methods.as_object().unwrap() {
                    let callers = operation["x-callers"].clone();
                    assert!(callers.is_object(), "{method} {path} does not name its callers");
                    operations.push(Self { method: method.to_uppercase(), path: path.clone(), callers });
                }
            }
        }
        operations
    }

    fn matches(&self, method: &str, path: &str) -> bool {
        let parts = path.split('?').next().unwrap().split('/');
        self.method == method
            && parts.clone().count() == self.path.split('/').count()
            && self.path.split('/').zip(parts).all(|(own, part)| own == part || own.starts_with('{'))
    }

    fn name(&self) -> String {
        format!("{} {}", self.method, self.path)
    }

    fn admits(&self, caller: &Caller) -> bool {
        let kind = caller.kind.as_str();
        match self.callers["kind"].as_str().unwrap() {
            "anyone" | "secret" => true,
            "token" => false,
            "signed_in" => matches!(kind, "person" | "bot" | "bridge" | "guest"),
            "accounts" => matches!(kind, "person" | "bot" | "bridge"),
            "staff" => matches!(kind, "person" | "bot"),
            _ => caller
                .roles
                .iter()
                .any(|role| self.callers["roles"].as_array().unwrap().iter().any(|one| one == role)),
        }
    }
}

fn describe(response: &Response) -> String {
    format!("{} {}", response.request_line, response.summary())
}

fn escape_for_json(text: &str) -> String {
    let quoted = Value::from(text).to_string();
    quoted[1..quoted.len() - 1].to_owned()
}

struct Caller {
    /// `person`, `bot`, `bridge`, `guest`, or `outside` for whatever opens no account.
    kind: String,
    token: Option<String>,
    roles: Vec<String>,
    /// Whom a bridge acts for.
    acts_for: Option<String>,
}

struct Script {
    server: Server,
    operations: Vec<Operation>,
    variables: BTreeMap<String, String>,
    callers: BTreeMap<String, Caller>,
    succeeded: BTreeSet<String>,
    excused: BTreeSet<String>,
    refusals: usize,
    failures: Vec<String>,
}

impl Script {
    /// Replaces each `$name`. A variable's name can be the beginning of another's, so the longer ones come first.
    fn expand(&self, text: &str, escape: fn(&str) -> String) -> String {
        let variables = self.variables.iter().rev();
        variables
            .fold(text.to_owned(), |text, (name, value)| text.replace(&format!("${name}"), &escape(value)))
    }

    fn remember(&mut self, user: User) {
        let name = user.user_id[1..].split(':').next().unwrap().to_owned();
        self.variables.insert(format!("{name}_token"), user.access_token);
        self.variables.insert(format!("{name}_device"), user.device_id);
        self.variables.insert(name, user.user_id);
    }

    async fn run_line(&mut self, line: &str) {
        let words = Vec::from_iter(line.split_whitespace().map(|word| self.expand(word, str::to_owned)));
        let words = Vec::from_iter(words.iter().map(String::as_str));
        match words[..] {
            ["register", name] => {
                let user = self.server.register(name).await;
                self.remember(user);
            }
            ["upload", owner, name] => {
                let token = Some(self.variables[&format!("{owner}_token")].as_str());
                let upload = self.server.client().send(
                    Method::POST,
                    "/_matrix/media/v3/upload",
                    token,
                    &[],
                    "text".into(),
                );
                let uri = upload.await.unwrap().expect_ok()["content_uri"].as_str().unwrap().to_owned();
                self.variables.insert(name.to_owned(), uri.rsplit('/').next().unwrap().to_owned());
            }
            ["alphorn", ref arguments @ ..] => {
                let output = self.server.run_async(arguments).await;
                assert!(output.status.success(), "{line}: {output:?}");
            }
            ["caller", name, kind, token, ref rest @ ..] => {
                let (acts_for, roles) =
                    rest.iter().map(ToString::to_string).partition::<Vec<_>, _>(|word| word.starts_with('@'));
                let token = Some(token.to_owned()).filter(|token| token != "-");
                let caller =
                    Caller { kind: kind.to_owned(), token, roles, acts_for: acts_for.into_iter().next() };
                self.callers.insert(name.to_owned(), caller);
            }
            _ => self.run_request(line).await,
        }
    }

    async fn send(&self, caller: &Caller, (method, path, body): (&str, &str, &str)) -> Response {
        let separator = if path.contains('?') { '&' } else { '?' };
        let query = caller
            .acts_for
            .as_ref()
            .map(|user| format!("{separator}user_id={}", segment(user)))
            .unwrap_or_default();
        let headers = [("content-type", "application/json")];
        let body = if method == "GET" { String::new() } else { body.to_owned() };
        let (method, path) = (method.parse().unwrap(), format!("{path}{query}"));
        self.server
            .client()
            .send(method, &path, caller.token.as_deref(), &headers, body.into())
            .await
            .unwrap()
    }

    /// See the head of `requests.txt` for the format.
    async fn run_request(&mut self, line: &str) {
        let (request, results) = line.split_once(" -> ").unwrap_or((line, ""));
        let mut words = request.splitn(4, ' ');
        let [name, method, path] = [(); 3].map(|()| words.next().unwrap());
        let path = path.replace("~admin", "/_alphorn/admin/v1").replace("~matrix", "/_matrix/client/v3");
        let path = self.expand(&path.replace('~', "/_alphorn/v1/"), segment);
        let body = words.next().unwrap_or("{}");
        let body = self.expand(body, if body.starts_with('$') { str::to_owned } else { escape_for_json });
        let request = (method, path.as_str(), body.as_str());

        let matching = self.operations.iter().filter(|operation| operation.matches(method, &path));
        let operation = matching.min_by_key(|operation| operation.path.matches('{').count());
        let others = self.callers.iter().filter(|(other, _)| *other != name);
        let mut failures = Vec::new();
        for (other, caller) in others.filter(|_| operation.is_some()) {
            let is_admitted = operation.unwrap().admits(caller);
            let is_outsider =
                results.contains("private") && matches!(other.as_str(), "outsider" | "bot" | "guest");
            if is_admitted && !is_outsider {
                continue;
            }

            let response = self.send(caller, request).await;
            let status = response.status.as_u16();
            self.refusals += 1;
            if !(matches!(status, 401 | 403) || (status == 404 && is_admitted)) {
                failures.push(format!("{other} is not refused: {}", describe(&response)));
            }
        }
        let operation = operation.map(Operation::name);
        self.failures.extend(failures);

        let response = self.send(&self.callers[name], request).await;
        self.judge(operation, &response, results);
    }

    fn judge(&mut self, operation: Option<String>, response: &Response, results: &str) {
        if let Some((status, cause)) = results.strip_prefix("only ").and_then(|rest| rest.split_once(' ')) {
            if response.status.as_str() != status || !String::from_utf8_lossy(&response.bytes).contains(cause)
            {
                self.failures.push(format!("expected {status} and {cause}: {}", describe(response)));
            }
            return self.excused.extend(operation);
        }
        if !response.status.is_success() {
            return self.failures.push(format!("the right caller fails: {}", describe(response)));
        }

        self.succeeded.extend(operation);
        for (name, pointer) in results.split_whitespace().filter_map(|result| result.split_once('=')) {
            let (pointer, part) = pointer
                .split_once('#')
                .map_or((pointer, None), |(pointer, part)| (pointer, part.parse().ok()));
            let value = response.json().pointer(pointer).cloned().unwrap_or_default();
            let value = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            let value = part.and_then(|part| value.rsplit(['/', '#']).nth(part)).unwrap_or(&value);
            self.variables.insert(name.to_owned(), value.to_owned());
        }
    }
}

#[tokio::test]
async fn each_operation_refuses_all_others_the_request_with_which_its_caller_succeeds() {
    let (providers, receiver, folder) =
        (Providers::start().await, Mock::start().await.unwrap(), tempfile::tempdir().unwrap());
    let text =
        std::fs::read_to_string(Path::new(ROOT).join("capabilities/declare_callers/requests.txt")).unwrap();
    let bridge = folder.path().join("bridge.yaml");
    std::fs::write(&bridge, BRIDGE.replace("RECEIVER", &receiver.address.to_string())).unwrap();

    let ldap = LdapServer::start().await;
    let builder =
        Server::builder().standalone().config(&providers.config).config(CONFIG).config(&ldap::config(&ldap));
    let settings = Vec::from_iter(text.lines().filter_map(|line| line.strip_prefix("setting "))).join("\n");
    let server =
        builder.config(&format!("appservices.files = ['{}']\n{settings}", bridge.display())).start().await;

    let (people, ledger_token, bodies) = Box::pin(crate::approve_requests::signed_bodies(&server)).await;
    let now = server.now_ms();
    let today = jiff::tz::TimeZone::UTC
        .to_datetime(jiff::Timestamp::from_millisecond(now.try_into().unwrap()).unwrap())
        .date();
    let variables = [
        ("password", PASSWORD.to_owned()),
        ("receiver", receiver.address.to_string()),
        (
            "free_address",
            std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string(),
        ),
        ("ledger_token", ledger_token),
        ("warning", crate::handle_incidents::cap::warning("one")),
        ("now", now.to_string()),
        ("quarter", format!("{}-{}", today.year(), (today.month() + 2) / 3)),
        ("day", today.tomorrow().unwrap().tomorrow().unwrap().to_string()),
    ];
    let mut script = Script {
        server,
        operations: Operation::all(),
        variables: variables.map(|(name, value)| (name.to_owned(), value)).into(),
        callers: BTreeMap::new(),
        succeeded: BTreeSet::new(),
        excused: BTreeSet::new(),
        refusals: 0,
        failures: Vec::new(),
    };
    people.into_iter().for_each(|user| script.remember(user));
    script.variables.extend(bodies.into_iter().map(|(name, body)| (name.to_owned(), body.to_string())));
    for line in text
        .lines()
        .filter(|line| !line.is_empty() && !line.starts_with('#') && !line.starts_with("setting "))
    {
        script.run_line(line).await;
    }

    let Script { operations, callers, succeeded, excused, refusals, mut failures, .. } = script;
    let untried = operations
        .iter()
        .map(Operation::name)
        .filter(|name| !succeeded.contains(name) && !excused.contains(name));
    failures.extend(untried.map(|name| format!("requests.txt has no working request for {name}")));
    println!(
        "{} callers, {refusals} refusals. {} of {} operations have succeeded; the others have passed the check of their callers.",
        callers.len(),
        succeeded.len(),
        operations.len()
    );
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
