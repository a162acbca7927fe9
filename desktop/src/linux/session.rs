//! The lock and the power of the user's session, by D-Bus. No service exists on every desktop, so all known ones are asked.

use gtk4::{
    gio::{self, BusType, Cancellable, DBusCallFlags, DBusConnection, UnixFDList},
    glib::{Variant, VariantDict},
    prelude::*,
};

const CALL_TIMEOUT_MS: i32 = 1_000;
const NAME: &str = "Alphorn";
const REASON: &str = "This computer rings for alerts";
const GNOME_INHIBIT_SUSPEND: u32 = 4;
const NO_WINDOW: u32 = 0;

const LOGIND: &str = "org.freedesktop.login1";
const GNOME_SESSION: &str = "org.gnome.SessionManager";
const POWER_MANAGER: &str = "org.freedesktop.PowerManagement";
/// GNOME reports its lock to logind.
const SCREEN_SAVERS: [&str; 4] = [
    "org.freedesktop.ScreenSaver",
    "org.xfce.ScreenSaver",
    "org.mate.ScreenSaver",
    "org.cinnamon.ScreenSaver",
];

/// `:0` and `:0.0` are the same display.
pub fn session_name() -> String {
    let display = std::env::var("DISPLAY").or_else(|_| std::env::var("WAYLAND_DISPLAY")).unwrap_or_default();
    display.strip_suffix(".0").unwrap_or(&display).to_owned()
}

type Reply = (Variant, Option<UnixFDList>);

struct Bus(Option<DBusConnection>);

impl Bus {
    fn connect(kind: BusType) -> Self {
        // Otherwise GLib responds to the loss of a bus with SIGTERM, which means "quit".
        Self(gio::bus_get_sync(kind, Cancellable::NONE).ok().inspect(|bus| bus.set_exit_on_close(false)))
    }

    /// `method` begins with its interface.
    fn call_at(&self, service: &str, path: &str, method: &str, arguments: impl ToVariant) -> Option<Reply> {
        let (interface, method) = method.rsplit_once('.')?;
        self.0
            .as_ref()?
            .call_with_unix_fd_list_sync(
                Some(service),
                path,
                interface,
                method,
                Some(&arguments.to_variant()),
                None,
                DBusCallFlags::NO_AUTO_START,
                CALL_TIMEOUT_MS,
                UnixFDList::NONE,
                Cancellable::NONE,
            )
            .ok()
    }

    /// For a path and an interface that are named after their service.
    fn call(&self, service: &str, method: &str, arguments: impl ToVariant) -> Option<Reply> {
        self.call_at(
            service,
            &format!("/{}", service.replace('.', "/")),
            &format!("{service}.{method}"),
            arguments,
        )
    }
}

pub struct Session {
    system: Bus,
    user: Bus,
    /// That of logind lasts while its file is open, the others while the bus is connected.
    inhibitors: [Option<Reply>; 3],
}

impl Default for Session {
    fn default() -> Self {
        Self {
            system: Bus::connect(BusType::System),
            user: Bus::connect(BusType::Session),
            inhibitors: Default::default(),
        }
    }
}

impl Session {
    /// True unless a service knows better.
    pub fn can_show(&self) -> bool {
        let is_active = |saver| {
            self.user.call(saver, "GetActive", ()).is_some_and(|(reply, _)| reply.get() == Some((true,)))
        };
        self.is_locked_or_left() != Some(true) && !SCREEN_SAVERS.into_iter().any(is_active)
    }

    fn is_locked_or_left(&self) -> Option<bool> {
        let (reply, _) = self.system.call_at(
            LOGIND,
            "/org/freedesktop/login1/session/auto",
            "org.freedesktop.DBus.Properties.GetAll",
            ("org.freedesktop.login1.Session",),
        )?;
        let (properties,) = reply.get::<(VariantDict,)>()?;
        let flag = |name| properties.lookup::<bool>(name).ok().flatten();

        Some(flag("LockedHint") == Some(true) || flag("Active") == Some(false))
    }

    /// Asks each service until it has agreed. The display is left alone, so that a policy can still lock it.
    pub fn keep_awake(&mut self) {
        let [logind, gnome, others] = &mut self.inhibitors;
        if logind.is_none() {
            *logind = self.system.call(LOGIND, "Manager.Inhibit", ("sleep", NAME, REASON, "block"));
        }

        // logind can let a user's own desktop overrule their inhibitor.
        if gnome.is_none() {
            *gnome =
                self.user.call(GNOME_SESSION, "Inhibit", (NAME, NO_WINDOW, REASON, GNOME_INHIBIT_SUSPEND));
        }
        if others.is_none() {
            *others = self.user.call_at(
                POWER_MANAGER,
                "/org/freedesktop/PowerManagement/Inhibit",
                "org.freedesktop.PowerManagement.Inhibit.Inhibit",
                (NAME, REASON),
            );
        }
    }

    /// It never unlocks.
    pub fn wake_display(&self) {
        let _there_may_be_no_x11 = super::x11::wake_display();
        for saver in SCREEN_SAVERS {
            self.user.call(saver, "SimulateUserActivity", ());
        }
    }
}
