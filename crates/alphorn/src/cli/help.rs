//! The first page of the help, which lists the commands under headings.

use clap::{Command, CommandFactory as _, FromArgMatches as _};

use super::Cli;

pub(super) const GROUPS: [(&str, &[&str]); 6] = [
    ("Daily work", &["serve", "demo", "setup", "doctor", "user", "alert", "backup", "restore", "upgrade"]),
    ("People and rooms", &["group", "token", "role", "person", "room", "import", "export"]),
    ("Alerts", &["outage", "oncall", "incident", "source", "webhook", "cap", "watch"]),
    ("Records", &["audit", "hold", "class", "archive", "case", "journal", "approvals", "evidence"]),
    ("Several machines", &["cluster", "drill", "site", "edge", "federation"]),
    ("Maintenance", &["config", "plan", "store", "files", "log", "support", "completions", "man"]),
];

/// Parses the arguments of the process, or exits.
pub(crate) fn parse() -> Cli {
    let command = Cli::command();
    let template =
        format!("{{about}}\n\n{{usage-heading}} {{usage}}\n\n{}Options:\n{{options}}", list(&command));
    Cli::from_arg_matches(&command.help_template(template).get_matches()).unwrap_or_else(|error| error.exit())
}

fn list(program: &Command) -> String {
    let line = |name: &&str| {
        let about = program.find_subcommand(name).and_then(Command::get_about);
        format!("  {name:<12} {}\n", about.map(ToString::to_string).unwrap_or_default())
    };
    GROUPS
        .map(|(heading, names)| format!("{heading}:\n{}\n", names.iter().map(line).collect::<String>()))
        .concat()
}
