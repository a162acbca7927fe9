//! The NATS server in the packages, which stores the log of clusters: Debian's own build of the version with which
//! Alphorn is tested. apt verifies its signature, and its checksum must be the expected one.

use std::fs;
use std::path::PathBuf;

use alphorn_nats_server::{VERSION_TESTED, obtain_tested};
use anyhow::{Context as _, Result, ensure};
use sha2::{Digest as _, Sha256};

use super::components::{Component, debian, licence_files};

/// SHA-256 of the executable in `nats-server_2.15.1-1_amd64.deb`.
const CHECKSUM_X86_64: &str = "25379e8f6ff59d0f9b96f06b3572da8c513dfe97fe54f693bb03aa802b87480c";

const GO_AUTHORS: &str = "The Go Authors";
const NATS_AUTHORS: &str = "The NATS Authors";

/// What is compiled into that executable: source package, version, licence and copyright holders. Whenever the checksum changes, take
/// them from the package's field `Static-Built-Using`, and from the copyright files of those packages.
const GO_PACKAGES: [(&str, &str, &str, &str); 10] = [
    ("golang-1.27", "1.27.2-1", "BSD-3-Clause", GO_AUTHORS),
    ("golang-github-antithesishq-antithesis-sdk-go", "0.8.0-1", "MIT", "Antithesis"),
    (
        "golang-github-klauspost-compress",
        "1.20.0+ds1-1",
        "BSD-3-Clause",
        "The Go Authors, The Snappy-Go Authors, Yann Collet, Klaus Post, Caleb Spare",
    ),
    ("golang-github-minio-highwayhash", "1.0.4-1", "Apache-2.0", "Minio Inc."),
    ("golang-github-nats-io-jwt", "2.8.2-1", "Apache-2.0", NATS_AUTHORS),
    ("golang-github-nats-io-nkeys", "0.4.16-1", "Apache-2.0", NATS_AUTHORS),
    ("golang-github-nats-io-nuid", "1.0.1-2", "Apache-2.0", NATS_AUTHORS),
    ("golang-go.crypto", "1:0.57.0-2", "BSD-3-Clause", GO_AUTHORS),
    ("golang-golang-x-sys", "0.49.0+dfsg-1", "BSD-3-Clause", GO_AUTHORS),
    ("golang-golang-x-time", "0.16.0-1", "BSD-3-Clause", GO_AUTHORS),
];

/// The program, and where its licence is.
pub(super) struct NatsServer {
    pub(super) program: Vec<u8>,
    pub(super) path: PathBuf,
    documents: PathBuf,
}

impl NatsServer {
    /// Finds or downloads the program, and verifies it.
    pub(super) fn obtain() -> Result<Self> {
        let folder = obtain_tested(&mut |line| println!("package: {line}"))?;
        let path = folder.join("usr/sbin/nats-server");
        let program = fs::read(&path).context("cannot read the NATS server")?;
        let found = hex::encode(Sha256::digest(&program));
        ensure!(
            std::env::consts::ARCH != "x86_64" || found == CHECKSUM_X86_64,
            "the NATS server in {} has the checksum {found} instead of {CHECKSUM_X86_64}",
            folder.display()
        );
        Ok(Self { program, path, documents: folder.join("usr/share/doc/nats-server") })
    }

    /// Its entries in the bill of materials.
    pub(super) fn components(&self) -> Result<Vec<Component>> {
        let parts = GO_PACKAGES.map(|(name, version, licence, authors)| Component {
            url: format!("pkg:deb/debian/{name}@{}?arch=source", debian::encode(version)),
            authors: vec![authors.to_owned()],
            ..Component::generic(name, version, licence)
        });

        let server = Component {
            url: format!("pkg:golang/github.com/nats-io/nats-server/v2@v{VERSION_TESTED}"),
            name: "nats-server".to_owned(),
            version: VERSION_TESTED.to_string(),
            licence: Some("Apache-2.0".to_owned()),
            checksum: Some(("SHA-256", hex::encode(Sha256::digest(&self.program)))),
            dependencies: parts.iter().map(|part| part.url.clone()).collect(),
            texts: licence_files(&self.documents)?,
            ..Component::default()
        };
        Ok(parts.into_iter().chain([server]).collect())
    }
}
