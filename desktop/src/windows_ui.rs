//! The user interface on Windows: native controls, which need no GPU and work over remote desktop.

mod tray;
mod window;

use crate::app::App;

/// `start` is told whether there is a display. Every session has one, even if it is disconnected.
pub fn run(start: impl FnOnce(bool) -> App) -> Result<(), crate::Error> {
    window::run(start(true))
}
