//! What all pages share: the frame, the security headers, and the parts of forms.

use std::{fmt::Write as _, sync::LazyLock};

use alphorn_model::alert::Language;
use axum::response::{IntoResponse as _, Response};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use http::{StatusCode, header};
use maud::{DOCTYPE, Html, html};
use qrcode::{Color, QrCode};
use sha2::{Digest as _, Sha256};

use crate::{
    context::Context,
    factors::passkeys::Ceremony,
    flow::Flow,
    texts::{LANGUAGES, Text},
};

pub(super) const PATH: &str = "/sign-in";

const STYLE: &str = include_str!("style.css");
const SCRIPT: &str =
    concat!(include_str!("keys.js"), include_str!("passwords.js"), include_str!("script.js"));

/// There is no `form-action`, because browsers also apply it to the redirect to a client or provider.
static POLICY: LazyLock<String> = LazyLock::new(|| {
    let [style, script] = [STYLE, SCRIPT].map(|text| STANDARD.encode(Sha256::digest(text)));
    format!(
        "default-src 'none'; style-src 'sha256-{style}'; script-src 'sha256-{script}'; img-src 'self'; \
         connect-src 'self'; worker-src 'self'; \
         frame-ancestors 'none'; base-uri 'none'"
    )
});

pub(super) fn redirect(url: &str) -> Response {
    (StatusCode::SEE_OTHER, [(header::LOCATION, url), (header::REFERRER_POLICY, "no-referrer")])
        .into_response()
}

fn document(context: &Context, language: Language, status: StatusCode, title: Text, body: &Html) -> Response {
    let code = language.code();
    let page = html! {
        (DOCTYPE)
        html lang=(code) {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="robots" content="noindex";
                title { (title.in_language(language)) " · " (context.organisation()) }
                link rel="icon" href="/icon.svg";
                style { (Html::from_already_escaped_const(STYLE)) }
            }
            body data-confirmed[title == Text::Confirmed] {
                header {
                    svg viewBox="0 0 32 32" aria-hidden="true" { path d="M16 3 30 27.6h-6.4L16 14.3 8.4 27.6H2Zm0 16.4 4.7 8.2h-9.4Z" {} }
                    bdi { (context.organisation()) }
                }
                (body)
                script { (Html::from_already_escaped_const(SCRIPT)) }
            }
        }
    };
    let headers = [
        (header::CONTENT_SECURITY_POLICY, POLICY.as_str()),
        (header::REFERRER_POLICY, "no-referrer"),
        (header::X_FRAME_OPTIONS, "DENY"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    (status, headers, axum::response::Html(page.into_string())).into_response()
}

/// A page that only says something. `detail` is for developers.
pub(super) fn message(
    context: &Context,
    language: Language,
    status: StatusCode,
    title: Text,
    text: Text,
    detail: &str,
) -> Response {
    let body = html! {
        main {
            h1 { (title.in_language(language)) }
            p { (text.in_language(language)) }
            @if !detail.is_empty() { p.hint lang="en" { (detail) } }
            // People bookmark the address of a sign-in.
            @if matches!(text, Text::Expired) {
                a.button.primary href="/" { (Text::OpenChats.in_language(language)) }
                a.button href="/account" { (Text::YourAccount.in_language(language)) }
            }
        }
    };
    document(context, language, status, title, &body)
}

pub(super) fn qr_code(text: &str, label: &str) -> Html {
    let Ok(code) = QrCode::new(text) else { return html! {} };
    let (width, mut path) = (code.width(), String::new());
    for (index, _) in code.to_colors().iter().enumerate().filter(|(_, color)| **color == Color::Dark) {
        let _ = write!(path, "M{} {}h1v1h-1z", index % width + 4, index / width + 4);
    }
    html! { svg.qr role="img" aria-label=(label) viewBox={ "0 0 " (width + 8) " " (width + 8) } { path d=(path) {} } }
}

/// Renders the pages of a flow.
#[derive(Clone, Copy)]
pub(super) struct Page<'a> {
    pub(super) context: &'a Context,
    pub(super) flow: &'a Flow,
}

impl Page<'_> {
    pub(super) const fn text(self, text: Text) -> &'static str {
        text.in_language(self.flow.language)
    }

    /// A text with a value in place of `{}`.
    pub(super) fn with(self, text: Text, value: &str) -> Html {
        let (before, after) = self.text(text).split_once("{}").unwrap_or((self.text(text), ""));
        html! { (before) bdi.value { (value) } (after) }
    }

    pub(super) fn render(self, title: Text, body: &Html) -> Response {
        let body = html! {
            main {
                h1 { (self.text(title)) }
                @if let Some(notice) = self.flow.notice {
                    p.notice.ok[notice == Text::Saved] role="alert" { (self.text(notice)) }
                }
                (body)
            }
            // Another language would replace the codes, which are shown only once.
            @if title != Text::RecoveryCodes {
                nav aria-label=(self.text(Text::Language)) {
                    @for (language, code, name) in LANGUAGES {
                        @let current = (language == self.flow.language).then_some("true");
                        a href={ (PATH) "?lang=" (code) } lang=(code) aria-current=[current] { (name) }
                    }
                }
            }
        };
        document(self.context, self.flow.language, StatusCode::OK, title, &body)
    }

    /// Renders a page whose flow is not in the browser, and that therefore cannot change its language.
    pub(super) fn render_alone(self, title: Text, body: &Html) -> Response {
        let body = html! { main { h1 { (self.text(title)) } (body) } };
        document(self.context, self.flow.language, StatusCode::OK, title, &body)
    }

    fn hidden_fields(self, action: &str) -> Html {
        html! {
            input type="hidden" name="flow" value=(self.flow.id);
            input type="hidden" name="action" value=(action);
        }
    }

    pub(super) fn form(self, action: &str, fields: &Html) -> Html {
        html! { form method="post" action=(PATH) { (self.hidden_fields(action)) (fields) } }
    }

    /// A form that is only a button.
    pub(super) fn action(self, action: &str, label: Text, class: &str) -> Html {
        self.form(action, &html! { button class=(class) { (self.text(label)) } })
    }

    pub(super) fn link(self, view: &str, label: Text) -> Html {
        html! { a.button href={ (PATH) "?view=" (view) } { (self.text(label)) } }
    }

    pub(super) fn back(self) -> Html {
        html! { a.button.plain href={ (PATH) "?view=start" } { (self.text(Text::Back)) } }
    }

    pub(super) fn code_field(self, label: Text, keyboard: &str) -> Html {
        html! {
            label { (self.text(label))
                input name="code" inputmode=(keyboard) autocomplete="one-time-code" spellcheck="false" required;
            }
        }
    }

    /// What the script can have to say about a password.
    pub(super) fn password_notices(self) -> Html {
        html! {
            noscript { p { (self.text(Text::PasswordIsSent)) } }
            @for (name, text) in [("sent", Text::PasswordIsSent), ("weak", Text::WeakPassword), ("differ", Text::PasswordsDiffer), ("failed", Text::Unavailable)] {
                p data-notice=(name) data-text=(self.text(text)) hidden {}
            }
            button type="button" data-send=(self.text(Text::SendPassword)) hidden {}
        }
    }

    pub(super) fn new_password_field(self) -> Html {
        let length_min = self.context.app.config().password_length_min;
        html! {
            label { span { (self.with(Text::NewPassword, &length_min.to_string())) }
                input type="password" name="password" autocomplete="new-password" minlength=(length_min) required;
            }
            (self.password_notices())
        }
    }

    /// A form that the script shows and fills in, if the browser has passkeys.
    pub(super) fn passkey_form(self, action: &str, label: Text, ceremony: Option<Ceremony>) -> Html {
        let Some(Ceremony { options, state }) = ceremony else { return html! {} };
        html! {
            form method="post" action=(PATH) data-passkey=(options) hidden {
                (self.hidden_fields(action))
                input type="hidden" name="state" value=(state);
                input type="hidden" name="response";
                button { (self.text(label)) }
                p.notice role="alert" hidden { (self.text(Text::PasskeyFailed)) }
            }
        }
    }
}
