# shellcheck shell=sh
# Every change that roboNet makes with apt or dpkg. The functions run as root, with `sh -eu`.

# The output is parsed, so it must be in English. needrestart would restart the agent.
enter_apt() {
  export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 LC_ALL=C.UTF-8 LANGUAGE=
  umask 022
  # dpkg unpacks with one thread for each processor, and together they exhaust the memory of a Pi Zero 2 W.
  memory_kib=$(awk '$1 == "MemTotal:" { print $2 }' /proc/meminfo 2>/dev/null || true)
  [ "${memory_kib:-0}" -gt 1048576 ] || export DPKG_DEB_THREADS_MAX=1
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

# Reads the output of `apt-get update`, and prints `works` or `fails`, the address and the suite of each source.
judge_sources() {
  awk '
    /^(Hit|Get|Ign|Err):[0-9]+ / {
      suite = $3
      if ($4 != "InRelease" && $4 != "Release" && suite !~ /\/$/) sub(/\/.*/, "", suite)
      source = $2 " " suite
      # apt tries each numbered file in several compressions, so only the last line about a file counts.
      file = substr($1, 5) " " source
      if ($1 ~ /^Err/) failed[file] = source
      else delete failed[file]
      if ($1 ~ /^(Hit|Get)/) state[source] = "works"
    }
    # An expired or altered Release file is fetched, and then refused.
    /^E: / {
      for (source in state) {
        split(source, part, " ")
        if (index($0, source " ") || index($0, part[1] "/dists/" part[2] "/") || index($0, part[1] "/" part[2] "InRelease"))
          state[source] = "fails"
      }
    }
    END {
      for (file in failed) state[failed[file]] = "fails"
      for (source in state) print state[source], source
    }'
}

# apt_folder SETTING: prints the folder with a slash at its end.
apt_folder() {
  folder=
  eval "$(apt-config shell folder "$1/d")"
  echo "$folder"
}

# Refreshes the package lists, and fails only if no source works. Names the failed ones in `failed_sources`, and in a file for `status`.
refresh_lists() {
  failed_sources=
  record=$(apt_folder Dir::State)robonet-failed-sources
  # Without the error mode, apt exits with 0 when a source is unreachable.
  if log=$(apt_get update -o APT::Update::Error-Mode=any 2>&1); then
    rm -f "$record"
    return 0
  fi
  verdicts=$(echo "$log" | judge_sources)
  failed_sources=$(echo "$verdicts" | sed -n 's/^fails //p' | sort)
  if [ -z "$failed_sources" ] || ! echo "$verdicts" | grep -q '^works '; then
    echo "$log"
    return 100
  fi
  echo "$failed_sources" >"$record"
  echo "$failed_sources" | sed 's/^/Skipped source: /'
}

# The earlier lists of a failed source may offer packages that can no longer be fetched.
forget_failed_sources() {
  # shellcheck disable=SC2016
  apt-get indextargets --format '$(SITE) $(RELEASE) $(FILENAME)' | while read -r site suite file; do
    # apt names no suite for a flat repository.
    [ -n "$file" ] || file=$suite suite=
    if echo "$failed_sources" | grep -qxF -e "$site $suite" -e "$site ./"; then rm -f "$file"; fi
  done
}

# download ARGUMENT...: a package that cannot be configured may be what the update replaces.
download() {
  repair >/dev/null 2>&1 || true
  refresh_lists
  forget_refused_shim
  if [ -n "$failed_sources" ] && ! apt_get --download-only "$@" >/dev/null 2>&1; then forget_failed_sources; fi
  apt_get --download-only "$@"
}

# While this file exists, `status` reports the refused shim.
shim_pin() { echo "$(apt_folder Dir::Etc::PreferencesParts)robonet-refused-shim"; }

# exclude_refused_shim LOG: a shim refuses to install if the firmware does not trust its certificate. A later version is tried again.
exclude_refused_shim() {
  grep -qE 'shim-signed(:[a-z0-9]+)? package (pre-installation|preinst maintainer) script' "$1" || return 1
  version=$(apt-cache policy shim-signed | sed -n 's/^  Candidate: //p')
  printf 'Package: shim-signed\nPin: version %s\nPin-Priority: -1\n' "$version" >"$(shim_pin)"
  echo 'Refused package: shim-signed'
}

# Removes the pin, unless the installed shim is still older than the refused one.
forget_refused_shim() {
  pin=$(shim_pin)
  [ -e "$pin" ] || return 0
  refused=$(sed -n 's/^Pin: version //p' "$pin")
  installed=$(dpkg-query -W -f '${Version}' shim-signed 2>/dev/null || true)
  dpkg --compare-versions "$installed" lt-nl "$refused" || rm "$pin"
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
  log=$(mktemp)
  code=0
  apt_get "$@" >"$log" 2>&1 || code=$?
  if [ $code != 0 ] && exclude_refused_shim "$log"; then
    code=0
    { repair && apt_get "$@"; } >"$log" 2>&1 || code=$?
  fi
  cat "$log"
  rm "$log"
  [ $code = 0 ] || return $code
  forget_refused_shim
  # A kernel creates this file itself only if unattended-upgrades is installed.
  [ "$kernels" = "$(echo /lib/modules/*)" ] || touch /run/reboot-required
}
