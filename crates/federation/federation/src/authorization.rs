//! The header `Authorization: X-Matrix`, and what its signature covers. Specification: Server-Server API, "Request
//! Authentication"; RFC 9110, section 11.4.

use serde_json::Value;

const SPACES: [char; 2] = [' ', '\t'];

/// The parameters of the header.
#[derive(Debug, PartialEq, Eq)]
pub struct Authorization {
    /// The server that sent the request.
    pub origin: String,
    /// The server for which it is meant. Old servers omit it.
    pub destination: Option<String>,
    /// The id of the origin's key.
    pub key: String,
    /// The signature in base64.
    pub signature: String,
}

impl Authorization {
    /// Parses the value of the header. Returns `None` if it has another scheme, is invalid, or repeats a parameter.
    #[must_use]
    pub fn parse(header: &str) -> Option<Self> {
        let (_, mut rest) =
            header.split_once(' ').filter(|(scheme, _)| scheme.eq_ignore_ascii_case("X-Matrix"))?;
        let (mut origin, mut destination, mut key, mut signature) = (None, None, None, None);
        loop {
            rest = rest.trim_start_matches([' ', '\t', ',']);
            if rest.is_empty() {
                return Some(Self { origin: origin?, destination, key: key?, signature: signature? });
            }
            let (name, after_name) = rest.split_once('=')?;
            let (value, after_value) = take_value(after_name.trim_start_matches(SPACES))?;
            rest = after_value;
            let parameter = match name.trim_end_matches(SPACES).to_ascii_lowercase().as_str() {
                "origin" => &mut origin,
                "destination" => &mut destination,
                "key" => &mut key,
                "sig" | "signature" => &mut signature,
                _ => continue,
            };
            if parameter.replace(value).is_some() {
                return None;
            }
        }
    }
}

/// Returns the value at the start of a text, and the rest of the text.
fn take_value(text: &str) -> Option<(String, &str)> {
    let Some(quoted) = text.strip_prefix('"') else {
        let (value, rest) = text.split_once(',').unwrap_or((text, ""));
        return Some((value.trim_end_matches(SPACES).to_owned(), rest));
    };
    let (mut value, mut characters) = (String::new(), quoted.chars());
    loop {
        match characters.next()? {
            '"' => break,
            '\\' => value.push(characters.next()?),
            character => value.push(character),
        }
    }
    let rest = characters.as_str().trim_start_matches(SPACES);
    (rest.is_empty() || rest.starts_with(',')).then_some((value, rest))
}

/// What the signature of a request covers, besides its body.
pub(crate) struct RequestLine<'a> {
    pub(crate) method: &'a str,
    pub(crate) uri: &'a str,
    pub(crate) origin: &'a str,
    pub(crate) destination: &'a str,
}

impl RequestLine<'_> {
    /// Returns the canonical JSON that is signed, from the canonical form of the body.
    pub(crate) fn signed_bytes(&self, content: Option<&[u8]>) -> Vec<u8> {
        let [destination, method, origin, uri] =
            [self.destination, self.method, self.origin, self.uri].map(Value::from);
        let end = format!(r#""destination":{destination},"method":{method},"origin":{origin},"uri":{uri}}}"#);
        match content {
            Some(content) => [br#"{"content":"#, content, b",", end.as_bytes()].concat(),
            None => [b"{", end.as_bytes()].concat(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Authorization;

    #[test]
    fn all_spellings_of_the_header_are_understood() {
        let expected = Authorization {
            origin: "a.example:8448".to_owned(),
            destination: None,
            key: "ed25519:1".to_owned(),
            signature: "ab/c".to_owned(),
        };
        for header in [
            r#"X-Matrix origin="a.example:8448",key="ed25519:1",sig="ab/c""#,
            "x-matrix   SIG=ab/c ,\tKey=ed25519:1, other=\"a,b\", origin=a.example:8448",
            r#"X-Matrix origin="a\.example:8448" , key = "ed25519:1",,sig="ab/c","#,
        ] {
            assert_eq!(Authorization::parse(header).as_ref(), Some(&expected), "{header}");
        }
        for header in [
            "Bearer origin=a,key=b,sig=c",
            "X-Matrix origin=a,key=b",
            "X-Matrix origin=a,origin=b,key=b,sig=c",
            r#"X-Matrix origin="a"key=b,sig=c"#,
            r#"X-Matrix origin=a,key=b,sig="c"#,
        ] {
            assert_eq!(Authorization::parse(header), None, "{header}");
        }
    }
}
