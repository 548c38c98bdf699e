# shellcheck shell=sh
# The script CONTAINER.sh in a service's folder. container-script.ts defines the variables and the remaining functions.
set -e
cd "$FOLDER"
container=$PODMAN_NAME
number=$HOST_NUMBER
gateway=
if [ -s gateway ]; then read -r gateway <./gateway; fi
subnet=${gateway%.*}
prefix6=
if [ -s prefix6 ]; then read -r prefix6 <./prefix6; fi

# is_podman PATTERN: whether its version matches.
is_podman() {
  read -r _ _ version <./version
  # shellcheck disable=SC2254
  case $version in
    $1) true ;;
    *) false ;;
  esac
}

inspect() { podman container inspect --format="$1" "$container" 2>/dev/null; }

# False for a container that Podman has lost track of, as after a SIGKILL.
is_stopped() { [ "$(inspect '{{.State.Status}}')" = exited ]; }

# Whether the container was last started with another label. After a reboot, only Podman knows.
has_other_settings() {
  [ -s "$NAME.settings" ] && read -r last_label <"$NAME.settings" && [ "$last_label" != "$LABEL" ]
}

has_same_label() { [ "$(inspect '{{index .Config.Labels "robonet.settings"}}')" = "$LABEL" ]; }

# Every removal of the container goes through here. It may have been created with mounts that it no longer has.
remove() {
  # The containers that share its namespaces go with it.
  rm -f ./*.found
  if [ "$MOUNTS_FILE" = true ] && podman container exists "$container"; then
    podman stop --time=0 "$container" || true
    # After a crash, its stop has stored nothing.
    if has_same_label; then store_files || true; else store_files_of_replaced || true; fi
  fi
  discard_container "$container" "$(cat ./network 2>/dev/null)"
}

store_secrets() {
  for secret in $SECRETS; do podman secret create "$secret" "$secret"; done
}

forget_secrets() {
  for secret in $SECRETS; do podman secret rm "$secret" >/dev/null 2>&1 || true; done
}

# Podman 4 sets TERM also without a terminal.
gets_unwanted_term() {
  [ "$HAS_TTY" = false ] && is_podman '4.*' || return
  ! podman image inspect --format='{{json .Config.Env}}' "$IMAGE" | grep -q '"TERM='
}

# Takes the arguments of `podman create`, and sets `id`.
create_like_docker() {
  if gets_unwanted_term; then set -- --unsetenv=TERM "$@"; fi
  if [ -n "$HOST_NUMBER" ]; then
    read -r network <./network
    if [ -n "$prefix6" ]; then set -- --ip6="$prefix6$(printf %x "$number")" "$@"; fi
    set -- --network="$network" --ip="$subnet.$number" --mac-address="$(printf 02:42:00:00:00:%02x "$number")" "$@"
  fi
  # The file applies on top of the node's settings, or before Podman 4.6 in their place.
  setting=CONTAINERS_CONF_OVERRIDE
  if is_podman '4.[0-5].*'; then setting=CONTAINERS_CONF; fi
  id=$(env "$setting=$PWD/$NAME.conf" podman --log-level=error create --name="$container" "$@")
  if [ -n "$WORKDIR" ]; then create_workdir; fi
}

# It follows no link of the image.
create_workdir() {
  root=$(realpath "$(podman --log-level=error mount "$container")")
  if [ "$(realpath -m "$root$WORKDIR")" = "$root$WORKDIR" ]; then mkdir -p "$root$WORKDIR"; fi
  podman --log-level=error unmount "$container" >/dev/null
}

start() { exec podman --log-level=error --hooks-dir="$FOLDER/$NAME.hooks" start "$@" "$container"; }

on_launch() {
  rm -f "$NAME.exit" "$NAME.restarts"
  start_unit
}

# The unit's command. A stopped container starts again with its own files, if its label shows the same settings.
# NAME.found holds what the service's start has just learned about the container, and is empty if there is none.
on_run() {
  exec >/dev/null 2>"$NAME.error"
  rm -f "$NAME.stopped"
  # systemd also restarts a container of a frozen service, and fence.sh would notice only in its next round.
  while grep -qsx 999999999999999999 "../../fence/${FOLDER##*/}.frozen"; do sleep 0.25; done
  # Podman would start the owner of a shared namespace inside this unit.
  for unit in $NAMESPACE_OWNERS; do
    until systemctl -q is-active "$unit"; do sleep 0.5; done
  done
  # The containers that share its namespaces would stay in those of its last run.
  for unit in $NAMESPACE_SHARERS; do systemctl --no-block try-restart "$unit" 2>/dev/null || true; done
  prepare_mounts
  forget_secrets
  store_secrets
  : >"$NAME.hosts"
  : >>"$NAME.resolv"
  found=
  if has_other_settings; then
    remove
  elif [ -e "$NAME.found" ]; then
    read -r found <"$NAME.found" || true
  else
    found=$(inspect "$CONTAINER_FACTS") || true
  fi
  rm -f "$NAME.pid" "$NAME.found"
  case ${found#* } in
    "exited $LABEL" | "created $LABEL")
      id=${found%% *}
      if [ "$MOUNTS_FILE" = true ] && has_outdated_files; then
        remove
        create_permanent
      fi
      ;;
    *)
      [ -z "$found" ] || remove
      create_permanent
      ;;
  esac
  echo "$LABEL" >"$NAME.settings"
  [ "$MOUNTS_FILE" = false ] || restore_files || refuse 'the files beside its mounted file cannot be copied from their volume'
  print_hosts >"$NAME.hosts"
  write_resolv "$gateway"
  join_peers "$id"
  guard_ports
  start
}

# once PODMAN_NAME HOST_NUMBER USER TERM [COMMAND]...
on_once() {
  container=$1
  number=$2
  user=$3
  term=$4
  shift 4
  echo "$HOST_NUMBER" >"$number.copy-of"
  store_secrets >/dev/null 2>&1 || true
  if [ $# = 0 ]; then with_own_command create_one_off; else create_one_off "$@"; fi
  join_peers "$id"
  start --attach --interactive --detach-keys=
}

# As `once`, for a container that is not started, so that nothing else has prepared its mounts and names.
on_alone() {
  export PODMAN_IGNORE_CGROUPSV1_WARNING=1
  prepare_mounts >/dev/null
  print_hosts >"$NAME.hosts"
  : >>"$NAME.resolv"
  write_resolv "$gateway"
  trap 'release_mounts >/dev/null 2>&1 || true' EXIT
  (on_once "$@")
}

create_one_off() {
  create --rm --interactive --log-driver=none --sdnotify=ignore --tty=false ${term:+--tty "--env=TERM=$term"} \
    ${user:+"--user=$user"} -- "$IMAGE" "$@"
}

# link_locks ROOT PID: points balena's paths to the folder for locks. It follows no link of the image, and deletes only
# the locks that an earlier run has left in a folder of its own.
# It also mounts the container's /tmp where the agent sees it, because a program may delete the links.
link_locks() {
  [ -n "$LOCK_LINKS" ] && [ ! -L "$1/tmp" ] || return 0
  [ -e "$1/tmp" ] || mkdir -m 1777 "$1/tmp"
  for path in $LOCK_LINKS; do
    if [ -L "$1$path" ]; then continue; fi
    if [ -d "$1$path" ]; then
      rm -rf "$1$path/updates.lock" "$1$path/resin-updates.lock"
      rmdir "$1$path"
    fi
    ln -sT "$LOCK_FOLDER" "$1$path"
  done
  # A container of `app run` has the same hook, and must not take the place of the app's container.
  is_own "$2" || return 0
  release_folder "$TMP_MOUNT"
  install -d -m 700 "${TMP_MOUNT%/*}" "$TMP_MOUNT"
  mount --bind "$1/tmp" "$TMP_MOUNT"
}

# The OCI hook, which gets the container's state as JSON.
on_created() {
  set +e
  exec >/dev/null 2>&1
  state=$(cat)
  pid=${state#*\"pid\":}
  pid=${pid# }
  pid=${pid%%[!0-9]*}
  id=${state#*\"id\":*\"}
  bundle=${state#*\"bundle\":*\"}
  config=${bundle%%\"*}/config.json
  # For container-exec.ts. The hook's parent is the OCI runtime.
  if is_own "$pid"; then
    printf '%s\n' "$(cut -d '' -f 1 "/proc/$PPID/cmdline")" "${id%%\"*}" "$pid" "$config" >"$NAME.runtime"
  fi
  # Docker's mode of /.
  root=$(grep -o '"root":{"path":"[^"]*' "$config") && chmod u+w "${root##*\"}" && link_locks "${root##*\"}" "$pid"
  if [ "$MOUNTS_FILE" = true ] && is_own "$pid"; then note_filter "${root##*\"}" "$config"; fi
  # The container must not run without its isolation.
  join_bridge "$pid" || exit 1
  connect "$pid"
  add_addresses "$pid" || exit 1
  exit 0
}

# Runs the health check, and exits with its code. After a failure, NAME.failed-check has the end of the check's output,
# and then a line with the code.
on_check() {
  exec >/dev/null 2>&1
  result=$({ run_check && printf '\n0' || printf '\n%s' $?; } 2>&1 | tail -c 8192 | tail -n 11)
  code=${result##*[!0-9]}
  [ "$code" = 0 ] || printf '%s\n' "$result" >"$NAME.failed-check" || true
  exit "$code"
}

# log_check RESULT: adds the last failed check to the service's log, which only an admin reads unmasked. A line break
# would begin another field of the entry.
on_log_check() {
  output=$(sed '$d' "$NAME.failed-check" 2>/dev/null || true)
  message="container $NAME is unhealthy: its health check ($CHECK_TEXT) $1, and printed: ${output:-nothing}"
  printf 'CONTAINER_TAG=%s\nPRIORITY=4\nMESSAGE=%s\n' "$LOG_TAG" "$(printf %s "$message" | tr '\n' ' ')" |
    logger --journald
}

on_peers() { renew_peers; }

on_resolv() { renew_resolv; }

on_stop() {
  for unit in $DEPENDANTS; do
    while [ "$(systemctl is-active "$unit")" = deactivating ]; do sleep 0.2; done
  done
  podman stop --ignore --time="$STOP_SECONDS" "$container" >/dev/null
  # Podman has then cleaned up too, so `on_exited` need not ask it. Without MAINPID, conmon had already ended.
  if [ -n "$MAINPID" ]; then true >"$NAME.stopped" || true; fi
}

on_exited() {
  set +e
  exec >/dev/null
  echo "$EXIT_CODE $EXIT_STATUS" >"$NAME.exit"
  release_mounts
  forget_secrets
  remove_zone
  leave_relay
  if [ ! -e "$NAME.pid" ]; then
    remove || true
  elif [ ! -e "$NAME.stopped" ] && ! is_stopped; then
    podman stop --time=0 "$container"
    podman container cleanup "$container"
    is_stopped || remove
  fi
  unguard_ports
  [ "$MOUNTS_FILE" = false ] || store_files || true
}

on_forget() { forget_secrets; }

on_remove() {
  forget_secrets
  remove
}

action=$1
shift
"on_$action" "$@"
