//! The NATS server in the packages, which stores the log of clusters: Debian's own build of the version with which
//! Alphorn is tested. apt verifies its signature, and its checksum must be the expected one.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::process::Command;

use alphorn_nats_server::{VERSION_TESTED, obtain_tested};
use anyhow::{Context as _, Result, ensure};
use sha2::{Digest as _, Sha256};

use super::components::Component;
use super::hex;

/// SHA-256 of the executable in `nats-server_2.15.1-1_amd64.deb`.
const CHECKSUM_X86_64: &str = "25379e8f6ff59d0f9b96f06b3572da8c513dfe97fe54f693bb03aa802b87480c";

/// The program, and where its licence is.
pub(super) struct NatsServer {
    pub(super) program: Vec<u8>,
    path: PathBuf,
    documents: PathBuf,
}

impl NatsServer {
    /// Finds or downloads the program, and verifies it.
    pub(super) fn obtain() -> Result<Self> {
        let folder = obtain_tested(&mut |line| println!("package: {line}"))?;
        let path = folder.join("usr/sbin/nats-server");
        let program = fs::read(&path).context("cannot read the NATS server")?;
        let found = hex(&Sha256::digest(&program));
        ensure!(
            std::env::consts::ARCH != "x86_64" || found == CHECKSUM_X86_64,
            "the NATS server in {} has the checksum {found} instead of {CHECKSUM_X86_64}",
            folder.display()
        );
        Ok(Self { program, path, documents: folder.join("usr/share/doc/nats-server") })
    }

    /// The C library and its loader, by their paths. A container has no other ones.
    pub(super) fn libraries(&self) -> Result<Vec<(String, Vec<u8>)>> {
        let listed = Command::new("ldd").arg(&self.path).output().context("cannot run ldd")?.stdout;
        let listed = String::from_utf8(listed)?;
        let read = |path: &str| Ok((path.to_owned(), fs::read(path)?));
        listed.split_whitespace().filter(|word| word.starts_with('/')).map(read).collect()
    }

    /// Its entry in the bill of materials.
    pub(super) fn component(&self) -> Component {
        Component {
            url: format!("pkg:golang/github.com/nats-io/nats-server/v2@v{VERSION_TESTED}"),
            name: "nats-server".to_owned(),
            version: VERSION_TESTED.to_string(),
            licence: Some("Apache-2.0".to_owned()),
            checksum: Some(("SHA-256", hex(&Sha256::digest(&self.program)))),
            dependencies: BTreeSet::new(),
            folder: Some(self.documents.clone()),
        }
    }
}
