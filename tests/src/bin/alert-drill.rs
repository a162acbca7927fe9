//! `alert-drill`: alerts many people while servers are killed, or measures how long that takes.

use alphorn_tests::alerts::{asterisk, drill, outage, providers, watcher};
use clap::{Parser, ValueEnum};

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Drill {
    /// Kill a single server at random moments.
    Server,
    /// Kill each machine of a cluster.
    Cluster,
    /// Cut the line to a standby site, and raise alerts on both sides.
    Site,
    /// Kill two of three machines, and then the node with the emergency journal.
    Majority,
    /// Kill the log's leader ten times, and measure when the first text message arrives.
    Election,
    /// Let each mail server and SMS gateway in turn throttle, refuse and die.
    Providers,
    /// Measure delivery and answers, without faults.
    Measure,
    /// Kill a whole cluster, and measure when `alphorn watch` reports that.
    Watcher,
    /// Call phones through a real Asterisk. Needs root, mmdebstrap and espeak-ng.
    Asterisk,
}

/// Send an alert, and check what arrives at a mail server, at SMS gateways and at Matrix clients.
#[derive(Debug, Parser)]
#[command(name = "alert-drill")]
struct Arguments {
    drill: Drill,
    /// Number of recipients.
    #[arg(long, default_value_t = 2_000, value_parser = clap::value_parser!(u16).range(10..=20_000))]
    people: u16,
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let Arguments { drill, people } = Arguments::parse();
    match drill {
        Drill::Server => Box::pin(drill::kill_server(people.into())).await,
        Drill::Cluster => Box::pin(drill::kill_machines(people.into())).await,
        Drill::Site => Box::pin(outage::cut_site(people.into())).await,
        Drill::Majority => Box::pin(outage::lose_majority(people.into())).await,
        Drill::Election => Box::pin(outage::election(people.into(), 10)).await,
        Drill::Providers => Box::pin(providers::drill(people.into())).await,
        Drill::Watcher => Box::pin(watcher::drill()).await,
        Drill::Asterisk => Box::pin(asterisk::drill()).await,
        Drill::Measure => Box::pin(drill::measure(people.into())).await,
    }
    println!("passed");
}
