//! A standby site at the wrong moment: its log server starts after its node, or it is promoted before it has a record.

use alphorn_tests::http::segment;
use alphorn_tests::nats::ClusterBuilder;
use alphorn_tests::nodes::Nodes;
use alphorn_tests::tcp_proxy::TcpProxy;
use alphorn_tests::user::room_path;
use alphorn_tests::wait;
use serde_json::{Value, json};

use crate::nats::client::NatsClient;

/// An active site and its standby site, each with one machine.
struct Sites {
    first: Nodes,
    second: Nodes,
    link: TcpProxy,
}

impl Sites {
    async fn start() -> Self {
        let nats = ClusterBuilder::default().servers(1);
        let first = Nodes::builder().nats(nats.clone().domain("first")).nodes(1).try_start().await.unwrap();
        let link = TcpProxy::start(first.nats.leaf_address(0)).unwrap();

        let nats = nats.name("second").domain("second").leaf_of(link.address());
        let second = Nodes::builder().nats(nats).nodes(1).mirrors("second", "first", 1);
        Self { first, second: second.try_start().await.unwrap(), link }
    }
}

/// Runs a command at a site, and returns its error message if it fails.
async fn run(site: &Nodes, command: &str) -> Result<(), String> {
    let output = site.node(0).run_async(&command.split(' ').collect::<Vec<_>>()).await;
    output.status.success().then_some(()).ok_or_else(|| String::from_utf8_lossy(&output.stderr).into_owned())
}

async fn wait_for_doctor(site: &Nodes, grade: &str, text: &str) {
    wait::eventually(text, async || {
        let report = String::from_utf8(site.node(0).run_async(&["doctor"]).await.stdout).unwrap();
        let is_found = report.lines().any(|line| line.starts_with(grade) && line.contains(text));
        is_found.then_some(()).ok_or(report)
    })
    .await;
}

fn event_path(room: &str, event: &str) -> String {
    room_path(room, &format!("event/{}", segment(event)))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_returning_node_replaces_its_database_although_its_log_server_starts_late() {
    let Sites { mut first, mut second, link } = Sites::start().await;
    let anna = first.register("anna").await;
    let room = anna.create_room(json!({})).await;
    let copied = anna.send_text(&room, "copied").await;
    second.wait_for_all_nodes(&anna, &event_path(&room, &copied)).await;

    link.block();
    let lost = anna.send_text(&room, "only at the first site").await;
    first.kill_machine(0);
    run(&second, "cluster promote --other-site-is-gone").await.unwrap();
    second.wait_ready(0).await;
    wait_for_doctor(&second, "warning", "first, which does not mirror the log yet").await;
    let latest = anna.with_client(second.client(0)).send_text(&room, "after the promotion").await;

    first.nats.restart(0).await;
    link.unblock();
    let command = "cluster standby --of second --domain second --replicas 1 --discard-ended-log";
    wait::eventually("the first site becomes the standby site", async || run(&first, command).await).await;
    first.nats.terminate(0).await;

    // The node learns of the promotion only when it already serves reads.
    first.spawn(0);
    first.wait_for_all_nodes(&anna, &event_path(&room, &lost)).await;
    first.nats.spawn(0);

    first.wait_for_all_nodes(&anna, &event_path(&room, &latest)).await;
    let response = first.client(0).get(Some(&anna.access_token), &event_path(&room, &lost)).await.unwrap();
    assert_eq!(response.status, 404);
    let files = std::fs::read_dir(first.node(0).data_dir()).unwrap();
    let names: Vec<_> = files.map(|file| file.unwrap().file_name().into_string().unwrap()).collect();
    assert!(names.iter().any(|name| name.starts_with("alphorn.db.aside-")), "{names:?}");
    wait_for_doctor(&second, "good", "first, 0 records behind").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_standby_site_without_a_record_is_not_promoted() {
    let Sites { mut first, mut second, link } = Sites::start().await;
    link.block();
    first.kill_machine(0);
    second.kill(0);

    // A mirror that is created while the other site is gone receives nothing.
    let mut nats =
        NatsClient::connect(second.nats.address(0), second.nats.credentials(), None).await.unwrap();
    let mut ask = async |operation: &str, body: &str| -> Value {
        let subject = format!("$JS.API.STREAM.{operation}.ALPHORN_alphorn--second");
        nats.request(&subject, None, body).await.unwrap()
    };
    let mirror = ask("INFO", "").await;
    ask("DELETE", "").await;
    ask("CREATE", &mirror["config"].to_string()).await;

    let refusal = run(&second, "cluster promote --other-site-is-gone").await.unwrap_err();
    assert!(refusal.contains("this site has not received any record from the other site"), "{refusal}");
}
