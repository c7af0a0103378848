#!/bin/bash
# Runs the command in its arguments, which is ssh, and injects a fault into the session's requests between the two numbers in $CASE/range.
# Requests are counted from 1, across sessions. Everything that the node prints is appended to $CASE/received.
inject() {
  local LC_ALL=C line first last count=0 state=clean
  # All cases share one sshd, so each has its own lock and its own state.
  echo "export CASE=$CASE QUORATE_LOCK_FOLDER=$CASE/locks"
  while IFS= read -r line; do
    case "$state $line" in
      *" begin_request "*)
        echo >>"$CASE/requests"
        count=$(wc -l <"$CASE/requests")
        state=clean
        read -r first last <"$CASE/range"
        if ((count >= first && count <= last)); then
          state=armed
          echo "$count" >>"$CASE/injected"
        fi
        ;;
      "armed start_watchdog "*) ;;
      "armed "*)
        state=started
        echo "$BEFORE"
        ;;
    esac
    if [ "$state $line" = "started end_request" ]; then
      state=ending
      echo "$AFTER"
    fi
    printf '%s\n' "$line"
    if [ "$state $line" = "ending }" ] && [ -n "$CUT" ]; then
      kill -9 $$
    fi
  done
}
exec "$@" < <(inject 2>/dev/null) > >(exec tee -a "$CASE/received" 2>/dev/null)
