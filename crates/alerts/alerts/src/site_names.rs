//! How the names of other sites, their people and their departments are shown.

use alphorn_model::text::shorten;

pub(crate) const NAME_CHARS_MAX: usize = 100;

/// Returns the server name in a user id.
pub(crate) fn site_of(user: &str) -> &str {
    user.split_once(':').map_or("", |(_, server)| server)
}

/// Returns a short text of another site as one line.
pub(crate) fn one_line(text: &str) -> String {
    shorten(&text.replace(char::is_control, " "), NAME_CHARS_MAX)
}

/// Returns how the board names a department of another site.
pub(crate) fn department_at(site_name: &str, department: &str) -> String {
    match one_line(department) {
        department if department.is_empty() => site_name.to_owned(),
        department => format!("{site_name} · {department}"),
    }
}
