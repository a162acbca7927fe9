//! What administrators expect of an installed program: it finds its configuration, and the data directory still belongs
//! to the server's user after root has run a command.

use std::fs::Metadata;
use std::os::unix::fs::{MetadataExt as _, lchown};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

use anyhow::Context as _;

use crate::backend::DATABASE;

const CONFIGURATION: &str = "/etc/alphorn/alphorn.toml";
/// Programs in other places, such as a build folder, have nothing to do with the machine's server.
const PROGRAMS: &str = "/usr";

/// Returns true if this is the program of this machine's server.
pub fn is_installed() -> bool {
    std::env::current_exe().is_ok_and(|program| program.starts_with(PROGRAMS))
}

/// The configuration of this machine's server, if this is its program.
pub fn configuration_file() -> Option<PathBuf> {
    let file = Path::new(CONFIGURATION);
    (is_installed() && file.exists()).then(|| file.to_path_buf())
}

/// Starts the program again as the user to whom the data belong, if root runs it. The server could not open files that
/// root creates.
pub fn become_owner(data_dir: &Path) -> anyhow::Result<()> {
    let Some(owner) = owner_other_than_root(data_dir) else { return Ok(()) };
    let mut arguments = std::env::args_os();
    let mut again = Command::new("/proc/self/exe");
    if let Some(name) = arguments.next() {
        again.arg0(name);
    }
    let error = again.args(arguments).uid(owner.uid()).gid(owner.gid()).exec();
    Err(error).with_context(|| format!("cannot continue as the owner of {}", data_dir.display()))
}

/// Gives all files to the owner of the data directory, after root has created some of them.
pub fn give_to_owner(data_dir: &Path) -> anyhow::Result<()> {
    let Some(owner) = fs::metadata(data_dir).ok().filter(is_for_other) else { return Ok(()) };
    give(data_dir, &owner).with_context(|| format!("cannot give {} to its owner", data_dir.display()))
}

/// Gives one file to the owner of the data directory, after root has created it.
pub fn give_file_to_owner(data_dir: &Path, file: &Path) -> io::Result<()> {
    match fs::metadata(data_dir).ok().filter(is_for_other) {
        Some(owner) => lchown(file, Some(owner.uid()), Some(owner.gid())),
        None => Ok(()),
    }
}

fn give(folder: &Path, owner: &Metadata) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        match lchown(entry.path(), Some(owner.uid()), Some(owner.gid())) {
            // Running services rename and delete files.
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            changed => changed?,
        }
        if entry.file_type()?.is_dir() {
            give(&entry.path(), owner)?;
        }
    }
    Ok(())
}

/// The owner of the database, or of the directory if there is no database yet.
fn owner_other_than_root(data_dir: &Path) -> Option<Metadata> {
    let owner = fs::metadata(data_dir.join(DATABASE)).or_else(|_| fs::metadata(data_dir)).ok();
    owner.filter(is_for_other)
}

fn is_for_other(metadata: &Metadata) -> bool {
    rustix::process::geteuid().is_root() && metadata.uid() != 0
}
