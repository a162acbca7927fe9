//! Linux: a window of GTK, and a tray icon by the StatusNotifierItem protocol.

pub mod process;
mod session;
mod speaker;
mod window;
mod x11;

use std::{
    cell::RefCell,
    io,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    rc::Rc,
    sync::mpsc,
};

use gtk4::{gio, glib};
use ksni::blocking::TrayMethods as _;
pub use session::{Session, session_name};
pub use speaker::SPEAKER;

use crate::{
    app::{App, TICK},
    icon,
    settings::Machine,
};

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

/// GTK reads these only from the environment. Drawing without a GPU saves memory.
pub fn prepare() -> io::Result<()> {
    use std::os::unix::process::CommandExt as _;
    if std::env::var_os("GSK_RENDERER").is_some() {
        return Ok(());
    }
    let settings = [("GSK_RENDERER", "cairo"), ("GDK_DEBUG", "gl-disable"), ("GDK_DISABLE", "gl,vulkan")];
    Err(Command::new(std::env::current_exe()?).args(std::env::args_os().skip(1)).envs(settings).exec())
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
