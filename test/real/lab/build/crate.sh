#!/bin/bash
# crate.sh DEST ARGUMENT...: the programs of a Rust crate in DEST/bin. The arguments go to `cargo install`. DEST appears whole or not at all.
set -euo pipefail
dest=$1
shift

mkdir -p "$(dirname "$dest")"
exec 9>"$dest.lock"
flock 9
[ -d "$dest" ] && exit 0
parts=$(mktemp -d "$dest.partial.XXXXXX")
trap 'rm -rf "$parts"' EXIT

# Optimize little, so that the build is short.
export CARGO_PROFILE_RELEASE_OPT_LEVEL=1 CARGO_PROFILE_RELEASE_LTO=off CARGO_PROFILE_RELEASE_CODEGEN_UNITS=16
cargo install --quiet --locked --root "$parts/root" --target-dir "$parts/target" "$@"
mv -T "$parts/root" "$dest"
