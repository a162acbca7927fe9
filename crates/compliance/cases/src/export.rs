//! The export of a case. It depends on nothing but the proofs and the files, so that a verifier can write it again and compare.

mod folder;
mod html;
mod mail;
mod pdf;
mod transcript;
mod wording;

use std::path::Path;

use alphorn_model::TimestampMs;
use rusqlite::{OptionalExtension as _, Row};
use serde::Serialize;

pub use folder::Views;
pub(crate) use folder::{FILES, Folder, PROOFS, open_regular};

use crate::{
    attachment::{Attachment, Cipher},
    case_file::{CaseFile, write_proofs},
    error::{CaseError, Result},
    megolm::Problem,
    message::Message,
    text::utc_day,
};
use folder::{EVENTS, OutputFile, SCRIPT};
use transcript::{Layout, Transcript};

/// Attachments of one mail have at most this size together. Other files are only named.
const ATTACHMENT_BYTES_MAX: u64 = 15 << 20;

/// An event of the case file.
struct Event {
    room: usize,
    number: u64,
    id: String,
    time_ms: TimestampMs,
    pdu: String,
    plaintext: Option<String>,
    problem: Option<Problem>,
    message: Message,
    /// Its file, if that is readable.
    file: Option<ExportedFile>,
}

struct ExportedFile {
    /// Its name in the folder of files.
    name: String,
    /// Its content, if it fits into the mail.
    content: Option<Vec<u8>>,
}

/// The start of a line of `events.jsonl`.
#[derive(Serialize)]
struct EventFields<'a> {
    room_id: &'a str,
    number: u64,
    event_id: &'a str,
    time_ms: TimestampMs,
    problem: Option<Problem>,
    file: Option<String>,
}

/// A line of `problems.jsonl`.
#[derive(Serialize)]
struct ProblemLine<'a> {
    room_id: &'a str,
    event_id: &'a str,
    time_ms: TimestampMs,
    sender: &'a str,
    problem: Problem,
    explanation: &'static str,
}

impl Event {
    fn read(row: &Row<'_>) -> Result<Self> {
        let (pdu, plaintext, problem): (String, Option<String>, Option<String>) =
            (row.get(4)?, row.get(5)?, row.get(6)?);
        Ok(Self {
            room: row.get(0)?,
            number: row.get(1)?,
            id: row.get(2)?,
            time_ms: row.get(3)?,
            message: Message::new(&pdu, plaintext.as_deref()),
            problem: problem.map(|problem| serde_json::from_str(&problem)).transpose()?,
            pdu,
            plaintext,
            file: None,
        })
    }

    /// Event and plain text are copied as they are, because parsing can change numbers and remove repeated fields.
    fn write_lines(&self, room_id: &str, events: &mut OutputFile, problems: &mut OutputFile) -> Result<()> {
        let Self { number, time_ms, problem, .. } = *self;
        let file = self.file.as_ref().map(|file| format!("{FILES}/{}", file.name));
        let mut line = serde_json::to_string(&EventFields {
            room_id,
            number,
            event_id: &self.id,
            time_ms,
            problem,
            file,
        })?;
        line.pop();
        let decrypted = self.plaintext.as_deref().unwrap_or("null");
        events.write(format!("{line},\"event\":{},\"decrypted\":{decrypted}}}\n", self.pdu).as_bytes())?;
        let Some(problem) = problem else { return Ok(()) };
        let (sender, explanation) = (&self.message.sender, problem.explanation());
        let line = ProblemLine { room_id, event_id: &self.id, time_ms, sender, problem, explanation };
        problems.write((serde_json::to_string(&line)? + "\n").as_bytes())
    }
}

impl CaseFile {
    /// Writes the export into a new folder. Each event gets a copy of the file that it names, so the files can be much larger
    /// than the case file.
    ///
    /// # Errors
    /// If the files would exceed `files_bytes_max`, in which case nothing is written. If the folder exists, or reading or
    /// writing fails.
    pub fn export(&self, path: &Path, files_bytes_max: u64) -> Result<()> {
        let sql = "SELECT coalesce(sum(size_bytes), 0) FROM events JOIN uploads USING (media_id)";
        let bytes: u64 = self.connection.query_row(sql, [], |row| row.get(0))?;
        if bytes > files_bytes_max {
            return Err(CaseError::FilesTooLarge { bytes, bytes_max: files_bytes_max });
        }
        self.write_export(Folder::create(path)?)
    }

    pub(crate) fn write_export(&self, mut folder: Folder) -> Result<()> {
        let mut proofs = folder.file(PROOFS)?;
        write_proofs(&self.connection, |part| proofs.write(part))?;
        proofs.finish()?;
        let first_script = folder.first_script();
        let layout = if first_script.is_some() { Layout::Json } else { Layout::Conversation };
        let transcripts = self.write_events(&mut folder, layout)?;
        folder.write("index.html", html::index(&self.summary, &transcripts).as_bytes())?;
        folder.write("README.txt", include_bytes!("export/README.txt"))?;
        folder.write(SCRIPT, first_script.as_deref().unwrap_or(include_bytes!("export/verify.py")))?;
        folder.finish()
    }

    /// Returns the room and the name of each transcript.
    fn write_events(&self, folder: &mut Folder, layout: Layout) -> Result<Vec<(usize, String)>> {
        let request = &self.summary.coverage.approval.request;
        let (mut events, mut problems) = (folder.file(EVENTS)?, folder.file("problems.jsonl")?);
        let mut statement = self.connection.prepare(
            "SELECT room, number, event_id, time_ms, pdu, plaintext, problem FROM events ORDER BY id",
        )?;
        let (mut rows, mut transcript, mut names) = (statement.query([])?, Transcript::default(), Vec::new());
        let mut write = |transcript: Transcript, folder: &mut Folder| -> Result<()> {
            if transcript.items.is_empty() {
                return Ok(());
            }
            let name = transcript.name();
            folder.write(&format!("html/{name}.html"), html::page(request, &transcript).as_bytes())?;
            folder.write(&format!("eml/{name}.eml"), &mail::message(request, &transcript)?)?;
            folder.write(&format!("pdf/{name}.pdf"), &pdf::document(request, &transcript))?;
            names.push((transcript.room, name));
            Ok(())
        };
        while let Some(row) = rows.next()? {
            let mut event = Event::read(row)?;
            if let Some(next) = transcript.successor(event.room, &utc_day(event.time_ms)) {
                write(std::mem::replace(&mut transcript, next), folder)?;
            }
            if let Some(attachment) = event.message.attachment(&request.server) {
                let space = ATTACHMENT_BYTES_MAX.saturating_sub(transcript.attachment_bytes);
                self.add_file(&mut event, &attachment, space, folder)?;
            }
            event.write_lines(self.room_id(event.room), &mut events, &mut problems)?;
            transcript.add(self.describe(event, layout)?);
        }
        write(transcript, folder)?;
        events.finish()?;
        problems.finish()?;
        Ok(names)
    }

    /// Writes the file of an event, or notes why there is none. The event keeps the content if it fits into `space`.
    fn add_file(
        &self,
        event: &mut Event,
        attachment: &Attachment,
        space: u64,
        folder: &mut Folder,
    ) -> Result<()> {
        let mut statement =
            self.connection.prepare_cached("SELECT sha256, size_bytes FROM uploads WHERE media_id = ?1")?;
        let upload: Option<(String, u64)> =
            statement.query_row([&attachment.media_id], |row| Ok((row.get(0)?, row.get(1)?))).optional()?;
        let cipher: Result<(Cipher, u64), Problem> = upload
            .ok_or(Problem::FileMissing)
            .and_then(|(sha256, size)| Ok((attachment.cipher(&sha256).ok_or(Problem::FileDamaged)?, size)));
        let (mut cipher, size_bytes) = match cipher {
            Ok(found) => found,
            Err(problem) => {
                event.problem.get_or_insert(problem);
                return Ok(());
            }
        };
        let name = attachment.export_name(event.room, event.number);
        let (mut file, mut content) =
            (folder.file(&format!("{FILES}/{name}"))?, (size_bytes <= space).then(Vec::new));
        let mut statement =
            self.connection.prepare_cached("SELECT data FROM parts WHERE media_id = ?1 ORDER BY id")?;
        let mut rows = statement.query([&attachment.media_id])?;
        while let Some(row) = rows.next()? {
            let mut part: Vec<u8> = row.get(0)?;
            cipher.apply(&mut part);
            file.write(&part)?;
            if let Some(content) = &mut content {
                content.extend(part);
            }
        }
        event.file = Some(ExportedFile { name, content });
        file.finish()
    }
}
