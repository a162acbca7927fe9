//! Refusals: Matrix error responses, as values. Specification: Client-Server API, "Standard error response".

use serde_json::{Map, Value};

macro_rules! codes {
    ($($(#[$doc:meta])* $name:ident = $text:literal, $status:literal;)*) => {
        /// A Matrix error code with its usual HTTP status.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum ErrorCode { $($(#[$doc])* $name,)* }
        impl ErrorCode {
            /// The value of `errcode` in the response.
            #[must_use]
            pub const fn as_str(self) -> &'static str { match self { $(Self::$name => $text,)* } }
            /// Returns the code with this value of `errcode`.
            #[must_use]
            pub fn parse(text: &str) -> Option<Self> { match text { $($text => Some(Self::$name),)* _ => None } }
            /// The usual HTTP status.
            #[must_use]
            pub const fn status(self) -> u16 { match self { $(Self::$name => $status,)* } }
        }
    };
}

codes! {
    /// Forbidden access.
    Forbidden = "M_FORBIDDEN", 403;
    /// The access token is unknown.
    UnknownToken = "M_UNKNOWN_TOKEN", 401;
    /// The access token is missing.
    MissingToken = "M_MISSING_TOKEN", 401;
    /// Valid JSON with wrong or missing fields.
    BadJson = "M_BAD_JSON", 400;
    /// Invalid JSON.
    NotJson = "M_NOT_JSON", 400;
    /// The requested resource does not exist.
    NotFound = "M_NOT_FOUND", 404;
    /// Too many requests.
    LimitExceeded = "M_LIMIT_EXCEEDED", 429;
    /// The endpoint or method does not exist.
    Unrecognized = "M_UNRECOGNIZED", 404;
    /// Any other error.
    Unknown = "M_UNKNOWN", 500;
    /// User-interactive authentication or a token is required.
    Unauthorized = "M_UNAUTHORIZED", 401;
    /// The account is deactivated.
    UserDeactivated = "M_USER_DEACTIVATED", 403;
    /// The account is locked.
    UserLocked = "M_USER_LOCKED", 401;
    /// The account is suspended.
    UserSuspended = "M_USER_SUSPENDED", 403;
    /// The username is already taken.
    UserInUse = "M_USER_IN_USE", 400;
    /// The username is invalid.
    InvalidUsername = "M_INVALID_USERNAME", 400;
    /// The room alias is already taken.
    RoomInUse = "M_ROOM_IN_USE", 400;
    /// The initial state of a new room is invalid.
    InvalidRoomState = "M_INVALID_ROOM_STATE", 400;
    /// The third-party identifier is already in use.
    ThreepidInUse = "M_THREEPID_IN_USE", 400;
    /// The third-party identifier is unknown.
    ThreepidNotFound = "M_THREEPID_NOT_FOUND", 400;
    /// The third-party identifier could not be authenticated.
    ThreepidAuthFailed = "M_THREEPID_AUTH_FAILED", 403;
    /// The server does not permit this third-party identifier.
    ThreepidDenied = "M_THREEPID_DENIED", 403;
    /// Third-party identifiers of this type cannot be added.
    ThreepidMediumNotSupported = "M_THREEPID_MEDIUM_NOT_SUPPORTED", 400;
    /// The token that activates a Web Push pusher has expired (MSC4174).
    ExpiredActivationToken = "M_EXPIRED_ACTIVATION_TOKEN", 400;
    /// The token does not activate any Web Push pusher of the user (MSC4174).
    UnknownActivationToken = "M_UNKNOWN_ACTIVATION_TOKEN", 400;
    /// The room version is not supported.
    UnsupportedRoomVersion = "M_UNSUPPORTED_ROOM_VERSION", 400;
    /// The room to join has an unsupported version.
    IncompatibleRoomVersion = "M_INCOMPATIBLE_ROOM_VERSION", 400;
    /// The state change is not possible, such as unbanning a user who is not banned.
    BadState = "M_BAD_STATE", 400;
    /// Guests are not allowed to do this.
    GuestAccessForbidden = "M_GUEST_ACCESS_FORBIDDEN", 403;
    /// A required parameter is missing.
    MissingParam = "M_MISSING_PARAM", 400;
    /// A parameter is invalid.
    InvalidParam = "M_INVALID_PARAM", 400;
    /// The request or entity is too large.
    TooLarge = "M_TOO_LARGE", 413;
    /// The name is reserved by an application service.
    Exclusive = "M_EXCLUSIVE", 400;
    /// A resource of the server is exhausted.
    ResourceLimitExceeded = "M_RESOURCE_LIMIT_EXCEEDED", 403;
    /// The password is too weak.
    WeakPassword = "M_WEAK_PASSWORD", 400;
    /// The room for server notices cannot be left.
    CannotLeaveServerNoticeRoom = "M_CANNOT_LEAVE_SERVER_NOTICE_ROOM", 403;
    /// The version of the key backup is not the current one.
    WrongRoomKeysVersion = "M_WRONG_ROOM_KEYS_VERSION", 403;
    /// The content has not been uploaded yet.
    NotYetUploaded = "M_NOT_YET_UPLOADED", 504;
    /// The content has already been uploaded.
    CannotOverwriteMedia = "M_CANNOT_OVERWRITE_MEDIA", 409;
    /// The restricted join cannot be authorised here.
    UnableToAuthoriseJoin = "M_UNABLE_TO_AUTHORISE_JOIN", 400;
    /// The restricted join cannot be granted here.
    UnableToGrantJoin = "M_UNABLE_TO_GRANT_JOIN", 400;
    /// The user has already sent the same annotation.
    DuplicateAnnotation = "M_DUPLICATE_ANNOTATION", 400;
    /// The alias does not point to the room.
    BadAlias = "M_BAD_ALIAS", 400;
    /// The signature does not verify.
    InvalidSignature = "M_INVALID_SIGNATURE", 400;
    /// The sliding sync connection is unknown or has expired.
    UnknownPos = "M_UNKNOWN_POS", 400;
    /// The profile is too large.
    ProfileTooLarge = "M_PROFILE_TOO_LARGE", 400;
    /// The profile key is too long.
    KeyTooLarge = "M_KEY_TOO_LARGE", 400;
    /// The user does not accept this invite.
    InviteBlocked = "M_INVITE_BLOCKED", 403;
    /// The request names a third-party server that this server does not trust.
    ServerNotTrusted = "M_SERVER_NOT_TRUSTED", 400;
    /// Connecting to another service failed.
    ConnectionFailed = "M_CONNECTION_FAILED", 502;
    /// Another service took too long.
    ConnectionTimeout = "M_CONNECTION_TIMEOUT", 504;
    /// An application service acts as a device that does not exist.
    UnknownDevice = "M_UNKNOWN_DEVICE", 400;
    /// An application service URL is not set.
    UrlNotSet = "M_URL_NOT_SET", 400;
    /// An application service responded with an error.
    BadStatus = "M_BAD_STATUS", 502;
    /// Writes are temporarily refused, because the disk is full or the log is unavailable.
    WritesUnavailable = "IO.ALPHORN.WRITES_UNAVAILABLE", 503;
    /// The request would make a user's encrypted history unreadable, and does not confirm that this is intended.
    HistoryLoss = "IO.ALPHORN.HISTORY_LOSS", 409;
    /// The request needs a kind of fact that is written only after the upgrade of the server was finalised.
    UpgradeNotFinalised = "IO.ALPHORN.UPGRADE_NOT_FINALISED", 409;
    /// Something else has this name.
    NameInUse = "IO.ALPHORN.NAME_IN_USE", 409;
    /// This cluster node has not caught up with the others, or is out of service.
    NodeBehind = "IO.ALPHORN.NODE_BEHIND", 503;
}

/// A refused request: the Matrix error code, a message, and further fields that the endpoint specifies.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{}: {message}", code.as_str())]
pub struct Refusal {
    /// The Matrix error code.
    pub code: ErrorCode,
    /// The human-readable message.
    pub message: String,
    /// The HTTP status, if it differs from the usual one of the code.
    pub status: Option<u16>,
    /// Further top-level fields of the response (`soft_logout`, `retry_after_ms`, ...).
    pub extra: Map<String, Value>,
}

impl Refusal {
    /// Creates a refusal with the usual HTTP status of the code.
    pub fn new(code: ErrorCode, message: impl Into<String>) -> Self {
        Self { code, message: message.into(), status: None, extra: Map::new() }
    }

    /// Sets another HTTP status.
    #[must_use]
    pub const fn with_status(mut self, status: u16) -> Self {
        self.status = Some(status);
        self
    }

    /// Adds a top-level field to the response.
    #[must_use]
    pub fn with(mut self, key: &str, value: impl Into<Value>) -> Self {
        self.extra.insert(key.to_owned(), value.into());
        self
    }

    /// `M_FORBIDDEN`.
    pub fn forbidden(message: impl Into<String>) -> Self {
        Self::new(ErrorCode::Forbidden, message)
    }

    /// `M_NOT_FOUND`.
    pub fn not_found(message: impl Into<String>) -> Self {
        Self::new(ErrorCode::NotFound, message)
    }

    /// `M_BAD_JSON`.
    pub fn bad_json(message: impl Into<String>) -> Self {
        Self::new(ErrorCode::BadJson, message)
    }

    /// `M_INVALID_PARAM`.
    pub fn invalid_param(message: impl Into<String>) -> Self {
        Self::new(ErrorCode::InvalidParam, message)
    }

    /// `M_MISSING_PARAM`.
    pub fn missing_param(message: impl Into<String>) -> Self {
        Self::new(ErrorCode::MissingParam, message)
    }

    /// `M_UNKNOWN` with status 500, for a state that must not occur. The caller's place is logged.
    #[must_use]
    #[track_caller]
    pub fn internal() -> Self {
        Self::caused_by(&"unexpected state")
    }

    /// `M_UNKNOWN` with status 500, for faults of the server. The cause and the caller's place are logged, and not sent to
    /// the client.
    #[must_use]
    #[track_caller]
    pub fn caused_by(cause: &dyn std::fmt::Display) -> Self {
        let (cause, at) = (without_quotation(&cause.to_string()), std::panic::Location::caller());
        tracing::error!(cause, %at, "internal error");
        Self::new(ErrorCode::Unknown, "internal server error")
    }

    /// This cluster node has not yet applied records that the client already received from another node.
    #[must_use]
    pub fn node_behind() -> Self {
        Self::new(ErrorCode::NodeBehind, "this node is catching up: try another node")
            .with("retry_after_ms", 2000)
    }

    /// This cluster node is out of service, because its data may differ from that of the others.
    #[must_use]
    pub fn node_fenced() -> Self {
        Self::new(ErrorCode::NodeBehind, "this node is out of service: try another node")
            .with("retry_after_ms", 2000)
    }

    /// The log cannot be written at the moment (disk full, or no quorum): the client should retry.
    #[must_use]
    pub fn writes_unavailable(reason: &str) -> Self {
        Self::new(ErrorCode::WritesUnavailable, format!("writes are temporarily unavailable: {reason}"))
            .with("retry_after_ms", 2000)
    }
}

/// Parsers quote their input, which can be a message or a secret.
fn without_quotation(text: &str) -> String {
    const QUOTES: [char; 2] = ['"', '`'];
    let Some((before, rest)) = text.split_once(QUOTES) else { return text.to_owned() };
    format!("{before}…{}", rest.rsplit_once(QUOTES).map_or("", |(_, after)| after))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn causes_are_logged_without_the_input_that_they_quote() {
        let error = serde_json::from_str::<u8>(r#""a \"secret\" word""#).unwrap_err().to_string();
        assert_eq!(without_quotation(&error), "invalid type: string …, expected u8 at line 1 column 19");
    }
}
