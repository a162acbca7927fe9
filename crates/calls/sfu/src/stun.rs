//! Parses the STUN field that identifies the connection. RFC 8489, section 14.3; RFC 8445, section 7.2.2.

const HEADER_BYTES: usize = 20;
const MAGIC_COOKIE: [u8; 4] = [0x21, 0x12, 0xa4, 0x42];
const BINDING_REQUEST: [u8; 2] = [0, 1];
const USERNAME: u16 = 6;

/// Returns the server's part of the user name in a binding request, which is the ICE fragment of the connection.
#[must_use]
pub fn local_fragment(datagram: &[u8]) -> Option<&str> {
    let (header, mut attributes) = datagram.split_at_checked(HEADER_BYTES)?;
    if header.get(..2)? != BINDING_REQUEST || header.get(4..8)? != MAGIC_COOKIE {
        return None;
    }
    loop {
        let (&[kind_high, kind_low, length_high, length_low], rest) = attributes.split_first_chunk::<4>()?;
        let length = usize::from(u16::from_be_bytes([length_high, length_low]));
        if u16::from_be_bytes([kind_high, kind_low]) == USERNAME {
            let name = std::str::from_utf8(rest.get(..length)?).ok()?;
            return name.split_once(':').map(|(local, _)| local);
        }
        // Attributes are padded to multiples of 4 bytes.
        attributes = rest.get(length.next_multiple_of(4)..)?;
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn request(attributes: &[(u16, &[u8])]) -> Vec<u8> {
        let mut message = vec![0, 1, 0, 0];
        message.extend(MAGIC_COOKIE);
        message.extend([7; 12]);
        for (kind, value) in attributes {
            message.extend(kind.to_be_bytes());
            message.extend(u16::try_from(value.len()).unwrap().to_be_bytes());
            message.extend(*value);
            message.resize(message.len().next_multiple_of(4), 0);
        }
        message
    }

    #[test]
    fn finds_the_fragment_behind_other_attributes() {
        let message = request(&[(0x24, &[1, 2, 3, 4]), (0x8022, b"abc"), (USERNAME, b"here:there")]);
        assert_eq!(local_fragment(&message), Some("here"));
    }

    #[test]
    fn ignores_other_messages() {
        assert_eq!(local_fragment(&request(&[(0x24, &[1, 2, 3, 4])])), None);
        assert_eq!(local_fragment(&request(&[(USERNAME, b"no colon")])), None);
        let mut response = request(&[(USERNAME, b"here:there")]);
        response[0] = 1;
        assert_eq!(local_fragment(&response), None);
        let mut truncated = request(&[(USERNAME, b"here:there")]);
        truncated.truncate(30);
        assert_eq!(local_fragment(&truncated), None);
    }

    proptest! {
        #[test]
        fn never_panics(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
            let mut message = request(&[]);
            message.extend(&bytes);
            prop_assert!(local_fragment(&message).is_none_or(|fragment| fragment.len() < bytes.len()));
        }
    }
}
