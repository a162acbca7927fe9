//! Profiles of users on other servers. While a server cannot be reached, what is known about its user is returned.
//! Specification: Server-Server API, "Querying for information".

use std::{collections::BTreeMap, num::NonZeroUsize, sync::Arc, time::Duration};

use alphorn_engine::ReadError;
use alphorn_http::federation::{Federation, FederationError, FederationRequest, encode_component};
use alphorn_http::{App, TtlCache};
use alphorn_model::{RawJson, Refusal, UserId};
use alphorn_store::Reader;

use crate::users::remote_profile;

/// The fields of a profile.
pub(super) type Profile = BTreeMap<String, RawJson>;

/// The maximum size of a profile, and of one that is remembered.
const RESPONSE_BYTES_MAX: usize = 128 * 1024;
const KNOWN_BYTES_MAX: usize = 4 * 1024;

/// How many profiles are remembered, and for how long.
const KNOWN_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(1_999);
const KNOWN_MS: u64 = 7 * 24 * 60 * 60 * 1_000;

/// How long a client waits for the other server if there is an older profile: usually, and if the last request failed.
const WAIT: Duration = Duration::from_secs(5);
const WAIT_WHILE_CUT_OFF: Duration = Duration::from_millis(500);

/// The profiles that this node has fetched last.
#[derive(Clone)]
pub(super) struct KnownProfiles(Arc<TtlCache<Profile>>);

impl Default for KnownProfiles {
    fn default() -> Self {
        Self(Arc::new(TtlCache::new(KNOWN_MAX, KNOWN_MS)))
    }
}

impl KnownProfiles {
    /// Returns the profile of a remote user, or one of its fields, for the user `viewer`.
    pub(super) async fn fetch(
        &self,
        app: &App,
        federation: &(dyn Federation + 'static),
        viewer: String,
        user: &UserId,
        key: Option<&str>,
    ) -> Result<Profile, Refusal> {
        app.limits().check_caller("remote query")?;
        let (server, now) = (user.server_name(), app.engine().now_ms());
        let known = self.last_known(app, viewer, user).await?;
        let field = key.map(|key| format!("&field={}", encode_component(key))).unwrap_or_default();
        let path = format!(
            "/_matrix/federation/v1/query/profile?user_id={}{field}",
            encode_component(user.as_str())
        );
        let mut request =
            FederationRequest { response_bytes_max: RESPONSE_BYTES_MAX, ..FederationRequest::get(path) };
        if known.is_some() {
            request.timeout =
                if federation.unreachable_since(server).is_some() { WAIT_WHILE_CUT_OFF } else { WAIT };
        }
        let mut profile = match (federation.fetch::<Profile>(server, request).await, known) {
            (Ok(mut profile), _) => {
                // Clients show the role, department and phone number of a colleague as facts.
                let is_site = federation.site(server).is_some();
                profile.retain(|key, value| {
                    is_valid(key, value) && (is_site || !key.starts_with("io.alphorn."))
                });
                let size_bytes: usize =
                    profile.iter().map(|(key, value)| key.len() + value.get().len() + 64).sum();
                if key.is_none() && size_bytes <= KNOWN_BYTES_MAX {
                    self.0.put(user.to_string(), profile.clone(), now);
                }
                profile
            }
            (Err(FederationError::Refused { status: 404, .. }), _) => {
                self.0.take(user.as_str(), now);
                return Err(Refusal::not_found("profile not found"));
            }
            (
                Err(FederationError::Unreachable(..) | FederationError::Refused { status: 500.., .. }),
                Some(known),
            ) => known,
            (Err(error), _) => return Err(error.into_refusal()),
        };
        profile.retain(|name, _| key.is_none_or(|key| key == name));
        Ok(profile)
    }

    /// Returns the last fetched profile, updated with the directory of the user's site or a membership event.
    async fn last_known(&self, app: &App, viewer: String, user: &UserId) -> Result<Option<Profile>, Refusal> {
        let fetched = self.0.with(user.as_str(), app.engine().now_ms(), |profile| profile.clone());
        let (user, reading_app) = (user.to_string(), app.clone());
        let read = move |reader: &Reader<'_>| -> Result<_, ReadError> {
            remote_profile(reader, &reading_app, &viewer, &user)
        };
        let Some(stored) = app.engine().read(read).await? else { return Ok(fetched) };
        let mut profile = fetched.unwrap_or_default();
        profile.extend(stored.into_iter().filter_map(|(key, value)| Some((key, RawJson::of(&value).ok()?))));
        Ok(Some(profile))
    }
}

/// Returns false for fields that are not set, and for a name or avatar that is not a string.
fn is_valid(key: &str, value: &RawJson) -> bool {
    value.get().starts_with('"') || value.get() != "null" && !matches!(key, "displayname" | "avatar_url")
}
