//! Lists the files of `web/dist`, which the program embeds. If there are none, the program is built without the web
//! client.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

fn main() -> io::Result<()> {
    let manifest = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default());
    let dist = manifest.join("../../../web/dist");
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rerun-if-changed={}", dist.display());
    let mut files = Vec::new();
    if dist.join("index.html").is_file() {
        collect(&dist, &dist, &mut files)?;
    }
    files.sort();
    let mut list = format!("pub(crate) static FILES: [File; {}] = [\n", files.len());
    for (name, path) in &files {
        // The compressed version is next to each file, if it is smaller.
        let packed = PathBuf::from(format!("{}.br", path.display()));
        let is_packed = packed.is_file();
        let stored = if is_packed { &packed } else { path }.display().to_string();
        writeln!(
            list,
            "    File {{ path: {name:?}, stored: include_bytes!({stored:?}), is_packed: {is_packed}, \
             plain: OnceCell::const_new(), gzip: OnceCell::const_new() }},"
        )
        .map_err(io::Error::other)?;
    }
    list.push_str("];\n");
    let out = PathBuf::from(env::var_os("OUT_DIR").unwrap_or_default());
    fs::write(out.join("files.rs"), list)
}

fn collect(root: &Path, folder: &Path, files: &mut Vec<(String, PathBuf)>) -> io::Result<()> {
    println!("cargo::rerun-if-changed={}", folder.display());
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        let name = path.strip_prefix(root).map_err(io::Error::other)?.to_string_lossy().replace('\\', "/");
        if name.starts_with('.') {
            continue;
        }
        if path.is_dir() {
            collect(root, &path, files)?;
        } else if path.extension().is_none_or(|ending| ending != "br") {
            files.push((format!("/{name}"), path.canonicalize()?));
        }
    }
    Ok(())
}
