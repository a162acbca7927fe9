//! The people who need help according to a check-in. The officers learn where they are, and they learn who takes over.

use alphorn_model::{
    alert::{AlertUpdate, Channel, NEED_HELP, Notice},
    feature_level::FIFTH,
};
use alphorn_store::{Result, Write};

use crate::{
    deliveries, follow_ups,
    prelude::*,
    recipients,
    state::{self, Alert, StoredUpdate},
};

/// How often one person can alert the officers in one check-in, by changing their answer.
const REQUESTS_MAX: u32 = 3;

/// Most notices about one person's call for help outside the chat. They need no budget.
const NOTICES_MAX: u8 = 10;

/// Most locations that one alert passes on to the officers, and most of one person. The board has the latest of everybody.
const LOCATIONS_MAX: usize = 50;
const OWN_LOCATIONS_MAX: usize = 5;

pub(super) fn request_help(write: &Write<'_>, check_in: &str, user: &str) -> Result<()> {
    let sql = "INSERT INTO help_requests VALUES (?1, ?2, 1, 1) ON CONFLICT (alert, user) \
               DO UPDATE SET waiting = 1, times = times + 1 WHERE waiting = 0 AND times < ?3";
    write.run(sql, (check_in, user, REQUESTS_MAX)).map(drop)
}

/// The subject of the record is the alert that calls the officers.
pub(super) fn mark_alerted(write: &Write<'_>, check_in: &str, users: &[String]) -> Result<()> {
    let sql = "UPDATE help_requests SET waiting = 0 WHERE alert = ?1 AND user = ?2";
    users.iter().try_for_each(|user| write.run(sql, (check_in, user)).map(drop))?;
    if write.feature_level()? < FIFTH {
        return Ok(());
    }

    let Some(mut call) = write.reader().alert(write.subject)? else { return Ok(()) };
    call.helps = Some((check_in.to_owned(), users.to_vec()));
    for user in users {
        recipients::update(write, check_in, user, |recipient| {
            recipient.help_alert = Some(call.id.clone());
            recipient.helper = None;
            let known = recipient.remark.as_ref().and_then(|text| location(write, &call, user, text));
            call.updates.extend(known);
        })?;
    }
    state::save(write, &call)
}

fn location(write: &Write<'_>, call: &Alert, user: &str, text: &str) -> Option<StoredUpdate> {
    let own = call.updates.iter().filter(|update| update.by.as_deref() == Some(user)).count();
    let content = AlertUpdate {
        transaction_id: format!("location {own}"),
        text: text.to_owned(),
        translations: Vec::new(),
    };
    let has_room = own < OWN_LOCATIONS_MAX && call.updates.len() < LOCATIONS_MAX;
    has_room.then(|| StoredUpdate { content, by: Some(user.to_owned()), at: write.time, is_location: true })
}

/// Passes a new remark on to the officers, if its author needs help.
pub(super) fn pass_on(write: &Write<'_>, check_in: &str, user: &str, text: &str) -> Result<()> {
    let recipient = write.reader().recipient(check_in, user)?.unwrap_or_default();
    let is_news = recipient.choice() == NEED_HELP && recipient.remark.as_deref() != Some(text);
    let Some(id) = recipient.help_alert.filter(|_| is_news) else { return Ok(()) };
    let Some(mut call) = write.reader().alert(&id)? else { return Ok(()) };
    let Some(update) = location(write, &call, user, text) else { return Ok(()) };

    follow_ups::add_update(write, &mut call, update)?;
    state::save(write, &call)
}

/// After an officer's answer: tells those who need help who takes over, or that nobody does any more.
pub(super) fn announce_helper(write: &Write<'_>, call: &Alert) -> Result<()> {
    let Some((check_in, users)) = &call.helps else { return Ok(()) };
    let Some(check_in) = write.reader().alert(check_in)? else { return Ok(()) };
    let sql = "SELECT user FROM alert_recipients WHERE alert = ?1 AND choice = 1 \
               ORDER BY recipient ->> '$.answer.at', user LIMIT 1";
    let helper: Option<String> = write.reader().one(sql, [&call.id], |row| row.get(0))?;

    for user in users {
        let before = write.reader().recipient(&check_in.id, user)?.unwrap_or_default();
        if before.helper == helper
            || before.choice() != NEED_HELP
            || before.help_alert.as_ref() != Some(&call.id)
        {
            continue;
        }
        recipients::update(write, &check_in.id, user, |recipient| recipient.helper.clone_from(&helper))?;
        tell_status(write, &check_in, user, &deliveries::tried_channels(write, &check_in.id, user)?)?;
    }
    Ok(())
}

/// Tells somebody how their call for help stands.
pub(super) fn tell_status(
    write: &Write<'_>,
    check_in: &Alert,
    user: &str,
    channels: &[Channel],
) -> Result<()> {
    let mut count = 0;
    recipients::update(write, &check_in.id, user, |recipient| {
        count = recipient.help_notices.unwrap_or(0).saturating_add(1);
        recipient.help_notices = Some(count);
    })?;

    for &channel in channels.iter().filter(|channel| count <= NOTICES_MAX || **channel == Channel::Chat) {
        deliveries::queue_one(write, check_in, Notice::Help, channel, user)?;
    }
    Ok(())
}
