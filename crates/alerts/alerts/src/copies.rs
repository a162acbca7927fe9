//! The copies of the other sites. Each node has its own, in encrypted files. They are not on the log, so a private number is gone when
//! its owner removes it, and no backup has it. `sites/follower.rs` keeps them up to date.

pub(crate) mod items;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use alphorn_host::data_dir::{make_private_folder, read_text, write_file};
use alphorn_host::sealing;
use alphorn_model::{SystemEntropy, TimestampMs};
use parking_lot::RwLock;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use self::items::{Buckets, CopiedPerson, SiteCopy};
use crate::link::{ID_CHARS, short_hash};
use crate::site_names::site_of;

const PURPOSE: &str = "alphorn copy of a site";

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Stored {
    pub(crate) server: String,
    /// When the site last said that nothing differs.
    pub(crate) confirmed_at: TimestampMs,
    pub(crate) buckets: Buckets,
}

/// The copies of the other sites.
pub(crate) struct Copies {
    folder: PathBuf,
    key: Zeroizing<String>,
    sites: RwLock<BTreeMap<String, (Arc<SiteCopy>, TimestampMs)>>,
}

impl Copies {
    /// Reads the stored copies at once, because messages to their people may be waiting.
    pub(crate) fn open(folder: PathBuf, key: Zeroizing<String>) -> Self {
        let copies = Self { folder, key, sites: RwLock::default() };
        copies.files().filter_map(|file| copies.read(&file)).for_each(|stored| copies.publish(&stored));
        copies
    }

    /// Returns the copy of a site, and when the site last confirmed it.
    pub(crate) fn of(&self, server: &str) -> Option<(Arc<SiteCopy>, TimestampMs)> {
        self.sites.read().get(server).cloned()
    }

    pub(crate) fn all(&self) -> BTreeMap<String, (Arc<SiteCopy>, TimestampMs)> {
        self.sites.read().clone()
    }

    pub(crate) fn person(&self, user: &str) -> Option<CopiedPerson> {
        self.of(site_of(user))?.0.people.get(user).cloned()
    }

    /// Returns the people with a number that ends like this one, however it is written.
    pub(crate) fn people_with_similar_number(&self, number: &str) -> Vec<String> {
        const DIGITS: usize = 6;
        fn end(number: &str) -> impl Iterator<Item = u8> {
            number.bytes().rev().filter(u8::is_ascii_digit).take(DIGITS)
        }

        let has_it = |person: &CopiedPerson| {
            person.mobile.iter().chain(&person.phone).any(|own| end(own).eq(end(number)))
        };
        let sites = self.sites.read();
        let people = sites.values().flat_map(|(copy, _)| &copy.people);
        people.filter(|(_, person)| has_it(person)).map(|(user, _)| user.clone()).collect()
    }

    fn file(&self, server: &str) -> PathBuf {
        self.folder.join(short_hash(server, ID_CHARS))
    }

    pub(crate) fn publish(&self, stored: &Stored) {
        let copy = Arc::new(SiteCopy::of(&stored.server, &stored.buckets));
        self.sites.write().insert(stored.server.clone(), (copy, stored.confirmed_at));
    }

    fn files(&self) -> impl Iterator<Item = PathBuf> {
        std::fs::read_dir(&self.folder).into_iter().flatten().flatten().map(|entry| entry.path())
    }

    /// A file that is damaged counts as missing, and is fetched again.
    fn read(&self, file: &Path) -> Option<Stored> {
        let text = sealing::unseal(&self.key, PURPOSE, "", &read_text(file).ok()??).ok()?;
        serde_json::from_str(&text).ok().filter(|stored: &Stored| self.file(&stored.server) == file)
    }

    pub(crate) fn load(&self, server: &str) -> Stored {
        self.read(&self.file(server))
            .unwrap_or_else(|| Stored { server: server.to_owned(), ..Stored::default() })
    }

    pub(crate) fn save(&self, stored: &Stored) -> anyhow::Result<()> {
        let text = Zeroizing::new(serde_json::to_string(stored)?);
        make_private_folder(&self.folder)?;
        let sealed = sealing::seal(&self.key, PURPOSE, "", &text, &SystemEntropy)?;
        Ok(write_file(&self.file(&stored.server), sealed.as_bytes(), 0o600)?)
    }

    /// Notes that the site has confirmed its copy. Returns false if there is none.
    pub(crate) fn confirm(&self, server: &str, now: TimestampMs) -> bool {
        self.sites.write().get_mut(server).map(|(_, confirmed_at)| *confirmed_at = now).is_some()
    }

    pub(crate) fn remove(&self, server: &str) -> std::io::Result<()> {
        let removed = self.sites.write().remove(server);
        removed.map_or(Ok(()), |_| std::fs::remove_file(self.file(server)))
    }

    /// Deletes the copies of all sites but these.
    pub(crate) fn keep_only(&self, servers: &[&str]) -> std::io::Result<()> {
        self.sites.write().retain(|server, _| servers.contains(&server.as_str()));

        let kept = BTreeSet::from_iter(servers.iter().map(|server| self.file(server)));
        self.files().filter(|file| !kept.contains(file)).try_for_each(std::fs::remove_file)
    }
}
