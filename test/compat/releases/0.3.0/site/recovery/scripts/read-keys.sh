# shellcheck shell=sh
# Prints the key files of SET (etcd or kubernetes) as lines of "NAME BASE64", for place-keys.sh.
for name in $(key_files "$SET"); do
  content=$(read_key_file "$name" | openssl base64 -A)
  [ -z "$content" ] || printf '%s %s\n' "$name" "$content"
done
