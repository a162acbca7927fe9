//! The command line is consistent, and its values are parsed as documented.

use clap::{CommandFactory as _, Parser as _};

use crate::cli::Cli;

#[test]
fn the_definitions_are_consistent() {
    Cli::command().debug_assert();
}

#[test]
fn the_help_lists_every_command_once() {
    let program = Cli::command();
    let mut commands: Vec<_> = program.get_subcommands().map(clap::Command::get_name).collect();
    let mut listed = super::help::GROUPS.map(|(_, names)| names).concat();
    commands.sort_unstable();
    listed.sort_unstable();
    assert_eq!(listed, commands);
}

#[test]
fn options_override_settings() {
    let line = [
        "alphorn",
        "serve",
        "--listen",
        "https://0.0.0.0:1",
        "--set",
        "limits.rate_limits=false",
        "--data-dir",
        "/x",
    ];
    let flags = Cli::parse_from(line).flags();
    let keys: Vec<_> = flags.iter().map(|flag| flag.key.as_str()).collect();
    assert_eq!(keys, ["limits.rate_limits", "data_dir", "listeners"]);
    assert!(Cli::try_parse_from(["alphorn", "serve", "--listen", "ftp://0.0.0.0:1"]).is_err());
    assert!(Cli::try_parse_from(["alphorn", "serve", "--set", "limits"]).is_err());
}
