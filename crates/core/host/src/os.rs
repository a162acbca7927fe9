//! Calls to the operating system.

use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::Command;

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// Settings for glibc's allocator: few arenas, and free memory is returned to the system. By default, each thread keeps
/// its memory, which would be a third of an idle server's memory (`bench/results/server.md`).
const ALLOCATOR: [(&str, &str); 2] = [("MALLOC_ARENA_MAX", "2"), ("MALLOC_TRIM_THRESHOLD_", "131072")];

/// Returns the host name.
pub fn host_name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

/// Raises the limit of open files as far as possible. The usual 1,024 are too few for a medium-sized server.
pub fn raise_file_limit() {
    let limit = getrlimit(Resource::Nofile);
    let raised = Rlimit { current: limit.maximum, maximum: limit.maximum };
    if limit.current != limit.maximum
        && let Err(error) = setrlimit(Resource::Nofile, raised)
    {
        tracing::warn!(%error, "could not raise the open-file limit");
    }
}

/// Replaces the process by another instance of the program with the allocator's settings in its environment, because
/// glibc reads them before `main`. The process id stays the same. Existing settings are not changed.
pub fn configure_allocator() {
    let unset: Vec<_> = ALLOCATOR.iter().filter(|(name, _)| std::env::var_os(name).is_none()).collect();
    if unset.is_empty() || !cfg!(target_env = "gnu") {
        return;
    }
    let mut arguments = std::env::args_os();
    let mut again = Command::new("/proc/self/exe");
    if let Some(name) = arguments.next() {
        again.arg0(name);
    }
    again.args(arguments).envs(unset.into_iter().copied());
    // `exec` only returns if it fails. The server then runs with the defaults, and needs more memory.
    let _why = again.exec();
}

/// Restores the name that `ps` and `top` show. A process that has replaced itself by `/proc/self/exe` is called `exe`.
pub fn restore_name() {
    // The program works with either name.
    let _why = std::fs::write("/proc/self/comm", "alphorn");
}

/// Returns the available space and the size of the disk with a directory, in bytes.
pub fn disk_space(folder: &Path) -> Option<(u64, u64)> {
    let found = rustix::fs::statvfs(folder).ok()?;
    Some((found.f_bavail.saturating_mul(found.f_frsize), found.f_blocks.saturating_mul(found.f_frsize)))
}

/// Runs work that something outside can block. The runtime's threads for blocking work also read the store. Returns `None`
/// if it panics.
pub async fn on_own_thread<T: Send + 'static>(
    name: &str,
    work: impl FnOnce() -> T + Send + 'static,
) -> Option<T> {
    let (sender, receiver) = tokio::sync::oneshot::channel();
    std::thread::Builder::new().name(name.to_owned()).spawn(move || drop(sender.send(work()))).ok()?;
    receiver.await.ok()
}
