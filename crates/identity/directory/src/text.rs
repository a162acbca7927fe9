//! Texts that a directory provides.

/// Returns a text as one line of at most 255 bytes.
pub(crate) fn clean_line(text: &str) -> String {
    let line = text.replace(char::is_control, " ");
    let line = line.trim();
    line.get(..line.floor_char_boundary(255)).unwrap_or_default().trim_end().to_owned()
}
