# shellcheck shell=sh
# Keeps the containers of $SERVICE that have the only copy of files beside a mounted file, such as SQLite's NAME-wal.
# sync-gate/ungated-data.pl describes the links in $UNGATED_DATA. A kept container's link is `kept PODMAN_NAME ID`.

# Prints such a file for each folder that has one.
files_beside() {
  for link in "$UNGATED_DATA/$SERVICE/beside "*; do
    [ ! -d "$link" ] || find "$link/" -maxdepth 1 -type f -size +0 -print -quit
  done
}

# Renames the containers, so that none starts again: its files would damage a mounted file that has changed since.
# It keeps all of them, because Podman removes a container together with one whose namespace it shares.
keep_containers() {
  [ -n "$(files_beside)" ] || return 0
  suffix=$(cut -c 1-8 /proc/sys/kernel/random/uuid)
  names=$(podman ps --all --format='{{.Names}}') || return
  for name in $(echo "$names" | grep "^robonet-$SERVICE\\.[^_]"); do
    podman stop --time=0 "$name"
    # The removal of a network would remove its containers.
    network=$(find_network)
    [ -z "$network" ] || podman network disconnect --force "$network" "$name"
    kept=robonet_kept.${name#robonet-}.$suffix
    podman rename "$name" "$kept" || return
    for link in "$UNGATED_DATA/$SERVICE/beside ${name#*.} "*; do
      [ ! -L "$link" ] || mv -T "$link" "$UNGATED_DATA/$SERVICE/kept $kept ${link##* }"
    done
  done
}

forget_removed_containers() { find "$UNGATED_DATA/$SERVICE" -xtype l ! -name 'attribute *' -delete 2>/dev/null || true; }

remove_kept_containers() {
  podman ps --all --format='{{.Names}}' | grep "^robonet_kept\\.$SERVICE\\." |
    xargs -r -n 1 podman rm --force --ignore --depend --time=0 && forget_removed_containers
}
