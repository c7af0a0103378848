#!/bin/bash
# openssl.sh VERSION DEST: an older openssl from conda-forge, as DEST/bin/openssl. DEST appears whole or not at all.
set -euo pipefail
version=$1 dest=$2

mkdir -p "$(dirname "$dest")"
exec 9>"$dest.lock"
flock 9
[ -d "$dest" ] && exit 0
parts=$(mktemp -d "$dest.partial.XXXXXX")
trap 'rm -rf "$parts"' EXIT

micromamba create --yes --quiet --prefix "$parts/env" --override-channels --channel conda-forge --no-deps "openssl=$version"
mv -T "$parts/env" "$dest"
