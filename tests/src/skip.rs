//! Tests that cannot run. Rust's harness counts them as passed, so they announce themselves, and `./test` lists them.

use std::io::Write as _;

use crate::binary::environment;
use crate::failure::fail;

/// Reports that this machine lacks something for the running test, which then has to return.
///
/// # Panics
/// In CI, where every test must run.
pub fn needs(missing: &str) {
    if environment("CI").is_some_and(|value| value == "true") {
        fail(&format!("this test needs {missing}, and CI skips nothing"));
    }
    announce(&format!("needs {missing}"));
}

/// Reports that the running test does not apply with `ALPHORN_TEST_LOG=jetstream`.
pub fn only_for_single_servers() {
    announce("applies only to a single server");
}

fn announce(reason: &str) {
    // The harness names the thread after the test. It hides what `println!` prints, but not this.
    let line = format!("\nSKIPPED {}: {reason}\n", std::thread::current().name().unwrap_or_default());
    let _closed = std::io::stdout().write_all(line.as_bytes());
}
