//! People with cross-signed devices, who sign as `docs/reference/approval-proofs.md` says, and the two verifiers.

use std::path::{Path, PathBuf};
use std::process::Command;

use alphorn_model::{Clock as _, SystemClock};
use alphorn_tests::http::Response;
use alphorn_tests::{Server, User};
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use ed25519_dalek::{Signer as _, SigningKey};
use futures_util::future::join_all;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

pub(super) const API: &str = "/_alphorn/v1/approvals";
pub(super) const TEXT: &str = "Payment to Müller AG\nCHF 14 280.00";
const TOKEN: &str = "the-token-of-the-ledger-with-enough-characters";

pub(crate) fn sha256(text: &str) -> String {
    hex::encode(Sha256::digest(text))
}

pub(crate) fn payload(jws: &Value) -> Value {
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(jws["payload"].as_str().unwrap()).unwrap()).unwrap()
}

pub(crate) fn unsigned(payload: &Value) -> Value {
    json!({ "payload": URL_SAFE_NO_PAD.encode(payload.to_string()), "signatures": [] })
}

/// Returns a copy in which one value is replaced.
pub(crate) fn with(value: &Value, pointer: &str, new: impl Into<Value>) -> Value {
    let mut value = value.clone();
    *value.pointer_mut(pointer).unwrap() = new.into();
    value
}

pub(crate) fn new_key() -> SigningKey {
    SigningKey::from_bytes(&rand::random())
}

fn public(key: &SigningKey) -> String {
    STANDARD_NO_PAD.encode(key.verifying_key())
}

fn signed_key(mut object: Value, key: &SigningKey) -> Value {
    object.sort_all_objects();
    let json = object.to_string();
    json!({ "signature": STANDARD_NO_PAD.encode(key.sign(json.as_bytes()).to_bytes()), "json": json })
}

#[derive(Clone)]
pub(crate) struct Person {
    pub(crate) user: User,
    pub(crate) master: SigningKey,
    pub(crate) self_signing: SigningKey,
    pub(crate) device: SigningKey,
}

impl Person {
    pub(crate) async fn register(server: &Server, name: &str) -> Self {
        let person = Self {
            user: server.register(name).await,
            master: new_key(),
            self_signing: new_key(),
            device: new_key(),
        };
        let mut self_signing = person.key_object("self_signing", &person.self_signing);
        person.add_signature(&mut self_signing, &public(&person.master), &person.master);
        let keys = json!({ "master_key": person.key_object("master", &person.master), "self_signing_key": self_signing });
        person.user.post("/_matrix/client/v3/keys/device_signing/upload", keys).await.expect_ok();
        person.upload_device(true).await;
        person
    }

    pub(super) async fn upload_device(&self, is_verified: bool) {
        let (user, mut keys) = (&self.user, self.device_object());
        self.add_signature(&mut keys, &user.device_id, &self.device);
        user.post("/_matrix/client/v3/keys/upload", json!({ "device_keys": keys })).await.expect_ok();
        if is_verified {
            let mut keys = self.device_object();
            self.add_signature(&mut keys, &public(&self.self_signing), &self.self_signing);
            let body = json!({ self.id(): { &user.device_id: keys } });
            user.post("/_matrix/client/v3/keys/signatures/upload", body).await.expect_ok();
        }
    }

    fn add_signature(&self, object: &mut Value, id: &str, key: &SigningKey) {
        object["signatures"] =
            json!({ self.id(): { format!("ed25519:{id}"): signed_key(object.clone(), key)["signature"] } });
    }

    fn key_object(&self, usage: &str, key: &SigningKey) -> Value {
        json!({ "user_id": self.id(), "usage": [usage], "keys": { format!("ed25519:{}", public(key)): public(key) } })
    }

    fn device_object(&self) -> Value {
        let (id, key) = (&self.user.device_id, public(&self.device));
        let keys = json!({ format!("ed25519:{id}"): key, format!("curve25519:{id}"): key });
        json!({ "user_id": self.id(), "device_id": id, "algorithms": ["m.megolm.v1.aes-sha2"], "keys": keys })
    }

    pub(crate) fn id(&self) -> &str {
        &self.user.user_id
    }

    pub(super) fn identity(&self) -> Value {
        json!({ "user_id": self.id(), "key": public(&self.master) })
    }

    pub(crate) fn sign(&self, purpose: &str, payload: &Value) -> Value {
        let (mut jws, by_device) =
            (unsigned(payload), purpose.ends_with("request") || purpose.ends_with("decision"));
        let header = json!({ "alg": "Ed25519", "typ": format!("alphorn-{purpose}"), "kid": self.id() });
        let protected = URL_SAFE_NO_PAD.encode(header.to_string());
        let key = if by_device { &self.device } else { &self.master };
        let signature = key.sign(format!("{protected}.{}", jws["payload"].as_str().unwrap()).as_bytes());
        jws["signatures"] =
            json!([{ "protected": protected, "signature": URL_SAFE_NO_PAD.encode(signature.to_bytes()) }]);
        if by_device {
            jws["signatures"][0]["header"] = json!({
                "self_signing": signed_key(self.key_object("self_signing", &self.self_signing), &self.master),
                "device": signed_key(self.device_object(), &self.self_signing),
            });
        }
        jws
    }

    pub(super) fn request(&self, policy: &Value, reference: &str) -> Value {
        let now = SystemClock.now_ms();
        let request = json!({
            "id": format!("pay.{reference}"), "policy_sha256": sha256(unsigned(policy)["payload"].as_str().unwrap()),
            "text_sha256": sha256(&(sha256("salt") + TEXT)), "requester": self.id(), "system": null,
            "created_at": now, "expires_at": now + 3_600_000,
        });
        self.sign("request", &request)
    }

    pub(super) fn approval(&self, request: &Value, after: &[&Value]) -> Value {
        let after: String =
            after.iter().map(|jws| jws["signatures"][0]["signature"].as_str().unwrap()).collect();
        let decision = json!({
            "request_sha256": sha256(request["payload"].as_str().unwrap()), "after_sha256": sha256(&after),
            "approves": true, "reason": "", "signed_at": payload(request)["created_at"],
        });
        self.sign("decision", &decision)
    }

    pub(super) fn refusal(&self, request: &Value) -> Value {
        let decision = with(&payload(&self.approval(request, &[])), "/approves", false);
        self.sign("decision", &with(&decision, "/reason", "Wrong account"))
    }

    pub(super) async fn propose(&self, id: &str, document: &Value) -> Response {
        let jws = self.sign(if id == "officers" { id } else { "policy" }, document);
        self.user.put(&format!("{API}/documents/{id}/proposal"), jws).await
    }

    pub(super) async fn ask(&self, request: &Value) -> Response {
        let room = self.user.create_room(json!({})).await;
        let event = self.user.send(&room, "m.room.encrypted", json!({ "ciphertext": "…" })).await;
        self.user
            .put(
                &path(request),
                json!({ "request": request, "message": { "room_id": room, "event_id": event } }),
            )
            .await
    }

    pub(super) async fn decide(&self, request: &Value, decision: &Value) -> Response {
        self.user.put(&format!("{}/decision", path(request)), decision.clone()).await
    }

    pub(super) async fn approve(&self, request: &Value) -> Response {
        self.decide(request, &self.approval(request, &[])).await
    }

    /// The number of requests in `inbox` or `requests`.
    pub(super) async fn count(&self, list: &str) -> usize {
        self.user.get(&format!("{API}/{list}")).await.expect_ok()["requests"].as_array().unwrap().len()
    }
}

pub(super) fn path(request: &Value) -> String {
    format!("{API}/requests/{}", payload(request)["id"].as_str().unwrap())
}

pub(super) fn content() -> Value {
    json!({ "salt": sha256("salt"), "text": TEXT })
}

/// Under the policy `pay`, two of the four clerks approve, and the first of them can ask.
pub(super) struct Bank {
    pub(super) admin: Person,
    pub(super) auditor: Person,
    pub(super) officers: [Person; 2],
    pub(super) clerks: [Person; 4],
    pub(super) ledger: User,
    pub(super) list: Value,
    pub(super) policy: Value,
    folder: tempfile::TempDir,
}

impl Bank {
    pub(super) async fn open(server: &Server) -> Self {
        let names = ["root", "auditor", "olga", "otto", "rita", "anna", "ben", "cleo"];
        let people = join_all(names.map(|name| Person::register(server, name))).await;
        let [admin, auditor, olga, otto, clerks @ ..]: [Person; 8] = people.try_into().ok().unwrap();
        assert!(server.run_async(&["user", "admin", "root"]).await.status.success());
        let list = json!({ "version": 1, "officers": [olga.identity(), otto.identity()], "auditors": [auditor.id()] });
        olga.propose("officers", &list).await.expect_status(403);
        admin.user.put(&format!("{API}/documents/officers/proposal"), unsigned(&list)).await.expect_ok();
        let policy = json!({
            "id": "pay", "version": 1, "name": "Payments", "in_sequence": false, "lifetime_seconds": 3_600,
            "groups": [{ "name": "Clerks", "needed": 2, "members": clerks.each_ref().map(Person::id) }],
            "requesters": [clerks[0].id()], "systems": [{ "id": "ledger", "token_sha256": sha256(TOKEN) }],
            "keys": clerks.each_ref().map(|clerk| olga.sign("key", &clerk.identity())),
        });
        let (mut ledger, folder) = (admin.user.clone(), tempfile::tempdir().unwrap());
        ledger.access_token = TOKEN.to_owned();
        let bank = Self { admin, auditor, officers: [olga, otto], clerks, ledger, list, policy, folder };
        bank.enact("officers", &bank.list).await;
        bank.enact("pay", &bank.policy).await;
        bank
    }

    pub(super) async fn enact(&self, id: &str, document: &Value) {
        for officer in &self.officers {
            officer.propose(id, document).await.expect_ok();
        }
    }

    /// The second version, in which Anna approves, and then Ben.
    pub(super) fn sequence(&self) -> Value {
        let groups =
            [1, 2].map(|index| json!({ "name": "Desk", "needed": 1, "members": [self.clerks[index].id()] }));
        with(&with(&with(&self.policy, "/groups", groups), "/in_sequence", true), "/version", 2)
    }

    pub(super) fn file(&self, name: &str, bytes: impl AsRef<[u8]>) -> PathBuf {
        let path = self.folder.path().join(name);
        std::fs::write(&path, bytes).unwrap();
        path
    }

    pub(super) fn trust(&self) -> String {
        json!({ "officers": self.list["officers"], "policies": { "pay": 1 } }).to_string()
    }

    /// Returns what the script prints for each file.
    pub(super) fn python(&self, files: &[PathBuf]) -> Vec<String> {
        let has_nacl = |python: &&str| {
            Command::new(python)
                .args(["-c", "import nacl"])
                .output()
                .is_ok_and(|output| output.status.success())
        };
        let python = ["/usr/bin/python3", "python3"].into_iter().find(has_nacl).unwrap_or("python3");
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/capabilities/approve_requests/verify.py");
        let output = Command::new(python)
            .arg(script)
            .arg(self.file("trust", self.trust()))
            .args(files)
            .output()
            .unwrap();
        let lines: Vec<_> = String::from_utf8_lossy(&output.stdout).lines().map(str::to_owned).collect();
        assert_eq!(lines.len(), files.len(), "{output:?}");
        lines
    }

    /// Runs `alphorn approvals verify` without a configuration, and returns its error.
    pub(super) fn command(&self, server: &Server, file: &Path, options: &[&str]) -> Option<String> {
        let mut command = Command::new(server.binary());
        command.args(["approvals", "verify", "--trust"]).arg(self.file("trust", self.trust()));
        let output = command.arg(file).args(options).output().unwrap();
        (!output.status.success()).then(|| String::from_utf8_lossy(&output.stderr).into_owned())
    }

    pub(super) fn assert_valid(&self, server: &Server, proof: &Value) {
        let file = self.file("valid", proof.to_string());
        let options: &[&str] =
            if payload(&proof["request"])["system"].is_null() { &[] } else { &["--approvers-only"] };
        assert_eq!(self.command(server, &file, options), None);
        let lines = self.python(&[file]);
        assert!(lines[0].starts_with("approved"), "{lines:?}");
    }
}
