//! Reads the log table of a database as its format says, without the server's code.

/// The SQL for the JSON of a record that is not deflated, without its checksum.
pub const JSON: &str = "CAST(substr(body, iif(substr(body, 1, 1) = x'02', 6, 1)) AS TEXT)";
