//! Segments: consecutive records of the log. The first line is a header in JSON. Each record follows as a line with its
//! number, length and original hash, and a line with its bytes.

use std::{collections::BTreeMap, io::Write as _};

use alphorn_store::maintenance::RawRecord;
use serde::{Deserialize, Serialize};

use crate::{error::Result, hash::Hex};

/// The name, keys and certificates of a server, by their path in the data directory.
pub type IdentityFiles = BTreeMap<String, String>;

#[derive(Serialize, Deserialize)]
pub(crate) struct Header {
    /// The digest of the live log up to the last record.
    pub(crate) digest: Hex,
    /// Only if it has changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) identity: Option<IdentityFiles>,
}

/// Consecutive records of the log.
pub struct Segment {
    pub(crate) header: Header,
    /// The records.
    pub records: Vec<RawRecord>,
}

impl Segment {
    pub(crate) fn encode(&self) -> Result<Vec<u8>> {
        let mut bytes = serde_json::to_vec(&self.header)?;
        bytes.push(b'\n');
        for RawRecord { seq, body, original_hash } in &self.records {
            let hash = original_hash.map_or_else(|| "-".to_owned(), |hash| Hex(hash).to_string());
            writeln!(bytes, "{seq} {} {hash}", body.len())?;
            bytes.extend_from_slice(body);
            bytes.push(b'\n');
        }
        Ok(bytes)
    }

    /// Parses a segment; `None` if it is invalid.
    #[must_use]
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        let (header, mut rest) = line(bytes)?;
        let (header, mut records) = (serde_json::from_str(header).ok()?, Vec::new());
        while !rest.is_empty() {
            let (words, after) = line(rest)?;
            let mut words = words.split(' ');
            let seq = words.next()?.parse().ok()?;
            let (body, after) = after.split_at_checked(words.next()?.parse().ok()?)?;
            let original_hash = match words.next()? {
                "-" => None,
                hash => Some(Hex::parse(hash)?.0),
            };
            records.push(RawRecord { seq, body: body.to_vec(), original_hash });
            rest = after.strip_prefix(b"\n")?;
        }
        Some(Self { header, records })
    }
}

fn line(bytes: &[u8]) -> Option<(&str, &[u8])> {
    let (line, rest) = bytes.split_at(bytes.iter().position(|byte| *byte == b'\n')?);
    Some((str::from_utf8(line).ok()?, rest.get(1..)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_keep_their_bytes() {
        let records = vec![
            RawRecord { seq: 7, body: b"{\n}".to_vec(), original_hash: None },
            RawRecord { seq: 8, body: b"{}".to_vec(), original_hash: Some([3; 32]) },
        ];
        let header = Header { digest: Hex([1; 32]), identity: None };
        let bytes = Segment { header, records: records.clone() }.encode().unwrap();
        assert_eq!(Segment::parse(&bytes).unwrap().records, records);
        assert!(Segment::parse(&bytes[..bytes.len() - 1]).is_none());
    }
}
