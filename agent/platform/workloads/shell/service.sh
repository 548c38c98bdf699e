# shellcheck shell=sh
# The script `start` in a service's folder. container-files.ts defines the variables, `await_dependencies` and
# `dependencies_of`.
#   up CONTAINER...  starts them in order. It writes what it waits for to `waiting`, and why it gave up to `failure`.
#                    A container that cannot start holds up only those that depend on it.
#   down             removes all containers, except at a shutdown: they keep their own files through a reboot.
#   peers            applies the files peers.* to the running containers.

fail() {
  printf %s "$1" >failure
  exit 0
}

give_up() {
  systemctl stop "robonet-container-$SERVICE.$1.service"
  fail "${first_failure:-container $1 $2}"
}

now() { cut -d. -f1 /proc/uptime; }

is_over() {
  [ -e "$1.exit" ] || return
  systemctl show --value -p SubState,Job "robonet-container-$SERVICE.$1.service" | tr -d '\n' | grep -qx 'dead\|failed'
}

# await_healthy CONTAINER SECONDS: checks less often after that time. A slow container may be migrating its data.
await_healthy() {
  echo "waiting for container $1 to become healthy" >waiting
  end=$(($(now) + $2))
  until sh "./$1.sh" check; do
    if is_over "$1"; then give_up "$1" 'did not become healthy'; fi
    if [ "$(now)" -gt "$end" ]; then sleep 10; else sleep 1; fi
  done
}

await_completed() {
  echo "waiting for container $1 to complete" >waiting
  until is_over "$1"; do sleep 0.5; done
  [ "$(cat "$1.exit")" = 'exited 0' ] || give_up "$1" 'did not complete successfully'
}

# Sets `first_failure` if this container is the first that cannot start.
launch() {
  echo "container $1 is starting" >waiting
  if sh "./$1.sh" launch 2>>"$1.error"; then return 0; fi
  systemctl stop "robonet-container-$SERVICE.$1.service"
  reason=$(grep -v '^$\|level=warning\|^Job for\|^See ' "$1.error" | tail -n 1)
  first_failure=${first_failure:-"container $1 cannot start: $reason"}
  return 1
}

needs_unstarted() {
  for needed in $(dependencies_of "$1"); do
    case " $unstarted " in *" $needed "*) return 0 ;; esac
  done
  return 1
}

# Asks each installed Podman only once.
write_version() {
  cached=../.podman-$(stat -Lc %i-%Y "$(command -v podman)")
  if [ -s "$cached" ]; then cp "$cached" version; else podman --version >version && ln version "$cached"; fi
}

up() {
  if [ ! -s gateway ]; then
    error=$(install -d -m 700 "$CONTAINER_DATA" 2>&1) || fail "$error"
    write_version
    if [ -e "../.stale-$SERVICE" ]; then
      remove_network "$(find_network)"
      rm "../.stale-$SERVICE"
    fi
    create_network
  fi
  error=$(sh ./firewall.sh 2>&1) || fail "its networks cannot be set up: $error"
  first_failure=
  unstarted=
  for name; do
    if ! needs_unstarted "$name" && { await_dependencies "$name"; launch "$name"; }; then continue; fi
    unstarted="$unstarted $name"
  done
  rm -f ./*.found
  [ -z "$first_failure" ] || fail "$first_failure"
  rm waiting
} >/dev/null 2>&1

down() {
  if [ "$(systemctl is-system-running)" != stopping ]; then
    for name in $CONTAINERS; do sh "./$name.sh" forget; done
    remove_service
    # Podman removes nothing while its disk is dead, so the addresses stay reserved.
    [ -z "$(find_network)" ] || true >"../.stale-$SERVICE"
  fi
  : >removed
} >/dev/null 2>&1

peers() {
  set -e
  write_records
  for name in $CONTAINERS; do sh "./$name.sh" peers; done
}

cd "$FOLDER" || exit
"$@"
