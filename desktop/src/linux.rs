//! Linux: settings, processes, the session and the speaker.

pub mod process;
mod session;
mod speaker;
pub mod x11;

use std::{
    io,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use gtk4::{gio, glib};
pub use session::{Session, session_name};
pub use speaker::SPEAKER;

use crate::settings::Machine;

pub fn machine_settings() -> io::Result<Machine> {
    let file = Path::new("/etc/alphorn-desktop.conf");
    if file.exists() { Machine::read(file) } else { Ok(Machine::default()) }
}

pub fn state_folder() -> io::Result<PathBuf> {
    // Home folders can be shared, and each computer has a link of its own.
    Ok(glib::user_data_dir().join("alphorn-desktop").join(glib::host_name()))
}

pub fn open_url(url: &str) -> bool {
    gio::AppInfo::launch_default_for_uri(url, gio::AppLaunchContext::NONE).is_ok()
        || Command::new("xdg-open")
            .arg(url)
            .stdin(Stdio::null())
            .spawn()
            .map(|mut child| std::thread::spawn(move || child.wait()))
            .is_ok()
}

pub fn time_of_day(time_ms: i64) -> Option<String> {
    Some(glib::DateTime::from_unix_local(time_ms / 1_000).ok()?.format("%H:%M").ok()?.into())
}

pub fn show_error(text: &str) {
    eprintln!("{text}");
}

/// GTK reads these only from the environment. Drawing without a GPU saves memory.
pub fn prepare() -> io::Result<()> {
    use std::os::unix::process::CommandExt as _;
    if std::env::var_os("GSK_RENDERER").is_some() {
        return Ok(());
    }
    let settings = [("GSK_RENDERER", "cairo"), ("GDK_DEBUG", "gl-disable"), ("GDK_DISABLE", "gl,vulkan")];
    Err(Command::new(std::env::current_exe()?).args(std::env::args_os().skip(1)).envs(settings).exec())
}
