//! Logs to standard error: readable on a terminal, and JSON otherwise. Log lines contain routes and ids, but no tokens,
//! query strings or message contents.

use std::io::IsTerminal as _;

use alphorn_config::{Log, LogFormat};
use tracing_subscriber::Layer as _;
use tracing_subscriber::filter::{LevelFilter, ParseError, Targets};
use tracing_subscriber::fmt::layer;
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;

/// Libraries that log details about every event, and warn about each one that loses a conflict.
const NOISY_TARGETS: [&str; 1] = ["ruma_state_res"];
/// The libraries of calls warn about each invalid packet, so that a participant could fill the disk. That of SIP logs
/// whole messages, with numbers and credentials.
const SILENT_TARGETS: [&str; 5] = ["dimpl", "is::", "rsipstack", "sctp_proto", "str0m"];

/// Starts logging for the whole process.
pub fn start(config: &Log) -> anyhow::Result<()> {
    let level = levels(&config.level)?;
    let terminal = std::io::stderr().is_terminal();
    let human = match config.format {
        LogFormat::Auto => terminal,
        LogFormat::Human => true,
        LogFormat::Json => false,
    };
    let lines = if human {
        layer().with_ansi(terminal).with_writer(std::io::stderr).boxed()
    } else {
        layer().json().flatten_event(true).with_current_span(false).with_writer(std::io::stderr).boxed()
    };
    tracing_subscriber::registry().with(lines.with_filter(level)).try_init()?;
    Ok(())
}

/// Parses the configured levels. Noisy libraries only log errors, unless the configuration names them.
fn levels(text: &str) -> Result<Targets, ParseError> {
    let wanted: Targets = text.parse()?;
    let quiet = wanted.default_level().unwrap_or(LevelFilter::OFF).min(LevelFilter::ERROR);
    let named: Vec<_> = wanted.iter().map(|(target, level)| (target.to_owned(), level)).collect();
    let wanted = wanted.with_targets(SILENT_TARGETS.map(|target| (target, LevelFilter::OFF)));
    Ok(wanted.with_targets(NOISY_TARGETS.map(|target| (target, quiet))).with_targets(named))
}

#[cfg(test)]
mod tests {
    use tracing::Level;

    use super::levels;

    #[test]
    fn noisy_libraries_only_log_errors_unless_configured() {
        let cases = [
            ("info", Level::ERROR, true),
            ("info", Level::WARN, false),
            ("debug", Level::INFO, false),
            ("error", Level::WARN, false),
            ("warn,ruma_state_res=debug", Level::DEBUG, true),
            ("info,ruma_state_res=off", Level::ERROR, false),
        ];
        for (text, level, written) in cases {
            let levels = levels(text).unwrap();
            assert_eq!(levels.would_enable("ruma_state_res::event_auth", &level), written, "{text} {level}");
        }
        assert!(levels("info").unwrap().would_enable("alphorn_engine", &Level::INFO));
        assert!(!levels("info").unwrap().would_enable("is::stun", &Level::WARN));
    }
}
