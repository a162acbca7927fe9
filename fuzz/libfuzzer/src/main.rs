//! Lets libFuzzer call one fuzz target. The script `run` sets the variables.
#![no_main]

use std::ffi::OsString;
use std::fmt::Display;
use std::fs::{self, File};
use std::os::unix::fs::FileExt as _;
use std::sync::LazyLock;
use std::{env, process};

use alphorn_fuzz::targets::{self, Target};

static TARGET: LazyLock<&Target> = LazyLock::new(|| {
    let name = variable("ALPHORN_FUZZ_TARGET");
    or_exit(targets::find(&name.to_string_lossy()).ok_or("unknown target"))
});

/// Has the latest input. Without a sanitizer, a stack overflow kills libFuzzer before it can save that.
static LATEST: LazyLock<File> = LazyLock::new(|| or_exit(File::create(variable("ALPHORN_FUZZ_LATEST"))));

libfuzzer_sys::fuzz_target!(init: write_dictionary(), |input: &[u8]| {
    or_exit(LATEST.write_all_at(input, 0));
    or_exit(LATEST.set_len(input.len() as u64));
    (TARGET.run)(input);
});

/// Writes the target's tokens, before libFuzzer reads its options.
fn write_dictionary() {
    let escape = |token: &str| token.bytes().map(|byte| format!("\\x{byte:02x}")).collect::<String>();
    let tokens = TARGET.tokens.iter().filter(|token| !token.is_empty());
    let lines: String = tokens.map(|token| format!("\"{}\"\n", escape(token))).collect();

    // libFuzzer refuses an empty file.
    or_exit(fs::write(variable("ALPHORN_FUZZ_DICTIONARY"), format!("# {}\n{lines}", TARGET.name)));
}

fn variable(name: &str) -> OsString {
    or_exit(env::var_os(name).ok_or(format!("{name} is not set")))
}

fn or_exit<T>(result: Result<T, impl Display>) -> T {
    result.unwrap_or_else(|error| {
        eprintln!("error: {error}");
        process::exit(2)
    })
}
