//! Requests to other servers, and their errors.

use std::{fmt::Write as _, time::Duration};

use alphorn_model::{ErrorCode, OwnedServerName, RawJson, Refusal, ServerName, json};
use bytes::Bytes;
use http::{HeaderMap, Method};
use http_body_util::{BodyExt as _, Limited};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::Value;

use super::Federation;

/// The default limits of a request.
const TIMEOUT: Duration = Duration::from_secs(20);
const RESPONSE_BYTES_MAX: usize = 8 << 20;

/// Requests over a slow link may take this many times longer.
const SLOW_LINK_FACTOR: u32 = 10;

/// Most characters of another server's error message that are passed on.
const MESSAGE_CHARS_MAX: usize = 300;

/// Error codes that keep their meaning when another server's refusal is passed on to a client.
const FORWARDED_CODES: [ErrorCode; 10] = [
    ErrorCode::Forbidden,
    ErrorCode::NotFound,
    ErrorCode::BadJson,
    ErrorCode::InvalidParam,
    ErrorCode::LimitExceeded,
    ErrorCode::IncompatibleRoomVersion,
    ErrorCode::UnsupportedRoomVersion,
    ErrorCode::UnableToAuthoriseJoin,
    ErrorCode::UnableToGrantJoin,
    ErrorCode::InviteBlocked,
];

/// A request to another server.
#[derive(Debug, Clone)]
pub struct FederationRequest {
    /// The method.
    pub method: Method,
    /// The path with the query, percent-encoded.
    pub path: String,
    /// Further headers, which are not signed.
    pub headers: HeaderMap,
    /// The body.
    pub body: Option<RawJson>,
    /// How long the response may take.
    pub timeout: Duration,
    /// The maximum size of the response.
    pub response_bytes_max: usize,
}

impl FederationRequest {
    /// Creates a `GET` request.
    #[must_use]
    pub fn get(path: String) -> Self {
        Self {
            method: Method::GET,
            path,
            headers: HeaderMap::new(),
            body: None,
            timeout: TIMEOUT,
            response_bytes_max: RESPONSE_BYTES_MAX,
        }
    }

    /// Creates a `PUT` request.
    #[must_use]
    pub fn put(path: String, body: &impl Serialize) -> Self {
        Self { method: Method::PUT, body: RawJson::of(body).ok(), ..Self::get(path) }
    }

    /// Creates a `POST` request.
    #[must_use]
    pub fn post(path: String, body: &impl Serialize) -> Self {
        Self { method: Method::POST, ..Self::put(path, body) }
    }
}

/// Percent-encodes a segment of a path, or a value of a query.
#[must_use]
pub fn encode_component(text: impl AsRef<str>) -> String {
    let mut encoded = String::new();
    for byte in text.as_ref().bytes() {
        if byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) {
            encoded.push(char::from(byte));
        } else {
            let _infallible = write!(encoded, "%{byte:02X}");
        }
    }
    encoded
}

/// Why a request to another server failed.
#[derive(Debug, Clone, thiserror::Error)]
pub enum FederationError {
    /// The configuration does not allow this server.
    #[error("this server does not federate with {0}")]
    NotAllowed(OwnedServerName),
    /// There was no response.
    #[error("{0} cannot be reached: {1}")]
    Unreachable(OwnedServerName, String),
    /// The server responded with an error.
    #[error("{server} responded with status {status}: {message}")]
    Refused {
        /// The server.
        server: OwnedServerName,
        /// The HTTP status.
        status: u16,
        /// The Matrix error code, or an empty text.
        errcode: String,
        /// The server's message.
        message: String,
        /// The room version, with `M_INCOMPATIBLE_ROOM_VERSION`.
        room_version: Option<String>,
    },
    /// The response is not what the specification requires.
    #[error("the response of {0} is invalid: {1}")]
    InvalidResponse(OwnedServerName, String),
}

impl FederationError {
    /// Creates the error for a response whose status is not 200.
    #[must_use]
    pub fn from_response(server: &ServerName, status: u16, body: &[u8]) -> Self {
        #[derive(Default, Deserialize)]
        #[serde(default)]
        struct Body {
            errcode: String,
            error: String,
            room_version: Option<String>,
        }
        let body: Body = json::parse(body).unwrap_or_default();
        let shorten = |text: String| text.chars().take(MESSAGE_CHARS_MAX).collect();
        Self::Refused {
            server: server.to_owned(),
            status,
            errcode: shorten(body.errcode),
            message: shorten(body.error),
            room_version: body.room_version.map(shorten),
        }
    }

    /// Returns true if the server does not have the endpoint. Specification: Server-Server API, "Unsupported endpoints".
    #[must_use]
    pub fn is_unsupported(&self) -> bool {
        matches!(self, Self::Refused { status: 400 | 404 | 405, errcode, .. } if errcode == "M_UNRECOGNIZED")
            || matches!(self, Self::Refused { status: 404 | 405, errcode, .. } if errcode.is_empty())
    }

    /// The refusal for the client that caused the request. It never has status 401, which would sign the client out.
    /// The field `io.alphorn.reason` lets a client say that another server is the cause.
    #[must_use]
    pub fn into_refusal(self) -> Refusal {
        let message = self.to_string();
        let reason = match self {
            Self::NotAllowed(_) => "server_not_allowed",
            Self::Unreachable(..) => "server_unreachable",
            _ => "server_refused",
        };
        let refusal = match self {
            Self::NotAllowed(_) => Refusal::forbidden(message),
            Self::Refused { status: status @ (400 | 403 | 404 | 429), errcode, room_version, .. } => {
                let code = FORWARDED_CODES.into_iter().find(|code| code.as_str() == errcode);
                let mut refusal =
                    Refusal::new(code.unwrap_or(ErrorCode::Unknown), message).with_status(status);
                // Other codes of the specification, such as `M_UNKNOWN_TOKEN`, would mislead the client.
                if !errcode.is_empty() && ErrorCode::parse(&errcode).is_none() {
                    refusal = refusal.with("errcode", errcode);
                }
                refusal.extra.extend(room_version.map(|name| ("room_version".to_owned(), Value::from(name))));
                refusal
            }
            // The cause would tell the client about the network of this server.
            Self::Unreachable(server, _) => {
                Refusal::new(ErrorCode::Unknown, format!("{server} cannot be reached")).with_status(502)
            }
            _ => Refusal::new(ErrorCode::Unknown, message).with_status(502),
        };
        refusal.with("io.alphorn.reason", reason)
    }
}

impl From<FederationError> for crate::ApiError {
    fn from(error: FederationError) -> Self {
        Self(error.into_refusal())
    }
}

impl dyn Federation {
    /// Sends a request, and returns the body of a response with status 200.
    ///
    /// # Errors
    /// [`FederationError`].
    pub async fn fetch_bytes(
        &self,
        destination: &ServerName,
        mut request: FederationRequest,
    ) -> Result<Bytes, FederationError> {
        if self.site(destination).is_some_and(|site| site.is_slow) {
            request.timeout *= SLOW_LINK_FACTOR;
        }
        let unreachable = |why: String| FederationError::Unreachable(destination.to_owned(), why);
        let exchange = async {
            let (head, body) = self.exchange(destination, &request).await?.into_parts();
            // Collecting the frames first would need twice the memory of a room's state.
            let (mut frames, mut body) = (Limited::new(body, request.response_bytes_max), Vec::new());
            while let Some(frame) = frames.frame().await {
                let frame = frame.map_err(|error| unreachable(error.to_string()))?;
                if let Some(data) = frame.data_ref() {
                    body.extend_from_slice(data);
                }
            }
            let body = Bytes::from(body);
            match head.status.as_u16() {
                200 => Ok(body),
                status => Err(FederationError::from_response(destination, status, &body)),
            }
        };
        let result = tokio::time::timeout(request.timeout, exchange).await;
        result.unwrap_or_else(|_| Err(unreachable("the request timed out".to_owned())))
    }

    /// Sends a request, and parses a response with status 200.
    ///
    /// # Errors
    /// [`FederationError`].
    pub async fn fetch<T: DeserializeOwned>(
        &self,
        destination: &ServerName,
        request: FederationRequest,
    ) -> Result<T, FederationError> {
        let body = self.fetch_bytes(destination, request).await?;
        json::parse(&body)
            .map_err(|refusal| FederationError::InvalidResponse(destination.to_owned(), refusal.message))
    }
}
