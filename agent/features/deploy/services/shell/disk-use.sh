# shellcheck shell=sh
# Usage: ACTION SERVICE [FOLDER]. Processes and files may disappear at any time.
action=$1 service=$2 folder=${3:-}
export LC_ALL=C

# Prints that file in /proc for each of the service's processes.
of_processes() { for process in $processes; do echo "${process%/*}/$1"; done; }

# The writable layers of its containers. conmon has the node's root, which may be an overlay too.
layers() {
  of_processes mountinfo | xargs -r grep -hsE '^([^ ]+ ){4}/ ' |
    sed -n 's|.*upperdir=\([^,]*/overlay/[0-9a-f]\{64\}/diff\),.*|\1|p' | sort -u
}

# Prints the bytes that the processes have written, and those of their open deleted files on the folder's device.
of_open_files() {
  of_processes io | xargs -r grep -hs '^write_bytes' | awk '{ sum += $2 } END { printf "%.0f\n", sum }'
  # shellcheck disable=SC2046 # paths without spaces
  find -L /dev/null $(of_processes fd) -maxdepth 1 -type f -links 0 -printf '%D %i %b\n' |
    awk -v device="$(stat -Lc %d "$folder")" '$1 == device && !seen[$2]++ { sum += $3 } END { printf "%.0f\n", 512 * sum }'
}

# Prints the size of the folders. Then, for the largest file that has just changed, its size and path.
walk() {
  nice find -H /dev/null "$@" -xdev -printf '%b %n %i' \
    \( -type f -cmin -2 ! -path '*[[:cntrl:]]*' -printf ' %P\n' -o -printf '\n' \) | awk '
    $2 == 1 || !seen[$3]++ { sum += $1 }
    NF > 3 && $1 > most { most = $1; path = substr($0, length($1 $2 $3) + 4) }
    END { printf "%.0f\n%.0f\n%s\n", 512 * sum, 512 * most, path }'
}

on_measure() {
  processes=$(grep -lsE "/robonet-(service|container)-${service}[.]" /proc/[0-9]*/cgroup) || true
  of_open_files
  # shellcheck disable=SC2046 # Podman's paths have no spaces
  if [ -n "$folder" ]; then walk "$folder"; else walk $(layers); fi
} 2>/dev/null

# It fails for a unit that has just ended.
on_kill() { systemctl kill --signal=KILL "robonet-container-$service.*" "robonet-service-$service.service" || true; }

"on_$action"
