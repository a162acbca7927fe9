//! A report as a page for reading and printing. It loads nothing, and has no scripts.

use alphorn_host::show::readable_time;
use alphorn_model::text::escape_markup;

use super::{
    Report,
    line::{Basis, Line},
};

const STYLE: &str = "body{font:15px/1.45 system-ui,sans-serif;max-width:52em;margin:2em auto;padding:0 1em}\
                     section{border-top:1px solid #bbb;break-inside:avoid}h2{font-size:1.1em}\
                     dl{display:grid;grid-template-columns:7em 1fr;gap:.2em 1em}dt{color:#555}\
                     dd{margin:0;white-space:pre-wrap;overflow-wrap:anywhere}";

const INTRODUCTION: &str = "Each section is about something that an auditor may want to know. \
                            The report says what was measured, what a named person declared, and what nobody checked. \
                            It does not say whether the organisation meets a law or standard. \
                            <code>alphorn evidence verify</code> checks the signature in the last line of this file.";

fn section(line: &Line) -> String {
    let people = line.people.join(", ");
    let (basis, concerns) = match line.basis {
        Basis::Measured => ("Measured".to_owned(), people),
        Basis::Declared => (format!("Declared by {people}"), String::new()),
        Basis::Unchecked => ("Checked by nobody".to_owned(), people),
    };
    let warning =
        if line.is_incomplete { "There was too much to count, so the numbers are too low." } else { "" };
    let records = line.records.join("; ");
    let rows: [(&str, &str); 7] = [
        ("Basis", &basis),
        ("Figure", &line.figure),
        ("Warning", warning),
        (if line.watcher.is_some() { "Set up by" } else { "People" }, &concerns),
        ("Source", line.source),
        ("Records", &records),
        ("Articles", line.articles.unwrap_or_default()),
    ];
    let mut html = format!("<section><h2>{}</h2><dl>\n", escape_markup(line.statement));
    for (name, text) in rows.into_iter().filter(|(_, text)| !text.is_empty()) {
        html.push_str(&format!("<dt>{name}</dt><dd>{}</dd>\n", escape_markup(text)));
    }
    html + "</dl></section>\n"
}

pub(super) fn render(report: &Report) -> String {
    let title = escape_markup(&format!("Evidence of {} for the quarter {}", report.server, report.quarter));
    let [from, until, issued] = [report.from_ms, report.until_ms, report.issued_at_ms].map(readable_time);
    let mut html = format!(
        "<!doctype html>\n<html lang=\"en\"><meta charset=\"utf-8\"><title>{title}</title>\n\
         <meta name=\"viewport\" content=\"width=device-width\"><style>{STYLE}</style>\n<h1>{title}</h1>\n\
         <p>From {from} until {until}. Made on {issued} by Alphorn {}.</p>\n<p>{INTRODUCTION}</p>\n",
        report.version
    );
    if let Some((name, date)) = report.framework.zip(report.mapped_on) {
        html.push_str(&format!(
            "<p>Articles refer to {name}, as of {date}. They are no legal opinion.</p>\n"
        ));
    }
    let [measured, declared, unchecked] = [Basis::Measured, Basis::Declared, Basis::Unchecked]
        .map(|basis| report.lines.iter().filter(|line| line.basis == basis).count());
    html.push_str(&format!(
        "<p>Measured: {measured}. Declared: {declared}. Checked by nobody: {unchecked}.</p>\n"
    ));
    html.extend(report.lines.iter().map(section));
    html + "</html>\n"
}
