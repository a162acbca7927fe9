//! The archive for every Linux distribution: the standalone program with NATS server, units, manual and completions,
//! laid out to be unpacked into `/usr/local`.

use anyhow::Result;

use super::contents::Contents;
use super::release::Release;
use super::tree::{Tree, gzip};
use super::{Architecture, File};

const PREFIX: &str = "/usr/local";

/// Creates the archive.
pub(super) fn archive(contents: &Contents<'_>, release: &Release) -> Result<File> {
    let folder = format!("alphorn-{}", release.semantic_version());
    let mut tree = Tree::default();
    tree.add_program("bin/alphorn", contents.programs.standalone.as_slice());
    tree.add_program("lib/alphorn/nats-server", contents.nats_server.program.as_slice());
    contents.add_units(&mut tree, PREFIX)?;
    contents.add_completions(&mut tree, "share");
    contents.add_monitoring(&mut tree, "share", PREFIX)?;
    for (page, content) in &contents.manual {
        tree.add(&format!("share/man/man1/{page}"), content.as_slice());
    }
    let documents = "share/doc/alphorn";
    contents.add_documents(&mut tree, documents)?;
    tree.add(&format!("{documents}/alphorn.toml"), contents.source("alphorn.toml")?);
    tree.add(&format!("{documents}/LICENSE"), contents.document("LICENSE")?);
    tree.add(&format!("{documents}/CHANGELOG.md"), contents.document("CHANGELOG.md")?);
    tree.add(&format!("{documents}/notices"), contents.notices.as_str());
    let content = gzip(&tree.tar(&format!("{folder}/"), release.time)?, release.compression)?;
    Ok(File { name: format!("{folder}-linux-{}.tar.gz", Architecture::current()?.linux), content })
}
