//! Fills a case file with lines that were checked.

use alphorn_domain::jws::ensure;
use alphorn_room_journal_format::FileContent;
use rusqlite::{Connection, OptionalExtension as _};
use sha2::{Digest as _, Sha256};

use super::{APPLICATION_ID, CaseFile, Contents, SCHEMA, Summary, write_proofs};
use crate::{
    attachment::Cipher,
    checker::{Coverage, JournalEvent},
    error::Result,
    lines::{FileLine, Line},
    megolm::Problem,
    message::{Change, Message},
};

/// The size of the parts in which files are read and written.
pub(crate) const PART_BYTES: usize = 256 << 10;

/// The upload whose parts are being added.
struct Upload {
    media_id: String,
    sha256: String,
    missing_bytes: u64,
    hash: Sha256,
}

/// An event whose file is readable.
pub(crate) struct FileUse {
    pub(crate) export_name: String,
    pub(crate) cipher: Cipher,
}

pub(crate) struct CaseWriter {
    connection: Connection,
    server: String,
    upload: Option<Upload>,
}

impl CaseWriter {
    /// Starts the one transaction that writes the whole file.
    pub(crate) fn new(connection: Connection, server: &str) -> Result<Self> {
        connection.execute_batch(&format!(
            "PRAGMA journal_mode = MEMORY; BEGIN; PRAGMA application_id = {APPLICATION_ID}; {SCHEMA}"
        ))?;
        Ok(Self { connection, server: server.to_owned(), upload: None })
    }

    pub(crate) fn add_proof(&self, line: &Line) -> Result<()> {
        let mut statement = self.connection.prepare_cached("INSERT INTO proofs (line) VALUES (?1)")?;
        Ok(statement.execute([serde_json::to_string(line)?]).map(drop)?)
    }

    pub(crate) fn add_event(
        &self,
        JournalEvent { room, entry, pdu }: &JournalEvent,
        plaintext: Option<&str>,
        problem: Option<Problem>,
    ) -> Result<()> {
        let message = Message::new(pdu, plaintext);
        let target = |kind| message.change.as_ref().filter(|(change, _)| *change == kind).map(|(_, id)| id);
        let problem = problem.map(|problem| serde_json::to_string(&problem)).transpose()?;
        let media_id = message.attachment(&self.server).map(|attachment| attachment.media_id);
        let sql = "INSERT INTO events VALUES (NULL, ?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11)";
        self.connection.prepare_cached(sql)?.execute((
            room,
            entry.number,
            &entry.id,
            entry.time_ms,
            &message.sender,
            pdu,
            plaintext,
            problem,
            target(Change::Edit),
            target(Change::Deletion),
            media_id,
        ))?;
        Ok(())
    }

    /// Starts an upload if an event in the scope can read it, and returns the first such event. Otherwise, the upload stays
    /// out of the case.
    pub(crate) fn start_upload(
        &mut self,
        line: Box<FileLine>,
        media_id: String,
        content: &FileContent,
    ) -> Result<Option<FileUse>> {
        self.finish_upload()?;
        let sha256 = content.sha256.clone();
        let Some(first) = self.first_use(&media_id, &sha256)? else { return Ok(None) };
        let row = (&media_id, &sha256, content.size_bytes, serde_json::to_string(&Line::File(line))?);
        let sql = "INSERT OR IGNORE INTO uploads VALUES (?1, ?2, ?3, ?4)";
        if self.connection.prepare_cached(sql)?.execute(row)? == 0 {
            return Ok(None);
        }
        self.upload =
            Some(Upload { media_id, sha256, missing_bytes: content.size_bytes, hash: Sha256::new() });
        Ok(Some(first))
    }

    fn first_use(&self, media_id: &str, sha256: &str) -> Result<Option<FileUse>> {
        let sql = "SELECT room, number, pdu, plaintext FROM events WHERE media_id = ?1 ORDER BY id";
        let mut statement = self.connection.prepare_cached(sql)?;
        let mut rows = statement.query([media_id])?;
        while let Some(row) = rows.next()? {
            let message =
                Message::new(&row.get::<_, String>(2)?, row.get::<_, Option<String>>(3)?.as_deref());
            if let Some(attachment) = message.attachment(&self.server)
                && let Some(cipher) = attachment.cipher(sha256)
            {
                return Ok(Some(FileUse {
                    export_name: attachment.export_name(row.get(0)?, row.get(1)?),
                    cipher,
                }));
            }
        }
        Ok(None)
    }

    pub(crate) const fn expects_parts(&self) -> bool {
        self.upload.is_some()
    }

    pub(crate) fn add_part(&mut self, part: &[u8]) -> Result<()> {
        let Some(upload) = &mut self.upload else { return Ok(()) };
        let length = part.len() as u64;
        ensure(length <= upload.missing_bytes, "a file is larger than the journal says")?;
        upload.missing_bytes -= length;
        upload.hash.update(part);
        let mut statement = self.connection.prepare_cached("INSERT INTO parts VALUES (NULL, ?1, ?2)")?;
        Ok(statement.execute((&upload.media_id, part)).map(drop)?)
    }

    pub(crate) fn finish_upload(&mut self) -> Result<()> {
        let Some(upload) = self.upload.take() else { return Ok(()) };
        let matches = hex::encode(upload.hash.finalize()) == upload.sha256;
        Ok(ensure(matches, "a file does not have the hash that the journal names")?)
    }

    /// Counts the events whose file is readable, and the others that have one.
    fn count_files(&self) -> Result<(u64, u64)> {
        let mut events = self
            .connection
            .prepare("SELECT media_id, pdu, plaintext FROM events WHERE media_id IS NOT NULL")?;
        let mut uploads = self.connection.prepare("SELECT sha256 FROM uploads WHERE media_id = ?1")?;
        let (mut rows, mut readable, mut others) = (events.query([])?, 0, 0);
        while let Some(row) = rows.next()? {
            let sha256: Option<String> =
                uploads.query_row([row.get::<_, String>(0)?], |row| row.get(0)).optional()?;
            let message =
                Message::new(&row.get::<_, String>(1)?, row.get::<_, Option<String>>(2)?.as_deref());
            match sha256.and_then(|sha256| message.attachment(&self.server)?.cipher(&sha256)) {
                Some(_) => readable += 1,
                None => others += 1,
            }
        }
        Ok((readable, others))
    }

    pub(crate) fn finish(mut self, coverage: Coverage) -> Result<CaseFile> {
        self.finish_upload()?;
        let mut hash = Sha256::new();
        write_proofs(&self.connection, |part| {
            hash.update(part);
            Ok(())
        })?;
        let sql = "SELECT count(plaintext), count(problem) FROM events";
        let (decrypted, undecrypted) =
            self.connection.query_row(sql, [], |row| Ok((row.get(0)?, row.get(1)?)))?;
        let (files, unreadable_files) = self.count_files()?;
        let digest = hex::encode(hash.finalize());
        let contents = Contents { decrypted, undecrypted, files, unreadable_files, digest };
        let summary = Summary { coverage, contents };
        self.connection.execute("INSERT INTO summary VALUES (?1)", [serde_json::to_string(&summary)?])?;
        self.connection.execute_batch("COMMIT")?;
        Ok(CaseFile { connection: self.connection, summary })
    }
}
