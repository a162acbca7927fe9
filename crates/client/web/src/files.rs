//! The embedded files, and the encoding that a browser receives.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::io::{self, Read as _};

use brotli_decompressor::Decompressor;
use flate2::{Compression, read::GzEncoder};
use http::{HeaderMap, header};
use tokio::{sync::OnceCell, task::spawn_blocking};

/// A file of the web client.
pub(crate) struct File {
    pub(crate) path: &'static str,
    stored: &'static [u8],
    /// Whether it is stored with brotli, which all browsers accept over HTTPS.
    pub(crate) is_packed: bool,
    /// For other clients, each of these copies is made at most once.
    plain: OnceCell<Vec<u8>>,
    gzip: OnceCell<Vec<u8>>,
}

include!(concat!(env!("OUT_DIR"), "/files.rs"));

/// Returns the file with a path.
pub(crate) fn find(path: &str) -> Option<&'static File> {
    FILES.binary_search_by(|file| file.path.cmp(path)).ok().and_then(|index| FILES.get(index))
}

impl File {
    /// Returns the `ETag`, which changes with the content. The names of hashed files already contain a hash.
    pub(crate) fn etag(&self) -> String {
        if self.has_hashed_name() {
            return format!("\"{}\"", self.path.rsplit('/').next().unwrap_or_default());
        }
        let mut hasher = DefaultHasher::new();
        self.stored.hash(&mut hasher);
        format!("\"{:016x}\"", hasher.finish())
    }

    fn has_hashed_name(&self) -> bool {
        self.path.starts_with("/assets/")
    }

    pub(crate) fn cache_control(&self) -> &'static str {
        if self.has_hashed_name() { "public, max-age=31536000, immutable" } else { "no-cache" }
    }

    pub(crate) fn content_type(&self) -> &'static str {
        match self.path.rsplit('.').next() {
            Some("html") => "text/html; charset=utf-8",
            Some("js") => "text/javascript; charset=utf-8",
            Some("css") => "text/css; charset=utf-8",
            Some("json") => "application/json",
            Some("webmanifest") => "application/manifest+json",
            Some("svg") => "image/svg+xml",
            Some("png") => "image/png",
            Some("webp") => "image/webp",
            Some("wasm") => "application/wasm",
            Some("woff2") => "font/woff2",
            Some("txt") => "text/plain; charset=utf-8",
            _ => "application/octet-stream",
        }
    }

    /// Returns the smallest version that the browser supports, and its encoding.
    pub(crate) async fn encoded(
        &'static self,
        headers: &HeaderMap,
    ) -> io::Result<(&'static [u8], Option<&'static str>)> {
        let accepted =
            headers.get(header::ACCEPT_ENCODING).and_then(|value| value.to_str().ok()).unwrap_or("");
        let accepts = |name: &str| {
            accepted.split(',').any(|one| {
                let mut parts = one.split(';');
                let named = parts.next().is_some_and(|found| found.trim().eq_ignore_ascii_case(name));
                named && !parts.any(|part| matches!(part.trim(), "q=0" | "q=0.0" | "q=0.00" | "q=0.000"))
            })
        };
        if !self.is_packed || accepts("br") {
            return Ok((self.stored, self.is_packed.then_some("br")));
        }
        let (copy, encoding) = if accepts("gzip") { (&self.gzip, Some("gzip")) } else { (&self.plain, None) };
        let convert = || async { spawn_blocking(move || convert(self.stored, encoding.is_some())).await? };
        Ok((copy.get_or_try_init(convert).await?, encoding))
    }
}

fn convert(packed: &[u8], to_gzip: bool) -> io::Result<Vec<u8>> {
    let (mut plain, mut bytes) = (Decompressor::new(packed, 1 << 16), Vec::new());
    if to_gzip {
        GzEncoder::new(plain, Compression::default()).read_to_end(&mut bytes)?;
    } else {
        plain.read_to_end(&mut bytes)?;
    }
    bytes.shrink_to_fit();
    Ok(bytes)
}
