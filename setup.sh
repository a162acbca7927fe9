#!/usr/bin/env bash
# Installs the missing packages for building, running and testing Alphorn on Debian 12 with Rust (rustup) and Node (with
# npm). Uses sudo if necessary. Called by ./run, ./test and cargo xtask setup.
set -euo pipefail

need() { command -v "$1" >/dev/null 2>&1; }

# rustup does not install a linker and the headers of libc, which the bundled SQLite and ring need. `cargo xtask tidy`
# needs git, and cargo needs certificates for its downloads.
packages=()
need cc || packages+=(gcc)
[ -e /usr/include/stdlib.h ] || packages+=(libc6-dev)
# libopus is built with these.
need cmake || packages+=(cmake)
need make || need ninja || packages+=(make)
need git || packages+=(git)
[ -e /etc/ssl/certs/ca-certificates.crt ] || packages+=(ca-certificates)
# Tests use a real ACME server, and compare rotas with a second implementation in Python.
if [ "${for_tests:-}" = true ]; then
  need pebble || packages+=(pebble)
  # A client that speaks HTTP/2.
  need curl || packages+=(curl)
  # A second verifier checks the proofs of approvals.
  python3 -c 'import nacl' 2>/dev/null || /usr/bin/python3 -c 'import nacl' 2>/dev/null || packages+=(python3-nacl)
  python3 -c 'import json, zoneinfo' 2>/dev/null || packages+=(python3)
  # Linters of scripts.
  need shellcheck || packages+=(shellcheck)
  python3 -c 'import ensurepip' 2>/dev/null || packages+=(python3-venv)
  # Independent verifiers check signatures and timestamps of the journal.
  need openssl || packages+=(openssl)
  [ -e /usr/share/zoneinfo/Europe/Zurich ] || packages+=(tzdata)
  # Drills connect simulated machines.
  need ip || packages+=(iproute2)
  # Drills change the clock of a node.
  compgen -G '/usr/lib/*/faketime/libfaketimeMT.so.1' >/dev/null || [ -e /usr/lib/faketime/libfaketimeMT.so.1 ] ||
    [ -e "${ALPHORN_FAKETIME:-}" ] || packages+=(libfaketime)
  if [[ " $* " =~ \ --(full|all|suites)\  ]]; then
    # Real phones, and what the desktop program is built with.
    need sipp || packages+=(sip-tester)
    need baresip || packages+=(baresip-core)
    need espeak-ng || packages+=(espeak-ng)
    pkg-config --exists gtk4 2>/dev/null || packages+=(libgtk-4-dev pkg-config)
  fi
  # The outage drill of the fuller tiers runs as root, with a name server and a directory.
  if [[ " $* " =~ \ --(full|all|suites)\  ]] && [ "$(id -u)" -eq 0 ]; then
    [ -e /usr/sbin/dnsmasq ] || packages+=(dnsmasq-base)
    # The drill of several sites cuts their links.
    [ -e /usr/sbin/nft ] || packages+=(nftables)
    if [ ! -e /usr/sbin/slapd ]; then
      # Without a configuration, the package starts no service.
      ! need debconf-set-selections || debconf-set-selections <<<'slapd slapd/no_configuration boolean true'
      packages+=(slapd)
    fi
  fi
fi

if [ ${#packages[@]} -gt 0 ]; then
  if ! need apt-get; then
    echo "error: ${packages[*]} missing, and there is no apt-get: install them by hand" >&2
    exit 1
  fi
  as_root=()
  if [ "$(id -u)" -ne 0 ]; then
    need sudo || { echo "error: cannot install ${packages[*]} without root or sudo" >&2; exit 1; }
    as_root=(sudo)
  fi
  echo "installing ${packages[*]}"
  "${as_root[@]}" apt-get update -qq
  "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
    -o Dpkg::Use-Pty=0 "${packages[@]}" >/dev/null
fi

# rustup's folder is only in PATH after the next login.
if ! need cargo && [ -f "$HOME/.cargo/env" ]; then
  . "$HOME/.cargo/env"
fi
if ! need cargo; then
  echo "error: cargo is not in PATH: install Rust from https://rustup.rs" >&2
  exit 1
fi
if ! need node || ! need npm || ! printf '%s\n' v26 "$(node --version)" | sort --check=quiet --version-sort; then
  echo "error: the web client needs Node 26 or newer and npm: https://nodejs.org" >&2
  exit 1
fi
if need rustup; then
  cargo fmt --version >/dev/null 2>&1 || rustup --quiet component add rustfmt
  cargo clippy --version >/dev/null 2>&1 || rustup --quiet component add clippy
fi

target_folder() {
  cargo metadata --no-deps --format-version 1 | node -p 'JSON.parse(fs.readFileSync(0)).target_directory'
}

# The server embeds the web client. Cargo downloads its packages meanwhile, and the build reports if that has failed.
build_web_client() {
  cargo fetch --quiet --locked --target host-tuple 2>/dev/null &
  local download=$!
  ./web/build.sh
  wait "$download" || true
}
