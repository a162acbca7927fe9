//! `alphorn outage`: the commands of several features for the day on which the Internet or a service fails.

use alphorn_alerts::rehearsal::cli::RehearsalCommand;
use alphorn_config::Config;
use alphorn_host::output::Output;
use alphorn_monitoring::checks::cli::CheckCommand;
use alphorn_signin::cli::DeclareOptions;
use clap::Subcommand;

#[derive(Debug, Subcommand)]
pub(crate) enum OutageCommand {
    #[command(flatten)]
    Rehearsal(RehearsalCommand),
    #[command(flatten)]
    Checks(CheckCommand),
    /// List the identity providers and the directory, or declare one failed, compromised or working.
    Declare(DeclareOptions),
}

impl OutageCommand {
    pub(crate) fn run(&self, config: &Config, output: Output) -> anyhow::Result<()> {
        match self {
            Self::Rehearsal(command) => command.run(config, output),
            Self::Checks(command) => command.run(config, output),
            Self::Declare(options) => options.run(config, output),
        }
    }
}
