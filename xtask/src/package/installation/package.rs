//! Installs each kind of package with the commands of docs/install.

use std::fmt;
use std::path::Path;

use anyhow::Result;

use super::machine::{Machine, wait_for};

const UNPACK: &str = "\
tar -xzf package.tar.gz -C /usr/local --strip-components=1 --no-same-owner
useradd --system --user-group --home-dir /var/lib/alphorn --shell /usr/sbin/nologin alphorn
install -D -m 640 -g alphorn /usr/local/share/doc/alphorn/alphorn.toml /etc/alphorn/alphorn.toml";

/// Lets `alphorn` run a command in the container.
const COMMAND: &str = "\
printf '#!/bin/sh\nexec podman exec --interactive alphorn alphorn \"$@\"\n' >/usr/local/bin/alphorn
chmod +x /usr/local/bin/alphorn";

/// A kind of package.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Package {
    Debian,
    Archive,
    Image,
}

impl fmt::Display for Package {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Debian => "Debian package",
            Self::Archive => "archive",
            Self::Image => "container image",
        })
    }
}

impl Package {
    pub(super) const ALL: [Self; 3] = [Self::Debian, Self::Archive, Self::Image];

    /// How the name of its file ends.
    pub(super) const fn ending(self) -> &'static str {
        match self {
            Self::Debian => ".deb",
            Self::Archive => ".tar.gz",
            Self::Image => ".tar",
        }
    }

    /// Debian's packages that it needs, each after a comma.
    pub(super) const fn further(self) -> &'static str {
        if matches!(self, Self::Image) { ",crun,podman" } else { "" }
    }

    /// Installs and starts the server, and returns what that prints. Without a name, it serves its setup page.
    pub(super) fn install(self, machine: &Machine, file: &Path, name: Option<&str>) -> Result<String> {
        machine.copy(file, &format!("package{}", self.ending()))?;
        let with_name = |command: fn(&str) -> String| name.map(command).unwrap_or_default();
        match self {
            Self::Debian => {
                let answer = with_name(|name| {
                    format!("echo 'alphorn alphorn/server-name string {name}' | debconf-set-selections")
                });
                machine.run(&format!("{answer}\napt-get install --yes ./package.deb"))
            }
            Self::Archive => {
                let answer = with_name(|name| {
                    format!(
                        "sed -i 's/^#server_name = .*/server_name = \"{name}\"/' /etc/alphorn/alphorn.toml"
                    )
                });
                let start = "systemctl daemon-reload && systemctl enable --now alphorn";
                let show = if name.is_none() { "alphorn setup" } else { "" };
                machine.run(&format!("{UNPACK}\n{answer}\n{start}\n{show}"))
            }
            Self::Image => {
                let answer = with_name(|name| format!("--env ALPHORN_SERVER_NAME={name}"));
                let start = run_container(&format!("--detach --name alphorn {answer}"), "serve");
                machine.run(&format!("podman load --input package.tar\n{start}\n{COMMAND}"))?;
                wait_for("its address", || machine.run("podman logs alphorn 2>&1 | grep 'https\\?://'"))
            }
        }
    }

    /// Runs `alphorn cluster create` or `join`, after which the node and the log server run. Returns what it prints.
    pub(super) fn change_cluster(self, machine: &Machine, command: &str) -> Result<String> {
        if self != Self::Image {
            return machine.run(&format!("alphorn --json cluster {command}"));
        }
        machine.run("podman stop alphorn")?;
        let printed = machine.run(&run_container("--rm", &format!("--json cluster {command}")))?;
        machine.run(&run_container("--detach --name alphorn-log", "cluster log-server"))?;
        machine.run("podman start alphorn")?;
        Ok(printed)
    }
}

/// The command that runs the image with its volume, in the machine's network.
pub(super) fn run_container(options: &str, arguments: &str) -> String {
    format!(
        "podman run {options} --network host --cgroups disabled --volume alphorn:/var/lib/alphorn \
         $(podman images --noheading --format '{{{{.Repository}}}}:{{{{.Tag}}}}') {arguments}"
    )
}
