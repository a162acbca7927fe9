//! A process that is killed when the test process exits.

use std::io::{Result, Write as _};
use std::process::{Child, ChildStdin, Command, Stdio};

use rustix::process::{Pid, Signal, kill_process};

/// Kills the process `$1` when its standard input is closed without a message, which happens if the test
/// process exits in any way. It ignores Ctrl-C, because the server may be paused and unable to react.
const WATCHDOG: &str = r#"trap "" INT TERM HUP; read -r word || kill -KILL "$1""#;

/// A running server. Dropping the value kills it with SIGKILL.
#[derive(Debug)]
pub struct Process {
    child: Child,
    /// Notified when the server has exited.
    watchdog: Option<(Child, ChildStdin)>,
    /// True after SIGSTOP.
    pub(crate) paused: bool,
}

impl Process {
    /// Starts a process without standard input.
    pub fn spawn(command: &mut Command) -> Result<Self> {
        let child = command.stdin(Stdio::null()).spawn()?;
        let mut process = Self { child, watchdog: None, paused: false };
        let mut watchdog = Command::new("sh")
            .args(["-c", WATCHDOG, "watchdog", &process.pid().to_string()])
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()?;
        process.watchdog = watchdog.stdin.take().map(|input| (watchdog, input));
        Ok(process)
    }

    pub(crate) fn pid(&self) -> u32 {
        self.child.id()
    }

    pub(crate) fn signal(&self, signal: Signal) -> Result<()> {
        let pid = i32::try_from(self.pid()).ok().and_then(Pid::from_raw);
        let pid = pid.ok_or_else(|| std::io::Error::other("no such process id"))?;
        Ok(kill_process(pid, signal)?)
    }

    /// Returns the exit status if the process has exited.
    pub(crate) fn exit_status(&mut self) -> Option<String> {
        self.child.try_wait().ok().flatten().map(|status| status.to_string())
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // An error means that the process has already exited.
        let _ = self.child.kill();
        let _ = self.child.wait();
        // Until here, the process id cannot be reused.
        if let Some((mut watchdog, mut input)) = self.watchdog.take() {
            let _ = input.write_all(b"gone\n");
            let _ = watchdog.wait();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::ExitStatusExt as _;
    use std::time::{Duration, Instant};

    use super::*;

    fn sleeper() -> Child {
        Command::new("sleep").arg("60").spawn().unwrap()
    }

    fn watchdog(process: &Child) -> (Child, ChildStdin) {
        let mut watchdog = Command::new("sh")
            .args(["-c", WATCHDOG, "watchdog", &process.id().to_string()])
            .stdin(Stdio::piped())
            .spawn()
            .unwrap();
        let input = watchdog.stdin.take().unwrap();
        (watchdog, input)
    }

    /// Returns true after the watchdog has executed `trap`. SIGINT is the second bit.
    fn ignores_interrupts(process: &Child) -> bool {
        let status = std::fs::read_to_string(format!("/proc/{}/status", process.id())).unwrap();
        let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:")).unwrap().trim();
        u64::from_str_radix(mask, 16).unwrap() & 2 != 0
    }

    #[test]
    fn a_paused_process_is_killed_when_its_parent_exits() {
        let mut sleeper = sleeper();
        let (mut watchdog, input) = watchdog(&sleeper);
        kill_process(Pid::from_child(&sleeper), Signal::STOP).unwrap();
        while !ignores_interrupts(&watchdog) {
            std::thread::sleep(Duration::from_millis(5));
        }
        // Ctrl-C also reaches the watchdog, which must ignore it.
        kill_process(Pid::from_child(&watchdog), Signal::INT).unwrap();
        drop(input);
        watchdog.wait().unwrap();
        let deadline = Instant::now() + Duration::from_secs(60);
        let status = loop {
            if let Some(status) = sleeper.try_wait().unwrap() {
                break status;
            }
            if Instant::now() > deadline {
                sleeper.kill().unwrap();
                panic!("the process was not killed in time");
            }
            std::thread::sleep(Duration::from_millis(10));
        };
        assert_eq!(status.signal(), Some(9));
    }

    #[test]
    fn a_notified_watchdog_kills_nothing() {
        let mut sleeper = sleeper();
        let (mut watchdog, mut input) = watchdog(&sleeper);
        input.write_all(b"gone\n").unwrap();
        drop(input);
        watchdog.wait().unwrap();
        let status = sleeper.try_wait().unwrap();
        sleeper.kill().unwrap();
        sleeper.wait().unwrap();
        assert_eq!(status, None);
    }
}
