//! Pages to read and print. They have no scripts, load nothing, and show the markup of messages as text.

use alphorn_model::text::escape_markup;

use super::{
    FILES,
    transcript::{Item, Transcript, room_title},
};
use crate::{
    case_file::Summary,
    statements::Request,
    text::{one_line, utc_time},
};

const STYLE: &str = "body{font:15px/1.45 sans-serif;max-width:60em;margin:2em auto;padding:0 1em;overflow-wrap:anywhere}\
    table{border-collapse:collapse;width:100%;table-layout:fixed}tr{break-inside:avoid}\
    th,td{border-top:1px solid #bbb;padding:.4em;text-align:left;vertical-align:top;overflow:hidden}\
    th{width:14em;font-weight:normal}p{margin:0 0 .3em}.note{font-style:italic;color:#8a3b00}\
    blockquote{margin:0;padding-left:.6em;border-left:3px solid #bbb;white-space:pre-wrap;unicode-bidi:plaintext}";

fn document(title: &str, body: &str) -> String {
    let title = escape_markup(title);
    format!(
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n\
         <meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'\">\n\
         <meta name=\"viewport\" content=\"width=device-width\">\n\
         <title>{title}</title>\n<style>{STYLE}</style>\n<h1>{title}</h1>\n{body}</html>\n"
    )
}

fn row(Item { number, time_ms, sender, notes, lines, file }: &Item) -> String {
    let mut parts: Vec<String> =
        notes.iter().map(|note| format!("<p class=\"note\">{}</p>", escape_markup(note))).collect();
    if !lines.is_empty() {
        parts.push(format!("<blockquote>{}</blockquote>", escape_markup(&lines.join("\n"))));
    }
    parts.extend(
        file.iter().map(|file| format!("<p><a href=\"../{FILES}/{0}\">{FILES}/{0}</a></p>", file.name)),
    );
    format!(
        "<tr id=\"n{number}\"><th scope=\"row\"><b>{}</b><br>{}<br>no. {number}</th><td>{}</td></tr>\n",
        escape_markup(sender),
        utc_time(*time_ms),
        parts.concat()
    )
}

pub(super) fn page(request: &Request, transcript: &Transcript) -> String {
    let rows: String = transcript.items.iter().map(row).collect();
    let case = escape_markup(&request.id);
    let body = format!(
        "<p><a href=\"../index.html\">Case {case}</a>. All times are UTC. The journal also numbers room keys, so numbers can be left out here.</p>\n<table>\n{rows}</table>\n"
    );
    document(&transcript.title(request), &body)
}

/// `transcripts` has the room and the name of each transcript.
pub(super) fn index(Summary { coverage, contents }: &Summary, transcripts: &[(usize, String)]) -> String {
    let request = &coverage.approval.request;
    let facts = [
        ("Server", request.server.clone()),
        ("Period", format!("{} to {}", utc_time(request.from_ms), utc_time(request.until_ms))),
        ("Reason", request.reason.clone()),
        ("Requested by", request.requester.clone()),
        ("Approved by", coverage.approval.approvers.join(", ")),
        (
            "Encrypted events",
            format!("{} decrypted, {} not decrypted", contents.decrypted, contents.undecrypted),
        ),
        ("Files", format!("{} readable, {} missing or damaged", contents.files, contents.unreadable_files)),
        ("Digest", contents.digest.clone()),
    ];
    let fact = |(name, value): &(&str, String)| {
        format!("<tr><th scope=\"row\">{name}</th><td>{}</td></tr>\n", escape_markup(&one_line(value)))
    };
    let mut parts = vec![format!(
        "<p>This page proves nothing by itself. README.txt says how to verify the export.</p>\n<table>\n{}</table>\n",
        facts.iter().map(fact).collect::<String>()
    )];
    for (place, room) in (1..).zip(&coverage.rooms) {
        parts.push(format!(
            "<h2>{}</h2>\n<p>Events: {}</p>\n",
            escape_markup(&room_title(request, place)),
            room.events
        ));
        let limits = room.limits(request.until_ms);
        parts.extend(limits.iter().map(|limit| format!("<p class=\"note\">{limit}</p>\n")));
        let names = transcripts.iter().filter(|(room, _)| *room == place);
        parts.extend(names.map(|(_, name)| {
            format!("<p><a href=\"html/{name}.html\">{name}</a> (<a href=\"pdf/{name}.pdf\">PDF/A</a>)</p>\n")
        }));
    }
    document(&format!("Case {}", request.id), &parts.concat())
}
