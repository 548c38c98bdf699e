# shellcheck shell=sh
# Precedes every script. They all run as root, with `sh -eu`.

fail() {
  echo "$1" >&2
  exit 1
}

exists() {
  [ -e "$1" ] || [ -L "$1" ]
}

# Without systemd a volume is in the service's home, where the service could put a link in its place.
is_folder() {
  [ -d "$1" ] && [ ! -L "$1" ]
}
