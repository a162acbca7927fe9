//! The speech of calls. All calls with the same text share one recording, in memory.
//!
//! A phone rings while its text is being spoken. If the operator's program fails or is late, eSpeak NG stands in, and later calls
//! get the better voice once it is ready. If that fails too, the call plays alarm tones.

use std::{collections::VecDeque, sync::Arc, time::Duration};

use alphorn_model::{Entropy, alert::Language, secret};
use axum::body::Bytes;
use parking_lot::Mutex;
use sha2::{Digest as _, Sha256};
use tokio::{
    sync::{OnceCell, watch},
    time::{Instant, timeout, timeout_at},
};

use super::{
    AUDIO_PATH,
    speech_program::{ESPEAK, SpeechProgram},
    wave::{HEADER_BYTES, RATE, alarm_tones, file_of},
};
use crate::{provider::ProviderError, texts::Texts};

/// The file with the test message. Every node has it, so that the command line can make test calls.
pub const TEST_FILE: &str = "test.wav";

/// With this many recordings, the one that was used longest ago is removed, unless a call has it.
const RECORDINGS_MAX: usize = 64;

/// How long after its start calls wait for the operator's program, and then for the stand-in.
const PATIENCE: Duration = Duration::from_secs(3);
const STAND_IN_TIMEOUT: Duration = Duration::from_secs(10);

const TRIAL_PATIENCE: Duration = Duration::from_secs(15);

/// When a program that has failed with a text gets it again.
const RETRY_INTERVAL: Duration = Duration::from_secs(30);

/// A part of what a call plays.
pub enum Passage {
    /// A text, as it is pronounced.
    Text(Language, String),
    /// What a caller has said, as A-law samples.
    Recorded(Vec<u8>),
}

/// A run of the program in the background.
#[derive(Clone)]
struct Run {
    started_at: Instant,
    /// It closes at the end.
    running: watch::Receiver<()>,
}

/// A spoken text. Asterisk can fetch it at least as long as this value exists.
#[derive(Default)]
pub struct Recording {
    pub(super) url: String,
    audio: OnceCell<Bytes>,
    run: Mutex<Option<Run>>,
}

impl Recording {
    /// Returns it as a WAV file.
    pub fn file(&self) -> Bytes {
        self.audio.get().cloned().unwrap_or_default()
    }

    pub(super) fn samples(&self) -> Bytes {
        self.audio.get().map(|file| file.slice(HEADER_BYTES..)).unwrap_or_default()
    }

    pub(super) fn duration(&self) -> Duration {
        Duration::from_secs(self.audio.get().map_or(0, Bytes::len) as u64) / (2 * RATE)
    }
}

/// Speaks texts.
pub struct Speech {
    program: SpeechProgram,
    stand_in: SpeechProgram,
    base_url: String,
    pub(super) language: Language,
    /// Makes the names of files impossible to guess.
    salt: String,
    recordings: Mutex<VecDeque<Arc<Recording>>>,
    /// Why the last run has failed, for each language.
    failures: Mutex<[Option<String>; 4]>,
    /// Anybody can ask for the test message. These requests wait for each other, and so occupy one program at most.
    test: OnceCell<Bytes>,
}

impl Speech {
    /// `base_url` is where Asterisk reaches this node, and `language` is that of test messages.
    pub fn new(command: Vec<String>, base_url: String, language: Language, entropy: &dyn Entropy) -> Self {
        Self {
            program: SpeechProgram::new(command),
            stand_in: SpeechProgram::new(ESPEAK.map(String::from).into()),
            base_url,
            language,
            salt: secret::alphanumeric(entropy, 32),
            recordings: Mutex::default(),
            failures: Mutex::default(),
            test: OnceCell::new(),
        }
    }

    /// Returns why the operator's program fails, in any language.
    pub fn failure(&self) -> Option<String> {
        self.failures.lock().iter().flatten().next().cloned()
    }

    /// Starts to speak what a call will need.
    pub fn prepare(self: &Arc<Self>, passages: &[Passage]) {
        for passage in passages {
            if let Passage::Text(language, text) = passage {
                self.start(*language, text);
            }
        }
    }

    /// Gives the operator's program more time than a call can.
    pub async fn wait_for_voice(self: &Arc<Self>, passages: &[Passage]) {
        for passage in passages {
            if let Passage::Text(language, text) = passage {
                let _ended_or_late =
                    timeout(TRIAL_PATIENCE, self.start(*language, text).1.running.changed()).await;
            }
        }
    }

    /// Returns passages as one recording.
    ///
    /// # Errors
    /// If no program can speak.
    pub async fn record(self: &Arc<Self>, passages: &[Passage]) -> Result<Arc<Recording>, ProviderError> {
        self.prepare(passages);

        let mut parts = Vec::new();
        for passage in passages {
            parts.push(match passage {
                Passage::Text(language, text) => self.speak(*language, text).await?,
                Passage::Recorded(words) => self
                    .of_samples(&hex::encode(Sha256::digest(words)), || alphorn_sip::decode_recording(words)),
            });
        }

        if let [only] = parts.as_slice() {
            return Ok(Arc::clone(only));
        }
        let name: String = parts.iter().map(|part| part.url.as_str()).collect();
        Ok(self.of_samples(&name, || parts.iter().flat_map(|part| part.samples()).collect()))
    }

    /// Returns what a call plays if no program can speak.
    pub fn tones(&self) -> Arc<Recording> {
        self.of_samples("tones", alarm_tones)
    }

    /// Returns the test message. A test always runs the programs.
    pub(super) async fn record_test(self: &Arc<Self>) -> Result<Arc<Recording>, ProviderError> {
        let text = Texts::of(self.language).test;
        let known = self.entry(&format!("{:?} {text}", self.language));
        let is_running = known.run.lock().as_ref().is_some_and(|run| run.running.has_changed().is_ok());
        self.recordings.lock().retain(|other| is_running || other.url != known.url);

        let audio = self.speak(self.language, text).await?.file();
        Ok(Arc::new(Recording { url: self.url(TEST_FILE), audio: audio.into(), ..Recording::default() }))
    }

    /// Returns the file that Asterisk asks for.
    pub async fn file(self: &Arc<Self>, name: &str) -> Option<Bytes> {
        if name == TEST_FILE {
            let speak = async || self.record_test().await.map(|recording| recording.file());
            return self.test.get_or_try_init(speak).await.ok().cloned();
        }
        let url = self.url(name);
        self.recordings.lock().iter().find(|known| known.url == url)?.audio.get().cloned()
    }

    /// Gives a text to the operator's program, unless it has it.
    fn start(self: &Arc<Self>, language: Language, text: &str) -> (Arc<Recording>, Run) {
        let recording = self.entry(&format!("{language:?} {text}"));
        let mut run = recording.run.lock();
        run.take_if(|run| {
            let has_failed = run.running.has_changed().is_err() && !recording.audio.initialized();
            has_failed && run.started_at.elapsed() > RETRY_INTERVAL
        });

        let run = run.get_or_insert_with(|| {
            let (sender, running) = watch::channel(());
            let work = Arc::clone(self).run(Arc::clone(&recording), language, text.to_owned());
            tokio::spawn(async move {
                work.await;
                drop(sender);
            });
            Run { started_at: Instant::now(), running }
        });
        (Arc::clone(&recording), run.clone())
    }

    async fn run(self: Arc<Self>, recording: Arc<Recording>, language: Language, text: String) {
        let result = recording.audio.get_or_try_init(|| self.program.speak(language, &text)).await;
        self.failures.lock()[language as usize] =
            result.err().map(|error| format!("{error} (language {})", language.code()));
    }

    async fn speak(
        self: &Arc<Self>,
        language: Language,
        text: &str,
    ) -> Result<Arc<Recording>, ProviderError> {
        let (preferred, mut run) = self.start(language, text);
        let _ended_or_late = timeout_at(run.started_at + PATIENCE, run.running.changed()).await;
        if preferred.audio.initialized() {
            return Ok(preferred);
        }

        let other = self.entry(&format!("stand-in {language:?} {text}"));
        let either = async {
            if other.audio.get_or_try_init(|| self.stand_in.speak(language, text)).await.is_err() {
                let _ended = run.running.changed().await;
            }
        };
        let _done_or_late = timeout(STAND_IN_TIMEOUT, either).await;

        let failure = || self.failure().unwrap_or_else(|| "`speech_command` takes too long".to_owned());
        [preferred, other]
            .into_iter()
            .find(|one| one.audio.initialized())
            .ok_or_else(|| ProviderError::Unavailable(failure()))
    }

    fn of_samples(&self, name: &str, samples: impl FnOnce() -> Vec<u8>) -> Arc<Recording> {
        let recording = self.entry(name);
        if !recording.audio.initialized()
            && let Some(file) = file_of(&samples())
        {
            let _another_call_was_faster = recording.audio.set(file.into());
        }
        recording
    }

    fn url(&self, file: &str) -> String {
        format!("{}{AUDIO_PATH}/{file}", self.base_url)
    }

    fn entry(&self, name: &str) -> Arc<Recording> {
        let url = self.url(&format!("{}.wav", hex::encode(Sha256::digest(format!("{} {name}", self.salt)))));
        let mut recordings = self.recordings.lock();
        let known =
            recordings.iter().position(|known| known.url == url).and_then(|index| recordings.remove(index));
        let recording = known.unwrap_or_else(|| Arc::new(Recording { url, ..Recording::default() }));

        while recordings.len() >= RECORDINGS_MAX
            && let Some(unused) = recordings.iter().position(|known| Arc::strong_count(known) == 1)
        {
            recordings.remove(unused);
        }
        recordings.push_back(Arc::clone(&recording));
        recording
    }
}
