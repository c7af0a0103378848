#!/bin/bash
# image-archive.sh ARCHIVE NAME ENTRYPOINT PROGRAM...: an image archive for `ctr images import`, with the programs in /usr/local/bin
# and nothing else. A directory is copied to the root. ENTRYPOINT is JSON. PATH has to be in the image's configuration.
set -euo pipefail
archive=$1 name=$2 entrypoint=$3
shift 3
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

mkdir -p "$scratch/root/usr/local/bin" "$scratch/root/etc"
mkdir -m 1777 "$scratch/root/tmp"
for program in "$@"; do
  if [ -d "$program" ]; then
    cp -a "$program/." "$scratch/root/"
    continue
  fi
  ln "$program" "$scratch/root/usr/local/bin/" 2>/dev/null || cp "$program" "$scratch/root/usr/local/bin/"
  # The programs from conda-forge link no library, but they name the system's loader.
  loader=$(head -c 4096 "$program" | grep -aoE '/lib(64)?/ld-linux[-a-z0-9]*[.]so[.][0-9]' | head -n 1) || true
  if [ -n "$loader" ]; then install -D "$loader" "$scratch/root$loader"; fi
done
tar -C "$scratch/root" --sort=name --owner=0 --group=0 --numeric-owner -cf "$scratch/layer.tar" .
sum=$(sha256sum "$scratch/layer.tar" | cut -d' ' -f1)
jq -n --arg sum "sha256:$sum" --argjson entrypoint "$entrypoint" --arg architecture "$(go env GOARCH)" '{
  architecture: $architecture, os: "linux",
  config: {Env: ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"], Entrypoint: $entrypoint},
  rootfs: {type: "layers", diff_ids: [$sum]}}' >"$scratch/config.json"
jq -n --arg name "$name" '[{Config: "config.json", RepoTags: [$name], Layers: ["layer.tar"]}]' >"$scratch/manifest.json"
tar -C "$scratch" -cf "$archive" config.json manifest.json layer.tar
