# shellcheck shell=sh
# Keeps the containers of $SERVICE that have the only copy of files beside a mounted file (files-beside.sh). A kept
# container's link in $UNGATED_DATA is `kept PODMAN_NAME ID`.

# with_containers COMMAND: adds the names of the service's containers, without those of `app run`.
with_containers() {
  names=$(podman ps --all --format='{{.Names}}') || return
  # shellcheck disable=SC2046
  "$1" $(echo "$names" | grep "^robonet-$SERVICE\\.[^_]")
}

# unregister PODMAN_NAME: ends the copying of its journals into snapshots (stored-files.sh).
unregister() {
  registry=$UNGATED_DATA/.journals/$1
  [ ! -d "$registry" ] || flock "$registry" rm -rf "$registry"
}

# keep_container PODMAN_NAME NETWORK: renames it, so that it never starts again. Its files would damage a mounted file
# that has changed since.
keep_container() {
  podman stop --time=0 "$1" || true
  unregister "$1" || return
  # The removal of a network would remove its containers.
  [ -z "$2" ] || podman network disconnect --force "$2" "$1" || true
  kept=robonet_kept.${1#robonet-}.$(cut -c 1-8 /proc/sys/kernel/random/uuid)
  podman rename "$1" "$kept" || return
  for link in "$UNGATED_DATA/$SERVICE/beside ${1#*.} "*; do
    [ ! -L "$link" ] || mv -T "$link" "$UNGATED_DATA/$SERVICE/kept $kept ${link##* }"
  done
}

# It keeps all of them or none, because Podman removes a container together with one whose namespace it shares.
keep_containers() {
  may_have_files_beside "$@" || return 0
  for name; do keep_container "$name" "$(find_network)" || return; done
}

# discard_container PODMAN_NAME NETWORK: removes or keeps it, together with those that share its namespaces.
discard_container() (
  all=$(podman ps --all --no-trunc --format='{{.Names}} {{.ID}}') || exit
  id=$(printf '%s\n' "$all" | awk -v name="$1" '$1 == name { print $2 }')
  others=$(printf '%s\n' "$all" | awk -v name="$1" '$1 != name { print $1 }' | grep "^robonet-$SERVICE\\.[^_]") || true
  # shellcheck disable=SC2086 # names
  if [ -n "$id" ]; then
    sharers=$([ -z "$others" ] || podman container inspect --format='{{.Name}} {{.Dependencies}}' $others | awk -v id="$id" 'index($0, id) { print $1 }')
    if may_have_files_beside "$1" $sharers; then
      for name in $sharers "$1"; do keep_container "$name" "$2" || exit; done
      exit 0
    fi
  fi
  unregister "$1" || exit
  podman rm --force --ignore --depend --time=0 "$1"
)

forget_removed_containers() { find "$UNGATED_DATA/$SERVICE" -xtype l ! -name 'attribute *' -delete 2>/dev/null || true; }

remove_kept_containers() {
  podman ps --all --format='{{.Names}}' | grep "^robonet_kept\\.$SERVICE\\." |
    xargs -r -n 1 podman rm --force --ignore --depend --time=0 && forget_removed_containers
}
