# shellcheck shell=bash

# describe CONTAINER: prints a line with its OCI runtime and its ID, and then its OCI configuration.
describe() {
  read -r runtime id config < <(podman container inspect --format='{{.OCIRuntime}} {{.ID}} {{.OCIConfigPath}}' "$1")
  echo "$runtime $id"
  cat "$config"
}

# run_directly SECONDS RUNTIME ID PROCESS_FILE
# The runtime hands its standard streams to the command, so they are pipes that lead nowhere.
run_directly() {
  exec &>/dev/null
  exec timeout -k 1 "$1" "$2" exec --process="$4" "$3" < <(:) &> >(exec cat)
}

# silently COMMAND...: a running service's script may pass on the container's output, which has no limit.
silently() { exec "$@" &>/dev/null; }

# resolve SECONDS SERVER QUERY...: sends each DNS query, which is base64, and prints each response in 1,500 bytes.
resolve() {
  local seconds=$1
  exec 3<>"/dev/udp/$2/53" || exit
  shift 2
  for query; do base64 -d <<<"$query" >&3 || exit; done
  exec timeout "$seconds" dd bs=1500 count=$# conv=sync status=none <&3
}

"$@"
