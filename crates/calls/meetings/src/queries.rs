//! Queries about meetings and their guests.

use alphorn_model::TimestampMs;
use alphorn_model::meeting::Meeting;
use alphorn_store::{Membership, Reader, Result, sql::from_json};

/// A guest whose account is not deactivated.
pub(crate) struct Guest {
    pub(crate) user: String,
    pub(crate) room: String,
    pub(crate) created_at: TimestampMs,
    pub(crate) until: TimestampMs,
}

#[easy_ext::ext(Queries)]
pub(crate) impl Reader<'_> {
    fn meeting(&self, id: &str) -> Result<Option<Meeting>> {
        self.one("SELECT meeting FROM meetings WHERE id = ?1", [id], |row| from_json(row, 0))
    }

    fn meeting_of_room(&self, room: &str) -> Result<Option<Meeting>> {
        let sql = "SELECT meeting FROM meetings INDEXED BY meetings_by_room WHERE room = ?1";
        self.one(sql, [room], |row| from_json(row, 0))
    }

    /// Returns the meetings with a working link whose room a user is in, or is invited to.
    fn meetings_of(&self, user: &str, now: TimestampMs, limit: usize) -> Result<Vec<(String, Meeting)>> {
        let sql = "SELECT g.id, g.meeting FROM members m INDEXED BY members_by_user CROSS JOIN rooms r CROSS JOIN meetings g \
                   WHERE m.user = ?1 AND m.membership IN (?2, ?3) AND r.nid = m.room AND g.room = r.room_id \
                   AND g.expires_at > ?4 AND g.meeting ->> 'unlisted' IS NULL LIMIT ?5";
        let parameters = (user, Membership::Join.number(), Membership::Invite.number(), now, limit);
        self.all(sql, parameters, |row| Ok((row.get(0)?, from_json(row, 1)?)))
    }

    /// Returns the ids of the meetings whose link has not expired, and when it was made.
    fn working_links(&self, now: TimestampMs, limit: usize) -> Result<Vec<(String, TimestampMs)>> {
        let sql = "SELECT id, meeting ->> 'link_since' FROM meetings INDEXED BY meetings_by_expiry \
                   WHERE expires_at > ?1 AND meeting ->> 'unlisted' IS NULL LIMIT ?2";
        self.all(sql, (now, limit), |row| Ok((row.get(0)?, row.get(1)?)))
    }

    /// Returns the meetings and invitees of e-mails that wait, after a given pair.
    fn waiting_mails(&self, after: &(String, String), limit: usize) -> Result<Vec<(String, String)>> {
        let sql = "SELECT meeting, invitee FROM meeting_mails INDEXED BY meeting_mails_waiting \
                   WHERE failure IS NULL AND (meeting, invitee) > (?1, ?2) ORDER BY meeting, invitee LIMIT ?3";
        self.all(sql, (&after.0, &after.1, limit), |row| Ok((row.get(0)?, row.get(1)?)))
    }

    /// Returns the day of a series if the e-mail to an invitee is only about that date.
    fn day_of_mail(&self, meeting: &str, invitee: &str) -> Result<Option<String>> {
        let sql = "SELECT day FROM meeting_mails WHERE meeting = ?1 AND invitee = ?2 AND day IS NOT NULL";
        self.one(sql, (meeting, invitee), |row| row.get(0))
    }

    /// Returns the invitees of a meeting whose e-mail is not sent, with the reason if it was given up.
    fn unsent_mails(&self, meeting: &str, limit: usize) -> Result<Vec<(String, Option<String>)>> {
        let sql = "SELECT invitee, failure FROM meeting_mails WHERE meeting = ?1 LIMIT ?2";
        self.all(sql, (meeting, limit), |row| Ok((row.get(0)?, row.get(1)?)))
    }

    /// Returns the guests of all meetings, ordered by room.
    fn guests(&self, limit: usize) -> Result<Vec<Guest>> {
        let sql = "SELECT user, confined_to, created_at, confined_until FROM accounts INDEXED BY accounts_confined_active \
                   WHERE confined_to IS NOT NULL AND deactivated = 0 ORDER BY confined_to LIMIT ?1";
        self.all(sql, [limit], |row| {
            Ok(Guest { user: row.get(0)?, room: row.get(1)?, created_at: row.get(2)?, until: row.get(3)? })
        })
    }

    fn guest_count(&self) -> Result<usize> {
        let sql = "SELECT count(*) FROM accounts INDEXED BY accounts_confined_active \
                   WHERE confined_to IS NOT NULL AND deactivated = 0";
        Ok(self.one(sql, [], |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns how many guests a room has had within the lifetime of their accounts.
    fn recent_guest_count(&self, room: &str, now: TimestampMs) -> Result<usize> {
        let sql = "SELECT count(*) FROM accounts INDEXED BY accounts_confined WHERE confined_to = ?1 AND confined_until > ?2";
        Ok(self.one(sql, (room, now), |row| row.get(0))?.unwrap_or(0))
    }
}
