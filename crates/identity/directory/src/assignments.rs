//! Removes assignments that were not used. They name an entry by its name, which somebody else may have later.

use std::time::Duration;

use alphorn_model::{Aggregate, Fact, fact::ProvisioningFact, provisioning::Assignment};
use alphorn_worker::{NextRound, Worker};

use crate::queries::Queries as _;
use crate::service::Directory;

pub(crate) const LIFETIME_MS: u64 = 30 * 24 * 3_600_000;

const INTERVAL: Duration = Duration::from_secs(3_600);
const ASSIGNMENTS_EXAMINED_MAX: usize = 200_000;
const ASSIGNMENTS_PER_RECORD: usize = 200;

/// The fact that removes an assignment.
pub(crate) fn removal(assignment: Assignment) -> Fact {
    Fact::Provisioning(ProvisioningFact::Assigned(Assignment { target: String::new(), ..assignment }))
}

pub(crate) async fn expire(directory: &Directory) {
    let round = || async {
        let now = directory.engine().now_ms();
        let decision = directory.engine().decide(Aggregate::Server, move |reader| {
            let expired = reader
                .assignments(ASSIGNMENTS_EXAMINED_MAX)?
                .into_iter()
                .filter(|assignment| assignment.expires_at_ms <= now);
            let facts: Vec<Fact> = expired.take(ASSIGNMENTS_PER_RECORD).map(removal).collect();
            let has_more = facts.len() == ASSIGNMENTS_PER_RECORD;
            Ok((facts, has_more))
        });
        Ok(NextRound::After(INTERVAL).or_now_if(decision.await?))
    };
    Worker::new("expired assignments").run(round).await;
}
