#!/bin/bash
# Stands before ssh on the PATH of a command under test. A step's script that it carries stops before each effect that is not listed in
# $QUORATE_TEST_HOLD/passed, writes its name to /run/quorate-held on the node, and dies once that file is removed.
hold=$QUORATE_TEST_HOLD
real=/usr/bin/ssh
stopping() {
  awk -v passed="$hold/passed" '
    BEGIN { while ((getline line < passed) > 0) done[line] = 1 }
    # A step is known by the line above its reason, without what changes from plan to plan.
    /^# why: / { step = last; gsub(/[0-9a-f]*[0-9][0-9a-f]+|[^A-Za-z0-9 .\/:-]/, "", step); step = substr(step, 2, 80) }
    /^# effect: / && !((step " > " $3) in done) {
      print "echo \047" step " > " $3 "\047 > /run/quorate-held; while [ -e /run/quorate-held ]; do sleep 0.1; done; kill -9 0"
    }
    { last = $0; print }'
}
script=$(mktemp "$hold/script.XXXXXX")
if [[ "$*" == *"sh -s"* ]]; then
  stopping >"$script"
  exec "$real" "$@" <"$script"
elif [[ "$*" =~ head\ -c\ ([0-9]+) ]]; then
  # Data comes behind the script, whose length the command names.
  length=${BASH_REMATCH[1]}
  head -c "$length" | stopping >"$script"
  exec "$real" "${@//head -c $length/head -c $(wc -c <"$script")}" < <(cat "$script" -)
fi
exec "$real" "$@"
