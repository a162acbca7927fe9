//! The user interface on Linux: a window of GTK, and a tray icon by the StatusNotifierItem protocol.

mod window;

use std::{cell::RefCell, rc::Rc, sync::mpsc};

use gtk4::glib;
use ksni::blocking::TrayMethods as _;

use crate::{
    app::{App, TICK},
    icon,
};

struct Tray {
    status: (bool, &'static str),
    clicks: mpsc::SyncSender<()>,
}

impl ksni::Tray for Tray {
    fn id(&self) -> String {
        "alphorn-desktop".to_owned()
    }

    fn title(&self) -> String {
        format!("Alphorn: {}", self.status.1)
    }

    fn icon_pixmap(&self) -> Vec<ksni::Icon> {
        vec![ksni::Icon { width: icon::SIZE, height: icon::SIZE, data: icon::pixels(self.status.0).concat() }]
    }

    fn activate(&mut self, _: i32, _: i32) {
        let _one_is_enough = self.clicks.try_send(());
    }

    fn menu(&self) -> Vec<ksni::MenuItem<Self>> {
        let activate = Box::new(|tray: &mut Self| tray.activate(0, 0));
        vec![ksni::menu::StandardItem { label: self.title(), activate, ..Default::default() }.into()]
    }
}

/// A session bus that hangs must not keep an alert from the screen, so the tray has a thread of its own.
fn start_tray(tray: Tray) -> mpsc::SyncSender<(bool, &'static str)> {
    let (sender, statuses) = mpsc::sync_channel(16);
    std::thread::spawn(move || match tray.assume_sni_available(true).spawn() {
        Ok(handle) => statuses
            .into_iter()
            .for_each(|status| handle.update(|tray| tray.status = status).unwrap_or_default()),
        Err(error) => eprintln!("there is no tray icon: {error}"),
    });
    sender
}

/// Sounds, and tells the server that nothing is shown. Returns when a display has appeared, because GTK tries only once per process.
fn run_without_display(mut app: App) {
    const TICKS_PER_ATTEMPT: u32 = 50;

    eprintln!("there is no display: alerts only sound");
    loop {
        for _ in 0..TICKS_PER_ATTEMPT {
            app.tick();
            std::thread::sleep(TICK);
        }
        if x11rb::connect(None).is_ok() {
            return;
        }
    }
}

/// `start` is told whether there is a display.
pub fn run(start: impl FnOnce(bool) -> App) -> Result<(), crate::Error> {
    glib::set_prgname(Some("alphorn-desktop"));
    // Wayland does not let a window raise itself.
    gtk4::gdk::set_allowed_backends("x11,wayland");
    if gtk4::init().is_err() || gtk4::gdk::Display::default().is_none() {
        run_without_display(start(false));
        return Ok(());
    }

    let app = start(true);
    let ((clicks, clicked), mut status) = (mpsc::sync_channel(1), app.status());
    let (tray, app) = (start_tray(Tray { status, clicks }), Rc::new(RefCell::new(app)));
    let mut windows = window::Windows::new(Rc::clone(&app));
    glib::timeout_add_local(TICK, move || {
        if clicked.try_recv().is_ok() {
            app.borrow_mut().open_window();
        }
        if app.borrow_mut().tick() {
            let view = app.borrow().view().cloned();
            windows.show(view.as_ref());
        }
        if status != app.borrow().status() && tray.try_send(app.borrow().status()).is_ok() {
            status = app.borrow().status();
        }
        glib::ControlFlow::Continue
    });
    glib::MainLoop::new(None, false).run();
    Ok(())
}
