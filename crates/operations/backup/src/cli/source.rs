//! Recognises what `alphorn restore` was given.

use std::io::Read as _;
use std::path::Path;

use alphorn_host::backend::DATABASE;
use alphorn_maintenance::archive::MANIFEST;
use anyhow::{Context as _, bail, ensure};
use zeroize::Zeroizing;

use super::{ArchiveAccess, RestoreOptions};
use crate::target::{MARKER, Target};

/// Enough of a file to tell its kind.
const HEAD_BYTES: u64 = 8_192;

/// A kind of backup.
pub(super) enum Source<'a> {
    Copy(&'a Path),
    Continuous(ArchiveAccess),
}

impl<'a> Source<'a> {
    pub(super) fn recognise(options: &'a RestoreOptions) -> anyhow::Result<Self> {
        let RestoreOptions { dir, at, key, from, .. } = options;
        let Some(path) = dir else {
            let key = key.clone().context("expected a backup, or --key")?;
            return Ok(Self::Continuous(ArchiveAccess { key, from: from.clone() }));
        };
        let name = path.to_string_lossy();
        if Target::is_bucket(&name) || path.join(MARKER).exists() {
            ensure!(from.is_none(), "name the target only once: remove --from");
            let key = key.clone().with_context(|| {
                format!("{name} has encrypted, continuous backups: add `--key FILE` with the recovery sheet or key")
            })?;
            return Ok(Self::Continuous(ArchiveAccess { key, from: Some(name.into_owned()) }));
        }
        if path.is_file() {
            check_key_file(path)?;
            ensure!(key.is_none(), "name the key only once: remove --key");
            return Ok(Self::Continuous(ArchiveAccess { key: path.clone(), from: from.clone() }));
        }
        if path.join(MANIFEST).exists() {
            ensure!(
                at.is_none_or(|at| at.0.is_none()) && key.is_none() && from.is_none(),
                "{name} is a single, unencrypted copy: restore it without --at, --key and --from"
            );
        } else {
            ensure!(
                !(path.join(DATABASE).exists() && path.join("signing.key").exists()),
                "{name} is not a complete backup: it lacks {MANIFEST}. If it is a data directory, use it with --data-dir"
            );
            ensure!(
                key.is_none(),
                "{name} has no continuous backups: it lacks {MARKER}. Is its disk mounted?"
            );
        }
        Ok(Self::Copy(path))
    }
}

fn check_key_file(path: &Path) -> anyhow::Result<()> {
    let (mut head, name) = (Zeroizing::new(Vec::new()), path.display());
    let read = std::fs::File::open(path).and_then(|file| file.take(HEAD_BYTES).read_to_end(&mut head));
    read.with_context(|| format!("cannot read {name}"))?;
    let has = |text: &str| head.windows(text.len()).any(|part| part == text.as_bytes());
    if has("\"alphorn_log\"") {
        bail!("{name} is an export of the log: restore it with `alphorn log import`");
    }
    ensure!(
        has("AGE-SECRET-KEY-"),
        "{name} is neither a recovery key nor a backup; an archive must be unpacked first"
    );
    Ok(())
}
