//! Facts about approvals.

use serde::{Deserialize, Serialize};

use crate::approval::{Jws, State, Submission};

/// A fact about a document, or about a request under it. A document is a policy, or the list of key officers.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ApprovalFact {
    /// The next version of the document was proposed, signed for the first time, or discarded.
    ProposalChanged(Option<Jws>),
    /// Two officers have signed a version. Open requests are cancelled.
    Enacted {
        /// Its number.
        version: u32,
        /// The document.
        document: Jws,
    },
    /// The document does not apply until its next version. Open requests are cancelled.
    Suspended {},
    /// An officer has confirmed the identity key of a person.
    KeyConfirmed {
        /// The person.
        user: String,
        /// The confirmation.
        confirmation: Jws,
    },
    /// A request was made.
    Requested {
        /// The request.
        submission: Box<Submission>,
        /// The people who can see it.
        people: Vec<String>,
    },
    /// An approver has signed a decision.
    Decided {
        /// The request.
        id: String,
        /// The decision.
        decision: Jws,
    },
    /// The state of a request, or the people for whom it waits, changed.
    Advanced {
        /// The request.
        id: String,
        /// Its state.
        state: State,
        /// The people who can decide now.
        turn: Vec<String>,
    },
}
