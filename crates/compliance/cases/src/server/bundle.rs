//! Streams the sealed bundle of a case. It reads the journal one segment at a time, and waits until the client has taken it.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap, HashSet},
    io,
    time::Duration,
};

use alphorn_archive_keys::{Manifest, Receipt, SealedKey};
use alphorn_archive_tables::prelude::*;
use alphorn_domain::jws::decode;
use alphorn_engine::ReadError;
use alphorn_engine::sealed_entries::{REPLACEMENTS_MAX, further_sender_id, replaced_ids};
use alphorn_model::{ErrorCode, Refusal, TimestampMs, approval::State};
use alphorn_room_journal_format::{
    ChainState, Entry, FileContent, Kind, Page, PageQuery, ProvenEntry, Signed,
};
use alphorn_store::Reader;
use tokio::{sync::mpsc, time};
use zeroize::Zeroizing;

use super::principal::{Principal, conflict, find_case, journal_failed};
use crate::tables::StoredCase;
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

/// Most keys of a room that are taken from the journal.
const JOURNAL_KEYS_MAX: usize = 20_000;

/// The file and the key of a message can arrive before or after it.
const MARGIN_MS: TimestampMs = DAY_MS;

type Part = io::Result<Vec<u8>>;

fn internal(error: impl std::fmt::Display) -> Refusal {
    tracing::error!(%error, "could not create the bundle of a case");
    Refusal::internal()
}

fn check_budget(is_within: bool) -> Result<(), Refusal> {
    if is_within { Ok(()) } else { Err(Refusal::new(ErrorCode::TooLarge, "the case is too large")) }
}

/// Reads a receipt without checking it. The officers do that.
fn receipt(key: &SealedKey) -> Option<Receipt> {
    serde_json::from_str(&key.session_data.receipt.text).ok()
}

fn stored_key(reader: &Reader<'_>, room_id: &str, session_id: &str) -> Result<Option<SealedKey>, ReadError> {
    Ok(reader.sealed_key(room_id, session_id)?.and_then(|json| serde_json::from_str(json.get()).ok()))
}

/// Returns all keys that a sender has sent for a session, or else those of its first sender.
fn stored_keys(
    reader: &Reader<'_>,
    room_id: &str,
    session_id: &str,
    sender: &str,
) -> Result<Vec<SealedKey>, ReadError> {
    let mut keys = Vec::new();
    for entry_id in [further_sender_id(session_id, sender), session_id.to_owned()] {
        for id in std::iter::once(entry_id.clone()).chain(replaced_ids(&entry_id)) {
            let Some(key) = stored_key(reader, room_id, &id)? else { break };
            keys.push(key);
        }
        if !keys.is_empty() {
            break;
        }
    }
    Ok(keys)
}

/// Returns the sealed keys in an entry of the journal.
fn keys_in(proven: &ProvenEntry) -> Vec<SealedKey> {
    let is_receipt = Entry::parse(&proven.entry).is_ok_and(|entry| entry.kind == Kind::Receipt);
    let content = proven.content.as_deref().filter(|_| is_receipt);
    let keys: Option<BTreeMap<String, SealedKey>> = content.and_then(|json| serde_json::from_str(json).ok());
    keys.unwrap_or_default().into_values().collect()
}

impl Principal {
    /// Returns a case if the caller can download its bundle now.
    fn downloadable(&self, reader: &Reader<'_>, id: &str) -> Result<StoredCase, ReadError> {
        self.require_reviewer(reader)?;
        let case = find_case(reader, id)?;
        if case.requester != self.user {
            return Err(Refusal::forbidden("only the requester can download the bundle").into());
        }
        let reason = match self.state(&case) {
            State::Approved => return Ok(case),
            State::Open => "the case is not approved yet: it needs two approvals",
            State::Declined => "the case is not approved: it was rejected",
            State::Withdrawn | State::Cancelled => "the case was closed",
            State::Expired => "the case has expired",
        };
        Err(conflict(reason).into())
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
            journal_keys: None,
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
    /// The keys of the current room that only the journal has, by session id. They are read at their first use.
    journal_keys: Option<HashMap<String, Vec<SealedKey>>>,
}

impl Bundle {
    async fn write(&mut self, first: [Line; 2]) -> Result<(), Refusal> {
        for line in first {
            self.push(line).await?;
        }
        for room in self.request.rooms.clone() {
            let (state, query) = self.start_chain(room.room_id.clone(), 0).await?;
            self.journal_keys = None;
            self.push(Line::Chain(state)).await?;
            let mut next = Some(query);
            while let Some(page) = self.next_page(&mut next).await? {
                self.write_events(&room.room_id, page).await?;
            }
        }
        for sender in std::mem::take(&mut self.senders) {
            let mut next = Some(self.start_chain(sender, MARGIN_MS).await?.1);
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

    async fn write_events(
        &mut self,
        room_id: &str,
        Page { head, token, entries, .. }: Page,
    ) -> Result<(), Refusal> {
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
                    let session = (id.to_owned(), message.sender.clone());
                    keys.extend(sessions.insert(session.clone()).then_some(session));
                    self.senders.insert(message.sender);
                }
            }
            check_budget(self.senders.len() <= SENDERS_MAX)?;
            self.write_keys(room_id, keys).await?;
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

    /// Writes the sealed keys of some sessions, each of which is given with its sender.
    async fn write_keys(&mut self, room_id: &str, sessions: Vec<(String, String)>) -> Result<(), Refusal> {
        let room = room_id.to_owned();
        let stored = self.principal.read(move |_, reader| {
            let with_key =
                |(id, sender): (String, String)| Ok((stored_keys(reader, &room, &id, &sender)?, id, sender));
            sessions.into_iter().map(with_key).collect::<Result<Vec<_>, ReadError>>()
        });
        let stored = stored.await?;
        // A sender can replace a key that a restore has lost with a false one.
        let may_have_lost_keys = self.principal.engine.epochs().lost_records();
        for (stored, session_id, sender) in stored {
            let is_own = |key: &SealedKey| receipt(key).is_some_and(|receipt| receipt.sender == sender);
            let mut own: Vec<_> = stored.iter().filter(|key| is_own(key)).cloned().collect();
            if own.is_empty() || may_have_lost_keys {
                if self.journal_keys.is_none() {
                    self.journal_keys = Some(self.read_journal_keys(room_id).await?);
                }
                let keys =
                    self.journal_keys.as_ref().and_then(|keys| keys.get(&session_id)).into_iter().flatten();
                // The journal has each replaced key twice.
                own.extend(keys.filter(|key| is_own(key)).take(2 * REPLACEMENTS_MAX + 1).cloned());
            }
            // The key of another sender lets the officers say why a message is not decrypted.
            for key in if own.is_empty() { stored } else { own } {
                self.push(Line::Key { session_id: session_id.clone(), sealed: Box::new(key) }).await?;
            }
        }
        Ok(())
    }

    /// Returns the keys from around the period that the store does not have, for example after a restore.
    async fn read_journal_keys(&self, room_id: &str) -> Result<HashMap<String, Vec<SealedKey>>, Refusal> {
        let mut next = Some(self.start_chain(room_id.to_owned(), MARGIN_MS).await?.1);
        let (mut found, mut count) = (HashMap::<String, Vec<SealedKey>>::new(), 0);
        while let Some(page) = self.next_page(&mut next).await? {
            let keys: Vec<SealedKey> = page.entries.iter().flat_map(keys_in).collect();
            for batch in keys.chunks(BATCH_ENTRIES) {
                let batch = batch.to_vec();
                let lost = self.principal.read(move |_, reader| {
                    let mut lost = Vec::new();
                    for key in batch {
                        let Some(Receipt { room_id, session_id, sender, .. }) = receipt(&key) else {
                            continue;
                        };
                        if !stored_keys(reader, &room_id, &session_id, &sender)?.contains(&key) {
                            lost.push((session_id, key));
                        }
                    }
                    Ok(lost)
                });
                for (session_id, key) in lost.await?.into_iter().take(JOURNAL_KEYS_MAX - count) {
                    found.entry(session_id).or_default().push(key);
                    count += 1;
                }
            }
        }
        Ok(found)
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
