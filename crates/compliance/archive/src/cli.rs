//! `alphorn archive`.

use std::os::unix::fs::DirBuilderExt as _;
use std::path::Path;
use std::sync::Arc;

use crate::arguments::{ArchiveCommand, ArchiveRequest, ArchiverOptions, ReplaceKeyOptions};
use alphorn_archive_keys::{ArchiverKey, Ceremony, Manifest, Officer, Replacement, Share, ShareFile};
use alphorn_archiver::{Rules, RulesFile};
use alphorn_cases::cli::{ask, collect_shares, tell};
use alphorn_cases::one_line;
use alphorn_config::Config;
use alphorn_egress::{Destinations, Egress};
use alphorn_host::control::execute;
use alphorn_host::data_dir::{DataDir, write_file};
use alphorn_host::logging;
use alphorn_host::output::Output;
use alphorn_host::show::{is, items, table, text, timestamp};
use alphorn_model::{Clock as _, SystemClock};
use anyhow::Context as _;
use rustix::process::{DumpableBehavior, set_dumpable_behavior};
use serde_json::{Value, json};
use zeroize::Zeroizing;

use crate::control::ControlRequest;

/// `alphorn archive`
pub fn sealed_archive(
    config: &Config,
    output: Output,
    command: &ArchiveCommand,
    language: alphorn_model::alert::Language,
) -> anyhow::Result<()> {
    let request = match command {
        ArchiveCommand::Ceremony { out, officers, threshold } => {
            return ceremony(output, out, officers, *threshold);
        }
        ArchiveCommand::ReplaceKey(options) => return replace_key(output, options),
        ArchiveCommand::Run(options) => return run(config, options),
        ArchiveCommand::CheckShare { share, manifest, identity } => {
            return check_share(output, share, manifest, identity.as_deref());
        }
        ArchiveCommand::Install { manifest, username, grace_seconds } => ArchiveRequest::Install {
            manifest: json!(read_manifest(manifest)?).to_string(),
            username: username.clone(),
            language,
            grace_ms: u64::from(*grace_seconds) * 1_000,
        },
        ArchiveCommand::AddSupervisor { username } => {
            ArchiveRequest::AddSupervisor { username: username.clone() }
        }
        ArchiveCommand::RecordProof { proof } => ArchiveRequest::RecordProof { proof: proof.clone() },
        ArchiveCommand::Status => ArchiveRequest::Status,
    };
    output.print(&execute(config, ControlRequest::Archive { request })?, describe)
}

fn read_secret(path: &Path) -> anyhow::Result<Zeroizing<Vec<u8>>> {
    std::fs::read(path).map(Zeroizing::new).with_context(|| format!("cannot read {}", path.display()))
}

fn read_manifest(path: &Path) -> anyhow::Result<Manifest> {
    Ok(Manifest::parse(&read_secret(path)?)?)
}

fn read_rules(path: &Path) -> anyhow::Result<Rules> {
    let text = std::fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()))?;
    let invalid = |problem: String| anyhow::anyhow!("{} is invalid: {problem}", path.display());
    let file = toml::from_str::<RulesFile>(&text).map_err(|error| {
        // The complete error quotes the line, which can have words of a list.
        let start = error.span().map_or(0, |span| span.start);
        let line = text.bytes().take(start).filter(|byte| *byte == b'\n').count() + 1;
        invalid(format!("line {line}: {}", error.message()))
    })?;
    file.check().map_err(invalid)
}

fn parse_officers(officers: &[String]) -> Vec<Officer> {
    let officer = |text: &String| match text.split_once('=') {
        Some((name, recipient)) => {
            Officer { name: name.to_owned(), recipient: Some(recipient.trim().to_owned()) }
        }
        None => Officer { name: text.clone(), recipient: None },
    };
    officers.iter().map(officer).collect()
}

/// Writes the shares and the manifest to a new directory, and returns the file and the officer of each share.
fn write_ceremony(out: &Path, manifest: &Manifest, shares: &[ShareFile]) -> anyhow::Result<Vec<[String; 2]>> {
    // An existing directory could contain the shares of an earlier ceremony.
    let created = std::fs::DirBuilder::new().mode(0o700).create(out);
    created.with_context(|| format!("cannot create the directory {}", out.display()))?;
    for share in shares {
        write_file(&out.join(&share.name), &share.content, 0o600)?;
    }
    write_file(&out.join("archive.json"), format!("{:#}\n", json!(manifest)).as_bytes(), 0o644)?;
    let rows = shares.iter().zip(&manifest.shares);
    Ok(rows.map(|(share, entry)| [share.name.clone(), entry.officer.clone()]).collect())
}

fn replace_key(output: Output, options: &ReplaceKeyOptions) -> anyhow::Result<()> {
    // A core dump would write the keys of the archive to a disk.
    set_dumpable_behavior(DumpableBehavior::NotDumpable)?;
    anyhow::ensure!(!options.out.exists(), "{} exists already", options.out.display());
    let (old, officers) = (read_manifest(&options.manifest)?, parse_officers(&options.officers));
    let threshold = options.threshold.unwrap_or(old.threshold);
    tell(&format!("Old key:      {}\n", old.fingerprint()))?;
    for Officer { name, recipient } in &officers {
        let medium = recipient.as_ref().map_or("on paper", |_| "encrypted");
        tell(&format!("New officer:  {} ({medium})\n", one_line(name)))?;
    }
    tell(&format!("Any {threshold} of them will be able to open the whole archive.\n"))?;
    anyhow::ensure!(
        options.yes || ask("Type yes to replace the key: ")? == "yes",
        "the key was not replaced"
    );
    let old_shares = collect_shares(&options.shares, &options.identities, &old)?;
    let Replacement { manifest, shares } =
        Replacement::hold((&old, &old_shares), &officers, threshold, SystemClock.now_ms())?;
    let rows = write_ceremony(&options.out, &manifest, &shares)?;
    let result = json!({ "fingerprint": manifest.fingerprint(), "threshold": threshold, "shares": rows });
    output.print(&result, |result| {
        format!(
            "The new fingerprint of the archive is {}. Any {threshold} new shares open it.\n\n{}\n\
             Give each officer their share, and delete it here.\n\
             Give every archiver the new archive.json, and restart it. It keeps archiver.key, and tells the server.\n\
             Destroy the old shares when the server shows the new fingerprint, and all new shares are proved.\n",
            text(result, "fingerprint"),
            table(["FILE", "OFFICER"], rows)
        )
    })
}

fn ceremony(output: Output, out: &Path, officers: &[String], threshold: u8) -> anyhow::Result<()> {
    let Ceremony { manifest, archiver_key, shares } =
        Ceremony::hold(&parse_officers(officers), threshold, SystemClock.now_ms())?;
    let rows = write_ceremony(out, &manifest, &shares)?;
    write_file(&out.join("archiver.key"), archiver_key.text().as_bytes(), 0o600)?;
    let result = json!({ "fingerprint": manifest.fingerprint(), "threshold": threshold, "shares": rows });
    output.print(&result, |result| {
        format!(
            "The fingerprint of the archive is {}. Any {threshold} shares open it.\n\n{}\n\
             Give each officer their share, and delete it here.\n\
             The archiver needs archiver.key and archive.json. The server needs only archive.json.\n",
            text(result, "fingerprint"),
            table(["FILE", "OFFICER"], rows)
        )
    })
}

fn check_share(output: Output, share: &Path, manifest: &Path, identity: Option<&Path>) -> anyhow::Result<()> {
    let (manifest, identity) = (read_manifest(manifest)?, identity.map(read_secret).transpose()?);
    let identity = identity
        .as_ref()
        .map(|bytes| str::from_utf8(bytes))
        .transpose()
        .context("the identity is not text")?;
    let share = Share::read(&read_secret(share)?, identity)?;
    let (entry, proof) = (manifest.check_share(&share)?, share.prove(&manifest, SystemClock.now_ms())?);
    output.print(
        &json!({ "number": entry.number, "officer": entry.officer, "proof": proof.to_string() }),
        |_| {
            format!(
                "Share {} of {} is intact. Give this proof to a records manager:\n{proof}\n",
                entry.number, entry.officer
            )
        },
    )
}

/// Runs the archiver until the process is ended, which is safe at any moment.
fn run(config: &Config, options: &ArchiverOptions) -> anyhow::Result<()> {
    logging::start(&config.log)?;
    let manifest = read_manifest(&options.manifest)?;
    let key = ArchiverKey::parse(str::from_utf8(&read_secret(&options.key)?).unwrap_or_default())?;
    anyhow::ensure!(
        key.public_key() == manifest.archiver_key,
        "the key and the manifest are from different ceremonies"
    );
    let supervision = options.supervision.as_deref().map(read_rules).transpose()?;
    let authorities =
        options.ca_file.as_ref().map(std::fs::read).transpose().context("cannot read --ca-file")?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let folder = DataDir::open_or_create(&options.state_dir)?;
    tracing::info!(fingerprint = manifest.fingerprint(), "sealing room keys for the archive");
    runtime.block_on(alphorn_archiver::run(alphorn_archiver::Settings {
        server_url: options.server.trim_end_matches('/').to_owned(),
        manifest,
        key,
        folder: folder.root().to_owned(),
        supervision,
        egress: Egress::new(Destinations::All, alphorn_archiver::TIMEOUT, authorities.as_deref())?,
        clock: Arc::new(SystemClock),
    }));
    Ok(())
}

fn describe(status: &Value) -> String {
    let archive = &status["archive"];
    if archive.is_null() {
        return "This server has no archive. See `alphorn archive ceremony`.\n".to_owned();
    }
    let mut parts = vec![format!(
        "The archive {} has the fingerprint {} and {} room keys. {} officers together can open it.\n",
        text(archive, "user_id"),
        text(archive, "fingerprint"),
        archive["keys"],
        archive["officers_needed"]
    )];
    if is(archive, "is_archiver_silent") {
        parts.push("No archiver is running. See `alphorn archive run`.\n".to_owned());
    }
    if !is(archive, "has_spare_share") {
        parts.push(
            "Too few shares were proved in the last year. See `alphorn archive check-share`.\n".to_owned(),
        );
    }
    let share = |share: &Value| {
        let time = timestamp(share, "proved_at_ms");
        let proved = if is(share, "is_proved") { time } else { format!("not yet; created {time}") };
        [text(share, "number"), text(share, "officer"), proved]
    };
    parts.push(table(["SHARE", "OFFICER", "PROVED"], items(archive, "shares").map(share).collect()));
    let replaced = |key: &Value| [text(key, "fingerprint"), timestamp(key, "replaced_at_ms")];
    if items(archive, "earlier_keys").next().is_some() {
        parts
            .push(table(["EARLIER KEY", "REPLACED"], items(archive, "earlier_keys").map(replaced).collect()));
    }
    let archiver = |archiver: &Value| [text(archiver, "device_id"), timestamp(archiver, "seen_at_ms")];
    parts.push(table(["ARCHIVER", "SEEN"], items(archive, "archivers").map(archiver).collect()));
    let class = |class: &Value| {
        ["name", "messages", "missing", "rooms_without_archive"].map(|field| text(class, field))
    };
    let headings = ["CLASS", "MESSAGES", "WITHOUT KEY", "ROOMS WITHOUT ARCHIVE"];
    parts.push(table(headings, items(status, "classes").map(class).collect()));
    parts.push("Messages of the last minute may not be counted yet.\n".to_owned());
    let gap = |gap: &Value| ["sender", "device_id", "room_id", "messages"].map(|field| text(gap, field));
    if items(status, "gaps").next().is_some() {
        parts.push(table(
            ["SENDER", "DEVICE", "ROOM", "WITHOUT KEY"],
            items(status, "gaps").map(gap).collect(),
        ));
    }
    let earlier = |room: &Value| {
        let more = if is(room, "is_counted") { "" } else { " so far" };
        [text(room, "room_id"), text(room, "messages") + more, text(room, "missing")]
    };
    if items(status, "earlier").next().is_some() {
        let rows = items(status, "earlier").map(earlier).collect();
        parts.push(table(["ROOM", "MESSAGES FROM BEFORE IT WAS ARCHIVED", "WITHOUT KEY"], rows));
    }
    parts.extend(describe_supervision(&status["supervision"]));
    parts.join("\n")
}

fn describe_supervision(supervision: &Value) -> Option<String> {
    supervision.as_object()?;
    let state = if is(supervision, "is_archiver_silent") {
        "No archiver reads them. See `alphorn archive run --supervision`."
    } else if is(supervision, "is_queue_full") {
        "The review queue is full, so new messages wait."
    } else {
        "An archiver reads them."
    };
    let [user, open, messages, unreadable] =
        ["user_id", "open", "messages", "unreadable"].map(|field| text(supervision, field));
    Some(format!(
        "Supervised rooms have the member {user}. {state}\n\
         Open items: {open}. Messages in the last 30 days: {messages}. Not readable: {unreadable}.\n"
    ))
}
