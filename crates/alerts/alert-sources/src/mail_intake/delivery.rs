//! Finds the sources that an e-mail is for, and hands it to them.

use alphorn_alert_tables::{StoredSource, prelude::*};
use alphorn_alerts::{link::token_hash, service::Alerts};
use alphorn_engine::Engine;
use alphorn_model::{ErrorCode, Refusal};
use alphorn_payloads::Body;

use crate::sources::{intake, parse_updates};

pub(super) async fn find_sources(
    engine: &Engine,
    mailboxes: &[String],
) -> Result<Vec<StoredSource>, Refusal> {
    let hashes: Vec<_> = mailboxes.iter().map(|mailbox| Some(token_hash(mailbox))).collect();

    // Senders do not retry after a refusal, and another node may have issued the address a moment ago.
    engine.read_barrier().await?;
    let sources = engine.read(|reader| Ok(reader.alert_sources()?)).await?;
    Ok(sources.into_iter().filter(|stored| hashes.contains(&stored.grant.mailbox_hash)).collect())
}

/// `mail` is `None` if it is too large.
pub(super) async fn store(alerts: &Alerts, stored: StoredSource, mail: Option<&[u8]>) -> Result<(), Refusal> {
    let mail = mail.ok_or_else(|| Refusal::new(ErrorCode::TooLarge, "an e-mail is larger than 25 MiB"))?;
    let (language, mapping) =
        (intake::language_of(alerts, &stored).await?, stored.source.mapping.clone().unwrap_or_default());
    let turn = alerts.engine.wait_for_body_turn().await?;
    let updates = tokio::task::block_in_place(|| {
        parse_updates(stored.source.format, &mapping, &Body::of_mail(mail), language)
    })?;
    drop(turn);
    intake::receive(&alerts.engine, stored, updates).await
}
