//! Phone calls through Asterisk. A local program turns the text into speech, Asterisk fetches that from this node, and
//! reports the keys that are pressed. `docs/voice.md` describes the setup.

mod asterisk;
mod call;
mod events;
mod speech;
mod wave;

use std::sync::Arc;

use alphorn_http::{Path, Result};
use alphorn_model::Refusal;
use axum::{Extension, response::IntoResponse};
use http::header;

use crate::{provider::Route, service::Alerts};

pub use asterisk::{Asterisk, AsteriskSettings};
pub(crate) use call::{Call, NO_AUDIO, Reaction};
pub use events::{Event, parse_event};
pub(crate) use speech::Recording;
pub use speech::Speech;
pub use wave::to_phone_quality;

/// The path under which Asterisk fetches speech.
pub(crate) const AUDIO_PATH: &str = "/_alphorn/v1/alerts/channels/voice/speech";

/// How people are called.
pub struct Voice {
    /// The budget, and the phone systems as providers.
    pub route: Route,
    /// The phone systems.
    pub systems: Vec<Asterisk>,
    /// Speaks texts.
    pub speech: Arc<Speech>,
    /// Only numbers that start with one of these are called.
    pub prefixes: Vec<String>,
    /// Most calls at the same time.
    pub calls_max: usize,
}

pub(crate) async fn audio(
    Extension(alerts): Extension<Alerts>,
    Path(file): Path<String>,
) -> Result<impl IntoResponse> {
    let voice = &alerts.settings.voice;
    let found = if voice.systems.is_empty() { None } else { voice.speech.file(&file).await };
    let audio = found.ok_or_else(|| Refusal::not_found("unknown file"))?;
    // Asterisk fetches the speech of an alert once for all calls. A test has to prove that it can fetch.
    let caching = if file == speech::TEST_FILE { "no-cache" } else { "private, max-age=3600" };
    Ok(([(header::CONTENT_TYPE, "audio/wav"), (header::CACHE_CONTROL, caching)], audio))
}
