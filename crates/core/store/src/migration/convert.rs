//! Changes tables and indexes to their present definitions, without reading the log.

use std::collections::BTreeMap;

use rusqlite::Connection;

use crate::{Reader, Result, progress::Reporter, schema};

const ROWS_PER_TRANSACTION: u64 = 200_000;
/// A table has this prefix while its rows are copied.
const FORMER: &str = "former__";

/// Creates new tables and indexes. Changed tables keep their rows, with the default value in each new column.
pub(super) fn convert(connection: &Connection, mut reporter: Reporter) -> Result<()> {
    let model = Connection::open_in_memory()?;
    schema::create_derived(&model)?;
    let (mut changed, wanted) = (definitions(connection, "table")?, definitions(&model, "table")?);
    changed.retain(|table, sql| wanted.get(table).is_some_and(|wanted| wanted != sql));
    let (mut done, mut all) = (0, 0);
    for table in changed.keys() {
        all +=
            connection.query_row(&format!("SELECT count(*) FROM {table}"), [], |row| row.get::<_, u64>(0))?;
        connection.execute_batch(&format!("ALTER TABLE {table} RENAME TO {FORMER}{table}"))?;
    }
    // This includes the indexes of renamed tables.
    let wanted = definitions(&model, "index")?;
    for (index, sql) in definitions(connection, "index")? {
        if wanted.get(&index) != Some(&sql) {
            connection.execute_batch(&format!("DROP INDEX {index}"))?;
        }
    }
    schema::create_derived(connection)?;
    for table in changed.keys() {
        copy_rows(connection, table, |rows| {
            done += rows;
            reporter.show(done, all);
        })?;
        connection.execute_batch(&format!("DROP TABLE {FORMER}{table}"))?;
    }
    Ok(())
}

fn definitions(connection: &Connection, kind: &str) -> Result<BTreeMap<String, String>> {
    let sql = "SELECT name, sql FROM sqlite_schema WHERE type = ?1 AND sql IS NOT NULL";
    let rows: Vec<(String, String)> = Reader::new(connection, None).all(sql, [kind], |row| row.try_into())?;
    Ok(rows.into_iter().collect())
}

/// Copies in the order of the primary key, which fills the pages.
fn copy_rows(connection: &Connection, table: &str, mut progress: impl FnMut(u64)) -> Result<()> {
    let (reader, former) = (Reader::new(connection, None), format!("{FORMER}{table}"));
    let names = |sql| reader.all(sql, [table, &former], |row| row.get::<_, String>(0));
    let columns =
        names("SELECT name FROM pragma_table_info(?1) JOIN pragma_table_info(?2) USING (name)")?.join(", ");
    let key = names("SELECT name FROM pragma_table_info(?2) WHERE pk > 0 ORDER BY pk")?;
    let (backwards, key) = (key.join(" DESC, "), key.join(", "));
    let mut condition = String::new();
    loop {
        let sql = format!(
            "INSERT INTO {table} ({columns}) SELECT {columns} FROM {former} {condition} ORDER BY {key} LIMIT ?1"
        );
        let copied = connection.execute(&sql, [ROWS_PER_TRANSACTION])? as u64;
        progress(copied);
        if copied < ROWS_PER_TRANSACTION {
            return Ok(());
        }
        condition = format!("WHERE ({key}) > (SELECT {key} FROM {table} ORDER BY {backwards} DESC LIMIT 1)");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::progress::Task;

    #[test]
    fn a_changed_table_keeps_its_rows_and_indexes() {
        let (folder, connection) = (tempfile::tempdir().unwrap(), Connection::open_in_memory().unwrap());
        schema::create_derived(&connection).unwrap();
        let layout = || ["table", "index"].map(|kind| definitions(&connection, kind).unwrap());
        let (expected, rows) = (layout(), ROWS_PER_TRANSACTION + 10);
        let earlier = format!(
            "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {rows}) \
             INSERT INTO meeting_mails SELECT i % 7, i, 1, 'refused', NULL FROM n; \
             ALTER TABLE meeting_mails RENAME COLUMN day TO obsolete; CREATE INDEX unused ON devices (device)"
        );
        connection.execute_batch(&earlier).unwrap();
        convert(&connection, Reporter::begin(&folder.path().join("db"), Task::ConvertTables)).unwrap();
        assert_eq!(layout(), expected);
        assert_eq!(
            connection.query_row("SELECT sum(sequence) FROM meeting_mails", [], |row| row.get(0)),
            Ok(rows)
        );
    }
}
