//! Failures of the test system itself, which end a test.

use crate::http::{HttpError, Response};

/// Returns the response, and fails the test if there is none.
pub(crate) fn expect_response(result: Result<Response, HttpError>) -> Response {
    match result {
        Ok(response) => response,
        Err(error) => panic!("no response: {error}"),
    }
}

/// Fails the test.
pub(crate) fn fail(reason: &dyn std::fmt::Display) -> ! {
    panic!("{reason}")
}
