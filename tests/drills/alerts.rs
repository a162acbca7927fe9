//! Alerts while the server is killed. The command `alert-drill` does the same with more people, and with a cluster.

#[tokio::test]
async fn nobody_is_missed_although_the_server_is_killed() {
    alphorn_tests::alerts::drill::kill_server(60).await;
}

#[tokio::test]
async fn alerts_go_out_on_both_sides_of_a_cut_and_merge_afterwards() {
    Box::pin(alphorn_tests::alerts::outage::cut_site(12)).await;
}

#[tokio::test]
async fn the_emergency_journal_survives_kills_without_a_majority() {
    Box::pin(alphorn_tests::alerts::outage::lose_majority(12)).await;
}
