//! Sound through the programs of PulseAudio, which also work with PipeWire.

use std::{
    io::Write as _,
    process::{Command, Stdio},
};

use crate::sound::{RATE, Speaker};

pub const SPEAKER: Speaker = Speaker { exists, turn_up, play };

/// A sound server that hangs counts as missing.
fn command(program: &str) -> Command {
    let mut command = Command::new("timeout");
    command.args(["--signal=KILL", "5", program]).env("LC_ALL", "C").stderr(Stdio::null());
    command
}

fn control(arguments: &[&str]) -> Option<String> {
    String::from_utf8(
        command("pactl").args(arguments).output().ok().filter(|output| output.status.success())?.stdout,
    )
    .ok()
}

fn exists() -> bool {
    control(&["get-default-sink"])
        .is_some_and(|name| !["", "auto_null", "@DEFAULT_SINK@"].contains(&name.trim()))
}

fn turn_up() {
    control(&["set-sink-mute", "@DEFAULT_SINK@", "0"]);
    let volumes = control(&["get-sink-volume", "@DEFAULT_SINK@"]).unwrap_or_default();
    if volumes
        .split_whitespace()
        .find_map(|word| word.strip_suffix('%')?.parse().ok())
        .is_some_and(|percent: u32| percent < 50)
    {
        control(&["set-sink-volume", "@DEFAULT_SINK@", "50%"]);
    }
}

fn play(samples: &[u8]) -> bool {
    let format =
        ["--format=s16le", "--channels=1", "--volume=65536", "--latency-msec=80", "--client-name=Alphorn"];
    let Ok(mut child) =
        command("pacat").args(format).arg(format!("--rate={RATE}")).stdin(Stdio::piped()).spawn()
    else {
        return false;
    };
    let is_written = child.stdin.take().is_some_and(|mut input| input.write_all(samples).is_ok());
    child.wait().is_ok_and(|status| status.success()) && is_written
}
