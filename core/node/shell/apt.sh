# shellcheck shell=sh
# Every change that roboNet makes with apt or dpkg. The functions run as root, with `sh -eu`.

# The output is parsed, so it must be in English. needrestart would restart the agent.
enter_apt() {
  export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 LC_ALL=C.UTF-8 LANGUAGE=
  umask 022
  command -v apt-get >/dev/null && return
  echo 'this system has no apt; install the packages with its own tools' >&2
  exit 1
}

# apt waits only for dpkg's lock, and fails on its others. Daemons that a package starts must not inherit this one.
in_turn() (
  enter_apt
  exec 9>"${APT_LOCK:-/run/robonet-apt.lock}" </dev/null
  flock 9
  "$@" 9>&-
)

# Keeps the configuration files that the owner changed.
apt_get() {
  apt-get -q -y -o DPkg::Lock::Timeout=600 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold "$@"
}

# packages_in PATTERN: matches dpkg's three letters for the selection, the state and the error.
packages_in() {
  dpkg-query -W -f '${db:Status-Abbrev} ${binary:Package}\n' | sed -n "s/^$1 //p"
}

is_interrupted() {
  [ -n "$(packages_in '.[HUFWt].')$(find "${DPKG_ADMINDIR:-/var/lib/dpkg}/updates" -name '[0-9]*')" ]
}

repair() {
  is_interrupted || return 0
  dpkg --force-confdef --force-confold --configure -a || true
  is_interrupted || return 0
  # A package was half unpacked, or what it depends on was not unpacked yet.
  apt_get update >/dev/null 2>&1 || true
  # shellcheck disable=SC2046
  apt_get install --fix-broken --reinstall --no-remove $(packages_in 'i\(H.\|.R\)')
}

# install_packages [OPTION]... PACKAGE...: package lists that cannot be refreshed may still do.
install_packages() {
  repair >/dev/null 2>&1 || true
  apt_get update >/dev/null 2>&1 || true
  apt_get -o APT::Cmd::Pattern-Only=true install --no-remove "$@"
}

# require PROGRAM PACKAGE...
require() {
  command -v "$1" >/dev/null && return
  shift
  in_turn install_packages --no-install-recommends "$@" >/dev/null 2>&1 && return
  echo "the package $1 is missing, and apt could not install it" >&2
  exit 1
}

# download ARGUMENT...: a package that cannot be configured may be what the update replaces.
download() {
  repair >/dev/null 2>&1 || true
  # Without the error mode, apt exits with 0 when a source is unreachable.
  apt_get update -o APT::Update::Error-Mode=any
  apt_get --download-only "$@"
}

# apt keeps the running kernel, the newest one, and any that the owner installed by name.
remove_old_kernels() {
  old=$(apt-get -s autoremove | sed -En 's/^(Remv|Purg) (linux-[a-z-]+-[0-9]+\.[0-9][^ ]*).*/\2/p')
  # shellcheck disable=SC2086
  [ -z "$old" ] || dpkg --purge $old
}

# upgrade ARGUMENT...: needrestart, if the owner has it, restarts the services that use an old library.
upgrade() {
  unset NEEDRESTART_SUSPEND
  remove_old_kernels || true
  kernels=$(echo /lib/modules/*)
  apt_get "$@"
  # A kernel creates this file itself only if unattended-upgrades is installed.
  [ "$kernels" = "$(echo /lib/modules/*)" ] || touch /run/reboot-required
}
