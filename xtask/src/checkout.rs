//! The checkout on which a task works: its root, and the files that belong to it.

use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail};

/// A checkout of the project.
pub(crate) struct Checkout {
    root: PathBuf,
}

impl Checkout {
    /// Returns the checkout from which this program was built.
    pub(crate) fn find() -> Result<Checkout> {
        let manifest_dir = Path::new(env!("CARGO_MANIFEST_DIR"));
        let root = manifest_dir.parent().context("the xtask package has no parent folder")?;
        Ok(Checkout::at(root))
    }

    /// Returns the checkout at `root`.
    pub(crate) fn at(root: &Path) -> Checkout {
        Checkout { root: root.to_owned() }
    }

    /// The root folder.
    pub(crate) fn root(&self) -> &Path {
        &self.root
    }

    /// Returns a command that runs in the root folder.
    pub(crate) fn command(&self, program: &str) -> Command {
        let mut command = Command::new(program);
        command.current_dir(&self.root);
        command
    }

    /// Returns a command for the cargo that runs this task.
    pub(crate) fn cargo(&self) -> Command {
        self.command_for_builds(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()))
    }

    /// Returns a command that can run cargo.
    pub(crate) fn command_for_builds(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new(program);
        // Cargo has described the running package in these variables. `ring` and all that depends on it would be compiled
        // again whenever they change.
        for (name, _) in std::env::vars_os() {
            if ["CARGO_PKG_", "CARGO_MANIFEST_"].iter().any(|start| name.to_string_lossy().starts_with(start))
            {
                command.env_remove(name);
            }
        }
        command.current_dir(&self.root);
        command
    }

    /// Returns cargo's target folder.
    pub(crate) fn target_folder(&self) -> Result<PathBuf> {
        #[derive(serde::Deserialize)]
        struct Metadata {
            target_directory: PathBuf,
        }
        let metadata: Metadata = self.metadata(&["--no-deps", "--locked"])?;
        Ok(metadata.target_directory)
    }

    /// Returns the output of `cargo metadata` with these options.
    pub(crate) fn metadata<T: serde::de::DeserializeOwned>(&self, options: &[&str]) -> Result<T> {
        let mut command = self.cargo();
        let output = command.args(["metadata", "--format-version", "1"]).args(options).output()?;
        if !output.status.success() {
            bail!("cargo metadata failed: {}", String::from_utf8_lossy(&output.stderr).trim());
        }
        serde_json::from_slice(&output.stdout).context("the output of cargo metadata")
    }

    /// Returns the target of the compiler, such as `x86_64-unknown-linux-gnu`.
    pub(crate) fn host_target(&self) -> Result<String> {
        let output = self.command("rustc").arg("-vV").output().context("cannot run rustc")?;
        let text = String::from_utf8(output.stdout)?;
        let host =
            text.lines().find_map(|line| line.strip_prefix("host: ")).context("rustc printed no host")?;
        Ok(host.to_owned())
    }

    /// Returns the output of git.
    pub(crate) fn git(&self, args: &[&str]) -> Result<String> {
        let output = self.command("git").args(args).output().context("cannot run git")?;
        if !output.status.success() {
            bail!("git {} failed: {}", args.join(" "), String::from_utf8_lossy(&output.stderr).trim());
        }
        String::from_utf8(output.stdout).context("the output of git is not UTF-8")
    }

    /// Returns all files that are committed or new and not ignored, relative to the root and sorted.
    pub(crate) fn files(&self) -> Result<Vec<PathBuf>> {
        let listing = self.git(&["ls-files", "-z", "--cached", "--others", "--exclude-standard"])?;
        let mut files: Vec<PathBuf> = listing.split_terminator('\0').map(PathBuf::from).collect();
        // A file that was deleted but not yet staged is still listed.
        files.retain(|file| self.root.join(file).is_file());
        files.sort();
        files.dedup();
        Ok(files)
    }

    /// Returns the content of a file that must be text.
    pub(crate) fn read(&self, file: &str) -> Result<String> {
        self.text(file.as_ref())?.with_context(|| format!("{file} is not text"))
    }

    /// Returns the text of a file, or `None` if it is not text.
    pub(crate) fn text(&self, file: &Path) -> Result<Option<String>> {
        let bytes =
            fs::read(self.root.join(file)).with_context(|| format!("cannot read {}", file.display()))?;
        Ok(String::from_utf8(bytes).ok())
    }
}
