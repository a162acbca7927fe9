//! Runs child processes and ends those that hang.

use std::fs;
use std::process::{Child, Command, ExitStatus};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};

/// How a process ended.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Exit {
    Success,
    Failure(String),
    TimedOut,
}

/// While one of these runs, a command is not hanging, however slow the machine is.
const COMPILERS: [&str; 4] = ["rustc", "clippy-driver", "rustdoc", "cc1"];

/// Runs `command`, and returns what it prints. If it fails, the error contains its message.
pub(crate) fn output_of(command: &mut Command) -> Result<String> {
    let program = command.get_program().display().to_string();
    let output = command.output().with_context(|| format!("cannot run {program}"))?;
    ensure!(
        output.status.success(),
        "{program} failed ({}): {}",
        output.status,
        String::from_utf8_lossy(&output.stderr).trim()
    );
    String::from_utf8(output.stdout).with_context(|| format!("the output of {program} is not UTF-8"))
}

/// Runs `command`. Kills it with all its descendants if it has neither compiled nor made progress for `limit`.
pub(crate) fn run_watched(
    command: &mut Command,
    limit: Duration,
    mut has_progressed: impl FnMut() -> bool,
) -> Result<Exit> {
    let mut child =
        command.spawn().with_context(|| format!("cannot start {}", command.get_program().display()))?;
    let (mut active, mut inspected) = (Instant::now(), Instant::now());
    loop {
        if let Some(status) = child.try_wait()? {
            return Ok(exit(status));
        }
        if inspected.elapsed() >= limit / 100 {
            inspected = Instant::now();
            if has_progressed() || is_compiling(child.id())? {
                active = inspected;
            } else if active.elapsed() >= limit {
                kill_tree(&mut child)?;
                return Ok(Exit::TimedOut);
            }
        }
        thread::sleep(Duration::from_millis(100));
    }
}

/// Returns true if a compiler is among the descendants of a process.
pub(crate) fn is_compiling(process: u32) -> Result<bool> {
    Ok(tree_of(process)?.into_iter().any(is_compiler))
}

fn is_compiler(process: u32) -> bool {
    fs::read_to_string(format!("/proc/{process}/comm")).is_ok_and(|name| COMPILERS.contains(&name.trim()))
}

fn exit(status: ExitStatus) -> Exit {
    if status.success() { Exit::Success } else { Exit::Failure(status.to_string()) }
}

/// Kills a process with its descendants, which are found by their parent ids. They have no process group of their own,
/// so that Ctrl-C reaches them.
fn kill_tree(child: &mut Child) -> Result<()> {
    // The shell has its own `kill`, while the program is not among Debian's essential ones.
    let ids = tree_of(child.id())?.iter().map(u32::to_string).collect::<Vec<_>>().join(" ");
    Command::new("sh").args(["-c", &format!("kill -KILL {ids}")]).status()?;
    child.wait()?;
    Ok(())
}

/// Returns a process and its descendants.
fn tree_of(root: u32) -> Result<Vec<u32>> {
    let (mut tree, parents, mut next) = (vec![root], parents_by_process()?, 0);
    while let Some(&parent) = tree.get(next) {
        tree.extend(
            parents.iter().filter(|(_, its_parent)| *its_parent == parent).map(|(process, _)| process),
        );
        next += 1;
    }
    Ok(tree)
}

/// Returns the children of a process.
pub(crate) fn children_of(process: u32) -> Result<Vec<u32>> {
    let parents = parents_by_process()?.into_iter();
    Ok(parents.filter(|(_, parent)| *parent == process).map(|(child, _)| child).collect())
}

/// Returns the ids of all processes on this machine with those of their parents.
fn parents_by_process() -> Result<Vec<(u32, u32)>> {
    let mut parents = Vec::new();
    for entry in fs::read_dir("/proc").context("cannot list processes")? {
        let path = entry?.path();
        // The process may have ended in the meantime.
        let Ok(stat) = fs::read_to_string(path.join("stat")) else { continue };
        if let Some(pair) = process_and_parent(&stat) {
            parents.push(pair);
        }
    }
    Ok(parents)
}

/// Parses the line `PID (NAME) STATE PPID …`, where NAME can contain spaces and brackets.
fn process_and_parent(stat: &str) -> Option<(u32, u32)> {
    let (process, rest) = stat.split_once(" (")?;
    let (_, fields) = rest.rsplit_once(") ")?;
    let parent = fields.split(' ').nth(1)?;
    Some((process.parse().ok()?, parent.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_can_contain_brackets() {
        assert_eq!(process_and_parent("42 (a (b) c) S 7 42 42 0"), Some((42, 7)));
        assert_eq!(process_and_parent("nonsense"), None);
    }

    #[test]
    fn failures_and_timeouts_are_distinguished() {
        let timeout = Duration::from_secs(20);
        assert_eq!(run_watched(&mut Command::new("true"), timeout, || false).unwrap(), Exit::Success);
        assert!(matches!(
            run_watched(&mut Command::new("false"), timeout, || false).unwrap(),
            Exit::Failure(_)
        ));
    }

    #[test]
    fn a_command_that_makes_progress_or_compiles_has_no_limit() {
        let limit = Duration::from_millis(300);
        assert_eq!(run_watched(Command::new("sleep").arg("1"), limit, || true).unwrap(), Exit::Success);
        let scratch = tempfile::tempdir().unwrap();
        let compiler = scratch.path().join("rustc");
        std::os::unix::fs::symlink("/bin/sh", &compiler).unwrap();
        let ended = run_watched(Command::new(compiler).args(["-c", "sleep 1; true"]), limit, || false);
        assert_eq!(ended.unwrap(), Exit::Success);
    }

    #[test]
    fn descendants_are_killed_after_a_timeout() {
        let scratch = tempfile::tempdir().unwrap();
        let marker = scratch.path().join("marker");
        let script = format!("(sleep 1; touch {}) & wait", marker.display());
        let ended =
            run_watched(Command::new("sh").args(["-c", &script]), Duration::from_millis(200), || false)
                .unwrap();
        assert_eq!(ended, Exit::TimedOut);
        thread::sleep(Duration::from_millis(1300));
        assert!(!marker.exists(), "the grandchild was not killed");
    }
}
