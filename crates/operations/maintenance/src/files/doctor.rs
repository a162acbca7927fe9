//! Whether this node reaches the bucket, and whether files are lost.

use alphorn_host::checks::Check;
use alphorn_host::doctor::Finding;
use alphorn_host::node::Node;
use alphorn_model::Refusal;

use super::{Files, LOST_FILES_REMEDY};

const CHECK: &str = "files";
const NAMED_MAX: usize = 5;

pub(super) fn add_check(node: &Node, files: &Files) {
    let check = Check::often(CHECK, "operate/runbooks/files-do-not-open.md#the-store-of-files-fails").local();

    node.checks.add(check, files, |files| async move {
        let mut findings = examine_buckets(&files).await;
        findings.extend(lost_files(&files).await?);
        Ok(findings)
    });
}

async fn examine_buckets(files: &Files) -> Vec<Finding> {
    let applied = files.applied.lock().await;
    let (setting, buckets, failure) =
        (applied.setting.clone(), applied.buckets.clone(), applied.failure.clone());
    drop(applied);

    let mut findings = Vec::new();
    if let Some(failure) = failure {
        findings.push(Finding::problem(
            CHECK,
            failure,
            "name the bucket again: `alphorn files move --to URL`",
        ));
    }

    for (index, bucket) in buckets.iter().enumerate() {
        let location = bucket.location();
        let finding = match bucket.examine().await {
            Ok(()) => Finding::good(CHECK, format!("the store {location} responds")),
            Err(why) => Finding::problem(
                CHECK,
                format!("files cannot be sent or opened, because the store {location} fails: {why}"),
                "repair the S3 server or the way to it; messages and alerts are not affected",
            ),
        };
        findings.push(finding.about(format_args!("bucket{index}")));
    }

    if setting.is_moving {
        let remedy = format!(
            "if no command is moving them, run `alphorn files move --to {}`",
            setting.location().unwrap_or("embedded")
        );
        findings.push(
            Finding::note(CHECK, "some files may still be in their former store", remedy).about("move"),
        );
    }

    findings
}

async fn lost_files(files: &Files) -> Result<Option<Finding>, Refusal> {
    let ids = files.lost().await?;

    let more = if ids.len() > NAMED_MAX { ", and more" } else { "" };
    let named: Vec<_> = ids.into_iter().take(NAMED_MAX).collect();
    let found = format!("uploaded files are missing or damaged: {}{more}", named.join(", "));
    let finding = Finding::fault(CHECK, found, LOST_FILES_REMEDY).about("lost");

    Ok((!named.is_empty())
        .then(|| finding.with_runbook("operate/runbooks/files-do-not-open.md#files-are-damaged")))
}
