//! The profile fields with a person's work and contact details, which all colleagues see.

/// The department.
pub const DEPARTMENT: &str = "io.alphorn.department";

/// The role, such as a job title.
pub const ROLE: &str = "io.alphorn.role";

/// The place of work, such as a building or a branch.
pub const SITE: &str = "io.alphorn.site";

/// The fields that other sites copy for their directories.
pub const COPIED_FIELDS: [&str; 5] = ["displayname", "avatar_url", DEPARTMENT, ROLE, SITE];

/// The phone number.
pub const PHONE: &str = "io.alphorn.phone";

/// The short number on the organisation's phone system.
pub const EXTENSION: &str = "io.alphorn.extension";

/// The e-mail address.
pub const EMAIL: &str = "io.alphorn.email";

/// The language in which the person wants alerts, as a tag such as `fr` or `de-CH`.
pub const LANGUAGE: &str = "io.alphorn.language";

/// The key under which a staff list or a directory supplies a private mobile number. It is no field of the profile, and no colleague
/// sees it.
pub const PRIVATE_MOBILE: &str = "io.alphorn.private_mobile";
