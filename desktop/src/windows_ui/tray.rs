//! The icon in the notification area.

use std::path::Path;

use winsafe::{AnyResult, HINSTANCE, HWND, IdOicStr, NOTIFYICONDATA, SIZE, Shell_NotifyIcon, co, prelude::*};

use crate::icon;

/// The message for clicks on the icon.
pub const CLICK: co::WM = co::WM::APP;

/// An icon file: its directory, a bitmap header, the rows from the bottom, and an empty mask.
fn icon_file(rings: bool) -> Vec<u8> {
    let (size, pixels) = (icon::SIZE, icon::pixels(rings));
    let rows = pixels.chunks(size as usize).rev().flatten().map(|pixel| i32::from_be_bytes(*pixel));
    let header = [
        size | size << 8,
        1 | 32 << 16,
        40 + 4 * size * (size + 1),
        22,
        40,
        size,
        2 * size,
        1 | 32 << 16,
        0,
        0,
        0,
        0,
        0,
        0,
    ];
    [0, 0, 1, 0, 1, 0]
        .into_iter()
        .chain(header.into_iter().chain(rows).chain((0..size).map(|_| 0)).flat_map(i32::to_le_bytes))
        .collect()
}

/// Changes the icon, or adds it, as after a restart of Explorer.
#[expect(unsafe_code, reason = "the structure takes copies of handles")]
pub fn show(window: &HWND, folder: &Path, (rings, status): (bool, &str)) -> AnyResult<()> {
    let (file, content) = (folder.join(if rings { "rings.ico" } else { "silent.ico" }), icon_file(rings));
    if std::fs::read(&file).ok().as_ref() != Some(&content) {
        std::fs::write(&file, content)?;
    }
    let icon = HINSTANCE::NULL.LoadImageIcon(
        IdOicStr::from_str(&file.to_string_lossy()),
        SIZE::default(),
        co::LR::LOADFROMFILE,
    )?;
    let mut data = NOTIFYICONDATA::default();
    // SAFETY: both handles outlive the calls, and the shell copies the icon.
    (data.hWnd, data.hIcon) = unsafe { (window.raw_copy(), icon.raw_copy()) };
    (data.uFlags, data.uCallbackMessage) = (co::NIF::ICON | co::NIF::MESSAGE | co::NIF::TIP, CLICK);
    data.set_szTip(&format!("Alphorn: {status}"));
    Ok(Shell_NotifyIcon(co::NIM::MODIFY, &data).or_else(|_| Shell_NotifyIcon(co::NIM::ADD, &data))?)
}
