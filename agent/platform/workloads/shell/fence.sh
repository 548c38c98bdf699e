# shellcheck shell=bash
# The fence of a node (docs/internals/volumes.md): `fence.sh watch|end-all RUN_DIRECTORY`. Times are in hundredths of a
# second since boot. Freezing and renewing use only builtins and files in memory, so they also work while a disk hangs.
#
#   fence/leases           the agent's process ID, then each service and its deadline
#   fence/SERVICE.guarded  exists from the start of the service's fence unit; any content orders its end
#   fence/SERVICE.frozen   until when it was last frozen; container.sh waits while that is `never`
#   UNIT.lease.devices     `any` or `all` and the length of a lease, then the device files that renew it
#
# `fence.sh suspend RUN_DIRECTORY` freezes $SERVICES for a backup, until its input ends or for $SECONDS_MAX. `resume`
# only thaws them.
mode=$1 run=$2 proc=${3:-/proc} cgroups=${4:-/sys/fs/cgroup}
LC_ALL=C
shopt -s nullglob globstar

# fence-calls.ts and linux-fences.ts have the same figures.
never=999999999999999999 overdue=725 stall_max=2500 token_pairs=40 token_characters=32

declare -A deadlines renewed renew_at pairs frozen ending
agent=0 known='' review_at=0 listed_at=0 is_stopping=0 hierarchy=''
for folder in "$cgroups/systemd" "$cgroups/unified" "$cgroups"; do
  if [ -d "$folder/robonet-fence.service" ]; then hierarchy=$folder; fi
done

read_clock() {
  until read -r now _ <"$proc/uptime" && [[ $now == +([0-9]).[0-9][0-9] ]]; do :; done
  now=$((10#${now/./}))
}

# The functions below work on the selected service.
select_service() {
  service=$1 marker=$run/fence/$1.guarded unit=robonet-fence-$1.service
  lease=$run/$unit.lease
}

find_groups() {
  groups=("$hierarchy"/system.slice/robonet-{service,container}-"$service".*/)
}

signal_groups() {
  local signal=$1 group list pids
  shift
  for group; do
    for list in "$group"**/cgroup.procs; do
      mapfile -t pids <"$list" || continue
      # A process in another PID namespace is listed as 0, which would name the fence's own process group.
      for pid in "${pids[@]}"; do ((pid == 0)) || kill "-$signal" "$pid"; done
    done
  done
} 2>/dev/null

# Takes the value of cgroup.freeze, and the signal that stands in for it under cgroup v1.
set_freezer() {
  for group in "${groups[@]}"; do
    if [ -e "$group/cgroup.freeze" ] && echo "$1" >"$group/cgroup.freeze"; then continue; fi
    signal_groups "$2" "$group"
  done
}

# Runs in every round, because systemd may start another unit. Fails if it finds nothing to freeze.
freeze() {
  find_groups
  ((${#groups[@]} > 0)) || return
  [ -n "${frozen[$service]}" ] || echo "$never" >"$run/fence/$service.frozen"
  frozen[$service]=1
  set_freezer 1 STOP
}

thaw() {
  find_groups
  set_freezer 0 CONT
  unset 'frozen[$service]'
  [ ! -e "$run/fence/$service.frozen" ] || echo "$now" >"$run/fence/$service.frozen"
}

stop_units() {
  set -- "robonet-service-$service.service" "robonet-container-$service.*"
  systemctl kill --signal=KILL "$@"
  systemctl stop --no-block "$@"
  systemctl kill --signal=KILL "$@"
  systemctl stop "$unit"
  # 5: no such unit. After any other failure the marker stays, and the fence tries again.
  case $? in 0 | 5) rm -f "$lease.stopping" "$lease.renewed" "$marker" ;; esac
} 2>/dev/null

end_service() {
  [ -z "${ending[$service]}" ] || ! kill -0 "${ending[$service]}" 2>/dev/null || return
  [ -e "$marker" ] || return
  echo ended >"$marker"
  [ ! -e "$lease" ] || echo 0 >"$lease"
  find_groups
  signal_groups KILL "${groups[@]}"
  # The units' commands that clean up must be able to run.
  thaw
  renewed[$service]=0
  stop_units &
  ending[$service]=$!
}

# Takes an address, a request and the expected response. It runs in a subshell, because a `read` that times out as the
# datagram arrives leaves that in a buffer which bash shares between all files.
responds() (
  exec 4<>"/dev/udp/$1" || exit
  printf %s "$2" >&4 && read -r -t 0.4 -N "$token_characters" -u 4 response && [ "$response" = "$3" ]
)

# Asks the standbys while the agent is late but neither stopped nor dead. Its state tells no more: it also waits for the
# disk through its threads and children. A renewal counts from before the list was opened, so never from after its withdrawal.
renew() {
  local asked_at=$now pid length stat words pair
  read -r pid length || return
  read -r stat <"$proc/$pid/stat" || return
  [[ $stat == *') '[DRS]' '* ]] || return
  pair=$(((${pairs[$service]:-0} + 1) % token_pairs))
  pairs[$service]=$pair
  renew_at[$service]=$((asked_at + 200))
  while read -r -a words; do
    has_time_to_ask || return
    responds "${words[0]}" "${words[2 * pair + 1]}" "${words[2 * pair + 2]}" || return
  done
  renew_at[$service]=$((asked_at + 100))
  renewed[$service]=$((asked_at + length))
  echo "${renewed[$service]}" >"$lease.renewed"
}

# Renews the lease while the service's devices are attached, also when the agent is stopped or dead.
renew_by_devices() {
  local rule length file attached=0 missing=0
  read -r rule length || return
  while read -r file; do
    if [ -e "$file" ]; then attached=1; else missing=1; fi
  done
  ((attached)) || return
  [ "$rule" = any ] || ((missing == 0)) || return
  renewed[$service]=$((now + length))
  echo "${renewed[$service]}" >"$lease.renewed"
}

# Asking for one service must not delay the freezing of another by more than a second.
has_time_to_ask() {
  read_clock
  ((now < round_at + 35))
}

review_service() {
  local deadline=${deadlines[$service]:-0} own
  # After a downgrade, the agent writes each deadline to a file of its own.
  if [ -e "$lease" ] && read -r own <"$lease" && ((own != never)); then deadline=$own; fi
  if [ -s "$marker" ] || ((deadline == 0)); then
    end_service
    return
  fi
  # Another process may get the ID of the one that last ended this service, and would then prevent the next end.
  unset 'ending[$service]'
  ((review_at < deadline - overdue)) || review_at=$((deadline - overdue))
  if ((now >= deadline && now >= ${renewed[$service]:-0})); then
    if ((is_stopping)) || ! freeze; then end_service; fi
  elif [ -n "${frozen[$service]}" ]; then
    thaw
  elif ((now > deadline - overdue)) && [ -e "$lease.devices" ]; then
    renew_by_devices <"$lease.devices"
  elif ((now > deadline - overdue && now < deadline + stall_max && now >= ${renew_at[$service]:-0})); then
    has_time_to_ask && renew 2>/dev/null <"$lease.standbys"
  fi
}

# Looks at the services if the table has changed or a renewal is overdue, and otherwise once a second.
round() {
  local markers=("$run"/fence/*.guarded) table='' file
  # The agent writes a deadline before the marker exists, so the table is read second.
  read -r -d '' table <"$run/fence/leases"
  # A table that cannot be read must not kill the services. Their last deadlines hold.
  [[ ${table%%$'\n'*} == +([0-9]) ]] || table=$known
  read_clock
  [ "$table" != "$known" ] || ((now >= review_at)) || return
  known=$table round_at=$now review_at=$((now + 100)) deadlines=()
  # shellcheck disable=SC2086 # names and numbers
  set -- $table
  agent=$1
  while (($# >= 3)); do
    deadlines[$2]=$3
    shift 2
  done
  for file in "${markers[@]##*/}"; do
    select_service "${file%.guarded}"
    review_service
  done
  if ((${#markers[@]} == 0)) && { ((is_stopping)) || [ ! -e "$proc/${agent:-0}" ]; }; then exit 0; fi
}

# A frozen unit cannot stop in order, and would hold up a shutdown. systemctl's lines arrive in the pipe on which the
# fence sleeps, because `sleep` would be a new process each time.
pause() {
  local name
  if ((${#frozen[@]} > 0 && now >= listed_at + 200)) && ! kill -0 "${lister:-}" 2>/dev/null; then
    listed_at=$now
    systemctl list-units --plain --no-legend --full --state=deactivating 'robonet-*' >&3 &
    lister=$!
  fi
  read -r -t 0.25 -u 3 name _ || return
  [[ $name =~ ^robonet-(service|container)-([a-z0-9-]+)\. ]] || return
  select_service "${BASH_REMATCH[2]}"
  [ -z "${frozen[$service]}" ] || end_service
}

# It runs in a trap, where a `return` without a status gives that of the command before the trap.
is_fenced() {
  local until
  [ -e "$run/fence/$service.frozen" ] || return 1
  read -r until <"$run/fence/$service.frozen"
  [ "${until:-$never}" = "$never" ]
}

# Leaves a service frozen whose lease has ended meanwhile.
resume_services() {
  for service in $SERVICES; do
    is_fenced && continue
    find_groups
    set_freezer 0 CONT
    if is_fenced; then set_freezer 1 STOP; fi
  done
}

case $mode in
suspend | resume)
  for folder in "$cgroups/systemd" "$cgroups/unified" "$cgroups"; do
    if [ -d "$folder/system.slice" ]; then hierarchy=$folder; fi
  done
  trap resume_services EXIT
  [ "$mode" = suspend ] || exit 0
  for service in $SERVICES; do
    find_groups
    set_freezer 1 STOP
  done
  echo suspended
  read -r -t "$SECONDS_MAX" _
  exit 0
  ;;
watch)
  rm -f "$run/fence/pipe"
  mkfifo "$run/fence/pipe" && exec 3<>"$run/fence/pipe" || exit
  # At a shutdown it waits for the agent to hand the volumes over.
  trap 'is_stopping=1 review_at=0; systemctl is-active --quiet robonet.service || exit 0' TERM
  while :; do
    round
    pause
  done
  ;;
end-all)
  read_clock
  for file in "$run"/fence/*.guarded; do
    file=${file##*/}
    select_service "${file%.guarded}"
    end_service
  done
  wait
  ;;
esac
