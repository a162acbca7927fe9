//! Previews of links: what a web page says about itself. The pages are untrusted, and so are the URLs, because users
//! choose them: the number of requests, their time and their size are limited, and the address filter applies.

pub mod page;

use std::{num::NonZeroUsize, sync::Arc, time::Duration};

use alphorn_egress::{Destinations, Egress, EgressError, resolve_reference};
use alphorn_engine::budget::Pool;
use alphorn_http::{App, Client};
use alphorn_media::{MediaRepository, inspect_header};
use alphorn_model::{ErrorCode, OwnedUserId, Refusal};
use axum::body::Body;
use http::{HeaderMap, HeaderValue, header};
use lru::LruCache;
use parking_lot::Mutex;
use serde_json::{Map, Value};

use crate::store_upload::{self, UploadQuery};
use page::Page;

/// The timeout of a request for a page or an image.
const TIMEOUT: Duration = Duration::from_secs(8);
/// The part of a page that is read. Its description is at the beginning.
const PAGE_BYTES_MAX: usize = 512 * 1024;
/// The largest image that is stored.
const IMAGE_BYTES_MAX: usize = 2 * 1024 * 1024;
/// The number of previews that are created at the same time, for one account and in total, and when to retry if there are
/// more.
const RUNNING_PER_ACCOUNT_MAX: u64 = 2;
const RUNNING_MAX: u64 = 8;
const BUSY_RETRY_MS: u64 = 3_000;
/// How many previews are remembered, and for how long.
const RECENT_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(499);
const RECENT_MS: u64 = 60 * 60 * 1_000;
/// The longest URL.
const URL_BYTES_MAX: usize = 2_000;

const PAGES: [&str; 2] = ["text/html", "application/xhtml+xml"];
const IMAGES: [&str; 4] = ["image/png", "image/jpeg", "image/webp", "image/gif"];

/// A preview with the properties of the `OpenGraph` protocol.
pub(crate) type Preview = Map<String, Value>;

/// Creates previews, and remembers them for some time.
pub struct LinkPreviews {
    egress: Egress,
    running: Arc<Pool<OwnedUserId>>,
    recent: Mutex<LruCache<String, (u64, Preview)>>,
}

impl LinkPreviews {
    /// `internal_hosts` can have private addresses. `extra_ca_pem` contains additional trusted certificate
    /// authorities.
    ///
    /// # Errors
    /// If one of the certificates is invalid.
    pub fn new(internal_hosts: Vec<String>, extra_ca_pem: Option<&[u8]>) -> Result<Self, EgressError> {
        Ok(Self {
            egress: Egress::new(Destinations::Public { internal_hosts }, TIMEOUT, extra_ca_pem)?,
            running: Pool::new(RUNNING_PER_ACCOUNT_MAX, RUNNING_MAX),
            recent: Mutex::new(LruCache::new(RECENT_MAX)),
        })
    }

    /// Returns the preview of a page. It is empty if the page cannot be read or says nothing about itself, so that
    /// users learn nothing about servers that they cannot reach themselves.
    ///
    /// # Errors
    /// `M_LIMIT_EXCEEDED` if too many previews are being created.
    pub(crate) async fn preview(
        &self,
        app: &App,
        media: &Arc<MediaRepository>,
        client: &Client,
        url: &str,
    ) -> Result<Preview, Refusal> {
        let now = app.engine().now_ms();
        let recent = self.recent.lock().get(url).filter(|(until, _)| *until > now).cloned();
        if let Some((_, preview)) = recent {
            return Ok(preview);
        }
        let Ok(running) = self.running.take(&client.user, 1) else {
            let refusal = Refusal::new(ErrorCode::LimitExceeded, "too many previews are being created");
            return Err(refusal.with("retry_after_ms", BUSY_RETRY_MS));
        };
        running.set_busy(true);
        let created = tokio::select! {
            created = self.create(app, media, client, url) => created,
            // An account without a preview needs the place.
            () = running.revoked() => Err(EgressError::TimedOut),
        };
        match created {
            Ok(preview) => {
                self.recent.lock().put(url.to_owned(), (now + RECENT_MS, preview.clone()));
                Ok(preview)
            }
            Err(error) => {
                // Without the URL, which is a part of a message.
                tracing::debug!(%error, "no preview of a link");
                Ok(Preview::new())
            }
        }
    }

    async fn create(
        &self,
        app: &App,
        media: &Arc<MediaRepository>,
        client: &Client,
        url: &str,
    ) -> Result<Preview, EgressError> {
        if url.len() > URL_BYTES_MAX {
            return Err(EgressError::Url("it is too long"));
        }
        let download = self.egress.get(url, &PAGES, PAGE_BYTES_MAX).await?;
        let page = Page::parse(&download.body);
        let mut preview = Preview::new();
        let texts = [
            ("og:title", page.title),
            ("og:description", page.description),
            ("og:site_name", page.site_name),
            ("og:type", page.kind),
            ("og:url", page.url),
        ];
        for (name, text) in texts {
            preview.extend(text.map(|text| (name.to_owned(), text.into())));
        }
        let image = page.image.and_then(|image| resolve_reference(&download.url, &image));
        if let Some(image) = image {
            preview.extend(self.image(app, media, client, &image).await.unwrap_or_default());
        }
        Ok(preview)
    }

    /// Stores the image of a page as a file of the user who asked first. Returns `None` if that is impossible: the
    /// preview then has no image.
    async fn image(
        &self,
        app: &App,
        media: &Arc<MediaRepository>,
        client: &Client,
        url: &str,
    ) -> Option<Preview> {
        let download = self.egress.get(url, &IMAGES, IMAGE_BYTES_MAX).await.ok()?;
        if download.truncated {
            return None;
        }
        let image = inspect_header(&download.body).ok()?;
        let content_type = image.format.content_type();
        let mut headers = HeaderMap::new();
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(content_type));
        headers.insert(header::CONTENT_LENGTH, HeaderValue::from(download.body.len()));
        let size_bytes = download.body.len();
        let (query, body) = (UploadQuery::default(), Body::from(download.body));
        let uri = store_upload::store_new(app, media, client, &headers, query, body).await.ok()?;
        let properties = [
            ("og:image", Value::from(uri)),
            ("og:image:type", content_type.into()),
            ("og:image:width", image.width.into()),
            ("og:image:height", image.height.into()),
            ("matrix:image:size", size_bytes.into()),
        ];
        Some(properties.into_iter().map(|(name, value)| (name.to_owned(), value)).collect())
    }
}
