#!/usr/bin/env bash
# Builds the web client into web/dist if its sources have changed. The latest builds are cached in the user's cache
# folder. Called by ./run, ./test and `cargo xtask ci`. With --packages, only fetches the packages.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

if ! command -v node >/dev/null 2>&1 || ! command -v npm >/dev/null 2>&1; then
  echo "error: the web client needs Node 26 or newer and npm; both come from https://nodejs.org" >&2
  exit 1
fi

hash_of() { sha256sum | cut -c1-32; }
fetch_packages() {
  local key
  key=$(cat package-lock.json .npmrc | hash_of)
  if [ "$(cat node_modules/.alphorn-key 2>/dev/null)" != "$key" ]; then
    echo "downloading the web client's packages: about a minute"
    npm ci --no-audit --no-fund --prefer-offline --loglevel=error
    echo "$key" >node_modules/.alphorn-key
  fi
}
if [ "${1:-}" = --packages ]; then
  fetch_packages
  exit
fi

sources=(index.html setup.html manual.html package.json package-lock.json vite.config.ts tsconfig.json src public scripts build)
# What build/manual/sources.ts reads. crates/client/web/build.rs copies the same.
manual=(../docs ../bench/results ../CHANGELOG.md)
key=$(find "${sources[@]}" "${manual[@]}" -type f ! -name '*.gen.ts' \
  ! -path '../docs/decisions/*' ! -path '../docs/contributors/*' -print0 | LC_ALL=C sort -z | xargs -0 sha256sum | hash_of)
if [ -f dist/index.html ] && [ "$(cat dist/.key 2>/dev/null)" = "$key" ]; then
  exit 0
fi
cache=${XDG_CACHE_HOME:-$HOME/.cache}/alphorn/web
if [ -f "$cache/$key.tar" ]; then
  rm -rf dist
  mkdir dist
  # With their old times, cargo would not notice that the files have changed.
  tar -xmf "$cache/$key.tar" -C dist
else
  fetch_packages
  echo "building the web client: less than a minute"
  npm run --silent build
  echo "$key" >dist/.key
  if mkdir -p "$cache" 2>/dev/null; then
    tar -cf "$cache/$key.tar.$$" -C dist . && mv "$cache/$key.tar.$$" "$cache/$key.tar"
    # Only the latest builds remain.
    ls -1t "$cache"/*.tar | tail -n +6 | while read -r old; do rm -f "$old"; done
  fi
fi
echo "built the web client"
