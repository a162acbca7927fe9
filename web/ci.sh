#!/usr/bin/env bash
# The steps of `cargo xtask ci` for the web client: `check` (types, style, layers, the harness, the budget), `unit`,
# and `e2e` (tests with Chromium and the compiled server) with its part `journeys`.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

case "${1:-}" in
check)
  ./build.sh --packages
  npm run --silent check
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
  [ "$1" = e2e ] || exec npm run --silent e2e -- --journeys
  npm run --silent e2e
  ;;
*)
  echo "usage: web/ci.sh check|unit|e2e|journeys" >&2
  exit 1
  ;;
esac
