//! Fetches a timestamp for each head. Segments never wait for the authority.

use alphorn_archive_tables::prelude::*;
use alphorn_egress::Egress;
use alphorn_model::fact::ComplianceFact;
use alphorn_room_journal_format::{Hash, timestamp};
use bytes::Bytes;
use http::{Request, header::CONTENT_TYPE};

use super::Session;
use crate::{
    error::{JournalError, Result},
    objects::token_name,
};

const HEADS_PER_STEP_MAX: usize = 20;

/// A token has the certificates of its authority.
const TOKEN_BYTES_MAX: usize = 64 << 10;

impl Session {
    /// Fetches some missing timestamps. The newest head comes first, because it covers all earlier ones. Returns true if
    /// more may be missing.
    pub(crate) async fn fetch_timestamps(&self) -> Result<bool> {
        let Some((url, egress)) = &self.authority else { return Ok(false) };
        let segments =
            self.engine.read(|reader| Ok(reader.unstamped_journal_segments(HEADS_PER_STEP_MAX)?)).await?;
        for segment in &segments {
            let (name, hash): (_, Hash) = (token_name(segment.number), segment.head.parse()?);
            let token = Box::pin(request_token(url, egress, &hash)).await?;
            // If there is a token from before a crash, that earlier one stays.
            self.objects.target.create(&name, token, self.lock(segment.keep_until).await?).await?;
            self.append(ComplianceFact::SegmentStamped { number: segment.number }).await?;
        }
        Ok(segments.len() == HEADS_PER_STEP_MAX)
    }
}

async fn request_token(url: &str, egress: &Egress, hash: &Hash) -> Result<Bytes> {
    let failed = |why: String| JournalError::Impossible(format!("the timestamp authority failed: {why}"));
    let body = Bytes::from(timestamp::request(hash)?);
    let request = Request::post(url).header(CONTENT_TYPE, timestamp::REQUEST_TYPE).body(body);
    let request = request.map_err(|_| failed("its URL is invalid".to_owned()))?;
    let response =
        egress.exchange_up_to(request, TOKEN_BYTES_MAX).await.map_err(|error| failed(error.to_string()))?;
    if !response.status().is_success() {
        return Err(failed(format!("status {}", response.status().as_u16())));
    }
    timestamp::read(response.body(), hash).map_err(|error| failed(error.to_string()))?;
    Ok(response.into_body())
}
