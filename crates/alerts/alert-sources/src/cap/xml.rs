//! A bounded tree of XML elements. Document types, and with them all entities but the predefined ones, are refused.

use std::borrow::Cow;

use alphorn_model::Refusal;
use alphorn_payloads::decode_text;
use quick_xml::{
    Reader,
    escape::unescape,
    events::{BytesStart, Event},
};

const DEPTH_MAX: usize = 32;
const ELEMENTS_MAX: usize = 100_000;

/// An element, without its namespace.
#[derive(Default)]
pub(super) struct Element {
    pub(super) name: String,
    pub(super) text: String,
    pub(super) children: Vec<Element>,
    attributes: Vec<(&'static str, String)>,
}

impl Element {
    pub(super) fn all(&self, name: &'static str) -> impl Iterator<Item = &Self> {
        self.children.iter().filter(move |child| child.name == name)
    }

    /// The text of the first child with this name. Authorities send empty elements instead of none.
    pub(super) fn value(&self, name: &'static str) -> Option<&str> {
        self.all(name).next().map(|child| child.text.trim()).filter(|text| !text.is_empty())
    }

    /// Only the attributes of links are known.
    pub(super) fn attribute(&self, name: &str) -> Option<&str> {
        self.attributes.iter().find(|(key, _)| *key == name).map(|(_, value)| value.as_str())
    }
}

/// The errors of the parser quote the input, so they are not passed on.
fn malformed<E>(_: E) -> Refusal {
    Refusal::invalid_param("the XML is not well-formed")
}

fn decode(bytes: &[u8]) -> Cow<'_, str> {
    let declaration: String =
        bytes.iter().take(100).take_while(|byte| **byte != b'>').map(|byte| char::from(*byte)).collect();
    let charset = declaration.split_once("encoding").and_then(|(_, rest)| rest.split(['"', '\'']).nth(1));
    decode_text(bytes, charset)
}

fn element(start: &BytesStart<'_>) -> Result<Element, Refusal> {
    let mut element = Element { name: start.local_name().as_ref().to_owned(), ..Element::default() };
    for attribute in start.attributes().take(16) {
        let attribute = attribute.map_err(malformed)?;
        if let Some(key) =
            ["href", "type", "url", "rel"].into_iter().find(|key| *key == attribute.key.as_ref())
        {
            element.attributes.push((key, unescape(&attribute.value).map_err(malformed)?.into_owned()));
        }
    }
    Ok(element)
}

/// Returns the root element.
pub(super) fn parse(bytes: &[u8]) -> Result<Element, Refusal> {
    let text = decode(bytes);
    let mut reader = Reader::from_str(&text);
    reader.config_mut().expand_empty_elements = true;
    let (mut parents, mut current, mut count) = (Vec::new(), Element::default(), 0);
    loop {
        match reader.read_event().map_err(malformed)? {
            Event::Start(_) if parents.len() == DEPTH_MAX || count == ELEMENTS_MAX => {
                return Err(Refusal::invalid_param("the XML has too many elements, or is nested too deeply"));
            }
            Event::Start(start) => {
                count += 1;
                parents.push(std::mem::replace(&mut current, element(&start)?));
            }
            Event::End(_) => {
                let child = std::mem::replace(&mut current, parents.pop().ok_or_else(|| malformed(()))?);
                current.children.push(child);
            }
            Event::Text(text) => current.text.push_str(&text),
            Event::CData(text) => current.text.push_str(&text),
            Event::GeneralRef(name) => {
                current.text.push_str(&unescape(&format!("&{};", &*name)).map_err(malformed)?);
            }
            Event::DocType(_) => {
                return Err(Refusal::invalid_param("document types and entities are not allowed"));
            }
            Event::Eof => break,
            _ => {}
        }
    }
    current
        .children
        .pop()
        .filter(|_| parents.is_empty() && current.children.is_empty())
        .ok_or_else(|| malformed(()))
}
