//! Verifies an export: builds the case again from its proofs and files, and compares what that case would export.

use std::{
    io::{BufReader, Read as _},
    path::Path,
};

use alphorn_domain::jws::{Flaw, ensure};
use rusqlite::Connection;

use crate::{
    case_file::{CaseWriter, PART_BYTES, Summary},
    checker::Checker,
    error::{CaseError, Result},
    export::{FILES, Folder, PROOFS, Views, open_regular},
    lines::{EntryLine, FileLine, Line, Lines, MISPLACED, from_base64},
    megolm::decrypt,
    message::{ENCRYPTED, parse_leniently},
    open::start,
    statements::Trust,
};

/// Verifies the export in a folder.
///
/// # Errors
/// The first signature, proof or file that is not valid.
pub fn verify(folder: &Path, trust: &Trust, views: Views) -> Result<Summary> {
    let mut lines = Lines::new(BufReader::new(open_regular(folder, PROOFS)?));
    let (mut checker, first) = start(&mut lines, trust)?;
    // With an empty name, SQLite uses a temporary file that no other process can open by name.
    let mut writer = CaseWriter::new(Connection::open("")?, &checker.request().server)?;
    writer.add_proof(&first)?;
    lines.rest(|line| {
        match line {
            Line::Chain(ref signed) => checker.chain(signed)?,
            Line::Head(ref head) => checker.head(head)?,
            Line::Entry(ref entry) => add_entry(&mut checker, &writer, entry)?,
            Line::File(file) => return add_file(&checker, &mut writer, folder, file),
            _ => return Err(MISPLACED.into()),
        }
        writer.add_proof(&line)
    })?;
    let case = writer.finish(checker.finish()?)?;
    case.write_export(Folder::compare(folder, views))?;
    Ok(case.summary)
}

fn add_entry(checker: &mut Checker<'_>, writer: &CaseWriter, line: &EntryLine) -> Result<()> {
    let event = checker.entry(&line.proven)?;
    let pdu = event.as_ref().map(|event| parse_leniently(&event.pdu)).unwrap_or_default();
    ensure(
        u8::from(line.message_key.is_some()) + u8::from(line.problem.is_some())
            == u8::from(pdu["type"] == ENCRYPTED),
        "an encrypted event has either a key or a problem, and other entries have neither",
    )?;
    let Some(event) = event else { return Ok(()) };
    let plaintext = match &line.message_key {
        Some(key) => {
            Some(decrypt(&pdu, &from_base64(key)?).ok_or(Flaw("the key does not belong to the message"))?)
        }
        None => None,
    };
    writer.add_event(&event, plaintext.as_deref(), line.problem)
}

/// Encrypts a file again, which must result in the upload that the journal names.
fn add_file(
    checker: &Checker<'_>,
    writer: &mut CaseWriter,
    folder: &Path,
    line: Box<FileLine>,
) -> Result<()> {
    let (media_id, content) = checker.file(&line)?;
    let mut first = writer.start_upload(line, media_id, &content)?.ok_or(Flaw("no event needs this file"))?;
    let name = format!("{FILES}/{}", first.export_name);
    let (mut file, mut part) = (open_regular(folder, &name)?.take(content.size_bytes), vec![0; PART_BYTES]);
    while let length @ 1.. = file.read(&mut part)? {
        first.cipher.apply(&mut part[..length]);
        writer.add_part(&part[..length])?;
    }
    writer.finish_upload().map_err(|_| CaseError::Mismatch(name))
}
