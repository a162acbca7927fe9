//! Speech from a program that the operator chooses. All calls with the same text share one recording, in memory.

use std::{collections::VecDeque, process::Stdio, sync::Arc, time::Duration};

use alphorn_model::{Entropy, alert::Language, secret};
use axum::body::Bytes;
use parking_lot::Mutex;
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    process::Command,
    sync::{OnceCell, Semaphore},
};

use super::{
    AUDIO_PATH,
    wave::{HEADER_BYTES, RATE, to_phone_quality},
};
use crate::{provider::ProviderError, text::short_hash, texts::Texts};

/// The file with the test message. Every node has it, so that the command line can make test calls.
pub const TEST_FILE: &str = "test.wav";

/// With this many recordings, the oldest one that no call uses is removed.
const RECORDINGS_MAX: usize = 16;

const PROGRAMS_MAX: usize = 2;
const OUTPUT_BYTES_MAX: u64 = 16 << 20;
const TIMEOUT: Duration = Duration::from_secs(30);

/// A spoken text. Asterisk can fetch it at least as long as this value exists.
pub struct Recording {
    pub(super) url: String,
    audio: OnceCell<Bytes>,
}

impl Recording {
    pub(super) fn samples(&self) -> Bytes {
        self.audio.get().map(|file| file.slice(HEADER_BYTES..)).unwrap_or_default()
    }

    pub(super) fn duration(&self) -> Duration {
        Duration::from_secs(self.audio.get().map_or(0, Bytes::len) as u64) / (2 * RATE)
    }
}

/// Speaks texts.
pub struct Speech {
    command: Vec<String>,
    base_url: String,
    pub(super) language: Language,
    /// Makes the names of files impossible to guess.
    salt: String,
    recordings: Mutex<VecDeque<Arc<Recording>>>,
    programs: Semaphore,
    /// Anybody can ask for the test message. These requests wait for each other, and so occupy one program at most.
    test: OnceCell<Bytes>,
}

impl Speech {
    /// `base_url` is where Asterisk reaches this node, and `language` is that of test messages.
    pub fn new(command: Vec<String>, base_url: String, language: Language, entropy: &dyn Entropy) -> Self {
        let (salt, programs) = (secret::alphanumeric(entropy, 32), Semaphore::new(PROGRAMS_MAX));
        Self {
            command,
            base_url,
            language,
            salt,
            recordings: Mutex::default(),
            programs,
            test: OnceCell::new(),
        }
    }

    fn url(&self, file: &str) -> String {
        format!("{}{AUDIO_PATH}/{file}", self.base_url)
    }

    /// Returns the recording of a text.
    pub async fn record(&self, language: Language, text: &str) -> Result<Arc<Recording>, ProviderError> {
        let recording = if text == Texts::of(self.language).test {
            // A test always runs the program.
            Arc::new(Recording { url: self.url(TEST_FILE), audio: OnceCell::new() })
        } else {
            self.entry(self.url(&(short_hash(&format!("{} {language:?} {text}", self.salt), 32) + ".wav")))
        };
        recording.audio.get_or_try_init(|| self.speak(language, text)).await?;
        Ok(recording)
    }

    fn entry(&self, url: String) -> Arc<Recording> {
        let mut recordings = self.recordings.lock();
        if let Some(known) = recordings.iter().find(|known| known.url == url) {
            return Arc::clone(known);
        }
        while recordings.len() >= RECORDINGS_MAX
            && let Some(unused) = recordings.iter().position(|known| Arc::strong_count(known) == 1)
        {
            recordings.remove(unused);
        }
        let recording = Arc::new(Recording { url, audio: OnceCell::new() });
        recordings.push_back(Arc::clone(&recording));
        recording
    }

    /// Returns the file that Asterisk asks for.
    pub async fn file(&self, name: &str) -> Option<Bytes> {
        if name == TEST_FILE {
            let speak = || self.speak(self.language, Texts::of(self.language).test);
            return self.test.get_or_try_init(speak).await.ok().cloned();
        }
        let url = self.url(name);
        self.recordings.lock().iter().find(|known| known.url == url)?.audio.get().cloned()
    }

    async fn speak(&self, language: Language, text: &str) -> Result<Bytes, ProviderError> {
        let failed = |why: String| ProviderError::Unavailable(format!("`speech_command` failed: {why}"));
        let _permit = self.programs.acquire().await;
        let output = tokio::time::timeout(TIMEOUT, self.run(language, text)).await;
        let output =
            output.unwrap_or_else(|late| Err(late.into())).map_err(|error| failed(error.to_string()))?;
        let audio = tokio::task::spawn_blocking(move || to_phone_quality(&output)).await.ok().flatten();
        audio
            .map(Bytes::from)
            .ok_or_else(|| failed("expected a WAV file with one channel of 16 bits".to_owned()))
    }

    /// The text is never an argument, and error messages are dropped, because they can quote it.
    async fn run(&self, language: Language, text: &str) -> std::io::Result<Vec<u8>> {
        let mut words = self.command.iter().map(|word| word.replace("{language}", language.code()));
        let mut command = Command::new(words.next().unwrap_or_default());
        command.args(words).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        let (mut child, mut output) = (command.kill_on_drop(true).spawn().map_err(explain)?, Vec::new());
        if let Some((mut stdin, stdout)) = child.stdin.take().zip(child.stdout.take()) {
            stdin.write_all(sentences(text).as_bytes()).await?;
            drop(stdin);
            stdout.take(OUTPUT_BYTES_MAX).read_to_end(&mut output).await?;
        }
        match child.wait().await? {
            status if status.success() => Ok(output),
            status => Err(std::io::Error::other(status.to_string())),
        }
    }
}

fn explain(error: std::io::Error) -> std::io::Error {
    match error.kind() {
        std::io::ErrorKind::NotFound => std::io::Error::other(
            "the program is not installed; the default one comes with `apt install espeak-ng`",
        ),
        _ => error,
    }
}

/// Joins the lines of a message, with pauses between them. After a full stop, German voices would read "401" as "401st".
fn sentences(text: &str) -> String {
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    let pause = |line: &str| if line.ends_with(['.', '!', '?', ':']) { "" } else { ";" };
    // For eSpeak NG, everything after two brackets would be phonemes.
    lines.map(|line| line.replace('[', "(").replace(']', ")") + pause(line)).collect::<Vec<_>>().join(" ")
        + "\n"
}
