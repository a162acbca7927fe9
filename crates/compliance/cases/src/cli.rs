//! The commands for cases. None of them needs a server or a configuration.

mod delivery;

use std::fs::File;
use std::io;
use std::io::{BufReader, Read as _, Write as _};
use std::path::{Path, PathBuf};

use alphorn_archive_keys::{ArchiveKey, Manifest, Share, terms::Term};
use alphorn_host::output::Output;
use alphorn_mail::config::EmailEncryption;
use alphorn_model::{Clock as _, SystemClock};
use anyhow::{Context as _, bail, ensure};
use clap::{Args, Subcommand};
use rustix::process::{DumpableBehavior, set_dumpable_behavior};
use serde_json::json;
use zeroize::Zeroizing;

use crate::{CaseFile, Coverage, Inspection, Match, Summary, Trust, Views, one_line, utc_time};

/// The largest trust file, manifest, share or identity file.
const FILE_BYTES_MAX: usize = 1 << 20;

/// Commands
#[derive(Debug, Subcommand)]
pub enum CaseCommand {
    /// Show the scope of a sealed bundle, and decrypt it with the shares of the archive officers.
    ///
    /// Use a computer without a network and without swap. The case file contains plain text.
    Open(OpenOptions),
    /// Find the events of a case file that contain all terms.
    Search {
        /// The case file.
        case: PathBuf,
        /// Words, phrases, numbers or emoji. A * stands for any part of a word, as in *handel.
        #[arg(required = true)]
        terms: Vec<String>,
        /// Print at most this many events.
        #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=100_000))]
        limit: u32,
    },
    /// Write events, pages, PDF/A, e-mails, files and proofs into a folder.
    Export {
        /// The case file.
        case: PathBuf,
        /// The folder, which must not exist.
        dir: PathBuf,
        /// Write nothing if the files have more bytes together. A file counts once for each event that names it.
        #[arg(long, value_name = "BYTES", default_value_t = 100 << 30)]
        files_bytes_max: u64,
    },
    /// Verify an export. It fails unless every file is what the proofs result in.
    Verify {
        /// The folder of the export.
        dir: PathBuf,
        /// The trust file, with the keys of the journal and of the people who approve cases.
        #[arg(long, value_name = "FILE")]
        trust: PathBuf,
        /// Verify only proofs, events and files. Use it if another version of this program wrote the other files.
        #[arg(long)]
        records_only: bool,
    },
    /// Verify an export, and send its e-mails to another archive by SMTP.
    ///
    /// It fails unless every e-mail has a receipt. Run it again to send the rest.
    Deliver(DeliverOptions),
}

/// A bundle, and what opens it.
#[derive(Debug, Args)]
pub struct OpenOptions {
    /// The sealed bundle.
    pub(crate) bundle: PathBuf,
    /// The trust file, with the keys of the journal and of the people who approve cases.
    #[arg(long, value_name = "FILE")]
    pub(crate) trust: PathBuf,
    /// The file archive.json of the key ceremony.
    #[arg(long, value_name = "FILE")]
    pub(crate) archive: PathBuf,
    /// The case file, which must not exist.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
    /// The file of a share; can be repeated. Without it, the command asks each officer in turn.
    #[arg(long = "share", value_name = "FILE")]
    pub(crate) shares: Vec<PathBuf>,
    /// An identity file of age that opens an encrypted share; can be repeated.
    #[arg(long = "identity", value_name = "FILE")]
    pub(crate) identities: Vec<PathBuf>,
    /// Do not ask whether to open the case.
    #[arg(long, requires = "shares")]
    pub(crate) yes: bool,
}

/// An export, and the archive that receives it.
#[derive(Debug, Args)]
pub struct DeliverOptions {
    /// The folder of the export.
    pub(crate) dir: PathBuf,
    /// The trust file, with the keys of the journal and of the people who approve cases.
    #[arg(long, value_name = "FILE")]
    pub(crate) trust: PathBuf,
    /// The file to which receipts are added. It must be outside the export.
    #[arg(long, value_name = "FILE")]
    pub(crate) receipts: PathBuf,
    /// The address of the archive. Nobody else receives the e-mails.
    #[arg(long, value_name = "ADDRESS")]
    pub(crate) to: String,
    /// The sender's address, which also receives reports of later failures.
    #[arg(long, value_name = "ADDRESS")]
    pub(crate) from: String,
    /// The host name of the archive's mail server.
    #[arg(long, value_name = "HOST")]
    pub(crate) server: String,
    /// Its port, if it is not the usual one for the encryption.
    #[arg(long)]
    pub(crate) port: Option<u16>,
    /// How the connection is encrypted.
    #[arg(long, value_enum, default_value_t)]
    pub(crate) encryption: EmailEncryption,
    /// The user name at the mail server.
    #[arg(long, value_name = "NAME", requires = "password_file")]
    pub(crate) user: Option<String>,
    /// A file with the password.
    #[arg(long, value_name = "FILE", requires = "user")]
    pub(crate) password_file: Option<PathBuf>,
    /// Additional certificate authorities in PEM format.
    #[arg(long, value_name = "FILE")]
    pub(crate) ca_file: Option<PathBuf>,
}

/// `alphorn case`
pub fn case(output: Output, command: &CaseCommand) -> anyhow::Result<()> {
    match command {
        CaseCommand::Open(options) => open(output, options),
        CaseCommand::Search { case, terms, limit } => search(output, &read_case(case)?, terms, *limit),
        CaseCommand::Export { case, dir, files_bytes_max } => {
            let case = read_case(case)?;
            case.export(dir, *files_bytes_max)
                .with_context(|| format!("cannot write the export to {}", dir.display()))?;
            output.print(&json!(case.summary()), |_| {
                format!("The export is in {}.\n{}", dir.display(), describe_contents(case.summary()))
            })
        }
        CaseCommand::Verify { dir, trust, records_only } => verify(output, dir, trust, *records_only),
        CaseCommand::Deliver(options) => delivery::deliver(output, options),
    }
}

/// Reads a small file into a buffer that does not move, and that is overwritten afterwards.
fn read(path: &Path) -> anyhow::Result<Zeroizing<Vec<u8>>> {
    let mut bytes = Zeroizing::new(Vec::with_capacity(2 * FILE_BYTES_MAX));
    let result = File::open(path).and_then(|file| file.take(FILE_BYTES_MAX as u64).read_to_end(&mut bytes));
    result.with_context(|| format!("cannot read {}", path.display()))?;
    Ok(bytes)
}

fn read_trust(path: &Path) -> anyhow::Result<Trust> {
    Trust::parse(&read(path)?).context("the trust file is not valid")
}

fn read_case(path: &Path) -> anyhow::Result<CaseFile> {
    CaseFile::read(path).with_context(|| format!("cannot read the case file {}", path.display()))
}

fn describe_scope(Coverage { approval, rooms, .. }: &Coverage) -> String {
    let request = &approval.request;
    let mut lines = vec![
        format!("Case:         {} of {}", request.id, request.server),
        format!("Requested by: {} at {}", request.requester, utc_time(request.created_at)),
        format!("Approved by:  {}", approval.approvers.join(", ")),
        format!("Reason:       {}", request.reason),
        format!("Period:       {} to {}", utc_time(request.from_ms), utc_time(request.until_ms)),
    ];
    for (room, coverage) in request.rooms.iter().zip(rooms) {
        lines.push(format!("Room:         {} {}", room.room_id, room.name));
        lines.push(format!("              Events: {}", coverage.events));
        lines.extend(coverage.limits(request.until_ms).iter().map(|limit| format!("              {limit}")));
    }
    lines.iter().map(|line| one_line(line) + "\n").collect()
}

fn describe_contents(Summary { contents, .. }: &Summary) -> String {
    format!(
        "Messages:     {} decrypted, {} not decrypted\nFiles:        {} readable, {} missing or damaged\nDigest:       {}\n",
        contents.decrypted,
        contents.undecrypted,
        contents.files,
        contents.unreadable_files,
        one_line(&contents.digest)
    )
}

/// Writes to standard error, so that standard output has only the result.
pub fn tell(text: &str) -> anyhow::Result<()> {
    Ok(io::stderr().write_all(text.as_bytes())?)
}

/// Asks on the terminal, and returns the answer.
pub fn ask(question: &str) -> anyhow::Result<String> {
    tell(question)?;
    let mut answer = String::new();
    ensure!(io::stdin().read_line(&mut answer)? > 0, "the input has ended, so nothing was done");
    Ok(answer.trim().to_owned())
}

fn show(
    Inspection { coverage, keys_received_ms, passed_on_by }: &Inspection,
    manifest: &Manifest,
) -> anyhow::Result<()> {
    tell(&describe_scope(coverage))?;
    if let Some((first, last)) = *keys_received_ms {
        tell(&format!("Room keys:    received from {} to {}\n", utc_time(first), utc_time(last)))?;
    }
    for member in passed_on_by {
        tell(&format!("Passed on:    keys of earlier messages, by {}\n", one_line(member)))?;
    }
    tell(&format!("Archive:      {}\n", manifest.fingerprint()))?;
    let expires_at = coverage.approval.request.expires_at;
    if SystemClock.now_ms() >= expires_at {
        tell(&format!("Warning:      The approval expired at {}.\n", utc_time(expires_at)))?;
    }
    tell("The signatures and the journal's proofs are valid.\n")
}

fn read_share(path: &Path, identities: &[impl AsRef<Path>], manifest: &Manifest) -> anyhow::Result<Share> {
    let file = read(path)?;
    let mut share = Share::read(&file, None);
    for identity in identities {
        if share.is_err() {
            share = Share::read(&file, str::from_utf8(&read(identity.as_ref())?).ok());
        }
    }
    let share = share.with_context(|| format!("cannot use {}", path.display()))?;
    manifest.check_share(&share)?;
    Ok(share)
}

/// Lets each officer connect their medium, and remove it before the next one does. A mistake does not end the command.
fn ask_for_shares(manifest: &Manifest) -> anyhow::Result<Vec<Share>> {
    let mut shares: Vec<Share> = Vec::new();
    while shares.len() < usize::from(manifest.threshold) {
        let path = ask(&format!("File of share {} of {}: ", shares.len() + 1, manifest.threshold))?;
        // An officer may have typed the share itself, which no error must repeat.
        if !Path::new(&path).exists() {
            tell("error: there is no such file. If the share is on paper, type it into a file first.\n")?;
            continue;
        }
        let identity =
            if path.ends_with(".age") { vec![ask("Identity file that opens it: ")?] } else { Vec::new() };
        // The same applies to the secret key in an identity.
        if identity.iter().any(|path| !Path::new(path).exists()) {
            tell("error: there is no such identity file.\n")?;
            continue;
        }
        match read_share(Path::new(&path), &identity, manifest) {
            Ok(share) if shares.iter().any(|other| other.number() == share.number()) => {
                tell("This share was read already.\n")?;
            }
            Ok(share) => {
                tell(&format!("Read the share of {}.\n", manifest.check_share(&share)?.officer))?;
                shares.push(share);
            }
            Err(error) => tell(&format!("error: {error:#}\n"))?,
        }
    }
    Ok(shares)
}

/// Reads the shares in some files, or asks for them if there are none.
pub fn collect_shares(
    files: &[PathBuf],
    identities: &[PathBuf],
    manifest: &Manifest,
) -> anyhow::Result<Vec<Share>> {
    if files.is_empty() {
        return ask_for_shares(manifest);
    }
    files.iter().map(|path| read_share(path, identities, manifest)).collect()
}

fn open(output: Output, options: &OpenOptions) -> anyhow::Result<()> {
    // A core dump would write the key of the archive to a disk.
    set_dumpable_behavior(DumpableBehavior::NotDumpable)?;
    ensure!(!options.out.exists(), "{} exists already", options.out.display());
    let (trust, manifest) = (read_trust(&options.trust)?, Manifest::parse(&read(&options.archive)?)?);
    let path = &options.bundle;
    let bundle =
        || File::open(path).map(BufReader::new).with_context(|| format!("cannot read {}", path.display()));
    let inspection = crate::inspect(bundle()?, &trust, &manifest).context("the bundle is not valid")?;
    show(&inspection, &manifest)?;
    ensure!(options.yes || ask("Type yes to open this case: ")? == "yes", "the case was not opened");
    let shares = collect_shares(&options.shares, &options.identities, &manifest)?;
    let key = ArchiveKey::combine(&manifest, &shares)?;
    drop(shares);
    let approved = (&trust, &inspection);
    let summary =
        crate::open(bundle()?, approved, (&manifest, &key), &options.out).context("cannot open the case")?;
    drop(key);
    output.print(&json!(summary), |_| {
        format!(
            "The case is in {}.\n{}Note the digest. It shows whether somebody has removed anything from an export.\n",
            options.out.display(),
            describe_contents(&summary)
        )
    })
}

fn describe_match(found: &Match) -> String {
    let room = if found.room_name.is_empty() { &found.room_id } else { &found.room_name };
    let marks =
        [(found.is_edit, " [edit]"), (found.was_edited, " [edited]"), (found.was_deleted, " [deleted]")];
    let marks: String = marks.into_iter().filter_map(|(applies, mark)| applies.then_some(mark)).collect();
    let (time, number) = (utc_time(found.time_ms), found.number);
    one_line(&format!("{time} {room}, no. {number}{marks}, {}: {}", found.sender, found.text)) + "\n"
}

/// Returns true for the operators and placeholders of other programs.
fn has_foreign_syntax(term: &str) -> bool {
    term.split_whitespace().any(|word| ["AND", "OR", "NOT", "NEAR"].contains(&word))
        || term.contains(['|', '[', '\\', '~', '?'])
        || (term.contains('%') && !term.contains(char::is_numeric))
        || ["from:", "to:", "sender:", "room:"].iter().any(|field| term.starts_with(field))
}

fn search(output: Output, case: &CaseFile, texts: &[String], limit: u32) -> anyhow::Result<()> {
    let parse = |text: &str| {
        Term::parse(text)
            .with_context(|| format!("the term {text:?} has no letter, digit or symbol to look for"))
    };
    let terms = texts.iter().map(|text| parse(text)).collect::<Result<Vec<_>, _>>()?;
    let mut matches = case.search(&terms, limit + 1)?;
    let has_more = matches.len() > limit as usize;
    matches.truncate(limit as usize);
    let mut end = if has_more { "More events match. Use --limit to see them.\n" } else { "" }.to_owned();
    if matches.is_empty() {
        if let Some(text) = texts.iter().find(|text| has_foreign_syntax(text)) {
            bail!(
                "the term {text:?} has an operator or placeholder, but only * is understood: search for each alternative by itself"
            );
        }
        let parts: Vec<_> = texts.iter().filter_map(|text| Term::parse(&format!("*{text}*"))).collect();
        end += if case.search(&parts, 1)?.is_empty() {
            "No event matches.\n"
        } else {
            "The terms occur only within longer words or numbers. Put * before and after them to see those events.\n"
        };
    }
    let limits = case.search_limits();
    output.print(&json!({ "matches": matches, "has_more": has_more, "not_searched": limits }), |_| {
        let limits: Vec<_> = limits.iter().map(|limit| one_line(limit)).collect();
        format!(
            "{}{end}\nNot searched:\n- {}\n",
            matches.iter().map(describe_match).collect::<String>(),
            limits.join("\n- ")
        )
    })
}

fn verify(output: Output, dir: &Path, trust: &Path, records_only: bool) -> anyhow::Result<()> {
    let views = if records_only { Views::Ignore } else { Views::Compare };
    let summary = crate::verify(dir, &read_trust(trust)?, views).context("the export is not valid")?;
    output.print(&json!(summary), |_| {
        format!(
            "The export is valid{}.\n{}{}Timestamps:   {} of {} heads have one; verify.py checks their signatures\n",
            if records_only { ", but its pages, PDF files and e-mails were not checked" } else { "" },
            describe_scope(&summary.coverage),
            describe_contents(&summary),
            summary.coverage.timestamps,
            summary.coverage.heads,
        )
    })
}
