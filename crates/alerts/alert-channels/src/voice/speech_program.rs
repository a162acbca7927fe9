//! Runs a program that turns text into speech.

use std::{process::Stdio, time::Duration};

use alphorn_model::alert::Language;
use axum::body::Bytes;
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    process::Command,
    sync::Semaphore,
};

use super::wave::to_phone_quality;
use crate::provider::ProviderError;

/// The default of `alerts.voice.speech_command`, which also stands in for another program.
pub const ESPEAK: [&str; 7] = ["espeak-ng", "-v", "{language}", "-s", "150", "--stdin", "--stdout"];

const PROGRAMS_MAX: usize = 2;
const OUTPUT_BYTES_MAX: u64 = 16 << 20;

/// It includes the wait for other texts.
const TIMEOUT: Duration = Duration::from_secs(90);

pub(super) struct SpeechProgram {
    command: Vec<String>,
    programs: Semaphore,
}

impl SpeechProgram {
    pub(super) fn new(command: Vec<String>) -> Self {
        Self { command, programs: Semaphore::new(PROGRAMS_MAX) }
    }

    /// Returns a WAV file in the quality of a phone line.
    pub(super) async fn speak(&self, language: Language, text: &str) -> Result<Bytes, ProviderError> {
        let failed = |why: String| ProviderError::Unavailable(format!("`speech_command` failed: {why}"));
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
        let _permit = self.programs.acquire().await;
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
