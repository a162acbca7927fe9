//! Signatures with OpenSSH's `ssh-keygen`, which also asks for a passphrase or uses an agent.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result};

use crate::processes::output_of;

/// The name of the signer, and the namespace. A signature that the same key has made for another purpose is not valid here.
const PURPOSE: &str = "alphorn-release";

/// The public key, in the format that `ssh-keygen -Y verify` reads.
const SIGNERS: &str = "allowed_signers";

/// A key that has proved to work.
#[derive(Debug)]
pub(super) struct Key {
    file: PathBuf,
    public: String,
}

impl Key {
    /// Tries the key on a temporary file.
    pub(super) fn open(file: &Path) -> Result<Self> {
        let problem = || format!("the key {} cannot sign", file.display());
        let key = Self { file: file.to_owned(), public: public_key(file).with_context(problem)? };

        let folder = tempfile::tempdir()?;
        let trial = folder.path().join("trial");
        fs::write(&trial, "trial")?;
        key.sign(&trial).with_context(problem)?;
        Ok(key)
    }

    /// Writes `FILE.sig` and the public key next to the file, and verifies them. Returns a line with the key's fingerprint.
    pub(super) fn sign(&self, file: &Path) -> Result<String> {
        output_of(
            Command::new("ssh-keygen").args(["-Y", "sign", "-n", PURPOSE, "-f"]).arg(&self.file).arg(file),
        )?;
        let signers = file.with_file_name(SIGNERS);
        fs::write(&signers, format!("{PURPOSE} {}\n", self.public))?;

        let mut verify = Command::new("ssh-keygen");
        verify.args(["-Y", "verify", "-I", PURPOSE, "-n", PURPOSE, "-f"]).arg(signers);
        verify.arg("-s").arg(file.with_added_extension("sig"));
        output_of(verify.stdin(fs::File::open(file)?))
    }
}

/// The algorithm and the value of the public key. Its comment is left out, because it usually names a user and a machine.
fn public_key(file: &Path) -> Result<String> {
    let line = if file.extension().is_some_and(|extension| extension == "pub") {
        fs::read_to_string(file)?
    } else {
        output_of(Command::new("ssh-keygen").args(["-y", "-f"]).arg(file))?
    };
    Ok(line.split_whitespace().take(2).collect::<Vec<_>>().join(" "))
}
