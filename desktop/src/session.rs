//! Watches whether the screen can show an alert, wakes it, and keeps a place from sleeping. The system's services can be slow, so this
//! has a thread of its own.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering::Relaxed},
        mpsc::{self, RecvTimeoutError},
    },
    time::Duration,
};

use crate::platform::Session;

const PROBE_INTERVAL: Duration = Duration::from_secs(3);
/// The first request waits for the first probe, because what it reports stands for 20 seconds.
const FIRST_PROBE_TIMEOUT: Duration = Duration::from_secs(2);

pub struct Watcher {
    pub can_show: Arc<AtomicBool>,
    wakes: mpsc::SyncSender<()>,
}

impl Watcher {
    pub fn start(is_place: bool, has_display: bool) -> Self {
        let can_show = Arc::new(AtomicBool::new(has_display));
        let shared = Arc::clone(&can_show);
        let (wakes, requests) = mpsc::sync_channel(1);
        let (probed, first_probe) = mpsc::sync_channel(1);

        std::thread::spawn(move || {
            let mut session = Session::default();
            loop {
                shared.store(has_display && session.can_show(), Relaxed);
                let _only_the_first_is_awaited = probed.try_send(());
                if is_place {
                    session.keep_awake();
                }

                match requests.recv_timeout(PROBE_INTERVAL) {
                    Ok(()) => session.wake_display(),
                    Err(RecvTimeoutError::Timeout) => {}
                    Err(RecvTimeoutError::Disconnected) => return,
                }
            }
        });

        let _alerts_cannot_wait_longer = first_probe.recv_timeout(FIRST_PROBE_TIMEOUT);
        Self { can_show, wakes }
    }

    pub fn wake_display(&self) {
        let _one_is_enough = self.wakes.try_send(());
    }
}
