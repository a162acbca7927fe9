//! Keeps the token and the address of a source out of what is stored. Devices quote them, as in "This e-mail was sent to".

use alphorn_alerts::link::token_hash;
use alphorn_model::{integration::SourceGrant, source_inbox::SourceMessage};

pub(super) const TOKEN_CHARS: usize = 40;

/// Devices limit the length of addresses.
pub(super) const MAILBOX_CHARS: usize = 20;

pub(super) fn hide(message: &mut SourceMessage, grant: &SourceGrant) {
    let is_secret = |word: &&str| match word.len() {
        TOKEN_CHARS => token_hash(word) == grant.token_hash,
        MAILBOX_CHARS => Some(token_hash(&word.to_ascii_lowercase())) == grant.mailbox_hash,
        _ => false,
    };

    for text in [&mut message.sender, &mut message.subject, &mut message.text] {
        while let Some(secret) = text.split(|letter: char| !letter.is_ascii_alphanumeric()).find(is_secret) {
            *text = text.replace(secret, "…");
        }
    }
}
