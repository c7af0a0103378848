# shellcheck shell=sh
# Runs on the controller. Gives the recovery in DIRECTORY a random ID, which names its markers and archives on the hosts.
cd "$DIRECTORY" || exit
if [ ! -s id ]; then
  # The letter keeps Ansible from reading the ID as a number.
  random=$(openssl rand -hex 6)
  echo "a$random" >id.partial
  mv id.partial id
fi
[ -s started ] || date -u +%Y-%m-%dT%H:%M:%SZ >started
