//! What GTK 4 leaves out: keeping a window on top, placing it, and waking the display.
//!
//! These are requests to the window manager (Extended Window Manager Hints). It ignores them until it has adopted a window, and another
//! window can rise later, so a thread repeats them on a connection of its own.

use std::{
    sync::{Arc, Mutex, PoisonError},
    thread,
    time::Duration,
};

use gdk4_x11::X11Surface;
use gtk4::{self as gtk, gdk, prelude::*};
use x11rb::{
    CURRENT_TIME,
    connection::Connection as _,
    protocol::{
        dpms::{ConnectionExt as _, DPMSMode},
        xproto::{
            AtomEnum, ClientMessageEvent, ConfigureWindowAux, ConnectionExt as _, EventMask, MapState,
            ScreenSaver, Window,
        },
    },
    rust_connection::RustConnection,
};

use crate::Error;

const RAISE_INTERVAL: Duration = Duration::from_millis(500);
/// Leaves room for a frame and a panel.
const CORNER_MARGIN: i32 = 64;
const ADD_STATE: u32 = 1;
const ALL_WORKSPACES: u32 = u32::MAX;
/// Window managers obey a pager, where they may refuse an application.
const FROM_PAGER: u32 = 2;

x11rb::atom_manager! {
    Atoms: AtomsCookie { _NET_ACTIVE_WINDOW, _NET_WM_DESKTOP, _NET_WM_STATE, _NET_WM_STATE_ABOVE, }
}

pub fn wake_display() -> Result<(), Error> {
    let (connection, _) = x11rb::connect(None)?;
    connection.force_screen_saver(ScreenSaver::RESET)?.check()?;
    Ok(connection.dpms_force_level(DPMSMode::ON)?.check()?)
}

pub fn show_without_focus(window: &gtk::Window) {
    WidgetExt::realize(window);
    if let Some(surface) = window.surface().and_downcast::<X11Surface>() {
        surface.set_user_time(0);
    }
    window.set_visible(true);
}

/// A window that stays on top.
#[derive(Clone)]
pub struct Raised {
    id: Window,
    covers_screen: bool,
    /// Where its lower right corner goes at first.
    corner: Option<[i32; 2]>,
}

impl Raised {
    /// `None` without X11.
    pub fn of(window: &gtk::Window, covers_screen: bool, goes_to_corner: bool) -> Option<Self> {
        let surface = window.surface().and_downcast::<X11Surface>()?;
        let monitor = surface.display().monitors().item(0).and_downcast::<gdk::Monitor>();
        let corner = monitor.filter(|_| goes_to_corner).map(|monitor| {
            let area = monitor.geometry();
            [area.x() + area.width(), area.y() + area.height()]
                .map(|edge| (edge - CORNER_MARGIN) * monitor.scale_factor())
        });

        Some(Self { id: surface.xid().try_into().ok()?, covers_screen, corner })
    }
}

pub struct Raiser(Arc<Mutex<Option<Vec<Raised>>>>);

impl Raiser {
    pub fn start() -> Self {
        let next = Arc::new(Mutex::new(None));
        let shared = Arc::clone(&next);

        thread::spawn(move || {
            let Ok(manager) = WindowManager::connect() else { return };
            let mut windows = Vec::new();
            loop {
                thread::sleep(RAISE_INTERVAL);
                windows = shared.lock().unwrap_or_else(PoisonError::into_inner).take().unwrap_or(windows);
                if !windows.is_empty() {
                    let _a_window_may_have_closed = manager.raise(&mut windows);
                }
            }
        });
        Self(next)
    }

    /// Keeps these on top, instead of the earlier ones.
    pub fn keep(&self, windows: Vec<Raised>) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some(windows);
    }
}

struct WindowManager {
    connection: RustConnection,
    root: Window,
    atoms: Atoms,
}

impl WindowManager {
    fn connect() -> Result<Self, Error> {
        let (connection, screen) = x11rb::connect(None)?;
        let root = connection.setup().roots[screen].root;
        let atoms = Atoms::new(&connection)?.reply()?;
        Ok(Self { connection, root, atoms })
    }

    fn ask(&self, window: &Raised, request: u32, data: [u32; 5]) -> Result<(), Error> {
        let event = ClientMessageEvent::new(u32::BITS as u8, window.id, request, data);
        let mask = EventMask::SUBSTRUCTURE_REDIRECT | EventMask::SUBSTRUCTURE_NOTIFY;
        Ok(self.connection.send_event(false, self.root, mask, event)?.check()?)
    }

    fn raise(&self, windows: &mut [Raised]) -> Result<(), Error> {
        let atoms = self.atoms;
        let active = self
            .connection
            .get_property(false, self.root, atoms._NET_ACTIVE_WINDOW, AtomEnum::WINDOW, 0, 1)?
            .reply()?;
        let has_focus =
            active.value32().into_iter().flatten().any(|id| windows.iter().any(|window| window.id == id));

        for window in windows {
            self.ask(window, atoms._NET_WM_STATE, [ADD_STATE, atoms._NET_WM_STATE_ABOVE, 0, FROM_PAGER, 0])?;
            self.ask(window, atoms._NET_WM_DESKTOP, [ALL_WORKSPACES, FROM_PAGER, 0, 0, 0])?;
            // Only the focus lifts it over another window that fills the screen.
            if window.covers_screen && !has_focus {
                self.ask(window, atoms._NET_ACTIVE_WINDOW, [FROM_PAGER, CURRENT_TIME, 0, 0, 0])?;
            }
            self.place(window)?;
        }
        Ok(())
    }

    /// Only once, so that the user can move it.
    fn place(&self, window: &mut Raised) -> Result<(), Error> {
        let Some([right, bottom]) = window.corner else { return Ok(()) };
        if self.connection.get_window_attributes(window.id)?.reply()?.map_state != MapState::VIEWABLE {
            return Ok(());
        }

        let size = self.connection.get_geometry(window.id)?.reply()?;
        let position = ConfigureWindowAux::new()
            .x((right - i32::from(size.width)).max(0))
            .y((bottom - i32::from(size.height)).max(0));
        window.corner = None;
        Ok(self.connection.configure_window(window.id, &position)?.check()?)
    }
}
