#!/bin/bash
# nginx-image.sh DEST: DEST/image.tar, an image with this machine's nginx and its stream module, for kubespray's nginx-proxy.
set -euo pipefail
dest=$1
parts=$(mktemp -d "$dest.partial.XXXXXX")
root=$(mktemp -d)
trap 'rm -rf "$parts" "$root"' EXIT

module=/usr/lib/nginx/modules/ngx_stream_module.so
mapfile -t libraries < <(ldd /usr/sbin/nginx | grep -o '/[^ ]*')
for file in /usr/sbin/nginx "$module" "${libraries[@]}"; do install -D "$file" "$root$file"; done
mkdir -p "$root"/{etc,var/lib/nginx,var/log/nginx}
echo root:x:0:0::/: >"$root/etc/passwd"
echo root:x:0: >"$root/etc/group"
entrypoint="[\"nginx\", \"-g\", \"load_module $module; daemon off; user root; pid /tmp/nginx.pid;\"]"
bash "$(dirname "$0")/image-archive.sh" "$parts/image.tar" registry.local/nginx:1 "$entrypoint" "$root"
mv -T "$parts" "$dest"
