//! Connects the model to the server, the speaker and the user's folder. Nothing here waits, because it runs in the window's thread.

use std::{
    collections::HashMap,
    sync::{Arc, atomic::Ordering::Relaxed, mpsc},
    thread,
    time::{Duration, Instant, SystemTime},
};

use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use crate::{
    client::{Client, agents, now_ms},
    model::{FOR_GOOD, Model, POSTPONEMENT, Pending, RequestKind},
    platform,
    protocol::{Failure, State},
    session::Watcher,
    settings::{Folder, Link, Machine, Request, server_url},
    sound::{Player, Sound},
    texts,
    view::{Action, Screen, View},
    watchdog::{Beat, Heartbeat},
};

pub const TICK: Duration = Duration::from_millis(100);

/// After a longer gap between ticks, the computer has slept, and its connections are dead.
const SLEEP_GAP: Duration = Duration::from_secs(10);

/// How long requests are repeated. A call for help must not arrive when everything is over.
const ANSWER_TIME: Duration = Duration::from_secs(3_600);
const HELP_TIME: Duration = Duration::from_secs(300);
const RECEIPT_TIME: Duration = Duration::from_secs(600);

enum Event {
    Synced(Result<State, Failure>),
    Sent { key: String, kind: RequestKind, result: Result<(), Failure> },
}

pub struct App {
    machine: Machine,
    pub folder: Folder,
    model: Model,
    shown: Screen,
    player: Player,
    session: Watcher,
    heartbeat: Heartbeat,
    has_display: bool,
    /// Tells this process from others with the same link, as on a terminal server.
    instance: String,
    client: Option<Arc<Client>>,
    events: (mpsc::SyncSender<Event>, mpsc::Receiver<Event>),
    /// The nodes in the saved link, or `None` if it is not saved.
    saved_nodes: Option<Vec<String>>,
    /// What the server was told about the sound of each alert.
    receipts: HashMap<String, bool>,
    test_until: Instant,
    last_tick: SystemTime,
}

fn encode(text: &str) -> String {
    text.bytes()
        .map(
            |byte| {
                if byte.is_ascii_alphanumeric() {
                    char::from(byte).to_string()
                } else {
                    format!("%{byte:02X}")
                }
            },
        )
        .collect()
}

impl App {
    pub fn start(machine: Machine, folder: Folder, heartbeat: Heartbeat, has_display: bool) -> Self {
        let saved =
            folder.link().filter(|link| machine.server.as_ref().is_none_or(|server| *server == link.server));
        let address = machine
            .server
            .is_none()
            .then(|| saved.as_ref().map(|link| link.server.clone()).unwrap_or_default());
        // A place never acts as the person who once used its computer, nor the other way round.
        let link = match (machine.server.clone(), machine.place_key.clone()) {
            (Some(server), Some(secret)) => {
                Ok(Link { server, secret, nodes: saved.map(|link| link.nodes).unwrap_or_default() })
            }
            (None, Some(_)) => Err(Failure::Refused("PLACE_KEY is set, but SERVER is missing".to_owned())),
            (_, None) => saved.filter(|link| !link.secret.is_empty()).ok_or(Failure::Unpaired),
        };
        let mut app = Self {
            model: Model::new(
                texts::for_locale(&sys_locale::get_locale().unwrap_or_default()),
                machine.place_key.is_some(),
                address,
            ),
            session: Watcher::start(machine.place_key.is_some(), has_display),
            machine,
            folder,
            shown: Screen::new(Instant::now()),
            player: Player::start(platform::SPEAKER),
            heartbeat,
            has_display,
            instance: format!("{:016x}", getrandom::u64().unwrap_or_else(|_| std::process::id().into())),
            client: None,
            events: mpsc::sync_channel(64),
            saved_nodes: None,
            receipts: HashMap::new(),
            test_until: Instant::now(),
            last_tick: SystemTime::now(),
        };
        app.model.spares_screen = app.machine.spares_screen;
        app.model.time_of_day = platform::time_of_day;

        match link {
            Ok(link) => app.connect(link),
            Err(failure) => app.model.receive(Err(failure), Instant::now()),
        }
        app
    }

    fn connect(&mut self, link: Link) {
        self.client.take().inspect(|old| old.is_stopped.store(true, Relaxed));
        let client = match agents(&self.machine) {
            Ok(agents) => Arc::clone(self.client.insert(Arc::new(Client::new(agents, link)))),
            Err(cause) => return self.model.receive(Err(Failure::Refused(cause)), Instant::now()),
        };
        let events = self.events.0.clone();
        let works = Arc::clone(&self.player.works);
        let can_show = Arc::clone(&self.session.can_show);
        let instance = self.instance.clone();
        let abilities = move || json!({ "can_sound": works.load(Relaxed), "can_show": can_show.load(Relaxed), "instance": instance });
        thread::spawn(move || client.follow(abilities, |result| drop(events.send(Event::Synced(result)))));
    }

    fn link(&self) -> Option<Link> {
        self.client.as_ref().map(|client| client.link().clone())
    }

    pub const fn view(&self) -> Option<&View> {
        self.shown.view.as_ref()
    }

    pub fn status(&self) -> (bool, &'static str) {
        self.model.status()
    }

    #[cfg(unix)]
    pub const fn spares_screen(&self) -> bool {
        self.machine.spares_screen
    }

    pub const fn open_window(&mut self) {
        self.model.is_window_open = true;
    }

    /// Returns true if the view has changed.
    pub fn tick(&mut self) -> bool {
        let now = Instant::now();
        let last_tick = std::mem::replace(&mut self.last_tick, SystemTime::now());
        if last_tick.elapsed().is_ok_and(|gap| gap > SLEEP_GAP)
            && let Some(link) = self.link()
        {
            self.connect(link);
        }
        // The previous tick has put them on the screen.
        self.confirm_alerts();
        while let Ok(event) = self.events.1.try_recv() {
            self.handle(event, now);
        }
        self.model.is_window_open |= self.folder.take(Request::Show);
        self.model.can_sound = self.player.works.load(Relaxed);
        self.model.clock_ms = now_ms();

        let (view, sound) = self.model.decide(now);
        if self.model.has_news {
            self.session.wake_display();
        }
        self.heartbeat.send(self.beat());

        self.model.is_window_open &= view.as_ref().is_none_or(|view| !view.is_unasked);
        self.player.set(sound.max((now < self.test_until).then_some(Sound::Siren)));
        self.shown.replace(view, now)
    }

    fn beat(&self) -> Beat {
        if !self.has_display {
            Beat::NoDisplay
        } else if self.model.is_busy() {
            Beat::Busy
        } else {
            Beat::Idle
        }
    }

    fn handle(&mut self, event: Event, now: Instant) {
        match event {
            Event::Synced(result) => {
                if result.is_ok() {
                    self.save_link();
                }
                self.model.receive(result, now);
            }
            Event::Sent { key, kind, result } => self.finish_request(key, kind, result, now),
        }
    }

    /// Saves the link if it is new, or if its nodes have changed.
    fn save_link(&mut self) {
        let Some(mut link) = self.link() else { return };
        if self.saved_nodes.as_ref() == Some(&link.nodes) {
            return;
        }

        // The key of a place belongs to the machine's settings, and must not be copied to a user's folder.
        if self.model.is_place {
            link.secret.clear();
        }

        if let Err(error) = self.folder.save(&link) {
            self.model.notice = Some((self.model.texts.not_saved, error.to_string()));
        }
        self.saved_nodes = Some(link.nodes);
    }

    fn finish_request(&mut self, key: String, kind: RequestKind, result: Result<(), Failure>, now: Instant) {
        self.model.pending.retain(|pending| pending.key != key);

        let Err(failure) = result else {
            if kind == RequestKind::CallForHelp {
                self.open_window();
            }
            return;
        };

        let cause = match failure {
            Failure::Unpaired => self.model.texts.unpaired.to_owned(),
            Failure::Refused(cause) | Failure::Unreachable(cause) => cause,
        };
        self.model.hidden.insert(key, now + POSTPONEMENT);
        self.model.notice = Some((kind.failure_heading(self.model.texts), cause));
    }

    /// Nobody may be in front of the screen, so an alert never counts as seen. Behind a lock, it has not even arrived.
    fn confirm_alerts(&mut self) {
        if !self.session.can_show.load(Relaxed) {
            return;
        }

        let alerts = self.model.state.as_ref().map_or(&[][..], |state| &state.alerts);
        let can_sound = self.model.can_sound;
        self.receipts.retain(|id, _| alerts.iter().any(|alert| alert.id == *id));
        for alert in alerts.iter().filter(|alert| !alert.withdrawn) {
            if self.receipts.insert(alert.id.clone(), can_sound) != Some(can_sound) {
                self.send(
                    format!("receipts/{}", encode(&alert.id)),
                    json!({ "seen": false, "sound_blocked": !can_sound }),
                    RECEIPT_TIME,
                    drop,
                );
            }
        }
    }

    fn send(
        &self,
        path: String,
        body: Value,
        time_max: Duration,
        done: impl FnOnce(Result<(), Failure>) + Send + 'static,
    ) {
        let client = self.client.clone();
        let start = SystemTime::now();
        let is_wanted = move || start.elapsed().unwrap_or_default() < time_max;
        thread::spawn(move || {
            done(client.map_or(Err(Failure::Unpaired), |client| client.send(&path, &body, is_wanted)))
        });
    }

    /// Registers a request, so that the user is warned if it is late or fails. Returns the callback for its result.
    fn track(&mut self, key: String, kind: RequestKind) -> impl FnOnce(Result<(), Failure>) + use<> {
        self.model.pending.push(Pending { key: key.clone(), since: Instant::now(), kind });
        let events = self.events.0.clone();
        move |result| drop(events.send(Event::Sent { key, kind, result }))
    }

    pub fn close_window(&mut self) {
        // A view that covers the screen has no frame: this is Escape or Alt+F4, meant for another window.
        if self.view().is_some_and(|view| view.covers_screen) {
            return;
        }
        self.press(self.view().map_or(0, |view| view.buttons.len().saturating_sub(1)), "");
    }

    /// `field` is what stands in the view's field.
    pub fn press(&mut self, index: usize, field: &str) {
        let now = Instant::now();
        match self.shown.press(index, now) {
            Some(Action::Answer { alert, choice })
                if self.model.hidden.insert(alert.clone(), now + FOR_GOOD).is_none() =>
            {
                let done = self.track(alert.clone(), RequestKind::Answer);
                self.send(
                    format!("answers/{}", encode(&alert)),
                    json!({ "choice": choice }),
                    ANSWER_TIME,
                    done,
                );
            }
            Some(Action::CallForHelp)
                if self.model.pending.iter().all(|pending| pending.kind != RequestKind::CallForHelp) =>
            {
                let id = format!("{:?}", SystemTime::now());
                let done = self.track(id.clone(), RequestKind::CallForHelp);
                self.send("help".to_owned(), json!({ "transaction_id": id }), HELP_TIME, done);
            }
            Some(Action::Postpone(key)) => drop(self.model.hidden.insert(key, now + POSTPONEMENT)),
            Some(Action::Dismiss(key)) => drop(self.model.hidden.insert(key, now + FOR_GOOD)),
            Some(Action::OpenCall { key, room }) => {
                self.model.hidden.insert(key, now + POSTPONEMENT);
                self.browse(&format!("chats/{}", encode(&room)));
            }
            Some(Action::OpenClient) => {
                self.model.close();
                self.browse("");
            }
            Some(Action::Pair) => self.pair(field),
            Some(Action::TestSound) => self.test_until = now + Duration::from_secs(2),
            Some(Action::Close) => self.model.close(),
            Some(Action::Answer { .. } | Action::CallForHelp) | None => {}
        }
    }

    /// The browser's session belongs to the server's own address, and its client finds the other nodes itself.
    fn browse(&mut self, page: &str) {
        let failed =
            self.link().map(|link| format!("{}/{page}", link.server)).filter(|url| !platform::open_url(url));
        self.model.notice = failed.map(|url| (self.model.texts.no_browser, url));
    }

    fn pair(&mut self, field: &str) {
        if self.model.address.is_some() && !field.trim().is_empty() {
            self.model.address = Some(server_url(field));
        }
        let Some(server) =
            self.machine.server.clone().or(self.model.address.clone()).filter(|server| !server.is_empty())
        else {
            return;
        };

        let mut bytes = [0; 32];
        if let Err(error) = getrandom::fill(&mut bytes) {
            self.model.notice = Some((self.model.texts.not_saved, error.to_string()));
            return;
        }
        let secret = hex::encode(bytes);
        let hash = hex::encode(Sha256::digest(&secret));
        let name = std::env::var("COMPUTERNAME")
            .or_else(|_| std::fs::read_to_string("/proc/sys/kernel/hostname"))
            .unwrap_or_default();

        self.model.code = Some(format!("{hash:.6}").to_uppercase());
        self.model.is_window_open = true;
        self.saved_nodes = None;
        self.connect(Link { server, secret, nodes: Vec::new() });
        self.browse(&format!("alerts/computers/{hash}{}", encode(name.trim())));
    }
}
