#!/bin/bash
# conda-package.sh SPEC DEST: a self-contained package from conda-forge, with its programs in DEST/bin. DEST appears whole or not at all.
set -euo pipefail
spec=$1 dest=$2

mkdir -p "$(dirname "$dest")"
exec 9>"$dest.lock"
flock 9
[ -d "$dest" ] && exit 0
parts=$(mktemp -d "$dest.partial.XXXXXX")
trap 'rm -rf "$parts"' EXIT

micromamba create --yes --quiet --prefix "$parts/env" --override-channels --channel conda-forge --no-deps "$spec"
mv -T "$parts/env" "$dest"
