//! Digest authentication (RFC 3261, section 22, and RFC 8760). Several servers on the way can each demand a proof, so a repeated
//! request answers all challenges so far. Of those for one realm, the first that is understood counts.

use std::collections::HashMap;

use crate::{
    account::{SipAccount, SipError},
    message::{Message, token},
    syntax::{quote, unquote},
};

const ROUNDS_MAX: u32 = 5;
const REALMS_MAX: usize = 4;

type Parameters = HashMap<String, String>;

struct Challenge {
    /// The header of the proof.
    header: &'static str,
    realm: String,
    nonce: String,
    parameters: Parameters,
    hash: fn(&[u8]) -> String,
    is_session: bool,
    qop: Option<&'static str>,
    uses: u32,
}

impl Challenge {
    fn new(header: &'static str, mut parameters: Parameters) -> Option<Self> {
        let algorithm = parameters.get("algorithm").map_or("md5", String::as_str).to_ascii_lowercase();
        let hash: fn(&[u8]) -> String = match algorithm.trim_end_matches("-sess") {
            "md5" => |bytes| hex::encode(<md5::Md5 as md5::Digest>::digest(bytes)),
            "sha-256" => |bytes| hex::encode(<sha2::Sha256 as sha2::Digest>::digest(bytes)),
            "sha-512-256" => |bytes| hex::encode(<sha2::Sha512_256 as sha2::Digest>::digest(bytes)),
            _ => return None,
        };

        let offered = parameters.remove("qop").unwrap_or_default();
        let is_offered = |qop: &&str| offered.split(',').any(|one| one.trim().eq_ignore_ascii_case(qop));
        let qop = ["auth", "auth-int"].into_iter().find(is_offered);
        if qop.is_none() && !offered.is_empty() {
            return None;
        }

        let realm = parameters.remove("realm").unwrap_or_default();
        let nonce = parameters.remove("nonce")?;
        Some(Self {
            header,
            realm,
            nonce,
            parameters,
            hash,
            is_session: algorithm.ends_with("-sess"),
            qop,
            uses: 0,
        })
    }

    fn prove(&mut self, account: &SipAccount, request: &Message) -> String {
        self.uses += 1;
        let hash = |parts: &[&str]| (self.hash)(parts.join(":").as_bytes());
        let count = format!("{:08x}", self.uses);
        let cnonce = token();

        let mut secret = hash(&[&account.auth_user, &self.realm, &account.password]);
        if self.is_session {
            secret = hash(&[&secret, &self.nonce, &cnonce]);
        }
        let subject = match self.qop {
            Some("auth-int") => hash(&[request.method(), request.target(), &(self.hash)(&request.body)]),
            _ => hash(&[request.method(), request.target()]),
        };
        let response = match self.qop {
            Some(qop) => hash(&[&secret, &self.nonce, &count, &cnonce, qop, &subject]),
            None => hash(&[&secret, &self.nonce, &subject]),
        };

        let mut parts = vec![
            format!("Digest username={}", quote(&account.auth_user)),
            format!("realm={}", quote(&self.realm)),
            format!("nonce={}", quote(&self.nonce)),
            format!("uri={}", quote(request.target())),
            format!("response={}", quote(&response)),
        ];
        parts.extend(self.parameters.get("algorithm").map(|name| format!("algorithm={name}")));
        parts.extend(self.parameters.get("opaque").map(|opaque| format!("opaque={}", quote(opaque))));
        parts.extend(self.qop.map(|qop| format!("qop={qop}, nc={count}")));
        parts.extend((self.qop.is_some() || self.is_session).then(|| format!("cnonce={}", quote(&cnonce))));
        parts.join(", ")
    }
}

/// Returns the parameters of each digest challenge. Several can share a header.
fn offers(response: &Message, header: &'static str) -> impl Iterator<Item = Parameters> {
    let mut found: Vec<(&str, Parameters)> = Vec::new();
    for (words, value) in response.list(header).filter_map(|item| item.split_once('=')) {
        let mut words = words.split_whitespace().rev();
        let name = words.next().unwrap_or_default().to_ascii_lowercase();
        found.extend(words.next().map(|scheme| (scheme, Parameters::new())));
        if let Some((_, parameters)) = found.last_mut() {
            parameters.insert(name, unquote(value.trim()));
        }
    }
    found
        .into_iter()
        .filter(|(scheme, _)| scheme.eq_ignore_ascii_case("digest"))
        .map(|(_, parameters)| parameters)
}

/// The challenges to one request.
#[derive(Default)]
pub(crate) struct Authenticator {
    challenges: Vec<Challenge>,
    rounds: u32,
}

impl Authenticator {
    /// Takes the challenges of a 401 or 407. Fails if another attempt is useless.
    pub(crate) fn learn(&mut self, account: &SipAccount, response: &Message) -> Result<(), SipError> {
        self.rounds += 1;
        if account.password.is_empty() || self.rounds > ROUNDS_MAX {
            return Err(SipError::Credentials);
        }

        let mut has_news = false;
        for (asks, proves) in
            [("WWW-Authenticate", "Authorization"), ("Proxy-Authenticate", "Proxy-Authorization")]
        {
            for challenge in offers(response, asks).filter_map(|offer| Challenge::new(proves, offer)) {
                has_news |= self.add(challenge);
            }
        }

        match (has_news, self.challenges.is_empty()) {
            (true, _) => Ok(()),
            (false, true) => {
                Err(SipError::connection("it demands another authentication than digest with MD5 or SHA-2"))
            }
            (false, false) => Err(SipError::Credentials),
        }
    }

    /// Returns false if the challenge only says that the last proof was wrong.
    fn add(&mut self, new: Challenge) -> bool {
        let has_room = self.challenges.len() < REALMS_MAX;
        match self.challenges.iter_mut().find(|old| old.header == new.header && old.realm == new.realm) {
            Some(old) if old.uses == 0 => false,
            Some(old) => {
                let is_stale =
                    new.parameters.get("stale").is_some_and(|stale| stale.eq_ignore_ascii_case("true"));
                // A proxy that takes each nonce once has accepted the first proof.
                let is_used_up = old.uses > 1 && old.nonce != new.nonce;
                *old = new;
                is_stale || is_used_up
            }
            None => {
                self.challenges.extend(has_room.then_some(new));
                has_room
            }
        }
    }

    pub(crate) fn sign(&mut self, account: &SipAccount, mut request: Message) -> Message {
        for challenge in &mut self.challenges {
            let proof = challenge.prove(account, &request);
            request = request.with(challenge.header, proof);
        }
        request
    }
}
