//! Where the lists, messages and uploads of an export are, and which channel a folder belongs to.

use std::collections::BTreeMap;

use crate::{
    Error, Result,
    archive::names::{Names, comparable, split},
    report::printable,
};

pub(super) const USER_LISTS: [&str; 2] = ["users.json", "org_users.json"];
pub(super) const CONVERT: &str = "convert other formats of slackdump with `slackdump convert -f export`";

/// The files of an export, by their stored names.
#[derive(Default)]
pub(super) struct Layout {
    /// JSON files by their folder, such as `ward/`, and their name. The folder of the list of users is empty.
    pub(super) documents: BTreeMap<String, Names>,
    /// By Slack's id, because tools replace characters in the names.
    pub(super) uploads: BTreeMap<String, Vec<String>>,
    pub(super) others: Vec<String>,
}

/// Returns the id of a file in one of the two layouts of `slackdump`.
fn upload_id(path: &str) -> Option<&str> {
    match *path.rsplitn(4, '/').collect::<Vec<_>>() {
        [_, id, "__uploads", ..] => Some(id),
        [name, "attachments", _, ..] if name.starts_with(char::is_alphabetic) => {
            Some(name.split_once('-')?.0)
        }
        _ => None,
    }
}

impl Layout {
    /// Sorts the files. An export that was unpacked and packed again is usually inside another folder.
    pub(super) fn new(names: &Names) -> Result<Self> {
        let lists = names.keys().filter(|path| upload_id(path).is_none()).map(|path| split(path));
        let tops: Vec<&str> =
            lists.filter(|(_, name)| USER_LISTS.contains(name)).map(|(top, _)| top).collect();
        let top = tops.iter().min_by_key(|top| top.len());
        let top = top.ok_or_else(|| Error::Input(format!("it has no users.json; {CONVERT}")))?;
        if let Some(other) = tops.iter().find(|other| !other.starts_with(top)) {
            let (top, other) = (printable(top), printable(other));
            return Err(Error::Input(format!("it has exports in {top} and {other}; import one at a time")));
        }
        let mut layout = Self::default();
        for (path, stored) in names {
            let document = path.strip_prefix(top).filter(|path| path.ends_with(".json")).map(split);
            if let Some(id) = upload_id(path) {
                layout.uploads.entry(id.to_owned()).or_default().push(stored.clone());
            } else if let Some((folder, name)) = document {
                layout
                    .documents
                    .entry(folder.to_owned())
                    .or_default()
                    .insert(name.to_owned(), stored.clone());
            } else {
                layout.others.push(stored.clone());
            }
        }
        Ok(layout)
    }

    /// Returns the folders of the workspaces in an export of a whole organisation.
    pub(super) fn teams(&self) -> Vec<String> {
        let teams = self.documents.iter().filter(|(folder, names)| {
            folder.starts_with("teams/")
                && folder.matches('/').count() == 2
                && names.contains_key("users.json")
        });
        teams.map(|(folder, _)| folder.clone()).collect()
    }

    /// Returns the stored name of a document, which then counts as read.
    pub(super) fn take(&mut self, folder: &str, name: &str) -> Option<String> {
        self.documents.get_mut(folder)?.remove(name)
    }

    pub(super) fn upload(&self, id: &str, name: &str) -> Option<&String> {
        let stored = self.uploads.get(id)?;
        stored.iter().find(|stored| stored.ends_with(name)).or(stored.first())
    }
}

/// The ids of channels by the folders that their messages can be in.
#[derive(Default)]
pub(super) struct Folders {
    exact: BTreeMap<String, String>,
    /// `None` if several channels match: the members of one must not get the messages of another.
    similar: BTreeMap<String, Option<String>>,
}

impl Folders {
    /// Returns false if another channel has this name.
    pub(super) fn add(&mut self, parent: &str, name: &str, id: &str) -> bool {
        for name in [name, id] {
            let key = format!("{parent}{}/", comparable(name));
            self.similar.entry(key).or_insert_with(|| Some(id.to_owned())).take_if(|known| known != id);
        }
        self.exact.entry(format!("{parent}{name}/")).or_insert_with(|| id.to_owned()) == id
    }

    pub(super) fn channel(&self, folder: &str) -> Option<&String> {
        let (parent, name) = split(folder.trim_end_matches('/'));
        self.exact
            .get(folder)
            .or_else(|| self.similar.get(&format!("{parent}{}/", comparable(name)))?.as_ref())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::archive::names::index;

    fn layout(names: &[&str]) -> Result<Layout> {
        Layout::new(&index(names.iter().map(|name| (*name).to_owned())))
    }

    #[test]
    fn an_export_is_found_inside_a_folder_with_uploads_under_any_name() {
        let uploads = ["e/__uploads/F1/users.json", "e/ward/attachments/F2-a_b.txt"];
        let documents = ["e/org_users.json", "e/attachments/2024-01-01.json", "e/teams/a/users.json"];
        let layout = layout(&[&uploads[..], &documents, &["notes.txt"]].concat()).unwrap();
        assert_eq!(Vec::from_iter(layout.documents.keys()), ["", "attachments/", "teams/a/"]);
        assert_eq!(layout.teams(), ["teams/a/"]);
        assert_eq!(layout.upload("F1", "users.json").unwrap(), uploads[0]);
        assert_eq!(layout.upload("F2", "a:b.txt").unwrap(), uploads[1]);
        assert_eq!(layout.others, ["notes.txt"]);
    }

    #[test]
    fn no_export_or_two_are_refused() {
        let refusal = |names| layout(names).err().unwrap().to_string();
        assert!(refusal(&["slackdump.sqlite"]).contains("slackdump convert"));
        assert!(refusal(&["a/users.json", "b/users.json"]).contains("exports in a/ and b/"));
    }

    #[test]
    fn a_folder_belongs_to_a_channel_only_if_no_other_matches() {
        let mut folders = Folders::default();
        for (name, id) in [("küche", "C1"), ("büro", "C2"), ("bu\u{308}ro", "C3")] {
            assert!(folders.add("", name, id));
        }
        assert!(!folders.add("", "büro", "C4"));
        for (folder, id) in [
            ("ku\u{308}che/", Some("C1")),
            ("C1/", Some("C1")),
            ("büro/", Some("C2")),
            ("Büro/", None),
            ("kuche/", None),
            ("old/küche/", None),
        ] {
            assert_eq!(folders.channel(folder).map(String::as_str), id, "{folder}");
        }
    }
}
