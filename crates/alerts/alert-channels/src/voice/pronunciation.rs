//! Rewrites what speech programs would drop or misread: in French, "niveau -1" sounds like "niveau 1".
//!
//! Each line is read from left to right. At each word, number or symbol, the first rule that matches says
//! what is spoken instead. Rules see only the written line, so nothing is rewritten twice.
//!
//! A wrong guess is worse than clumsy speech. What has two readings is spelt, named ("dash") or left alone.
//! The rules follow the phonemes of eSpeak NG (`espeak-ng -q -x`), which Piper uses too.

mod cursor;
mod letters;
mod numbers;
#[cfg(test)]
mod tests;
mod vocabulary;

use std::{cmp::Reverse, ops::Range};

use alphorn_model::alert::Language;

use self::cursor::{Cursor, Rewrite, split_token};

const RULES: [for<'a> fn(&Cursor<'a>) -> Rewrite<'a>; 12] = [
    numbers::time,
    numbers::ordinal,
    numbers::quantity,
    numbers::digit_group,
    numbers::range,
    numbers::minus,
    numbers::blood_group,
    numbers::symbol,
    letters::abbreviation,
    letters::roman_numeral,
    letters::single_letter,
    letters::capitals,
];

/// Returns a text as it should be spoken, with the same lines.
///
/// `own` has pairs of written and spoken words, which take precedence. Case matters: "IT" is not "it".
#[must_use]
pub fn spell_out(text: &str, language: Language, own: &[(&str, &str)]) -> String {
    let mut own = own.to_vec();
    own.retain(|(written, _)| !written.trim().is_empty());
    own.sort_by_key(|(written, _)| Reverse(written.chars().count()));

    text.split('\n').map(|line| spell_line(line, language, &own)).collect::<Vec<_>>().join("\n")
}

fn spell_line(line: &str, language: Language, own: &[(&str, &str)]) -> String {
    let mut output = String::new();
    let mut position = 0;

    for (reserved, replacement) in find_own(line, own).into_iter().chain([(line.len()..line.len(), "")]) {
        while position < reserved.start {
            let cursor = Cursor::new(line, position, language);
            let rewrites = RULES.iter().filter_map(|rule| rule(&cursor));
            let (spoken, end) = rewrites
                .map(|(spoken, rest)| (spoken, line.len() - rest.len()))
                .find(|(_, end)| *end <= reserved.start)
                .unzip();

            let (token, _) = split_token(&line[position..reserved.start]);
            position = end.unwrap_or(position + token.len());
            match spoken {
                Some(spoken) => push_apart(&mut output, &spoken, &line[position..]),
                None => output.push_str(token),
            }
        }

        position = reserved.end;
        push_apart(&mut output, replacement, &line[position..]);
    }

    output
}

/// Appends words so that they do not merge with their neighbours.
fn push_apart(output: &mut String, spoken: &str, rest: &str) {
    if !spoken.is_empty() && output.ends_with(|last: char| last.is_alphanumeric() || ".,:%°".contains(last))
    {
        output.push(' ');
    }

    output.push_str(spoken);
    if rest.starts_with(char::is_alphanumeric) {
        output.push(' ');
    }
}

/// Returns where `own` matches whole words, from left to right. Of two that overlap, the earlier entry wins.
fn find_own<'a>(line: &str, own: &[(&str, &'a str)]) -> Vec<(Range<usize>, &'a str)> {
    let splits_word = |at: usize| {
        line[..at].ends_with(char::is_alphanumeric) && line[at..].starts_with(char::is_alphanumeric)
    };
    let mut taken = vec![false; line.len()];
    let mut found = Vec::new();

    for (written, spoken) in own {
        for (start, _) in line.match_indices(written) {
            let end = start + written.len();
            if !splits_word(start) && !splits_word(end) && !taken[start..end].contains(&true) {
                taken[start..end].fill(true);
                found.push((start..end, *spoken));
            }
        }
    }

    found.sort_by_key(|(range, _)| range.start);
    found
}
