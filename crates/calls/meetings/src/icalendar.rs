//! The syntax of iCalendar (RFC 5545).

const LINE_BYTES_MAX: usize = 75;

/// Escapes a value of the type `TEXT`.
#[must_use]
pub fn escape(text: &str) -> String {
    let text = text.replace('\\', "\\\\").replace(';', "\\;").replace(',', "\\,").replace('\n', "\\n");
    text.replace(char::is_control, "")
}

/// Quotes the value of a parameter, which has no way to escape.
#[must_use]
pub fn quote(text: &str) -> String {
    format!("\"{}\"", text.replace('"', "'").replace(char::is_control, " "))
}

/// Turns lines into an object: long ones are folded, and each ends with CRLF.
#[must_use]
pub fn fold(lines: &str) -> String {
    let mut folded = String::new();
    for line in lines.lines() {
        let mut length = 0;
        for letter in line.chars() {
            if length + letter.len_utf8() > LINE_BYTES_MAX {
                folded.push_str("\r\n ");
                length = 1;
            }
            folded.push(letter);
            length += letter.len_utf8();
        }
        folded.push_str("\r\n");
    }
    folded
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_stays_one_value_in_short_lines() {
        assert_eq!(escape("a;b,c\\d\r\nEND:VEVENT"), r"a\;b\,c\\d\nEND:VEVENT");
        let folded = fold(&"ü".repeat(100));
        assert!(folded.split("\r\n").all(|line| line.len() <= LINE_BYTES_MAX));
        assert_eq!(folded.replace("\r\n ", ""), "ü".repeat(100) + "\r\n");
    }
}
