//! The table of the telephones that have a line, or have had one within a day.

mod schema;

pub(crate) use alphorn_model::DAY_MS;
use alphorn_model::telephone::TelephoneState;
use alphorn_model::{Fact, Position, Record, fact::MeetingFact};
use alphorn_store::{Result, Schema, TableSet, Write, sql::to_json};

/// The table, for the store.
pub struct ConferenceTables;

impl TableSet for ConferenceTables {
    fn schema(&self) -> Schema {
        schema::SCHEMA
    }

    fn apply(&self, write: &Write<'_>, _: &Record, fact: &Fact) -> Result<()> {
        match fact {
            Fact::Meeting(MeetingFact::TelephoneAdded { telephone }) => {
                write.run(
                    "DELETE FROM telephones WHERE has_line = 0 AND since < ?1",
                    [write.time.saturating_sub(DAY_MS)],
                )?;

                let sql = "INSERT OR IGNORE INTO telephones VALUES (?1, ?2, ?3, ?4, ?5, ?6, 1, NULL, ?5, ?5)";
                let state = to_json(&TelephoneState::Dialling)?;
                write.run(
                    sql,
                    (&telephone.id, &telephone.meeting, write.pos.0, to_json(telephone)?, write.time, state),
                )?;
            }
            Fact::Meeting(MeetingFact::TelephoneChanged { id, state, process }) => {
                let sql = "UPDATE telephones SET since = iif(state = ?2, since, ?5), state = ?2, has_line = ?3, process = ?4, \
                           seen_at = ?5 WHERE id = ?1";
                write.run(sql, (id, to_json(state)?, state.has_line(), process, write.time))?;
            }
            _ => {}
        }
        Ok(())
    }

    fn erase_fact(&self, write: &Write<'_>, _: Position, fact: &Fact) -> Result<()> {
        if let Fact::Meeting(MeetingFact::TelephoneAdded { telephone }) = fact {
            let sql = "UPDATE telephones SET telephone = json_set(telephone, '$.number', '', '$.name', '') WHERE id = ?1";
            write.run(sql, [&telephone.id])?;
        }
        Ok(())
    }
}
