//! Runs the program, and sends simple HTTP requests.
#![expect(dead_code, reason = "each test program uses only a part")]

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};

/// Returns a command for the program, with an empty environment.
pub(crate) fn alphorn() -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_alphorn"));
    command.env_clear();
    command
}

/// A running server on free ports.
pub(crate) struct Running {
    data_dir: PathBuf,
    _home: Option<tempfile::TempDir>,
    child: Option<Child>,
    announcement: String,
    addresses: Vec<SocketAddr>,
}

impl Running {
    pub(crate) fn start(flags: &[&str]) -> Self {
        Self::start_with(&[], flags)
    }

    pub(crate) fn start_with(environment: &[(&str, &str)], flags: &[&str]) -> Self {
        let home = tempfile::tempdir().unwrap();
        let data_dir = home.path().join("data");
        let mut server = Self {
            data_dir,
            _home: Some(home),
            child: None,
            announcement: String::new(),
            addresses: Vec::new(),
        };
        server.launch(environment, flags);
        server
    }

    /// Starts a server on a data directory that is not deleted afterwards.
    pub(crate) fn start_on(data_dir: &Path, environment: &[(&str, &str)]) -> Self {
        let data_dir = data_dir.to_path_buf();
        let mut server =
            Self { data_dir, _home: None, child: None, announcement: String::new(), addresses: Vec::new() };
        server.launch(environment, &[]);
        server
    }

    pub(crate) fn start_again(&mut self, flags: &[&str]) {
        self.launch(&[], flags);
    }

    pub(crate) fn data_dir(&self) -> PathBuf {
        self.data_dir.clone()
    }

    /// The text that the server printed at its start.
    pub(crate) fn announcement(&self) -> &str {
        &self.announcement
    }

    pub(crate) fn plain(&self) -> SocketAddr {
        self.addresses[1]
    }

    pub(crate) fn encrypted(&self) -> SocketAddr {
        self.addresses[0]
    }

    fn command(&self, flags: &[&str]) -> Command {
        let mut command = alphorn();
        command.args(["serve", "--listen", "https://127.0.0.1:0", "--listen", "http://127.0.0.1:0"]);
        command.arg("--data-dir").arg(self.data_dir()).args(flags);
        if !self.data_dir().join("server_name").exists() && !flags.contains(&"--server-name") {
            command.args(["--server-name", "localhost"]);
        }
        command
    }

    fn launch(&mut self, environment: &[(&str, &str)], flags: &[&str]) {
        let mut command = self.command(flags);
        command.envs(environment.iter().copied()).stdout(Stdio::piped()).stderr(Stdio::null());
        let mut child = command.spawn().unwrap();
        let lines = BufReader::new(child.stdout.take().unwrap());
        self.child = Some(child);
        self.read_announcement(lines);
    }

    fn read_announcement(&mut self, mut lines: BufReader<ChildStdout>) {
        self.announcement.clear();
        self.addresses.clear();
        let mut line = String::new();
        while !line.starts_with("Press Ctrl-C") {
            line.clear();
            assert_ne!(
                lines.read_line(&mut line).unwrap(),
                0,
                "the server exited after printing: {}",
                self.announcement
            );
            self.announcement.push_str(&line);
            let url = line.trim().strip_prefix("http").map(|rest| rest.trim_start_matches(['s', ':', '/']));
            self.addresses.extend(url.and_then(|address| address.parse::<SocketAddr>().ok()));
        }
    }

    /// Sends SIGHUP, like `systemctl reload`.
    pub(crate) fn reload(&self) {
        kill_process(Pid::from_child(self.child.as_ref().unwrap()), Signal::HUP).unwrap();
    }

    /// Stops the server, and checks its exit status.
    pub(crate) fn stop(&mut self) {
        let mut child = self.child.take().unwrap();
        let pid = Pid::from_raw(i32::try_from(child.id()).unwrap()).unwrap();
        kill_process(pid, Signal::TERM).unwrap();
        let start = Instant::now();
        loop {
            if let Some(status) = child.try_wait().unwrap() {
                assert!(status.success(), "{status}");
                return;
            }
            assert!(start.elapsed() < Duration::from_secs(90), "the server does not stop");
            std::thread::sleep(Duration::from_millis(10));
        }
    }

    /// Starts another server on the same data directory, which must fail, and returns its error message.
    pub(crate) fn refused(&self, flags: &[&str]) -> String {
        let output = self.command(flags).output().unwrap();
        assert!(!output.status.success());
        String::from_utf8_lossy(&output.stderr).into_owned()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        if let Some(mut child) = self.child.take() {
            child.kill().unwrap();
            child.wait().unwrap();
        }
    }
}

/// Another program, which is killed when this value is dropped.
pub(crate) struct Daemon(Child);

impl Daemon {
    /// Starts a program, and waits until it listens on a TCP port.
    pub(crate) fn start(command: &mut Command, port: u16) -> Self {
        let child = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn();
        assert!(child.is_ok(), "cannot run {command:?}: ./test installs it");
        let daemon = Self(child.unwrap());
        wait_for("the program's port", || TcpStream::connect(("127.0.0.1", port)).ok());
        daemon
    }
}

impl Drop for Daemon {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}

/// Returns unused ports below the range from which the kernel assigns them, so that no other socket takes them.
pub(crate) fn free_ports<const N: usize>() -> [u16; N] {
    static NEXT: AtomicU16 = AtomicU16::new(0);
    let first = 10_000 + u16::try_from(std::process::id() % 20).unwrap() * 100;
    let mut ports = std::iter::repeat_with(|| first + NEXT.fetch_add(1, Ordering::Relaxed));
    [(); N].map(|()| ports.find(|port| TcpListener::bind(("0.0.0.0", *port)).is_ok()).unwrap())
}

/// Repeats an attempt until it has a result.
pub(crate) fn wait_for<T>(what: &str, mut attempt: impl FnMut() -> Option<T>) -> T {
    let start = Instant::now();
    loop {
        if let Some(result) = attempt() {
            return result;
        }
        assert!(start.elapsed() < Duration::from_secs(90), "timed out waiting for {what}");
        std::thread::sleep(Duration::from_millis(100));
    }
}

/// Sends a GET request, and returns the status and body.
pub(crate) fn get(address: SocketAddr, path: &str) -> (u16, String) {
    send(address, &format!("GET {path} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n"))
}

/// Sends a POST request, and returns the status and body.
pub(crate) fn post(address: SocketAddr, path: &str, body: &str) -> (u16, String) {
    let head = format!(
        "POST {path} HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\nconnection: close"
    );
    send(address, &format!("{head}\r\ncontent-length: {}\r\n\r\n{body}", body.len()))
}

fn send(address: SocketAddr, request: &str) -> (u16, String) {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(90))).unwrap();
    stream.write_all(request.as_bytes()).unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).unwrap();
    let (head, body) = response.split_once("\r\n\r\n").unwrap();
    (head[9..12].parse().unwrap(), body.to_owned())
}
