//! A tree of files as it will be installed, and the reproducible tar archive that carries it.

use std::collections::BTreeMap;
use std::io::Write as _;

use anyhow::{Context as _, Result};
use flate2::{Compression, GzBuilder};
use tar::{Builder, EntryType, Header};

/// Space for the path in the header of a tar archive.
const PATH_BYTES_MAX: usize = 100;

/// Permissions and owner of a file or folder.
#[derive(Clone, Copy, Debug)]
struct Attributes {
    mode: u32,
    /// User and group id.
    owner: u32,
}

/// Files and folders by path, without a leading slash.
#[derive(Clone, Debug, Default)]
pub(super) struct Tree {
    /// Folders have no content.
    entries: BTreeMap<String, (Attributes, Option<Vec<u8>>)>,
}

impl Tree {
    /// Adds a file that everybody can read.
    pub(super) fn add(&mut self, path: &str, content: impl Into<Vec<u8>>) {
        self.insert(path, Attributes { mode: 0o644, owner: 0 }, Some(content.into()));
    }

    /// Adds a file that everybody can read and run.
    pub(super) fn add_program(&mut self, path: &str, content: impl Into<Vec<u8>>) {
        self.insert(path, Attributes { mode: 0o755, owner: 0 }, Some(content.into()));
    }

    /// Adds an empty folder.
    pub(super) fn add_folder(&mut self, path: &str, mode: u32, owner: u32) {
        self.insert(path, Attributes { mode, owner }, None);
    }

    fn insert(&mut self, path: &str, attributes: Attributes, content: Option<Vec<u8>>) {
        for (end, _) in path.match_indices('/') {
            let parent = path.get(..end).unwrap_or_default().to_owned();
            self.entries.entry(parent).or_insert((Attributes { mode: 0o755, owner: 0 }, None));
        }
        self.entries.insert(path.to_owned(), (attributes, content));
    }

    /// All files with their content.
    pub(super) fn files(&self) -> impl Iterator<Item = (&str, &[u8])> {
        self.entries.iter().filter_map(|(path, (_, content))| Some((path.as_str(), content.as_deref()?)))
    }

    /// A tar archive in which every path begins with `prefix` and every file was modified at `time`.
    pub(super) fn tar(&self, prefix: &str, time: u64) -> Result<Vec<u8>> {
        let mut archive = Builder::new(Vec::new());
        let folder = Attributes { mode: 0o755, owner: 0 };
        if !prefix.is_empty() {
            append(&mut archive, prefix, folder, None, time)?;
        }
        for (path, (attributes, content)) in &self.entries {
            let slash = if content.is_none() { "/" } else { "" };
            let path = format!("{prefix}{path}{slash}");
            append(&mut archive, &path, *attributes, content.as_deref(), time)?;
        }
        Ok(archive.into_inner()?)
    }
}

/// The path is written as it is. `Builder::append_data` would remove the `./` that dpkg expects.
fn append(
    archive: &mut Builder<Vec<u8>>,
    path: &str,
    attributes: Attributes,
    content: Option<&[u8]>,
    time: u64,
) -> Result<()> {
    if path.len() > PATH_BYTES_MAX {
        append_long_path(archive, path)?;
    }
    let path = path.as_bytes().get(..PATH_BYTES_MAX).unwrap_or(path.as_bytes());

    let content = content.map_or((EntryType::Directory, &[][..]), |content| (EntryType::Regular, content));
    let mut header = Header::new_gnu();
    let name = header.as_old_mut().name.get_mut(..path.len()).context("the path is too long")?;
    name.copy_from_slice(path);
    header.set_entry_type(content.0);
    header.set_size(content.1.len().try_into()?);
    header.set_mode(attributes.mode);
    header.set_uid(attributes.owner.into());
    header.set_gid(attributes.owner.into());
    if attributes.owner == 0 {
        header.set_username("root")?;
        header.set_groupname("root")?;
    }
    header.set_mtime(time);
    header.set_cksum();
    Ok(archive.append(&header, content.1)?)
}

/// GNU tar stores a long path as the content of an entry that precedes the file.
fn append_long_path(archive: &mut Builder<Vec<u8>>, path: &str) -> Result<()> {
    let content = format!("{path}\0");
    let mut header = Header::new_gnu();
    header.set_entry_type(EntryType::GNULongName);
    header.set_size(content.len().try_into()?);
    header.set_mode(0o644);
    header.set_uid(0);
    header.set_gid(0);
    Ok(archive.append_data(&mut header, "@LongLink", content.as_bytes())?)
}

/// Compresses with gzip, without a time or the name of a system.
pub(super) fn gzip(content: &[u8], compression: Compression) -> Result<Vec<u8>> {
    let mut encoder = GzBuilder::new().write(Vec::new(), compression);
    encoder.write_all(content)?;
    Ok(encoder.finish()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn archive_has_parent_folders_first_and_is_reproducible() {
        let mut tree = Tree::default();
        tree.add_program("usr/bin/alphorn", "program");
        tree.add("etc/alphorn/alphorn.toml", "settings");
        tree.add_folder("tmp", 0o1777, 0);
        let archive = tree.tar("./", 1_700_000_000).unwrap();
        assert_eq!(archive, tree.tar("./", 1_700_000_000).unwrap());
        let mut read = tar::Archive::new(archive.as_slice());
        let entries = read.entries().unwrap().map(|entry| {
            let header = entry.unwrap().header().clone();
            assert_eq!((header.uid().unwrap(), header.mtime().unwrap()), (0, 1_700_000_000));
            let path = String::from_utf8(header.path_bytes().into_owned()).unwrap();
            (path, header.mode().unwrap())
        });
        let expected = [
            ("./", 0o755),
            ("./etc/", 0o755),
            ("./etc/alphorn/", 0o755),
            ("./etc/alphorn/alphorn.toml", 0o644),
            ("./tmp/", 0o1777),
            ("./usr/", 0o755),
            ("./usr/bin/", 0o755),
            ("./usr/bin/alphorn", 0o755),
        ];
        assert_eq!(entries.collect::<Vec<_>>(), expected.map(|(path, mode)| (path.to_owned(), mode)));
    }

    #[test]
    fn long_paths_are_stored_in_full() {
        let path = "a".repeat(PATH_BYTES_MAX + 1);
        let mut tree = Tree::default();
        tree.add(&path, "");

        let archive = tree.tar("", 0).unwrap();
        let mut read = tar::Archive::new(archive.as_slice());
        assert_eq!(read.entries().unwrap().next().unwrap().unwrap().path_bytes(), path.as_bytes());
    }
}
