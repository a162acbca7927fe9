//! Alerts while the server is killed. The command `alert-drill` does the same with more people, and with a cluster.

#[tokio::test]
async fn nobody_is_missed_although_the_server_is_killed() {
    alphorn_tests::alerts::drill::kill_server(60).await;
}
