#!/bin/sh
# Recovery: etcd has quorum, so the broken members are replaced.
# Read PROOF.md in this directory first. preflight.yml checks the live hosts, prepare.yml prepares what kubespray's playbook assumes,
# and verify.yml checks the result. Run this script with --help for its options.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
newline='
'

usage() {
  cat <<'END'
Usage: recover.sh [--preflight] [OPTION...]

Runs the recovery described in PROOF.md. This modifies the hosts. Run it again to resume an interrupted recovery.
With --preflight, it only checks the live hosts, and changes nothing.
Set KUBESPRAY_DIR to the kubespray directory, unless you passed --kubespray-dir to quorate inventory.

The following options are passed to every ansible-playbook run. All other options are rejected.
  -K, --ask-become-pass      --become-password-file FILE
  -k, --ask-pass             --connection-password-file FILE
  -J, --ask-vault-pass       --vault-password-file FILE        --vault-id [LABEL@]SOURCE
  -u, --user USER            --private-key FILE
  -v, --verbose

Ansible prompts for passwords once per playbook. Use a password file for an unattended run.
END
}

# Prints a path as a word that can be pasted into a shell.
quote() {
  case $1 in
    *[!A-Za-z0-9_./-]*) printf "'%s'\n" "$(printf '%s\n' "$1" | sed "s/'/'\\\\''/g")" ;;
    *) printf '%s\n' "$1" ;;
  esac
}

fail() {
  printf '%s\n' "$1" >&2
  exit 1
}

refuse() {
  fail "recover.sh: $1. Nothing was run; see --help."
}

# Rejects an option that is repeated with a different value. Ansible would silently use the last value.
given=$newline
allow_once() {
  case $given in
    *"$newline$1=$2$newline"*) ;;
    # guard: recover-conflicting-options
    *"$newline$1="*) refuse "$1 is given more than once, with different values" ;;
  esac
  given=$given$1=$2$newline
}

# Prints the absolute path of an option's file, because the playbooks run in kubespray's directory.
absolute_file() {
  case $2 in
    /*) file=$2 ;;
    \~/*) file=$HOME/${2#*/} ;;
    *) file=$PWD/$2 ;;
  esac
  # A pipe would be empty for the second playbook.
  if [ ! -f "$file" ] || [ ! -r "$file" ]; then
    # guard: recover-unreadable-option-file
    refuse "$1: $2 is not a readable regular file"
  fi
  printf '%s\n' "$file"
}

# Validates $value for $option, and makes any path in it absolute.
check_value() {
  case $option in
    -u | --user)
      allow_once --user "$value"
      ;;
    --private-key | --key-file)
      value=$(absolute_file "$option" "$value")
      allow_once --private-key "$value"
      ;;
    --become-* | --conn*)
      value=$(absolute_file "$option" "$value")
      allow_once "${option%-pass*}-password-file" "$value"
      ;;
    --vault-id)
      case $value in
        prompt | *@prompt) ;;
        *@*) value=${value%%@*}@$(absolute_file "$option" "${value#*@}") ;;
        *) value=$(absolute_file "$option" "$value") ;;
      esac
      ;;
    *)
      value=$(absolute_file "$option" "$value")
      ;;
  esac
}

# Shifts each argument off "$@" and appends the validated form to pass to Ansible.
only_preflight=no
remaining=$#
while [ "$remaining" -gt 0 ]; do
  argument=$1
  option=${argument%%=*}
  shift
  remaining=$((remaining - 1))
  case $option in
    -h | --help)
      usage
      exit 0
      ;;
    --preflight)
      # guard: recover-preflight-with-value
      [ "$option" = "$argument" ] || refuse "$option takes no value"
      only_preflight=yes
      ;;
    -K | --ask-become-pass | -k | --ask-pass | -J | --ask-vault-pass | --ask-vault-password | -v | -vv | -vvv | -vvvv | --verbose)
      # guard: recover-flag-with-value
      [ "$option" = "$argument" ] || refuse "$option takes no value"
      set -- "$@" "$option"
      ;;
    -u | --user | --private-key | --key-file | --become-password-file | --become-pass-file | --connection-password-file | \
      --vault-id | --vault-password-file | --vault-pass-file)
      if [ "$option" != "$argument" ]; then
        value=${argument#*=}
      elif [ "$remaining" -gt 0 ]; then
        value=$1
        shift
        remaining=$((remaining - 1))
      else
        value=
      fi
      case $value in
        # guard: recover-option-without-value
        "" | -*) refuse "$option needs a value" ;;
      esac
      check_value
      set -- "$@" "$option" "$value"
      ;;
    -C | --check | -D | --diff | --syntax-check | --list-hosts | --list-tasks | --list-tags)
      # guard: recover-dry-run
      refuse "$option is not supported: a recovery has no dry run, but --preflight checks the hosts and PROOF.md lists the steps"
      ;;
    -e | --extra-vars | -i | --inventory)
      # guard: recover-other-inventory
      refuse "$option would change the verified inventory or variables: pass it to quorate inventory instead"
      ;;
    *)
      # guard: recover-unknown-option
      refuse "$option is not supported"
      ;;
  esac
done

cd "${KUBESPRAY_DIR:-.}"

# The copies in preserved/ are not encrypted, and the host that made them still has them.
remove_working_files() {
  rm -rf "$here/decrypted" "$here/preserved" "$here/fact-cache"
}

if [ -e "$here/finished" ]; then
  remove_working_files
  echo "this recovery already finished ($(cat "$here/finished")), so no host was checked; for a new outage, run quorate inventory with a new output directory"
  # guard: recover-preflight-after-finish
  [ "$only_preflight" = no ] || exit 1
  # guard: recover-again-after-finish
  exit 0
fi

# Detect a missing playbook now, before etcd is stopped.
for playbook in recover-control-plane.yml "$here/guard-reset.yml" "$here/preflight.yml" "$here/prepare.yml" "$here/finish.yml" "$here/verify.yml"; do
  if [ ! -f "$playbook" ]; then
    # guard: recover-outside-kubespray
    fail "$playbook not found in $(pwd). Run this script from the kubespray directory, or run: KUBESPRAY_DIR=DIR $(quote "$here/recover.sh")"
  fi
done

# kubespray v2.28.1 requires ansible-core >= 2.16.4 and < 2.17.0.
version=$(ansible-playbook --version | sed -n '1s/^ansible-playbook [^0-9]*\([0-9][0-9.]*\).*/\1/p')
below=2.17.0
if ! printf '%s\n' 2.16.4 "$version" "$below" | sort -V -C || [ "$version" = "$below" ]; then
  # guard: recover-wrong-ansible-version
  fail "ansible-playbook is version ${version:-unknown}. kubespray v2.28.1 requires ansible-core >= 2.16.4 and < 2.17.0."
fi

umask 077
watcher=
if [ -n "${QUORATE_TIED:-}" ]; then
  # The caller stores the output, and task results may contain secrets. So the full output goes to a private file, and only
  # task names, hosts and the recap are printed.
  log=$here/ansible.log
  group=$(ps -o pgid= -p $$ | tr -d ' ')
  if [ "$group" != "$$" ] && command -v setsid >/dev/null; then
    [ "$only_preflight" = no ] || set -- --preflight "$@"
    exec setsid sh "$here/$(basename "$0")" "$@"
  fi
  # Stop the playbook when the caller exits, because nothing else could stop it then.
  (
    trap '' INT TERM HUP
    while kill -0 "$PPID" 2>/dev/null && kill -0 $$ 2>/dev/null; do
      sleep 1
    done
    if [ "$group" = "$$" ]; then
      kill -s INT -- -$$
      sleep 5
      kill -s KILL -- -$$
    fi
  ) </dev/null >/dev/null 2>&1 &
  watcher=$!
fi

# print_report TITLE FILE
print_report() {
  [ -f "$here/$2" ] || return 0
  printf '\n%s (%s):\n' "$1" "$here/$2"
  sed 's/^/  /' "$here/$2"
}

print_result() {
  print_report "Live checks before the recovery" preflight.txt
  if [ -e "$here/finished" ]; then
    print_report "Live checks after the recovery" verify.txt
    printf '\n%s\n' "The recovery finished. Left for you:"
    printf '  - %s\n' 'In hosts.ini, set etcd_member_name=cp1 for cp1.'
    printf '  - %s\n' 'If a Quorate project declares this cluster, run in it: quorate capture --update --inventory hosts.ini'
  elif [ "$only_preflight" = no ] && [ -e "$here/started" ]; then
    printf '\n%s\n' "The recovery did not finish. Fix the error above, then run $(quote "$here/recover.sh") again to resume it." >&2
  fi
}

has_played=no
on_exit() {
  [ -z "$watcher" ] || kill -KILL "$watcher" 2>/dev/null || true
  [ "$has_played" = no ] || print_result
}
trap on_exit EXIT
# dash skips the EXIT trap when a signal ends it. With a watcher that is wanted, because the watcher must outlive this script.
[ -n "$watcher" ] || trap 'exit 130' INT

# Ansible inherits the lock, so a playbook that outlives this script keeps a second run out. macOS has no flock, but Ansible needs Python.
take_lock() {
  if command -v flock >/dev/null; then
    flock -n 9
  else
    python3 -c 'import fcntl; fcntl.flock(9, fcntl.LOCK_EX | fcntl.LOCK_NB)' 2>/dev/null
  fi
}
exec 9>"$here/.lock"
# guard: recover-while-running
take_lock || fail "this recovery is already running. Wait for it, or stop its ansible-playbook."

# Prints the last task that failed on a host.
report_failure() {
  reported=yes
  last=${failures##*"$newline$1: "}
  [ "$last" != "$failures" ] || last='a task'
  printf '%s failed on %s: see %s for details\n' "${last%%"$newline"*}" "$1" "$log" >&2
}

# Logs Ansible's output and prints its progress. A failed task may be ignored or rescued, so only the hosts that the recap
# lists as failed or unreachable are reported.
show_progress() {
  trap '' INT TERM HUP
  recap=
  reported=
  task=
  failures=$newline
  while IFS= read -r line || [ -n "$line" ]; do
    printf '%s\n' "$line" >>"$log"
    case $line in
      "PLAY RECAP "*)
        recap=yes
        printf '%s\n' "$line"
        ;;
      "PLAY ["*)
        printf '%s\n' "$line"
        ;;
      "TASK ["* | "RUNNING HANDLER ["*)
        task=${line%%]*}]
        printf '%s\n' "$task"
        ;;
      "changed: ["*)
        printf '%s\n' "${line%%]*}]"
        ;;
      "fatal: ["* | "failed: ["*)
        printf '%s\n' "${line%%]*}]"
        # Quorate's own messages contain no secret.
        case $line in
          *'"quorate: '*)
            message=${line##*\"quorate: }
            printf '%s\n' "${message%%\"*}" >&2
            ;;
        esac
        host=${line#*\[}
        host=${host%%]*}
        # A delegated task prints "host -> delegate".
        failures="$failures${host%% *}: $task$newline"
        ;;
      *)
        [ -n "$recap" ] || continue
        printf '%s\n' "$line"
        case $line in
          *" unreachable="[1-9]* | *" failed="[1-9]*) report_failure "${line%% *}" ;;
        esac
        ;;
    esac
  done
  if [ -e "$here/.failed" ] && [ -z "$reported" ]; then
    printf 'ansible-playbook exited without a recap: see %s for its output\n' "$log" >&2
  fi
}

# Runs one ansible-playbook, and exits if it fails.
play() {
  if [ -z "${QUORATE_TIED:-}" ]; then
    # guard: recover-after-failed-playbook
    "$@"
    return
  fi
  # Write the marker first, so that a killed run also counts as failed.
  echo 1 >"$here/.failed"
  if "$@" </dev/null 2>&1; then
    rm "$here/.failed"
  else
    echo $? >"$here/.failed"
  fi | show_progress
  if [ -e "$here/.failed" ]; then
    code=$(cat "$here/.failed")
    rm "$here/.failed"
    # guard: recover-after-failed-logged-playbook
    exit "$code"
  fi
}

# Checks playbook syntax before any change is made. Ansible's error may quote a line with a secret, so it goes to a file.
check_syntax() {
  if ! "$@" --syntax-check </dev/null >"$here/syntax-check.log" 2>&1; then
    # guard: recover-invalid-playbook
    fail "the playbook syntax check failed, and nothing was changed: see $here/syntax-check.log for details"
  fi
  rm "$here/syntax-check.log"
}

check_syntax ansible-playbook -b -i recovery/hosts.ini -e @recovery/recovery-vars.yml "$here/prepare.yml" "$here/finish.yml" "$here/verify.yml" "$@"
check_syntax ansible-playbook -b -i recovery/hosts.ini -e @recovery/recovery-vars.yml "$here/guard-reset.yml" recover-control-plane.yml --limit etcd,kube_control_plane "$@"

# Facts from before the outage may be wrong, so the recovery has its own cache.
rm -rf "$here/fact-cache" "$here/preflight.txt" "$here/verify.txt"
export ANSIBLE_CACHE_PLUGIN=jsonfile ANSIBLE_CACHE_PLUGIN_CONNECTION="$here/fact-cache" QUORATE_OWN_FACT_CACHE=1
export ANSIBLE_TASK_TIMEOUT="${ANSIBLE_TASK_TIMEOUT:-3600}"

has_played=yes
if [ "$only_preflight" = yes ]; then
  play ansible-playbook -b -i recovery/hosts.ini -e @recovery/recovery-vars.yml "$here/preflight.yml" "$@"
  exit 0
fi
[ ! -e "$here/started" ] || echo "resuming the recovery that started at $(cat "$here/started")"
# prepare.yml begins with the preflight.
play ansible-playbook -b -i recovery/hosts.ini -e @recovery/recovery-vars.yml "$here/prepare.yml" "$@"
play ansible-playbook -b -i recovery/hosts.ini -e @recovery/recovery-vars.yml "$here/guard-reset.yml" recover-control-plane.yml --limit etcd,kube_control_plane "$@"
play ansible-playbook -b -i recovery/hosts.ini -e @recovery/recovery-vars.yml "$here/finish.yml" "$here/verify.yml" "$@"
date -u +%Y-%m-%dT%H:%M:%SZ >"$here/finished"
remove_working_files
