//! The container image: one layer with the standalone program and the NATS server, in an archive that follows the OCI
//! image layout and that `docker load` and `podman load` read.

use std::fmt::Write as _;

use anyhow::Result;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::contents::Contents;
use super::release::Release;
use super::tree::{Tree, gzip};
use super::{Architecture, File};

/// User and group id of the server: the one that images without a shell commonly use.
const USER: u32 = 65_532;

const DATA: &str = "var/lib/alphorn";

/// Characters in a line of a PEM file.
const PEM_COLUMNS: usize = 64;

/// Creates the image. `system_programs` are paths of programs and libraries that it takes from this machine.
pub(super) fn image(contents: &Contents<'_>, system_programs: &[String], release: &Release) -> Result<File> {
    let version = release.semantic_version();
    let architecture = Architecture::current()?.container;
    let layer = layer(contents, system_programs)?.tar("", release.time)?;
    let configuration = serde_json::to_vec(&configuration(release, architecture, &digest(&layer)))?;
    let mut archive = Tree::default();
    let layer = add_blob(
        &mut archive,
        "application/vnd.oci.image.layer.v1.tar+gzip",
        gzip(&layer, release.compression)?,
    );
    let configuration = add_blob(&mut archive, "application/vnd.oci.image.config.v1+json", configuration);
    let manifest = json!({
        "schemaVersion": 2,
        "mediaType": "application/vnd.oci.image.manifest.v1+json",
        "config": configuration.descriptor,
        "layers": [layer.descriptor],
    });
    let manifest =
        add_blob(&mut archive, "application/vnd.oci.image.manifest.v1+json", serde_json::to_vec(&manifest)?);
    let mut named = manifest.descriptor;
    named["annotations"] = json!({
        "io.containerd.image.name": format!("docker.io/library/alphorn:{version}"),
        "org.opencontainers.image.ref.name": version,
    });
    let index = json!({
        "schemaVersion": 2,
        "mediaType": "application/vnd.oci.image.index.v1+json",
        "manifests": [named],
    });
    archive.add("index.json", serde_json::to_vec(&index)?);
    archive.add("oci-layout", serde_json::to_vec(&json!({ "imageLayoutVersion": "1.0.0" }))?);
    // Docker before version 25 reads only this file.
    let for_docker = json!([{
        "Config": configuration.path,
        "RepoTags": [format!("alphorn:{version}")],
        "Layers": [layer.path],
    }]);
    archive.add("manifest.json", serde_json::to_vec(&for_docker)?);
    let name = format!("alphorn-{version}-container-{architecture}.tar");
    Ok(File { name, content: archive.tar("", release.time)? })
}

/// The files that a container sees.
fn layer(contents: &Contents<'_>, system_programs: &[String]) -> Result<Tree> {
    let mut tree = Tree::default();
    tree.add_program("usr/bin/alphorn", contents.programs.standalone.as_slice());
    tree.add_program("usr/lib/alphorn/nats-server", contents.nats_server.program.as_slice());
    super::system_files::add(&mut tree, system_programs)?;
    tree.add("etc/passwd", format!("alphorn:x:{USER}:{USER}:Alphorn:/{DATA}:/sbin/nologin\n"));
    tree.add("etc/group", format!("alphorn:x:{USER}:\n"));
    tree.add("etc/nsswitch.conf", "hosts: files dns\n");
    tree.add("etc/ssl/certs/ca-certificates.crt", authorities()?);
    tree.add_folder("tmp", 0o1777, 0);
    tree.add_folder(DATA, 0o700, USER);
    tree.add("usr/share/doc/alphorn/LICENSE", contents.document("LICENSE")?);
    tree.add("usr/share/doc/alphorn/CHANGELOG.md", contents.document("CHANGELOG.md")?);
    tree.add("usr/share/doc/alphorn/notices", contents.notices.as_str());
    Ok(tree)
}

fn configuration(release: &Release, architecture: &str, layer: &str) -> Value {
    json!({
        "created": release.date,
        "architecture": architecture,
        "os": "linux",
        "config": {
            "User": format!("{USER}:{USER}"),
            "Env": [format!("ALPHORN_DATA_DIR=/{DATA}")],
            "Entrypoint": ["/usr/bin/alphorn"],
            "Cmd": ["serve"],
            "ExposedPorts": { "8448/tcp": {}, "3478/udp": {}, "3478/tcp": {} },
            "Volumes": { format!("/{DATA}"): {} },
            "WorkingDir": "/",
            "StopSignal": "SIGTERM",
            "Labels": {
                "org.opencontainers.image.title": "Alphorn",
                "org.opencontainers.image.description": "Matrix homeserver with its own web client",
                "org.opencontainers.image.licenses": "Apache-2.0",
                "org.opencontainers.image.version": release.semantic_version(),
            },
        },
        "rootfs": { "type": "layers", "diff_ids": [layer] },
        "history": [{ "created": release.date, "created_by": "cargo xtask package" }],
    })
}

/// A part of the image, stored under its digest.
struct Blob {
    path: String,
    descriptor: Value,
}

fn add_blob(archive: &mut Tree, media_type: &str, content: Vec<u8>) -> Blob {
    let digest = digest(&content);
    let path = format!("blobs/{}", digest.replace(':', "/"));
    let descriptor = json!({ "mediaType": media_type, "digest": digest, "size": content.len() });
    archive.add(&path, content);
    Blob { path, descriptor }
}

fn digest(content: &[u8]) -> String {
    format!("sha256:{}", hex::encode(Sha256::digest(content)))
}

/// The certificate authorities that Mozilla trusts, for requests to push gateways.
fn authorities() -> Result<String> {
    let mut text = String::new();
    for certificate in webpki_root_certs::TLS_SERVER_ROOT_CERTS {
        let encoded = STANDARD.encode(certificate);
        text.push_str("-----BEGIN CERTIFICATE-----\n");
        for line in encoded.as_bytes().chunks(PEM_COLUMNS) {
            writeln!(text, "{}", std::str::from_utf8(line)?)?;
        }
        text.push_str("-----END CERTIFICATE-----\n");
    }
    Ok(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blobs_are_found_by_their_digest() {
        let mut archive = Tree::default();
        let blob = add_blob(&mut archive, "text/plain", b"abc".to_vec());
        let sum = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
        assert_eq!(blob.path, format!("blobs/sha256/{sum}"));
        assert_eq!(blob.descriptor["digest"], format!("sha256:{sum}"));
        assert_eq!(archive.files().collect::<Vec<_>>(), [(blob.path.as_str(), &b"abc"[..])]);
    }

    #[test]
    fn server_of_the_image_is_not_root_and_owns_its_data() {
        let configuration = configuration(&super::super::release::example(), "amd64", "sha256:0");
        assert_eq!(configuration["config"]["User"], "65532:65532");
        assert_eq!(configuration["config"]["Env"][0], "ALPHORN_DATA_DIR=/var/lib/alphorn");
    }

    #[test]
    fn authorities_are_certificates_in_pem_format() {
        let text = authorities().unwrap();
        assert!(text.matches("BEGIN CERTIFICATE").count() > 100);
        assert!(text.lines().all(|line| line.len() <= PEM_COLUMNS));
    }
}
