//! What the pages do for encrypted messages: they show the recovery key, and move the lock to a new password. The browser opens the
//! lock (`keys.js`), and the server only passes on what is encrypted.

use alphorn_engine::{
    ReadError,
    key_backups::{account_data, expected_storage_key},
};
use alphorn_http::settings::DIRECTORY_UNLOCKS;
use alphorn_model::{Fact, RawJson, Refusal, fact::AccountFact};
use alphorn_store::Reader;
use maud::{Html, html};
use serde_json::{Value, json};

use super::{Failure, layout::Page};
use crate::{flow::Proof, texts::Text};

const PASSWORD_LOCK: &str = "io.alphorn.keyring.password";
const STORAGE_KEY: &str = "io.alphorn.keyring.storage_key";

/// The encrypted parts of a person's keyring that the pages need.
pub(super) struct Keyring {
    lock: Value,
    /// The key of secret storage, if it is the one for which an app will ask.
    storage_key: Value,
}

impl Keyring {
    pub(super) async fn of(page: Page<'_>, proof: &Proof) -> Result<Self, Failure> {
        let user = proof.user.to_string();
        let is_off = |name| page.context.app.settings().boolean(name) == Some(false);
        let is_off_for_all = is_off("unlock_with_password");
        let is_off_for_directory = is_off(DIRECTORY_UNLOCKS);

        let read = page.context.engine().read(move |reader| {
            // A lock stays until the web client next runs.
            let has_directory = reader.account(&user)?.is_some_and(|account| account.has_directory_password);
            if is_off_for_all || (is_off_for_directory && has_directory) {
                return Ok(Self { lock: Value::Null, storage_key: Value::Null });
            }

            let locks = account_data(reader, &user, PASSWORD_LOCK)?;
            let stored = account_data(reader, &user, STORAGE_KEY)?;
            let is_current = expected_storage_key(reader, &user)?.is_some_and(|id| stored["id"] == id)
                && stored["master_key"] == locks["master_key"];

            let storage_key = if is_current { stored["encrypted"]["master"].clone() } else { Value::Null };
            Ok(Self { lock: locks["encrypted"]["password"].clone(), storage_key })
        });
        Ok(read.await?)
    }

    pub(super) fn has_recovery_key(&self) -> bool {
        self.lock.is_object() && self.storage_key.is_object()
    }

    /// Shows the recovery key, or else says where it is.
    pub(super) fn recovery_key(&self, page: Page<'_>) -> Html {
        if !self.has_recovery_key() {
            return html! { p { (page.text(Text::KeyInWebClient)) } };
        }
        html! {
            form data-recovery-key=(json!({ "lock": self.lock, "storageKey": self.storage_key })) {
                p { (page.text(Text::RecoveryKeyHint)) }
                (current_password(page))
                p.key hidden {}
                button data-copied=(page.text(Text::Copied)) { (page.text(Text::CopyRecoveryKey)) }
            }
        }
    }

    /// Says what a reset loses, and offers the way around it.
    pub(super) fn reset_warning(&self, page: Page<'_>) -> Html {
        html! {
            p.notice { (page.text(Text::ResetLosesMessages)) }
            @if self.has_recovery_key() { p { (page.text(Text::ResetIsNeedless)) } }
            (page.action("keep_keys", Text::KeepKeys, "primary"))
        }
    }

    /// The fields with which a change of the password also renews the lock.
    pub(super) fn renewal(&self, page: Page<'_>) -> Html {
        html! {
            @if self.lock.is_object() {
                input type="hidden" name="lock" data-lock=(self.lock);
                (current_password(page))
                label.check data-forgotten hidden { input type="checkbox"; (page.text(Text::PasswordForgotten)) }
            }
        }
    }
}

/// The script shows this if the sign-in did not bring a password that opens the lock. The field has no name, so it is never sent.
fn current_password(page: Page<'_>) -> Html {
    html! {
        label data-current hidden { (page.text(Text::PasswordOfMessages)) input type="password" autocomplete="current-password"; }
        p.notice data-locked role="alert" hidden { (page.text(Text::PasswordOpensNothing)) }
    }
}

/// Returns the fact that stores the lock which the browser has made for a new password.
pub(super) fn renewed_lock(reader: &Reader<'_>, user: &str, renewal: &str) -> Result<Fact, ReadError> {
    let renewal: Value = alphorn_http::parse_json(renewal.as_bytes()).map_err(|error| error.0)?;
    let mut locks = account_data(reader, user, PASSWORD_LOCK)?;

    // Another device may have locked a new identity meanwhile.
    let lock = locks.pointer_mut("/encrypted/password").filter(|lock| lock["mac"] == renewal["replaces"]);
    let lock = lock
        .filter(|_| renewal["lock"].is_object())
        .ok_or_else(|| Refusal::forbidden("the lock has changed"))?;
    lock.clone_from(&renewal["lock"]);

    let content = RawJson::of(&locks).map_err(|error| Refusal::caused_by(&error))?;
    Ok(Fact::Account(AccountFact::AccountDataSet { room: None, kind: PASSWORD_LOCK.to_owned(), content }))
}
