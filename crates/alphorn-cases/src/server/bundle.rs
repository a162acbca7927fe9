//! Streams the sealed bundle of a case. It reads the journal one segment at a time, and waits until the client has taken it.

use std::{
    collections::{BTreeSet, HashSet},
    io,
    time::Duration,
};

use alphorn_archive_keys::Manifest;
use alphorn_domain::jws::decode;
use alphorn_engine::ReadError;
use alphorn_journal_format::{ChainState, Entry, FileContent, Kind, Page, PageQuery, ProvenEntry, Signed};
use alphorn_model::{ErrorCode, Refusal, TimestampMs, approval::State};
use alphorn_store::{Reader, StoredCase};
use tokio::{sync::mpsc, time};
use zeroize::Zeroizing;

use super::principal::{Principal, conflict, find_case, journal_failed};
use crate::{
    case_file::PART_BYTES,
    checker::ENTRIES_MAX,
    lines::{CaseLine, EntryLine, FORMAT, FileLine, HeadLine, Line},
    message::{ENCRYPTED, Message},
    seal::Seal,
    statements::{DAY_MS, Request},
};

/// How long a download waits for the end of another one.
const TURN_WAIT: Duration = Duration::from_secs(3);

/// A client that takes nothing for this long loses its download, so that others can start theirs.
const CLIENT_TIMEOUT: Duration = Duration::from_secs(60);

/// The pause after each part limits a download to about 50 MiB/s.
const PART_PAUSE: Duration = Duration::from_millis(5);

const BUNDLE_BYTES_MAX: u64 = 100 << 30;
const FILES_MAX: usize = 200_000;
const SENDERS_MAX: usize = 100_000;

/// Most entries whose keys are read at once.
const BATCH_ENTRIES: usize = 200;

/// A file is uploaded before or, with a reserved id, after its message.
const UPLOAD_MARGIN_MS: TimestampMs = DAY_MS;

type Part = io::Result<Vec<u8>>;

fn internal(error: impl std::fmt::Display) -> Refusal {
    tracing::error!(%error, "could not create the bundle of a case");
    Refusal::internal()
}

fn check_budget(is_within: bool) -> Result<(), Refusal> {
    if is_within { Ok(()) } else { Err(Refusal::new(ErrorCode::TooLarge, "the case is too large")) }
}

impl Principal {
    /// Returns a case if the caller can download its bundle now.
    fn downloadable(&self, reader: &Reader<'_>, id: &str) -> Result<StoredCase, ReadError> {
        self.require_reviewer(reader)?;
        let case = find_case(reader, id)?;
        if case.requester != self.user {
            return Err(Refusal::forbidden("only the requester can download the bundle").into());
        }
        if self.state(&case) != State::Approved {
            return Err(conflict("the case is not approved, was closed, or has expired").into());
        }
        Ok(case)
    }

    /// Records the download in the audit log, and starts it.
    pub(super) async fn download(self, id: String) -> Result<mpsc::Receiver<Part>, Refusal> {
        self.engine.read_barrier().await?;
        let trial = id.clone();
        let archive = self.read(move |this, reader| {
            this.downloadable(reader, &trial)?;
            Ok(reader.archive()?.ok_or_else(|| conflict("this server has no archive"))?)
        });
        let manifest: Manifest = serde_json::from_value(archive.await?.manifest).map_err(internal)?;
        let Ok(Ok(permit)) = time::timeout(TURN_WAIT, self.services.downloads.clone().acquire_owned()).await
        else {
            let busy = Refusal::new(ErrorCode::LimitExceeded, "another bundle is being downloaded");
            return Err(busy.with("retry_after_ms", 60_000));
        };
        self.services.journal.flush().await.map_err(journal_failed)?;
        let case = self.change(move |this, reader| {
            Ok((vec![this.audit("cases.export", &id)], this.downloadable(reader, &id)?))
        });
        let StoredCase { request, decisions, .. } = case.await?;
        let mut secret = Zeroizing::new([0; 32]);
        self.engine.entropy().fill(secret.as_mut_slice());
        let (output, parts) = mpsc::channel(2);
        let mut bundle = Bundle {
            request: decode(&request.payload).map_err(internal)?,
            principal: self,
            output,
            buffer: Vec::new(),
            bytes: 0,
            entries: 0,
            seal: Seal::new(&secret),
            files: HashSet::new(),
            senders: BTreeSet::new(),
        };
        let first = [
            Line::Case(CaseLine { format: FORMAT.to_owned(), request, decisions }),
            Line::Secret(manifest.seal_secret(&secret).map_err(internal)?),
        ];
        tokio::spawn(async move {
            if let Err(refusal) = Box::pin(bundle.write(first)).await {
                tracing::warn!(case = %bundle.request.id, %refusal, "stopped the download of a bundle");
                drop(bundle.output.send_timeout(Err(io::Error::other(refusal.message)), TURN_WAIT).await);
            }
            drop(permit);
        });
        Ok(parts)
    }
}

struct Bundle {
    principal: Principal,
    request: Request,
    output: mpsc::Sender<Part>,
    buffer: Vec<u8>,
    bytes: u64,
    entries: u64,
    seal: Seal,
    /// The media ids of the files so far.
    files: HashSet<String>,
    /// The senders of encrypted events.
    senders: BTreeSet<String>,
}

impl Bundle {
    async fn write(&mut self, first: [Line; 2]) -> Result<(), Refusal> {
        for line in first {
            self.push(line).await?;
        }
        for room in self.request.rooms.clone() {
            let (state, query) = self.start_chain(room.room_id, 0).await?;
            self.push(Line::Chain(state)).await?;
            let mut next = Some(query);
            while let Some(page) = self.next_page(&mut next).await? {
                self.write_events(page).await?;
            }
        }
        for sender in std::mem::take(&mut self.senders) {
            let mut next = Some(self.start_chain(sender, UPLOAD_MARGIN_MS).await?.1);
            while let Some(page) = self.next_page(&mut next).await? {
                self.write_files(page).await?;
            }
        }
        self.push(Line::End {}).await?;
        self.send().await
    }

    /// Returns the state of a chain, and the query for its first page.
    async fn start_chain(
        &self,
        chain: String,
        margin_ms: TimestampMs,
    ) -> Result<(Signed, PageQuery), Refusal> {
        let journal = &self.principal.services.journal;
        let key = journal.public_key().await.map_err(journal_failed)?;
        let signed = journal.chain_state(&chain).await.map_err(journal_failed)?;
        let entries = ChainState::open(&signed, &key).map_err(internal)?.entries;
        let (from_ms, until_ms) =
            (self.request.from_ms.saturating_sub(margin_ms), self.request.until_ms.saturating_add(margin_ms));
        Ok((signed, PageQuery { chain, from_ms, until_ms, after: 0, entries }))
    }

    async fn next_page(&self, next: &mut Option<PageQuery>) -> Result<Option<Page>, Refusal> {
        let Some(query) = next.take() else { return Ok(None) };
        let page = self.principal.services.journal.page(&query).await.map_err(journal_failed)?;
        *next = page.as_ref().and_then(|page| page.next).map(|after| PageQuery { after, ..query });
        Ok(page)
    }

    async fn write_events(&mut self, Page { head, token, entries, .. }: Page) -> Result<(), Refusal> {
        if entries.is_empty() {
            return Ok(());
        }
        self.entries += entries.len() as u64;
        check_budget(self.entries <= ENTRIES_MAX)?;
        self.push(Line::Head(HeadLine::new(head, token.as_deref()))).await?;
        let mut sessions = HashSet::new();
        for batch in entries.chunks(BATCH_ENTRIES) {
            let (mut keys, mut files) = (Vec::new(), Vec::new());
            for proven in batch {
                let entry = Entry::parse(&proven.entry).map_err(internal)?;
                let Some(pdu) = proven.content.as_ref().filter(|_| entry.kind == Kind::Event) else {
                    continue;
                };
                let message = Message::new(pdu, None);
                files.extend(message.attachment(&self.request.server).map(|file| file.media_id));
                if let Some(id) = message.content["session_id"].as_str().filter(|id| id.len() <= 255)
                    && message.event_type == ENCRYPTED
                {
                    keys.extend(sessions.insert(id.to_owned()).then(|| (entry.chain, id.to_owned())));
                    self.senders.insert(message.sender);
                }
            }
            check_budget(self.senders.len() <= SENDERS_MAX)?;
            self.write_keys(keys).await?;
            for proven in batch {
                let line = EntryLine { proven: proven.clone(), message_key: None, problem: None };
                self.push(Line::Entry(Box::new(line))).await?;
            }
            for media_id in files {
                self.write_named_file(&media_id).await?;
            }
        }
        Ok(())
    }

    /// Writes the sealed keys of some rooms and sessions.
    async fn write_keys(&mut self, sessions: Vec<(String, String)>) -> Result<(), Refusal> {
        let lines = self.principal.read(move |_, reader| {
            let mut lines = Vec::new();
            for (room_id, session_id) in sessions {
                let sealed = reader.sealed_key(&room_id, &session_id)?;
                let sealed = sealed.and_then(|json| serde_json::from_str(json.get()).ok());
                lines.extend(sealed.map(|sealed| Line::Key { session_id, sealed }));
            }
            Ok(lines)
        });
        let lines = lines.await?;
        for line in lines {
            self.push(line).await?;
        }
        Ok(())
    }

    /// Writes the file of an unencrypted event, if the journal has it.
    async fn write_named_file(&mut self, media_id: &str) -> Result<(), Refusal> {
        if media_id.len() > 512 || self.files.contains(media_id) {
            return Ok(());
        }
        let page = self.principal.services.journal.file_entry(media_id).await.map_err(journal_failed)?;
        let Some(page) = page else { return Ok(()) };
        self.write_files(page).await
    }

    async fn write_files(&mut self, Page { head, token, entries, .. }: Page) -> Result<(), Refusal> {
        let head = HeadLine::new(head, token.as_deref());
        for proven in entries {
            self.write_file(&head, proven).await?;
        }
        Ok(())
    }

    async fn write_file(&mut self, head: &HeadLine, proven: ProvenEntry) -> Result<(), Refusal> {
        let (entry, segment) = (Entry::parse(&proven.entry).map_err(internal)?, proven.head);
        let Some(content) = proven.content.as_ref().filter(|_| entry.kind == Kind::File) else {
            return Ok(());
        };
        let content = FileContent::parse(content).map_err(internal)?;
        if content.is_lost || !self.files.insert(entry.id) {
            return Ok(());
        }
        check_budget(self.files.len() <= FILES_MAX)?;
        let line = serde_json::to_vec(&FileLine { head: head.clone(), proven }).map_err(internal)?;
        let sealed = self.seal.seal(&line).map_err(internal)?;
        self.push(Line::SealedFile(sealed)).await?;
        for part in 0..content.parts() {
            let bytes = self.principal.services.journal.file_part(segment, &content.sha256, part).await;
            let bytes = bytes.map_err(journal_failed)?;
            for data in bytes.chunks(PART_BYTES) {
                let sealed = self.seal.seal(data).map_err(internal)?;
                self.push(Line::SealedData(sealed)).await?;
            }
        }
        Ok(())
    }

    async fn push(&mut self, line: Line) -> Result<(), Refusal> {
        serde_json::to_writer(&mut self.buffer, &line).map_err(internal)?;
        self.buffer.push(b'\n');
        if self.buffer.len() < PART_BYTES {
            return Ok(());
        }
        self.send().await?;
        time::sleep(PART_PAUSE).await;
        Ok(())
    }

    /// Sends the buffer, unless the case was closed or the requester has lost their role.
    async fn send(&mut self) -> Result<(), Refusal> {
        let id = self.request.id.clone();
        self.principal.read(move |this, reader| this.downloadable(reader, &id).map(drop)).await?;
        self.bytes += self.buffer.len() as u64;
        check_budget(self.bytes <= BUNDLE_BYTES_MAX)?;
        let sent = self.output.send_timeout(Ok(std::mem::take(&mut self.buffer)), CLIENT_TIMEOUT).await;
        sent.map_err(|_| conflict("the client has stopped reading"))
    }
}
