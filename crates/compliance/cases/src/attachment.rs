//! The file of a message (Client-Server API, "Sending encrypted attachments").

use aes::{
    Aes256,
    cipher::{KeyIvInit as _, StreamCipher as _},
};
use base64::{Engine as _, engine::general_purpose::STANDARD_NO_PAD};
use serde_json::Value;

/// Other files get the extension `bin`, so that a double click runs no program or script.
const EXTENSIONS: &[&str] = &[
    "csv", "docx", "gif", "heic", "jpeg", "jpg", "m4a", "mov", "mp3", "mp4", "odp", "ods", "odt", "ogg",
    "pdf", "png", "pptx", "txt", "wav", "webm", "webp", "xlsx", "zip",
];

/// A message's reference to an upload.
pub(crate) struct Attachment {
    /// For a file of another server, `server/id`.
    pub(crate) media_id: String,
    pub(crate) name: String,
    /// The field `file`, if the upload is encrypted.
    encryption: Option<Value>,
}

/// Decodes base64 of either alphabet.
fn decode<const N: usize>(value: &Value) -> Option<[u8; N]> {
    let text = value.as_str()?.trim_end_matches('=').replace('-', "+").replace('_', "/");
    STANDARD_NO_PAD.decode(text).ok()?.try_into().ok()
}

/// Converts the parts of an upload to those of the file, or back.
pub(crate) struct Cipher(Option<ctr::Ctr128BE<Aes256>>);

impl Cipher {
    pub(crate) fn apply(&mut self, part: &mut [u8]) {
        if let Some(cipher) = &mut self.0 {
            cipher.apply_keystream(part);
        }
    }
}

impl Attachment {
    pub(crate) fn of(content: &Value, server: &str) -> Option<Self> {
        // Clients differ in what they make of an incomplete `file`, so a message that names an upload anywhere has one.
        let encryption =
            content.get("file").filter(|file| file["url"].is_string() || file["key"].is_object());
        let name = content["file"]["url"].as_str().or(content["url"].as_str())?.strip_prefix("mxc://")?;
        let media_id = name.strip_prefix(server).and_then(|rest| rest.strip_prefix('/')).unwrap_or(name);
        Some(Self {
            media_id: media_id.to_owned(),
            name: content["filename"].as_str().or(content["body"].as_str()).unwrap_or_default().to_owned(),
            encryption: encryption.cloned(),
        })
    }

    /// Returns the cipher for an upload with this hash, unless the message names another hash or has no valid key.
    pub(crate) fn cipher(&self, upload_sha256: &str) -> Option<Cipher> {
        let Some(file) = &self.encryption else { return Some(Cipher(None)) };
        let hash: String = hex::encode(decode::<32>(&file["hashes"]["sha256"])?);
        let (key, iv) = (decode::<32>(&file["key"]["k"])?, decode::<16>(&file["iv"])?);
        // Clients count in the last 64 bits, and `openssl` in all 128. Both agree unless those 64 bits overflow.
        (hash == upload_sha256 && iv[8] < 0x80)
            .then(|| Cipher(Some(ctr::Ctr128BE::new(&key.into(), &iv.into()))))
    }

    /// Returns the name of the file in an export. It contains nothing that the sender chose freely.
    pub(crate) fn export_name(&self, room: usize, number: u64) -> String {
        let own = self.name.rsplit_once('.').map_or("", |(_, extension)| extension);
        let extension = EXTENSIONS.iter().find(|known| known.eq_ignore_ascii_case(own)).unwrap_or(&"bin");
        format!("room-{room}-{number}.{extension}")
    }
}
