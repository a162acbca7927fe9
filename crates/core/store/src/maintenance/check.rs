//! Checks a database completely: its structure, its log, and whether the tables follow from the log.

use std::path::Path;

use alphorn_model::Seq;

use super::{fresh_copy::write_copy, remove_database};
use crate::{Reader, Result, StoreError, connection::open_reader};

/// The result of a check.
#[derive(Debug, Default)]
pub struct CheckReport {
    /// The number of records in the log.
    pub records: u64,
    /// Descriptions of all problems. Empty if the store is valid.
    pub problems: Vec<String>,
}

/// Checks the database at `path`. Its tables are compared with those of a copy in the temporary file `scratch`.
///
/// # Errors
/// If one of the files fails for another reason than damage.
pub fn check_at(path: &Path, scratch: &Path, progress: impl FnMut(Seq, Seq)) -> Result<CheckReport> {
    let mut report = CheckReport::default();

    let structure = open_reader(path).and_then(|connection| {
        Reader::new(&connection, None).all("PRAGMA integrity_check(20)", [], |row| row.get::<_, String>(0))
    });
    match structure.map_err(StoreError::suspecting_damage) {
        Ok(lines) => {
            report
                .problems
                .extend(lines.iter().filter(|line| *line != "ok").map(|line| format!("SQLite: {line}")));
        }
        Err(StoreError::Damaged(problem)) => report.problems.push(problem),
        Err(error) => return Err(error),
    }

    match write_copy(path, scratch, None, true, progress) {
        Ok(copy) => {
            report.records = copy.end.0;
            report.problems.extend(copy.differences);
        }
        Err(error) if error.is_damage() => report.problems.push(error.to_string()),
        Err(error) => return Err(error),
    }

    remove_database(scratch)?;
    report.problems.dedup();
    Ok(report)
}
