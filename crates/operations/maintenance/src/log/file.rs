//! The file format of an exported log. The first line describes the log. Each record has a line with its number and
//! length, and a line with its content. Checksums in between locate damage, and the last line contains the number of
//! records.

use std::fs::File;
use std::io;
use std::io::{BufRead as _, BufReader, BufWriter, Read as _, Write as _};
use std::path::Path;
use std::sync::Arc;

use alphorn_model::record::RECORD_VERSION;
use alphorn_model::{Digest, LogEntry, Record, Seq, TimestampMs};
use anyhow::Context as _;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

/// The version of the format that this program writes, and the latest that it can read.
const FORMAT: u32 = 1;
/// Records between two checksums.
const RECORDS_PER_CHECKSUM: Seq = 10_000;
/// The longest line without a record.
const LINE_BYTES_MAX: u64 = 4_096;
/// The longest record.
const RECORD_BYTES_MAX: usize = 64 << 20;
const BUFFER_BYTES: usize = 1 << 20;

/// The first line.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Head {
    alphorn_log: u32,
    pub(super) server_name: String,
    pub(super) records: Seq,
    made_at_ms: TimestampMs,
}

impl Head {
    pub(super) const fn new(server_name: String, records: Seq, made_at_ms: TimestampMs) -> Self {
        Self { alphorn_log: FORMAT, server_name, records, made_at_ms }
    }
}

/// Returns the checksum of a file with one more record. It covers the bytes in the file, even if contents of the record
/// have expired.
fn checksum(before: &Digest, seq: Seq, body: &[u8]) -> Digest {
    Sha256::new().chain_update(before).chain_update(seq.to_be_bytes()).chain_update(body).finalize().into()
}

/// Writes a file from the first record to the last.
pub(super) struct LogWriter {
    file: BufWriter<File>,
    digest: Digest,
    last: Seq,
}

impl LogWriter {
    /// Creates a file, which must not exist.
    pub(super) fn create(path: &Path, head: &Head) -> io::Result<Self> {
        use std::os::unix::fs::OpenOptionsExt as _;
        let file = File::options().write(true).create_new(true).mode(0o600).open(path)?;
        let mut file = BufWriter::with_capacity(BUFFER_BYTES, file);
        serde_json::to_writer(&mut file, head)?;
        file.write_all(b"\n")?;
        Ok(Self { file, digest: Digest::default(), last: 0 })
    }

    pub(super) fn add(&mut self, seq: Seq, body: &[u8]) -> io::Result<()> {
        self.digest = checksum(&self.digest, seq, body);
        self.last = seq;
        writeln!(self.file, "{seq} {}", body.len())?;
        self.file.write_all(body)?;
        self.file.write_all(b"\n")?;
        if seq.is_multiple_of(RECORDS_PER_CHECKSUM) {
            writeln!(self.file, "sum {seq} {}", hex::encode(self.digest))?;
        }
        Ok(())
    }

    /// Finishes the file, flushes it to disk, and returns the digest of the log.
    pub(super) fn finish(mut self) -> io::Result<String> {
        let digest = hex::encode(self.digest);
        writeln!(self.file, "end {} {digest}", self.last)?;
        self.file.flush()?;
        self.file.get_ref().sync_all()?;
        Ok(digest)
    }
}

/// The next part of a file.
pub(super) enum Item {
    /// A record.
    Record(LogEntry),
    /// The end of the file. Everything before it was verified.
    End,
}

/// Reads and verifies a file.
pub(super) struct LogReader {
    file: BufReader<File>,
    head: Head,
    digest: Digest,
    last: Seq,
}

impl LogReader {
    pub(super) fn open(path: &Path) -> anyhow::Result<Self> {
        let mut file = BufReader::with_capacity(BUFFER_BYTES, File::open(path)?);
        let text = line(&mut file)?;
        #[derive(Deserialize)]
        struct Header {
            alphorn_log: u32,
        }
        let header: Header = serde_json::from_str(&text).context("it is not an exported log")?;
        anyhow::ensure!(
            header.alphorn_log <= FORMAT,
            "its format has version {}, and this program can read versions up to {FORMAT}: use a newer version of Alphorn",
            header.alphorn_log
        );
        let head = serde_json::from_str(&text).context("its first line is damaged")?;
        Ok(Self { file, head, digest: Digest::default(), last: 0 })
    }

    pub(super) const fn head(&self) -> &Head {
        &self.head
    }

    /// Reads the next part, and verifies checksums.
    pub(super) fn next(&mut self) -> anyhow::Result<Item> {
        loop {
            let after = self.last;
            let text = line(&mut self.file).with_context(|| format!("after record {after}"))?;
            let words: Vec<_> = text.split(' ').collect();
            match words.as_slice() {
                ["sum", seq, sum] => self.verify(seq, sum)?,
                ["end", seq, sum] => {
                    self.verify(seq, sum)?;
                    anyhow::ensure!(
                        self.last == self.head.records,
                        "expected {} records, found {after}",
                        self.head.records
                    );
                    anyhow::ensure!(self.file.fill_buf()?.is_empty(), "there is data after its end");
                    return Ok(Item::End);
                }
                [seq, bytes] => return self.record(seq, bytes).map(Item::Record),
                _ => anyhow::bail!("the line after record {after} is damaged"),
            }
        }
    }

    fn verify(&self, seq: &str, sum: &str) -> anyhow::Result<()> {
        let last = self.last;
        anyhow::ensure!(
            seq.parse() == Ok(last) && sum == hex::encode(self.digest),
            "the file is damaged in the records up to {last}"
        );
        Ok(())
    }

    fn record(&mut self, seq: &str, bytes: &str) -> anyhow::Result<LogEntry> {
        let expected = self.last + 1;
        anyhow::ensure!(seq.parse() == Ok(expected), "record {expected} is missing");
        let length = bytes.parse().ok().filter(|length| *length <= RECORD_BYTES_MAX);
        let mut body = vec![0; length.with_context(|| format!("record {expected} is damaged"))?];
        self.file.read_exact(&mut body).with_context(|| format!("record {expected} is incomplete"))?;
        let mut end = [0];
        self.file.read_exact(&mut end).with_context(|| format!("record {expected} is incomplete"))?;
        anyhow::ensure!(end == *b"\n", "record {expected} is damaged");
        let record: Record =
            serde_json::from_slice(&body).with_context(|| format!("record {expected} cannot be read"))?;
        anyhow::ensure!(
            record.v <= RECORD_VERSION,
            "record {expected} has version {}: use a newer version of Alphorn",
            record.v
        );
        self.digest = checksum(&self.digest, expected, &body);
        self.last = expected;
        Ok(LogEntry { seq: expected, record: Arc::new(record), body: body.into() })
    }
}

fn line(file: &mut BufReader<File>) -> anyhow::Result<String> {
    let mut text = String::new();
    file.take(LINE_BYTES_MAX).read_line(&mut text).context("the file is damaged")?;
    let text = text.strip_suffix('\n').context("the file is incomplete")?;
    Ok(text.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    const RECORDS: Seq = 3;

    fn written(folder: &Path) -> Vec<u8> {
        let path = folder.join("written");
        let mut file = LogWriter::create(&path, &Head::new("here.test".to_owned(), RECORDS, 7)).unwrap();
        for seq in 1..=RECORDS {
            // A record can contain line breaks.
            let body = format!(
                "{{\"v\":1,\"id\":\"id{seq}\",\n\"aggregate\":\"server\",\"node\":1,\"time\":1,\"facts\":[]}}"
            );
            file.add(seq, body.as_bytes()).unwrap();
        }
        file.finish().unwrap();
        std::fs::read(&path).unwrap()
    }

    fn read(folder: &Path, bytes: &[u8]) -> anyhow::Result<Vec<LogEntry>> {
        let path = folder.join("read");
        std::fs::write(&path, bytes).unwrap();
        let mut file = LogReader::open(&path)?;
        let mut records = Vec::new();
        while let Item::Record(record) = file.next()? {
            records.push(record);
        }
        Ok(records)
    }

    #[test]
    fn written_records_are_read() {
        let folder = tempfile::tempdir().unwrap();
        let bytes = written(folder.path());
        let records = read(folder.path(), &bytes).unwrap();
        assert_eq!(records.iter().map(|record| record.seq).collect::<Vec<_>>(), [1, 2, 3]);
        assert_eq!(records.last().unwrap().record.id.0, "id3");
    }

    #[test]
    fn changed_and_missing_bytes_are_found() {
        let folder = tempfile::tempdir().unwrap();
        let bytes = written(folder.path());
        let body = bytes.iter().position(|byte| *byte == b'\n').unwrap();
        for at in body..bytes.len() {
            let mut other = bytes.clone();
            other[at] ^= 1;
            assert!(read(folder.path(), &other).is_err(), "byte {at} changed");
            assert!(read(folder.path(), &bytes[..at]).is_err(), "cut off at {at}");
        }
        let more = [bytes.as_slice(), b"\n"].concat();
        assert!(read(folder.path(), &more).is_err(), "an additional byte");
    }
}
