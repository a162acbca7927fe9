//! Reads the requests of a source that has its own mapping.

use alphorn_model::{integration::Mapping, json::text_at};
use serde_json::Value;

use super::{
    fields::unpack,
    groups,
    headlines::prtg_state,
    report::{REPORTS_MAX, Report, State},
};
use crate::rules::without_readings;

/// Returns what a request says, or `None` if the mapping does not fit it.
pub(super) fn read(mapping: &Mapping, body: &Value) -> Option<Vec<Report>> {
    // A form can have its title in a plain field, and its status in a field with JSON.
    let pointers = [&mapping.title, &mapping.text, &mapping.key, &mapping.status];
    let found_in = |body: &Value| pointers.iter().filter_map(|pointer| text_at(body, pointer)).count();
    let unpacked = unpack(body);

    read_json(mapping, if found_in(&unpacked) > found_in(body) { &unpacked } else { body })
}

fn read_json(mapping: &Mapping, body: &Value) -> Option<Vec<Report>> {
    let Some(single) = report(mapping, |pointer| text_at(body, pointer)) else {
        return items(body)?.iter().map(|item| report(mapping, |pointer| text_at(item, pointer))).collect();
    };

    // The status of a group says nothing about its members, so the mapping only words them.
    let list = if body.is_array() { "" } else { "/alerts" };
    let group = groups::from_json_with(body, |alert, own| {
        let [title, text] =
            [&mapping.title, &mapping.text].map(|pointer| text_of_item(body, list, alert, pointer));
        let text = text.into_iter().chain([own.text.clone()]).collect::<Vec<_>>().join("\n");
        if own.state == State::NoData {
            own
        } else {
            Report { title: title.unwrap_or(own.title), text, ..own }
        }
    });

    // A key in the first item of a list stands for that of each item.
    let listed = || {
        let (list, _) = mapping.key.split_once("/0/")?;
        mapping.title.strip_prefix(list)?.strip_prefix("/0/")?;
        let of_item = |item| report(mapping, |pointer| text_of_item(body, list, item, pointer));
        items(body.pointer(list)?)?.iter().map(of_item).collect()
    };
    Some(group.filter(|reports| !reports.is_empty()).or_else(listed).unwrap_or_else(|| vec![single]))
}

fn items(list: &Value) -> Option<&Vec<Value>> {
    list.as_array().filter(|list| (1..=REPORTS_MAX).contains(&list.len()))
}

/// Follows a pointer as if `item` were the first in a list.
fn text_of_item(body: &Value, list: &str, item: &Value, pointer: &str) -> Option<String> {
    match pointer.strip_prefix(list).and_then(|rest| rest.strip_prefix("/0")) {
        Some(rest) => text_at(item, rest),
        None => text_at(body, pointer),
    }
}

fn report(mapping: &Mapping, find: impl Fn(&str) -> Option<String>) -> Option<Report> {
    let key = find(&mapping.key).or_else(|| find(&mapping.title))?;
    let title = find(&mapping.title).unwrap_or_else(|| key.clone());
    let text = find(&mapping.text).unwrap_or_default();

    // Without a status, the state can be anywhere.
    let (state, detail) = match find(&mapping.status) {
        Some(status) => (state(&status, &mapping.resolved), status),
        None => (State::Problem, text.clone()),
    };
    let variant = without_readings(&format!("{title:.600}\n{detail:.600}"));
    Some(Report::new(&key, &title, &text, state).with_variant(&variant))
}

/// `resolved` can list alternatives. One of PRTG's wordings stands for all of them.
fn state(status: &str, resolved: &str) -> State {
    let is_prtg = |text: &str| text.contains(':') && text.ends_with(')');

    if status == resolved || resolved.split('|').any(|value| value.trim().eq_ignore_ascii_case(status)) {
        State::Recovery
    } else if (is_prtg(resolved) || is_prtg(status)) && prtg_state(resolved) == State::Recovery {
        prtg_state(status)
    } else {
        State::Problem
    }
}
