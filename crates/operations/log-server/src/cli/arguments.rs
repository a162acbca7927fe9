//! The arguments of `alphorn cluster`.

use std::net::IpAddr;
use std::path::PathBuf;

use clap::Subcommand;

use crate::token::Token;

/// `alphorn cluster`
#[derive(Debug, Subcommand)]
pub enum ClusterCommand {
    /// Turn this server into the first machine of a cluster.
    ///
    /// It keeps its accounts, rooms and files. Clients are disconnected while its log is copied. Afterwards, the command
    /// prints how two other machines join.
    Create {
        /// Address at which the other machines reach this one; by default, its first address.
        #[arg(long, value_name = "IP")]
        address: Option<IpAddr>,
    },
    /// Add this machine to a cluster; its data directory must be new.
    ///
    /// Without an address, the machine uses the NATS servers in `cluster.nats`.
    Join {
        /// Address of a machine of the cluster.
        #[arg(value_name = "IP", requires = "token")]
        machine: Option<IpAddr>,
        /// Token that `create`, `token` or `replace` printed on that machine.
        #[arg(long, requires = "machine", allow_hyphen_values = true)]
        token: Option<Token>,
        /// Address at which the other machines reach this one; by default, the one from which it reaches them.
        #[arg(long, value_name = "IP", requires = "machine")]
        address: Option<IpAddr>,
        /// Wait until that machine connects to this one; for a token that was created with `--at`.
        #[arg(long, requires = "machine")]
        wait: bool,
    },
    /// Show cluster status.
    Status,
    /// Create a token with which another machine can join.
    Token {
        /// Let it become the first machine of a standby site with this name, instead of a machine of this site.
        #[arg(long, value_name = "NAME", value_parser = crate::site::parse_name)]
        standby: Option<String>,
        /// Address of that machine. This site then connects to it, and needs no inbound port.
        #[arg(long, value_name = "IP", requires = "standby")]
        at: Option<IpAddr>,
    },
    /// Forget a standby site that is gone for good.
    RemoveStandby {
        /// Name of the site: see `alphorn cluster status`.
        name: String,
    },
    /// Replace a machine that has failed permanently.
    ///
    /// Prints a token for the new machine, which can be the same one with an empty disk. The old one is removed when
    /// the new one has joined. Then the log is copied to it, and until that is done, no other machine may fail.
    Replace {
        /// Number of the failed machine: see `alphorn cluster status`.
        machine: u32,
    },
    /// Run the log server of this machine, if systemd does not.
    LogServer,
    /// Create the log on NATS servers of your own, with the data of this server; the server must be stopped.
    Init {
        /// Number of NATS servers that store the log.
        #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=5))]
        replicas: u8,
    },
    /// Make this site a standby of another site.
    ///
    /// A new standby site needs this only with NATS servers of your own: see `alphorn cluster token --standby`.
    Standby {
        /// Name of the other site; by default, the first site.
        #[arg(long, default_value = "")]
        of: String,
        /// JetStream domain of the other site's NATS servers, if they are your own.
        #[arg(long)]
        domain: Option<String>,
        /// Number of this site's NATS servers that store the log; by default, as many as it has, or 3 of your own.
        #[arg(long, value_parser = clap::value_parser!(u8).range(1..=5))]
        replicas: Option<u8>,
        /// Delete this site's own log and files, which ended when the other site was promoted.
        ///
        /// Records that were not replicated are then lost. To save them, first run `alphorn cluster lost --to FILE` at
        /// the other site.
        #[arg(long)]
        discard_ended_log: bool,
    },
    /// Promote this standby site.
    Promote {
        /// Promote it although the other site does not respond; only if nobody can write there any more.
        #[arg(long)]
        other_site_is_gone: bool,
    },
    /// List records that were not replicated before promotion.
    Lost {
        /// Also write the records to this file, one per line.
        #[arg(long, value_name = "FILE")]
        to: Option<PathBuf>,
    },
    /// Accept only authenticated records from now on, in a cluster created by an older version.
    ///
    /// Run it once, after all nodes have been upgraded: nodes of older versions would be taken out of service.
    Authenticate,
    /// Trim old records from the cluster log.
    Trim {
        /// Number of most recent days whose records are preserved. By default, `cluster.trim_after_days`.
        #[arg(long)]
        keep_days: Option<u32>,
        /// Keep no records for the node with this number, which was removed. If it returns, it fetches a snapshot.
        #[arg(long, value_name = "NUMBER")]
        forget_node: Vec<u32>,
    },
    /// Turn this stopped node into a standalone server.
    Leave {
        /// The other machines are lost: save the files from this machine's replica, without asking the cluster.
        #[arg(long = "alone", visible_alias = "without-files")]
        without_files: bool,
    },
}
