//! Obtains passwords: from the terminal without echo, from standard input, or generated. Options on the command line
//! would be visible to all users of the machine.

use std::fs::File;
use std::io::{BufRead as _, BufReader, Write as _};

use alphorn_model::{SystemEntropy, secret};
use anyhow::Context as _;
use clap::Args;
use rustix::termios::{LocalModes, OptionalActions, Termios, tcgetattr, tcsetattr};
use serde_json::Value;

const GENERATED_CHARS: usize = 20;

/// Source of a password. Without an option, the terminal asks for it.
#[derive(Clone, Copy, Debug, Args)]
#[group(multiple = false)]
pub struct Password {
    /// Read the password from the first line of standard input.
    #[arg(long)]
    pub(crate) password_stdin: bool,
    /// Generate a password and print it.
    #[arg(long)]
    pub(crate) generate: bool,
}

/// A password, and whether it was generated and must be printed.
pub struct ObtainedPassword {
    /// The password.
    pub text: String,
    generated: bool,
}

impl ObtainedPassword {
    /// Adds the password to the result if it was generated.
    pub fn add_to(&self, mut result: Value) -> Value {
        if let (true, Value::Object(fields)) = (self.generated, &mut result) {
            fields.insert("password".to_owned(), self.text.clone().into());
        }
        result
    }
}

/// Obtains a password as the options specify.
pub fn obtain(how: Password) -> anyhow::Result<ObtainedPassword> {
    if how.generate {
        return Ok(ObtainedPassword {
            text: secret::alphanumeric(&SystemEntropy, GENERATED_CHARS),
            generated: true,
        });
    }
    if how.password_stdin {
        let mut line = String::new();
        std::io::stdin().lock().read_line(&mut line).context("cannot read standard input")?;
        let text = line.trim_end_matches(['\r', '\n']).to_owned();
        anyhow::ensure!(!text.is_empty(), "the first line of standard input is empty");
        return Ok(ObtainedPassword { text, generated: false });
    }
    let terminal = File::options()
        .read(true)
        .write(true)
        .open("/dev/tty")
        .context("no terminal to ask for a password: use --password-stdin or --generate")?;
    let text = ask(&terminal, "Password: ")?;
    anyhow::ensure!(text == ask(&terminal, "Repeat password: ")?, "the two passwords differ");
    Ok(ObtainedPassword { text, generated: false })
}

/// Disables the terminal's echo until it is dropped.
struct EchoOff<'a> {
    terminal: &'a File,
    before: Termios,
}

impl<'a> EchoOff<'a> {
    fn new(terminal: &'a File) -> anyhow::Result<Self> {
        let before = tcgetattr(terminal).context("cannot read the terminal settings")?;
        let mut silent = before.clone();
        silent.local_modes.remove(LocalModes::ECHO);
        silent.local_modes.insert(LocalModes::ECHONL);
        tcsetattr(terminal, OptionalActions::Flush, &silent).context("cannot disable the terminal's echo")?;
        Ok(Self { terminal, before })
    }
}

impl Drop for EchoOff<'_> {
    fn drop(&mut self) {
        if let Err(error) = tcsetattr(self.terminal, OptionalActions::Flush, &self.before) {
            tracing::warn!(%error, "could not restore terminal echo: run `stty echo`");
        }
    }
}

fn ask(mut terminal: &File, question: &str) -> anyhow::Result<String> {
    let _echo_off = EchoOff::new(terminal)?;
    terminal.write_all(question.as_bytes()).context("cannot write to the terminal")?;
    let mut line = String::new();
    BufReader::new(terminal).read_line(&mut line).context("cannot read from the terminal")?;
    Ok(line.trim_end_matches(['\r', '\n']).to_owned())
}
