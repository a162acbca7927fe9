//! Files with secrets, whose old content is overwritten when they are replaced.

use std::{
    fs::{self, File, OpenOptions},
    io::{self, Read as _, Write as _},
    os::unix::fs::OpenOptionsExt as _,
    path::Path,
};

use serde::{Serialize, de::DeserializeOwned};
use zeroize::Zeroizing;

fn if_found<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        other => other.map(Some),
    }
}

/// Returns the content of a file, if it exists.
fn read(path: &Path) -> io::Result<Option<Zeroizing<String>>> {
    if_found(fs::read_to_string(path).map(Zeroizing::new))
}

fn overwrite(mut file: File) -> io::Result<()> {
    let size = file.metadata()?.len();
    io::copy(&mut io::repeat(0).take(size), &mut file)?;
    file.sync_data()
}

/// Overwrites and removes a file, if it exists.
pub(crate) fn erase(path: &Path) -> io::Result<()> {
    let Some(file) = if_found(OpenOptions::new().write(true).open(path))? else { return Ok(()) };
    overwrite(file)?;
    fs::remove_file(path)
}

/// Erases what a kill has left of a replacement in a folder.
pub(crate) fn clean(folder: &Path) -> io::Result<()> {
    erase(&folder.join("new"))
}

/// Replaces a file in a folder atomically and durably.
fn replace(folder: &Path, name: &str, content: &str) -> io::Result<()> {
    let (temporary, path) = (folder.join("new"), folder.join(name));
    let mut file = OpenOptions::new().create_new(true).write(true).mode(0o600).open(&temporary)?;
    file.write_all(content.as_bytes())?;
    file.sync_all()?;
    let old = if_found(OpenOptions::new().write(true).open(&path))?;
    fs::rename(&temporary, &path)?;
    File::open(folder)?.sync_all()?;
    old.map_or(Ok(()), overwrite)
}

/// Returns the value in a file of a folder, if it exists.
pub(crate) fn load<T: DeserializeOwned>(folder: &Path, name: &str) -> io::Result<Option<T>> {
    let Some(text) = read(&folder.join(name))? else { return Ok(None) };
    // The error of the parser can quote the file.
    serde_json::from_str(&text).map(Some).map_err(|_| io::Error::other(format!("the file {name} is damaged")))
}

/// Replaces a file in a folder with a value.
pub(crate) fn store(folder: &Path, name: &str, value: &impl Serialize) -> io::Result<()> {
    replace(folder, name, &Zeroizing::new(serde_json::to_string(value)?))
}
