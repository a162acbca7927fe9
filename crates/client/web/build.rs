//! Lists the files of `web/dist`, which the program embeds. If there are none, a release build and `cargo install` build
//! the web client themselves, and other builds do without it.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, io};

fn main() -> io::Result<()> {
    let manifest = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default());
    let (web, out) =
        (manifest.join("../../../web"), PathBuf::from(env::var_os("OUT_DIR").unwrap_or_default()));
    let mut dist = web.join("dist");
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rerun-if-changed={}", dist.display());
    // Cargo marks its own checkouts of Git repositories with this file.
    let is_for_users =
        web.join("../.cargo-ok").exists() || env::var_os("PROFILE").is_some_and(|name| name == "release");
    if is_for_users && !dist.join("index.html").is_file() {
        dist = build_client(&web, &out)?;
    }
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
    fs::write(out.join("files.rs"), list)
}

/// Builds the web client and the manual in a copy of their sources, which a build script must not change. Returns `dist`.
fn build_client(web: &Path, out: &Path) -> io::Result<PathBuf> {
    let copy = out.join("web");
    copy_sources(web, &copy)?;
    copy_sources(&web.join("../docs"), &out.join("docs"))?;
    copy_sources(&web.join("../bench/results"), &out.join("bench/results"))?;
    fs::copy(web.join("../CHANGELOG.md"), out.join("CHANGELOG.md"))?;

    let status = Command::new("bash").arg(copy.join("build.sh")).stdout(io::stderr()).status()?;
    if !status.success() {
        return Err(io::Error::other("cannot build the web client, which needs Node.js 26 or later and npm"));
    }
    Ok(copy.join("dist"))
}

fn copy_sources(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        if entry.file_type()?.is_file() {
            fs::copy(entry.path(), to.join(entry.file_name()))?;
        } else if entry.file_name() != "node_modules" {
            copy_sources(&entry.path(), &to.join(entry.file_name()))?;
        }
    }
    Ok(())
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
