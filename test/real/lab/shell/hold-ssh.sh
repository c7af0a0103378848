#!/bin/bash
# Replaces ssh on the PATH of a command under test. A step's script pauses before the effect whose index is in $QUORATE_TEST_HOLD/point
# (from 0, across all scripts). It then creates /run/quorate-held on the node, and continues once /run/quorate-let-go exists.
hold=$QUORATE_TEST_HOLD
real=/usr/bin/ssh
# Works line by line, because a session's input stays open.
holding() {
  local LC_ALL=C line effect
  while IFS= read -r line; do
    if [[ "$line" == "# effect: "* ]]; then
      read -r _ _ effect _ <<<"$line"
      (
        flock 9
        count=$(cat "$hold/count" 2>/dev/null || echo 0)
        if [ "$count" = "$(cat "$hold/point")" ]; then
          echo "touch /run/quorate-held; while [ ! -e /run/quorate-let-go ]; do sleep 0.1; done"
        fi
        echo "$effect" >>"$hold/effects"
        echo "$((count + 1))" >"$hold/count"
      ) 9>"$hold/lock"
    fi
    printf '%s\n' "$line"
  done
}
if [[ "$*" == *"sh -s"* ]]; then
  exec "$real" "$@" < <(holding 2>/dev/null)
fi
exec "$real" "$@"
