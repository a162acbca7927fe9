#!/usr/bin/env bash
# Installs the missing packages for building Alphorn on Debian 12 with Rust (rustup) and Node (with npm). Called by ./run, ./test
# and cargo xtask setup. What tests need is in tests/catalogue.toml.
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
[ ${#packages[@]} -eq 0 ] || "$(dirname "${BASH_SOURCE[0]}")/xtask/install-packages" "${packages[@]}"

# rustup's folder is only in PATH after the next login.
if ! need cargo && [ -f "$HOME/.cargo/env" ]; then
  # shellcheck source=/dev/null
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
