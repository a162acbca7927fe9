//! Windows: settings, processes, the session and the speaker.

mod installer;
pub mod process;
mod session;
mod speaker;

use std::{io, path::PathBuf};

pub use installer::start_in_sessions;
pub use session::{Session, session_name};
pub use speaker::SPEAKER;
use winsafe::{HKEY, HWND, RegistryValue, co, prelude::*};

use crate::settings::Machine;

/// A group policy goes before what the installer has written.
pub fn machine_settings() -> io::Result<Machine> {
    Ok(Machine::from(|name| {
        [r"Software\Policies\Alphorn", r"Software\Alphorn"].into_iter().find_map(|key| {
            match HKEY::LOCAL_MACHINE.RegGetValue(Some(key), Some(name), co::RRF::RT_ANY) {
                Ok(RegistryValue::Sz(text)) => Some(text),
                Ok(RegistryValue::Dword(number)) => Some(number.to_string()),
                _ => None,
            }
        })
    }))
}

pub fn state_folder() -> io::Result<PathBuf> {
    Ok(PathBuf::from(std::env::var_os("LOCALAPPDATA").ok_or(io::Error::other("LOCALAPPDATA is not set"))?)
        .join("Alphorn"))
}

pub fn open_url(url: &str) -> bool {
    // `ShellExecute` would run the window's messages while it waits.
    std::process::Command::new("rundll32.exe")
        .args(["url.dll,FileProtocolHandler", url])
        .stdin(std::process::Stdio::null())
        .spawn()
        .is_ok()
}

pub fn time_of_day(time_ms: i64) -> Option<String> {
    const FROM_1601_TO_1970_MS: i64 = 11_644_473_600_000;
    const TICKS_PER_MS: i64 = 10_000;

    let ticks = time_ms.checked_add(FROM_1601_TO_1970_MS)?.checked_mul(TICKS_PER_MS)?;
    let time = winsafe::FILETIME { dwLowDateTime: ticks as u32, dwHighDateTime: (ticks >> u32::BITS) as u32 };
    let universal = winsafe::FileTimeToSystemTime(&time).ok()?;
    let local = winsafe::SystemTimeToTzSpecificLocalTime(None, &universal).ok()?;
    Some(format!("{:02}:{:02}", local.wHour, local.wMinute))
}

pub fn show_error(text: &str) {
    let _nothing_else_can_tell = HWND::NULL.MessageBox(text, "Alphorn", co::MB::ICONERROR);
}
