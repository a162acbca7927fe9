//! Finds instants in which no other thread of this process runs. A worker that has been woken but has not begun its round, and
//! a task that is no worker, are visible only in this way.

use std::fs;
use std::io;

/// Calls `read`, and returns its result if all other threads have slept from before the call until after it.
pub(crate) fn observe<T>(read: impl FnOnce() -> T) -> io::Result<Option<T>> {
    let Some(before) = sleeping_threads()? else { return Ok(None) };
    let value = read();
    Ok((sleeping_threads()? == Some(before)).then_some(value))
}

/// Returns how often each other thread has been switched out, or `None` if one of them does not sleep.
fn sleeping_threads() -> io::Result<Option<Vec<String>>> {
    let own = fs::read_link("/proc/thread-self")?;
    let mut counts = Vec::new();

    for entry in fs::read_dir("/proc/self/task")? {
        let path = entry?.path();
        if path.file_name() == own.file_name() {
            continue;
        }

        // A thread that has just ended has no status.
        let status = fs::read_to_string(path.join("status")).unwrap_or_default();
        if !status.contains("\nState:\tS") {
            return Ok(None);
        }
        counts.extend(status.split_once("\nvoluntary_ctxt_switches").map(|(_, counts)| counts.to_owned()));
    }
    Ok(Some(counts))
}
