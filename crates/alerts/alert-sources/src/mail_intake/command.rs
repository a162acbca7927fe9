//! Reads a command as devices write it. Only the verb and the mailboxes matter, so nothing else can be a syntax error.

pub(super) enum Command<'a> {
    /// `EHLO` if it is extended, otherwise `HELO`.
    Hello {
        name: &'a str,
        is_extended: bool,
    },
    StartTls,
    Auth(&'a str),
    Mail,
    /// The part of each address before `@` or `+`, in lower case.
    Recipients(Vec<String>),
    Data,
    Reset,
    Noop,
    Verify,
    Help,
    Quit,
    Unknown,
}

/// Returns `None` for an empty line, to which no sender expects a reply.
pub(super) fn parse(line: &str) -> Option<Command<'_>> {
    let line = line.trim_matches(|character: char| character.is_whitespace() || character.is_control());
    let verb_end = line.find(|character: char| !character.is_ascii_alphabetic()).unwrap_or(line.len());
    let (verb, argument) = line.split_at(verb_end);

    Some(match verb.to_ascii_uppercase().as_str() {
        _ if line.is_empty() => return None,
        verb if verb.starts_with("EHLO") => Command::Hello { name: argument.trim(), is_extended: true },
        verb if verb.starts_with("HELO") => Command::Hello { name: argument.trim(), is_extended: false },
        "STARTTLS" => Command::StartTls,
        "AUTH" => Command::Auth(argument.trim_start_matches('=')),
        "MAIL" => Command::Mail,
        "RCPT" => Command::Recipients(mailboxes(argument)),
        "DATA" => Command::Data,
        "RSET" => Command::Reset,
        "NOOP" => Command::Noop,
        "VRFY" => Command::Verify,
        "HELP" => Command::Help,
        "QUIT" => Command::Quit,
        _ => Command::Unknown,
    })
}

/// Devices pass on whatever was typed into their form: no brackets or two pairs, a name, several addresses, or no domain.
fn mailboxes(argument: &str) -> Vec<String> {
    let argument = argument.to_lowercase();
    let words: Vec<_> = argument
        .split_whitespace()
        .filter(|word| !word.starts_with("orcpt="))
        .flat_map(|word| word.split(['<', '>', ':', ',', ';']))
        .filter(|word| !word.is_empty() && *word != "to" && !word.starts_with('@'))
        .collect();

    let mut addresses: Vec<_> = words.iter().filter(|word| word.contains('@')).collect();
    if addresses.is_empty() {
        addresses.extend(words.first());
    }

    let local_parts = addresses.iter().filter_map(|address| address.split(['@', '+']).next());
    let mut mailboxes: Vec<_> = local_parts.map(|part| part.trim_matches(['"', '\'']).to_owned()).collect();
    mailboxes.sort();
    mailboxes.dedup();
    mailboxes
}
