# shellcheck shell=sh
# Usage: TASK CACHE FOLDER IMAGES [WORD]...
# Runs one task of a build. IMAGES are the IDs of the images in CACHE that it needs.
#
#   load     loads the OCI layout FOLDER/layout
#   inspect  runs the Perl program WORD on the files of the image, and writes its output to FOLDER/result
#   build    builds FOLDER/Dockerfile, with the options WORD and the context that standard input holds as a tar archive,
#            and writes the image's ID and the digests of its layers to FOLDER/result
#   save     adds the image to the OCI layout FOLDER/layout, except the blobs for which that has a file
#
# If a task fails because CACHE is damaged, it creates FOLDER/damaged.
exec 2>&1
task=$1
cache=$2
folder=$3
images=$4
shift 4
export TMPDIR="$cache/tmp"

# With a storage of its own, a build holds no lock that an app needs. Without control groups of their own, its
# containers stay within the limits of this unit.
builder() {
  podman --log-level=error --root="$cache/storage" --runroot="$RUNTIME_DIRECTORY/storage" \
    --tmpdir="$RUNTIME_DIRECTORY/libpod" --storage-driver=overlay --events-backend=none \
    --cgroup-manager=cgroupfs --runtime=crun --runtime-flag=cgroup-manager=disabled "$@"
}

# Buildah keeps the folders of `RUN --mount=type=cache` among its temporary files.
remove_temporary_files() {
  find "$TMPDIR" -mindepth 1 -maxdepth 1 ! -name 'buildah-cache*' -exec rm -rf --one-file-system {} +
}

is_intact() {
  builder images --quiet || return
  for image in $images; do builder image mount "$image" || return; done
}

finish() {
  code=$?
  umount "$TMPDIR/context/secrets" 2>/dev/null || :
  remove_temporary_files
  if [ "$code" = 0 ]; then
    rm "$cache/unfinished"
  elif [ "$task" = save ] || ! is_intact >/dev/null 2>&1; then
    : >"$folder/damaged"
  fi
  exit "$code"
}

mkdir -p "$TMPDIR"
trap finish EXIT
if [ -e "$cache/unfinished" ]; then
  remove_temporary_files
  for leftover in $(builder ps --all --external --quiet); do builder rm --force "$leftover" >/dev/null; done
fi
: >"$cache/unfinished"

case $task in
  load) builder pull --quiet "oci:$folder/layout" >/dev/null ;;
  inspect)
    # The mount ends with this unit.
    root=$(builder image mount "$images")
    perl -e "$1" "$root" >"$folder/result"
    ;;
  build)
    # Secrets stay in memory, and no other process sees this mount.
    mkdir -p "$TMPDIR/context/secrets"
    mount -t tmpfs -o mode=700 secrets "$TMPDIR/context/secrets"
    tar -x --same-owner --numeric-owner --preserve-permissions --warning=no-timestamp -C "$TMPDIR/context"
    # Podman would raise these limits, which fails on a node that is itself a container.
    for limit in nofile nproc; do set -- --ulimit="$limit=$(prlimit --$limit --raw --noheadings -o HARD | sed s/unlimited/-1/)" "$@"; done
    builder build --format=docker --pull=never --http-proxy=false --ignorefile=/dev/null \
      --file="$folder/Dockerfile" --iidfile="$folder/id" "$@" "$TMPDIR/context"
    builder image inspect --format='{{.Id}}{{range .RootFS.Layers}} {{.}}{{end}}' "$(cat "$folder/id")" >"$folder/result"
    ;;
  save) builder save --quiet --format=oci-dir --uncompressed --output="$folder/layout" "$images" ;;
esac
