//! Finds the `alphorn` executable under test.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

/// Returns the path of the `alphorn` executable.
///
/// `ALPHORN_BIN` selects it. Otherwise, it is built into the target folder of the running test, with the same
/// profile. It is built each time, and not only if it is missing, so that tests never use an outdated
/// program.
///
/// # Errors
/// If there is no such executable and it cannot be built.
pub fn alphorn() -> Result<PathBuf, String> {
    static BINARY: OnceLock<Result<PathBuf, String>> = OnceLock::new();
    BINARY.get_or_init(|| locate("alphorn", environment("ALPHORN_BIN").map(PathBuf::from))).clone()
}

/// Returns the program that acts as the next release. If `ALPHORN_BIN` is set and has one next to it, it is that one.
///
/// # Errors
/// If it cannot be built.
pub fn next_release() -> Result<PathBuf, String> {
    static BINARY: OnceLock<Result<PathBuf, String>> = OnceLock::new();
    BINARY.get_or_init(|| variant("alphorn-next-release")).clone()
}

/// Returns the program whose clock tests can move. It is found like [`next_release`].
///
/// # Errors
/// If it cannot be built.
pub fn moving_clock() -> Result<PathBuf, String> {
    static BINARY: OnceLock<Result<PathBuf, String>> = OnceLock::new();
    BINARY.get_or_init(|| variant("alphorn-moving-clock")).clone()
}

fn variant(name: &str) -> Result<PathBuf, String> {
    let neighbour = environment("ALPHORN_BIN").map(|path| Path::new(&path).with_file_name(name));
    locate(name, neighbour.filter(|path| path.is_file()))
}

/// Returns an environment variable that configures a test program.
#[must_use]
#[expect(clippy::disallowed_methods, reason = "the only place that reads the environment of test programs")]
pub fn environment(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

fn locate(name: &str, chosen: Option<PathBuf>) -> Result<PathBuf, String> {
    if let Some(path) = chosen {
        return if path.is_file() { Ok(path) } else { Err(format!("ALPHORN_BIN is not a file: {path:?}")) };
    }
    let own =
        std::env::current_exe().map_err(|error| format!("the path of this program is unknown: {error}"))?;
    let profile_dir = profile_dir(&own).ok_or_else(|| format!("no target directory above {own:?}"))?;
    let binary = profile_dir.join(format!("{name}{}", std::env::consts::EXE_SUFFIX));
    build(name, profile_dir)?;
    if binary.is_file() { Ok(binary) } else { Err(format!("cargo build did not create {binary:?}")) }
}

/// Returns `target/debug` for a test in `target/debug/build/PACKAGE/HASH/out`, for `target/debug/kill-test` and for an example.
fn profile_dir(executable: &Path) -> Option<&Path> {
    /// The folders `build`, `PACKAGE`, `HASH` and `out`.
    const TEST_DEPTH: usize = 4;

    let dir = executable.parent()?;
    match dir.file_name()?.to_str()? {
        "out" => dir.ancestors().nth(TEST_DEPTH),
        "examples" => dir.parent(),
        _ => Some(dir),
    }
}

fn build(name: &str, profile_dir: &Path) -> Result<(), String> {
    let profile = match profile_dir.file_name().and_then(|name| name.to_str()) {
        Some("debug") | None => "dev",
        Some(other) => other,
    };
    let target_dir = profile_dir.parent().ok_or_else(|| format!("{profile_dir:?} has no parent"))?;
    let cargo = environment("CARGO").unwrap_or_else(|| "cargo".to_owned());
    let mut command = Command::new(cargo);
    // Cargo has described the running package in these variables. `ring` and all that depends on it would be compiled
    // again whenever they change.
    for (name, _) in std::env::vars_os() {
        if ["CARGO_PKG_", "CARGO_MANIFEST_"].iter().any(|start| name.to_string_lossy().starts_with(start)) {
            command.env_remove(name);
        }
    }
    let folder = env!("CARGO_MANIFEST_DIR");
    let output = command
        // This selection has the same features as `cargo test --workspace`, so nothing is compiled twice.
        .args(["build", "--quiet", "--workspace", "--examples", "--bin", name, "--profile", profile])
        .arg("--target-dir")
        .arg(target_dir)
        .current_dir(folder)
        .output()
        .map_err(|error| {
            format!("cannot run cargo in {folder} (set ALPHORN_BIN to use an existing executable): {error}")
        })?;
    if output.status.success() {
        return Ok(());
    }
    Err(format!("cargo build of {name} failed:\n{}", String::from_utf8_lossy(&output.stderr)))
}
