//! Matrix identifiers of every kind, and the scopes and redirect URIs of OAuth clients.

use alphorn_model::ids::{
    EventId, MxcUri, RoomAliasId, RoomId, RoomVersionId, ServerName, UserId, is_valid_localpart,
};

use super::Target;

pub(super) const TARGET: Target = Target {
    name: "identifiers",
    about: "user, room, event, alias, server and media identifiers; OAuth scopes and redirect URIs",
    run,
    tokens: &[
        "@",
        "!",
        "$",
        "#",
        ":",
        "mxc://",
        "javascript:",
        "example.org",
        "[::1]",
        ":8448",
        "1.2.3.4",
        "\u{e9}",
        "\u{1F600}",
    ],
};

fn run(input: &[u8]) -> String {
    let Ok(text) = str::from_utf8(input) else { return "not text".to_owned() };
    for uri in alphorn_signin::check_untrusted(input) {
        let is_script = uri.trim_start().to_ascii_lowercase().starts_with("javascript:");
        assert!(!is_script, "a redirect must never run a script");
    }
    let user = <&UserId>::try_from(text);
    let room = <&RoomId>::try_from(text);
    let event = <&EventId>::try_from(text);
    let alias = <&RoomAliasId>::try_from(text);
    let server = <&ServerName>::try_from(text);
    let version = RoomVersionId::try_from(text);
    if let Ok(user) = user {
        // Handlers use the parts of an identifier.
        assert_eq!(format!("@{}:{}", user.localpart(), user.server_name()), text);
    }
    if let Ok(alias) = alias {
        assert_eq!(format!("#{}:{}", alias.alias(), alias.server_name()), text);
    }
    let media = <&MxcUri>::from(text).parts().map(|(server, id)| format!("{server}/{id}"));
    if is_valid_localpart(text) && text.len() < 200 {
        let whole = format!("@{text}:example.org");
        assert!(<&UserId>::try_from(whole.as_str()).is_ok(), "a valid localpart must form a valid user id");
    }
    format!(
        "{} {} {} {} {} {} {}",
        user.is_ok(),
        room.is_ok(),
        event.is_ok(),
        alias.is_ok(),
        server.is_ok(),
        version.is_ok(),
        media.is_ok()
    )
}
