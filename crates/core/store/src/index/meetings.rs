//! Meetings, and the e-mails about them that are not sent yet.

use alphorn_model::fact::MeetingFact;

use super::Write;
use crate::{Result, sql::to_json};

pub(super) fn apply(write: &Write<'_>, fact: &MeetingFact) -> Result<()> {
    let id = write.subject;
    match fact {
        MeetingFact::Saved { meeting, notify, day } => {
            let row = (id, meeting.room.as_str(), meeting.expires_at, to_json(meeting)?);
            write.run("INSERT OR REPLACE INTO meetings VALUES (?1, ?2, ?3, ?4)", row)?;
            for invitee in notify {
                // Somebody who has missed an e-mail needs the whole series.
                let sql = "INSERT INTO meeting_mails VALUES (?1, ?2, ?3, NULL, ?4) \
                           ON CONFLICT DO UPDATE SET sequence = ?3, failure = NULL, day = NULL";
                write.run(sql, (id, invitee, meeting.sequence, day))?;
            }
        }
        MeetingFact::Mailed { invitee, sequence, failure: None } => {
            let sql = "DELETE FROM meeting_mails WHERE meeting = ?1 AND invitee = ?2 AND sequence <= ?3";
            write.run(sql, (id, invitee, sequence))?;
        }
        MeetingFact::Mailed { invitee, sequence, failure } => {
            let sql = "UPDATE meeting_mails SET failure = ?4 WHERE meeting = ?1 AND invitee = ?2 AND sequence <= ?3";
            write.run(sql, (id, invitee, sequence, failure))?;
        }
        // Conferences have their own table.
        MeetingFact::TelephoneAdded { .. } | MeetingFact::TelephoneChanged { .. } => {}
    }
    Ok(())
}
