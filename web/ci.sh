#!/usr/bin/env bash
# The steps of `cargo xtask ci` for the web client: `check` (types, layers, tests, budget) with its part `unit`,
# and `e2e` (tests with Chromium and the compiled server) with its part `journeys`.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

case "${1:-}" in
check)
  ./build.sh --packages
  npm run --silent check
  npm test --silent
  npm run --silent test:harness
  ./build.sh
  npm run --silent budget
  ;;
unit)
  ./build.sh --packages
  npm test --silent
  ;;
e2e | journeys)
  ./build.sh --packages
  ./build.sh
  if [ -z "${CHROMIUM:-}" ] && ! type chromium chromium-headless-shell >/dev/null 2>&1; then
    as_root=()
    [ "$(id -u)" -eq 0 ] || as_root=(sudo)
    echo "installing chromium"
    "${as_root[@]}" apt-get update -qq
    "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
      -o Dpkg::Use-Pty=0 chromium chromium-headless-shell >/dev/null
  fi
  [ "$1" = e2e ] || exec npm run --silent e2e -- --journeys
  npm run --silent e2e
  ;;
*)
  echo "usage: web/ci.sh check|unit|e2e|journeys" >&2
  exit 1
  ;;
esac
