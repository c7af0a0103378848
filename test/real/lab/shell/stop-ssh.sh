#!/bin/bash
# Replaces ssh on the PATH of a command under test. A step's script pauses before each effect that is not listed in
# $QUORATE_TEST_HOLD/passed, writes its name to /run/quorate-held on the node, and dies once that file is removed.
hold=$QUORATE_TEST_HOLD
real=/usr/bin/ssh
# Works line by line, because a session's input stays open. The added line has no single quotes, because a session receives a step's
# script as a quoted word.
stopping() {
  local LC_ALL=C line last step effect
  while IFS= read -r line; do
    case "$line" in
      # A step is identified by the line above its reason, without the parts that change from plan to plan.
      "# why: "*) step=$(sed -E 's/[0-9a-f]*[0-9][0-9a-f]+|[^A-Za-z0-9 ./:-]//g' <<<"${last##*# }" | cut -c 1-80) ;;
      "# effect: "*)
        read -r _ _ effect _ <<<"$line"
        if ! grep -qsxF -- "$step > $effect" "$hold/passed"; then
          echo "echo \"$step > $effect\" > /run/quorate-held; while [ -e /run/quorate-held ]; do sleep 0.1; done; kill -9 0"
        fi
        ;;
    esac
    last=$line
    printf '%s\n' "$line"
  done
}
if [[ "$*" == *"sh -s"* ]]; then
  exec "$real" "$@" < <(stopping 2>/dev/null)
elif [[ "$*" =~ head\ -c\ ([0-9]+) ]]; then
  # Data follows the script, whose length is in the command.
  length=${BASH_REMATCH[1]}
  script=$(mktemp "$hold/script.XXXXXX")
  {
    head -c "$length"
    echo
  } | stopping >"$script"
  exec "$real" "${@//head -c $length/head -c $(wc -c <"$script")}" < <(cat "$script" - 2>/dev/null)
fi
exec "$real" "$@"
