//! What officers do with a bundle: they inspect it without their shares, and then open it.

use std::{
    collections::BTreeSet,
    fs::{self, OpenOptions},
    io::BufRead,
    os::unix::fs::OpenOptionsExt as _,
    path::Path,
};

use alphorn_archive_keys::{ArchiveKey, Manifest, Receipt};
use alphorn_domain::jws::{Flaw, ensure};
use alphorn_model::{TimestampMs, json};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use rusqlite::Connection;
use serde::Serialize;

use crate::{
    case_file::{CaseWriter, Summary},
    checker::{Checker, Coverage},
    error::Result,
    lines::{EntryLine, FileLine, Line, Lines, MISPLACED},
    megolm::Sessions,
    message::{ENCRYPTED, parse_leniently},
    seal::Seal,
    statements::Trust,
};

const CHANGED: &str = "the bundle has changed since the officers saw its scope";

/// What officers see before they insert their shares.
#[derive(Debug, Serialize)]
pub struct Inspection {
    /// What the signatures and the journal prove.
    pub coverage: Coverage,
    /// When the archiver received the first and the last of the room keys. The server cannot change these times.
    pub keys_received_ms: Option<(TimestampMs, TimestampMs)>,
    /// The members who have passed on keys of messages from before a room was archived. These keys are not among the above.
    pub passed_on_by: BTreeSet<String>,
}

impl Inspection {
    /// Returns true if what the officers have seen describes a key.
    fn covers(&self, receipt: &Receipt) -> bool {
        match &receipt.passed_on_by {
            Some(member) => self.passed_on_by.contains(member),
            None => self
                .keys_received_ms
                .is_some_and(|(first, last)| (first..=last).contains(&receipt.received_ms)),
        }
    }
}

/// Reads the first line of a bundle or of the proofs, and returns it with the checker for the others.
pub(crate) fn start<'a>(lines: &mut Lines<impl BufRead>, trust: &'a Trust) -> Result<(Checker<'a>, Line)> {
    lines.one(|line| match &line {
        Line::Case(case) => Ok((Checker::new(case, trust)?, line)),
        _ => Err(MISPLACED.into()),
    })
}

fn sealed_secret(line: Line) -> Result<String> {
    match line {
        Line::Secret(sealed) => Ok(sealed),
        _ => Err(MISPLACED.into()),
    }
}

/// Checks the approvals of a bundle and the proofs of its events.
///
/// # Errors
/// If the case is not approved, or the bundle does not have exactly the events of its rooms and period.
pub fn inspect(bundle: impl BufRead, trust: &Trust, manifest: &Manifest) -> Result<Inspection> {
    let mut lines = Lines::new(bundle);
    let (mut checker, _) = start(&mut lines, trust)?;
    lines.one(sealed_secret)?;
    let mut keys_received_ms: Option<(TimestampMs, TimestampMs)> = None;
    let mut passed_on_by = BTreeSet::new();
    lines.rest(|line| match line {
        Line::Chain(signed) => checker.chain(&signed),
        Line::Head(head) => checker.head(&head),
        Line::Entry(entry) => checker.entry(&entry.proven).map(drop),
        Line::Key { sealed, .. } => {
            let Ok(receipt) = sealed.receipt(manifest) else { return Ok(()) };
            if let Some(member) = receipt.passed_on_by {
                passed_on_by.insert(member);
            } else {
                let time = receipt.received_ms;
                let (first, last) = keys_received_ms.unwrap_or((time, time));
                keys_received_ms = Some((first.min(time), last.max(time)));
            }
            Ok(())
        }
        Line::SealedFile(_) | Line::SealedData(_) => Ok(()),
        Line::Case(_) | Line::Secret(_) | Line::File(_) | Line::End {} => Err(MISPLACED.into()),
    })?;
    Ok(Inspection { coverage: checker.finish()?, keys_received_ms, passed_on_by })
}

/// Decrypts the events of a bundle into a new case file. `inspection` is what the officers have seen. The proofs are checked
/// again, because the bundle can have changed since.
///
/// # Errors
/// Like [`inspect`], and if the case file exists or cannot be written. No case file remains then.
pub fn open(
    bundle: impl BufRead,
    (trust, inspection): (&Trust, &Inspection),
    (manifest, key): (&Manifest, &ArchiveKey),
    path: &Path,
) -> Result<Summary> {
    let mut lines = Lines::new(bundle);
    let (checker, first) = start(&mut lines, trust)?;
    let approval = &inspection.coverage.approval;
    ensure(checker.approval() == approval, CHANGED)?;
    let secret = key.open_secret(&lines.one(sealed_secret)?)?;
    OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)?;
    let write = || -> Result<Summary> {
        let writer = CaseWriter::new(Connection::open(path)?, &approval.request.server)?;
        writer.add_proof(&first)?;
        let mut opener =
            Opener { checker, writer, sessions: Sessions::new(manifest, key), seal: Seal::new(&secret) };
        lines.rest(|line| {
            if let Line::Key { sealed, .. } = &line
                && let Ok(receipt) = sealed.receipt(manifest)
            {
                ensure(inspection.covers(&receipt), CHANGED)?;
            }
            opener.add(line)
        })?;
        Ok(opener.writer.finish(opener.checker.finish()?)?.summary)
    };
    let result = write();
    if result.is_err() {
        fs::remove_file(path)?;
    }
    result
}

struct Opener<'a> {
    checker: Checker<'a>,
    writer: CaseWriter,
    sessions: Sessions<'a>,
    seal: Seal,
}

impl Opener<'_> {
    fn add(&mut self, mut line: Line) -> Result<()> {
        match &mut line {
            Line::Chain(signed) => self.checker.chain(signed)?,
            Line::Head(head) => {
                self.checker.head(head)?;
                self.sessions.clear();
            }
            Line::Entry(entry) => self.add_entry(entry)?,
            Line::Key { session_id, sealed } => {
                return self.sessions.add(
                    self.checker.room_id().ok_or(MISPLACED)?,
                    session_id.clone(),
                    sealed,
                );
            }
            Line::SealedFile(sealed) => return self.start_file(sealed),
            Line::SealedData(sealed) if self.writer.expects_parts() => {
                return self.writer.add_part(&self.seal.open(sealed)?);
            }
            Line::SealedData(_) => {
                self.seal.skip();
                return Ok(());
            }
            Line::Case(_) | Line::Secret(_) | Line::File(_) | Line::End {} => return Err(MISPLACED.into()),
        }
        self.writer.add_proof(&line)
    }

    fn add_entry(&mut self, line: &mut EntryLine) -> Result<()> {
        (line.message_key, line.problem) = (None, None);
        let Some(event) = self.checker.entry(&line.proven)? else { return Ok(()) };
        let (pdu, mut plaintext) = (parse_leniently(&event.pdu), None);
        if pdu["type"] == ENCRYPTED {
            match self.sessions.decrypt(&event.entry.chain, &pdu) {
                Ok(decrypted) => {
                    line.message_key = Some(STANDARD.encode(decrypted.message_key));
                    plaintext = Some(decrypted.plaintext);
                }
                Err(problem) => line.problem = Some(problem),
            }
        }
        self.writer.add_event(&event, plaintext.as_deref(), line.problem)
    }

    fn start_file(&mut self, sealed: &str) -> Result<()> {
        let line: Box<FileLine> =
            json::parse(&self.seal.open(sealed)?).or(Err(Flaw("expected the entry of a file")))?;
        let (media_id, content) = self.checker.file(&line)?;
        self.writer.start_upload(line, media_id, &content).map(drop)
    }
}
