//! The response of a CAS server to the validation of a ticket. CAS Protocol 3.0, sections 2.5 and 2.6.

use quick_xml::{Reader, escape::unescape, events::Event};

const DEPTH_MAX: usize = 8;
const TEXT_BYTES_MAX: usize = 255;

/// A person whom a CAS server has confirmed.
#[derive(Debug, PartialEq, Eq)]
pub struct CasPerson {
    /// The username, exactly as the server writes it.
    pub user: String,
    /// The full name, if the server releases it.
    pub name: Option<String>,
}

/// Returns the person of a successful validation. Tickets that another service has obtained as a proxy are refused, and so
/// are documents with a document type, or with more than one user.
#[must_use]
pub fn parse_cas_response(bytes: &[u8]) -> Option<CasPerson> {
    let mut reader = Reader::from_str(std::str::from_utf8(bytes).ok()?);
    reader.config_mut().expand_empty_elements = true;
    let (mut path, mut text) = (Vec::new(), String::new());
    let (mut user, mut name) = (None, None);
    loop {
        match reader.read_event().ok()? {
            Event::Start(start) if path.len() < DEPTH_MAX => {
                path.push(start.local_name().as_ref().to_owned());
                text.clear();
            }
            Event::End(_) => {
                let value = std::mem::take(&mut text).trim().to_owned();
                match path.iter().map(String::as_str).collect::<Vec<_>>()[..] {
                    ["serviceResponse", "authenticationSuccess", "user"] if user.is_none() => {
                        user = Some(value);
                    }
                    ["serviceResponse", "authenticationSuccess", "attributes", "displayName" | "cn"] => {
                        name = name.or(Some(value));
                    }
                    [_, "authenticationFailure"] | [_, _, "user", ..] | [_, _, "proxies", _] => return None,
                    _ => {}
                }
                path.pop();
            }
            Event::Text(part) => text.push_str(&part),
            Event::CData(part) => text.push_str(&part),
            Event::GeneralRef(entity) => {
                text.push_str(&unescape(&format!("&{};", &*entity)).ok()?);
            }
            Event::Start(_) | Event::DocType(_) => return None,
            Event::Eof => break,
            _ => {}
        }
    }
    let is_valid =
        |user: &String| (1..=TEXT_BYTES_MAX).contains(&user.len()) && !user.contains(char::is_control);
    Some(CasPerson { user: user.filter(|user| path.is_empty() && is_valid(user))?, name })
}
