//! Windows: native controls, which need no GPU and work over remote desktop.

mod speaker;
mod tray;
mod window;

use std::{io, path::PathBuf};

pub use speaker::SPEAKER;
pub use window::run;
use winsafe::{HKEY, HWND, RegistryValue, co, prelude::*};

use crate::settings::Machine;

/// A group policy goes before what the installer has written.
pub fn machine_settings() -> io::Result<Machine> {
    Ok(Machine::from(|name| {
        [r"Software\Policies\Alphorn", r"Software\Alphorn"].into_iter().find_map(|key| {
            match HKEY::LOCAL_MACHINE.RegGetValue(Some(key), Some(name), co::RRF::RT_ANY) {
                Ok(RegistryValue::Sz(text)) => Some(text),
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
    std::process::Command::new("rundll32.exe").args(["url.dll,FileProtocolHandler", url]).spawn().is_ok()
}

pub fn show_error(text: &str) {
    let _nothing_else_can_tell = HWND::NULL.MessageBox(text, "Alphorn", co::MB::ICONERROR);
}
