//! Adds people to an alert. Those whose account is at another site are left to that site.

use alphorn_model::{alert::Notice, fact::NewRecipient};
use alphorn_store::{Result, Write};

use super::deliveries::{self, ALL_CHANNELS};
use super::recipients::{Recipient, RemoteDetails, insert};
use super::state::{self, Alert};

/// Adds a recipient in the step with an index. Returns false if the person already is one.
pub(super) fn add(write: &Write<'_>, alert: &Alert, new: &NewRecipient, step: usize) -> Result<bool> {
    let NewRecipient { user, department, deputy_of } = new.clone();
    let remote = write.reader().site_person(&user)?.map(|mut person| RemoteDetails {
        site: user.split_once(':').map_or("", |(_, site)| site).to_owned(),
        name: person.profile.remove("displayname").unwrap_or(person.user),
        is_unconfirmed: true,
        ..RemoteDetails::default()
    });

    let recipient =
        Recipient { user, department, deputy_of, remote: remote.map(Box::new), ..Recipient::default() };
    let is_new = insert(write, alert, &recipient)?;
    if let Some(remote) = recipient.remote.filter(|_| is_new) {
        super::sites::add_visitor(write, alert, &remote.site, (&recipient.user, step))?;
    }
    Ok(is_new)
}

/// Adds people to a step that was taken already, or that is not needed any more. They were alerted nevertheless, so their answers
/// have to count.
pub(super) fn add_recipients(
    write: &Write<'_>,
    mut alert: Alert,
    index: usize,
    added: &[NewRecipient],
) -> Result<()> {
    let step = alert.plan.steps.get(index).filter(|_| alert.closure.is_none() && !alert.filled).cloned();
    for recipient in added {
        if !add(write, &alert, recipient, index.min(alert.last_step_index()))? {
            continue;
        }
        alert.recipients += 1;

        let is_local = write.reader().site_person(&recipient.user)?.is_none();
        for &channel in ALL_CHANNELS {
            if is_local && step.as_ref().is_some_and(|step| step.uses(channel)) {
                deliveries::queue_one(write, &alert, Notice::Alert, channel, &recipient.user)?;
            }
        }
    }
    state::save(write, &alert)
}
