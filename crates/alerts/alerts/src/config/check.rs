//! Validation of SMS gateways.

use alphorn_alert_channels::{phone_numbers::is_number_prefix, sms::presets::SmsPreset};
use alphorn_config::{Check, Config, is_base_url};

use crate::config::{AlertsConfig, SmsGateway, parse_header};

const GATEWAYS: &str = "alerts.sms_gateways";

pub(crate) fn check_alerts(check: &mut Check<'_>, config: &Config) {
    let alerts = config.section::<AlertsConfig>();
    if let Some(path) = &alerts.webhook_ca_file {
        check.file("alerts.webhook_ca_file", path);
    }
    if alerts.sms_gateways.is_empty() {
        return;
    }
    if config.public_base_url.is_none() {
        check.fail(
            GATEWAYS,
            "needs `public_base_url`",
            "set it: text messages contain a link for the answer",
        );
    }
    let is_prefix = |text: &String| is_number_prefix(text);
    if alerts.sms_prefixes.is_empty() || !alerts.sms_prefixes.iter().all(is_prefix) {
        check.fail(
            "alerts.sms_prefixes",
            "is missing or invalid",
            r#"list the allowed numbers, such as ["+417"]"#,
        );
    }
    if !alerts.sms_test_number.iter().all(is_prefix) {
        check.fail("alerts.sms_test_number", "is invalid", "write it like +41795550102");
    }
    if let Some(path) = &alerts.sms_ca_file {
        check.file("alerts.sms_ca_file", path);
    }
    for (index, gateway) in alerts.sms_gateways.iter().enumerate() {
        let name = &gateway.name;
        if alerts.sms_gateways.iter().take(index).any(|other| other.name == *name) {
            check.fail(GATEWAYS, format!("two gateways have the name `{name}`"), "rename one of them");
        }
        check.positive("alerts.sms_gateways.max_per_minute", gateway.max_per_minute.map_or(1, u64::from));
        check_gateway(&mut |what, remedy| check.fail(GATEWAYS, what, remedy), gateway);
    }
}

/// Reports what is wrong with a gateway, and its remedy.
pub(crate) fn check_gateway(fail: &mut impl FnMut(String, &str), gateway: &SmsGateway) {
    let name = &gateway.name;
    if gateway.callback_token.as_ref().is_some_and(|token| token.reveal().starts_with("20-OR-MORE")) {
        let what = format!("`{name}` has the `callback_token` of the manual's example");
        fail(what, "use 20 or more random letters and digits");
    }
    match gateway.preset {
        Some(preset) => preset_gateway(fail, gateway, preset),
        None => described_gateway(fail, gateway),
    }
    if gateway.headers.iter().any(|header| parse_header(header).is_none()) {
        fail(format!("`{name}` has an invalid header"), "write it like `Name: value`");
    }
}

fn described_gateway(fail: &mut impl FnMut(String, &str), gateway: &SmsGateway) {
    let (name, url, body) = (&gateway.name, gateway.url.reveal(), gateway.body.reveal());
    let has = |placeholder| url.contains(placeholder) || body.contains(placeholder);
    if !url.starts_with("https://") && !url.starts_with("http://") {
        fail(format!("`{name}` has an invalid URL"), "start it with https://");
    }
    if !(has("{text}") && (has("{to}") || has("{digits}"))) {
        fail(format!("`{name}` lacks a placeholder"), "use {text}, and {to} or {digits}");
    }
    let counts = [gateway.reply_fields.len(), gateway.receipt_fields.len()];
    if counts.iter().any(|count| !matches!(count, 0 | 2))
        || gateway.receipt_fields.is_empty() != gateway.delivered_status.is_empty()
    {
        fail(format!("`{name}` has invalid fields"), "name two each, and `delivered_status` for receipts");
    }
    if counts != [0, 0] && gateway.callback_token.as_ref().is_none_or(|token| token.reveal().len() < 20) {
        fail(format!("`{name}` needs a `callback_token`"), "use 20 or more random characters");
    }
}

fn preset_gateway(fail: &mut impl FnMut(String, &str), gateway: &SmsGateway, preset: SmsPreset) {
    let (name, url) =
        (&gateway.name, Some(gateway.url.reveal()).filter(|url| !url.is_empty()).or(preset.origin()));
    if !url.is_some_and(is_base_url) {
        fail(format!("`{name}` lacks a valid `url`"), "write it like http://sms.example.org:13013");
    }
    let needs_account = preset != SmsPreset::SmsEagle;
    if gateway.password.reveal().is_empty()
        || (needs_account && (gateway.user.is_empty() || gateway.sender.is_empty()))
    {
        let remedy = if needs_account {
            "set `user`, `password` and `sender`"
        } else {
            "set `password` to its access token"
        };
        fail(format!("`{name}` lacks its account"), remedy);
    }
    let is_national = gateway.sender.starts_with('0') && !gateway.sender.contains(char::is_alphabetic);
    if matches!(preset, SmsPreset::Twilio | SmsPreset::Vonage) && is_national {
        fail(format!("`{name}` has an invalid `sender`"), "write it like +41795550102");
    }
    if !gateway.body.reveal().is_empty()
        || !gateway.reply_fields.is_empty()
        || !gateway.receipt_fields.is_empty()
    {
        fail(format!("`{name}` has a preset and a description"), "remove `preset`, or `body` and the fields");
    }
    // Gateways receive it within a URL, and some of them expand percent signs.
    let is_fit = |token: &str| {
        token.len() >= 20 && token.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
    };
    if gateway.callback_token.as_ref().is_some_and(|token| !is_fit(token.reveal())) {
        fail(format!("`{name}` has an invalid `callback_token`"), "use 20 or more random letters and digits");
    }
}
