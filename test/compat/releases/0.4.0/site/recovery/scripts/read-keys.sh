# shellcheck shell=sh
# Prints the key files of SET (etcd or kubernetes) as lines of "NAME BASE64", for place-keys.sh.
names=$(key_files "$SET")
# kubespray needs the workers' etcd certificates for some network plugins.
if [ "$SET" = etcd ]; then for worker in $WORKERS; do names="$names node-$worker.pem node-$worker-key.pem"; done; fi
for name in $names; do
  content=$(read_key_file "$name" | openssl base64 -A)
  [ -z "$content" ] || printf '%s %s\n' "$name" "$content"
done
