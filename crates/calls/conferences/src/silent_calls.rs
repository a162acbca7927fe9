//! When a process dies, its calls fall silent, and the phones stay busy. The successor ends them, with the SIP dialog that each
//! telephone keeps in its account data.

use std::time::Duration;

use alphorn_model::fact::AccountFact;
use alphorn_model::{Aggregate, Fact, OwnedUserId, RawJson, Refusal};
use alphorn_sip::SavedDialog;
use tokio::time::timeout;

use crate::service::Conferences;

const DIALOG: &str = "io.alphorn.sip_dialog";
const HANG_UP_TIMEOUT: Duration = Duration::from_secs(4);

impl Conferences {
    pub(crate) async fn save_dialog(
        &self,
        account: &OwnedUserId,
        dialog: &SavedDialog,
    ) -> Result<(), Refusal> {
        let content = RawJson::of(dialog).map_err(|error| Refusal::caused_by(&error))?;
        let fact = AccountFact::AccountDataSet { room: None, kind: DIALOG.to_owned(), content };

        self.engine
            .append_facts(Aggregate::User(account.to_string()), vec![Fact::Account(fact)])
            .await
            .map(drop)
    }

    pub(crate) async fn saved_dialog(&self, telephone: &str) -> Result<Option<SavedDialog>, Refusal> {
        let account = self.account_of(telephone)?;
        let stored =
            self.engine.read(move |reader| Ok(reader.account_datum(account.as_str(), "", DIALOG)?)).await?;

        Ok(stored.and_then(|stored| serde_json::from_str(stored.get()).ok()))
    }

    /// If this fails, the phone is busy until the person hangs up.
    pub(crate) async fn end_silent_call(&self, dialog: SavedDialog) {
        if let Some(line) = self.sip().current() {
            let _ended_or_late = timeout(HANG_UP_TIMEOUT, line.trunk.hang_up(dialog)).await;
        }
    }
}
