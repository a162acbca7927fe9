//! The profile that is copied into membership events. Specification: Client-Server API, "Profiles", "Events on Change
//! of Profile Information".

use alphorn_domain::MemberDetails;
use alphorn_store::Reader;

use crate::ReadError;

/// Returns the display name and avatar of a local user.
///
/// # Errors
/// If the store fails.
pub fn member_details(reader: &Reader<'_>, user: &str) -> Result<MemberDetails, ReadError> {
    let field = |key| -> Result<Option<String>, ReadError> {
        let value = reader.profile_field(user, key)?;
        Ok(value
            .and_then(|value| serde_json::from_str(value.get()).ok())
            .filter(|text: &String| !text.is_empty()))
    };
    Ok(MemberDetails {
        displayname: field("displayname")?,
        avatar_url: field("avatar_url")?,
        ..MemberDetails::default()
    })
}
