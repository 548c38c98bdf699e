# shellcheck shell=bash
# Usage: REPORT [PROC PAGE_SIZE]. Sizes are in KiB, and times in seconds since boot.
LC_ALL=C
report=$1
proc=${2:-/proc}
page=${3:-$(($(getconf PAGESIZE) / 1024))}
declare -A size largest largest_size sampled baseline kills
baseline_at=-1
peak=0
earlier_peak=0
counted_at=0
faults=0
refaults=0
thrashing=0
killed_at=0
early_until=0
last_victim=

# Sums the private memory of each workload's unit, and of each other control group.
measure() {
  size=()
  largest=()
  largest_size=()
  for folder in "$proc"/[0-9]*; do
    read -r _ resident shared _ <"$folder/statm" || continue
    private=$(((resident - shared) * page))
    ((private >= 2048)) || continue
    groups=
    read -r -d '' groups <"$folder/cgroup"
    unit=other${groups##*:}
    if [[ $groups == *:/system.slice/robonet-@(container|service|task)-* ]]; then
      unit=${groups#*:/system.slice/robonet-}
      unit=robonet-${unit%%[/[:space:]]*}
    fi
    size[$unit]=$((${size[$unit]:-0} + private))
    if ((private > ${largest_size[$unit]:-0})); then
      largest[$unit]=${folder##*/}
      largest_size[$unit]=$private
    fi
  done 2>/dev/null
}

take_baseline() {
  measure
  baseline=()
  for unit in "${!size[@]}"; do
    current=${size[$unit]}
    earlier=$((baseline_at < 0 ? current : ${sampled[$unit]:-0}))
    baseline[$unit]=$((earlier < current ? earlier : current))
  done
  sampled=()
  for unit in "${!size[@]}"; do sampled[$unit]=${size[$unit]}; done
  earlier_peak=$peak
  peak=$available
  baseline_at=$now
}

# Sets `victim` to the group with the highest score, and fails unless that is a workload whose end would help.
choose() {
  measure
  victim=
  best=0
  for unit in "${!size[@]}"; do
    gained=$((${size[$unit]} - ${baseline[$unit]:-0}))
    score=$((${size[$unit]} + (gained > 0 ? 4 * gained : 0)))
    if ((score > best)); then
      victim=$unit
      best=$score
      growth=$gained
    fi
  done
  [[ $victim == robonet-* ]] && ((${size[$victim]} >= reserve / 4))
}

# `peak` is the most that was available since the last baseline.
read_memory() {
  { read -r _ total _; read -r _; read -r _ available _; } <"$proc/meminfo"
  reserve=$((total / 5 < 262144 ? total / 5 : 262144))
  floor=$((reserve / 2))
  peak=$((available > peak ? available : peak))
}

read_field() {
  read -r -d '' text <"$proc/$1"
  [[ $text =~ $2\ +([0-9]+) ]]
  value=${BASH_REMATCH[1]:-0}
}

# `thrashing` counts the seconds in a row in which programs waited for evicted pages; fourfold below the floor.
count_thrashing() {
  read_field vmstat pgmajfault
  new_faults=$((value - faults))
  faults=$value
  read_field vmstat workingset_refault_file
  new_refaults=$((value - refaults))
  refaults=$value
  is_thrashing=$((counted_at > 0 && new_faults >= 10 && new_refaults * page >= 1024))
  thrashing=$((is_thrashing ? thrashing + (available < floor ? 4 : 1) : 0))
  counted_at=$now
}

# is_exhausted_by GROWTH: applies below the reserve.
is_exhausted_by() {
  (($1 >= (available < floor ? reserve / 4 : 2 * reserve))) || return
  # The cache of ZFS gives way, but does not count as available.
  [ ! -e "$proc/spl/kstat/zfs" ] || return
  read_field meminfo SwapFree:
  ((value < floor))
}

kill_victim() {
  pid=${largest[$victim]}
  read -r name <"$proc/$pid/comm" && kill -KILL "$pid" || return
  last_victim=$victim
  killed_at=$now
  thrashing=0
  baseline[$victim]=0
  sampled[$victim]=0
  kills[$victim]="$now $victim $name"
  printf '%s\n' "${kills[@]}" >"$report"
  echo "killed process $pid ($name) of $victim, with $((available / 1024)) MiB available"
}

# Looks once, and sets `pause_ms`. An early kill does not prolong the period of early kills.
step() {
  read -r now _ <"$proc/uptime"
  now=${now%.*}
  read_memory
  # Often enough for a program that takes 1 GB each second.
  pause_ms=$(((available - reserve) / 1000))
  pause_ms=$((pause_ms < 50 ? 50 : pause_ms > 1000 ? 1000 : pause_ms))
  ((baseline_at >= 0 && now < baseline_at + 60)) || take_baseline
  if ((available >= reserve)); then
    thrashing=0
    counted_at=0
    return
  fi
  ((now == counted_at)) || count_thrashing
  decline=$(((peak > earlier_peak ? peak : earlier_peak) - available))
  is_exhausted_by $decline || ((thrashing >= 20 || now < early_until)) || return
  pause_ms=500
  choose || return
  # The last victim may still be returning its memory.
  [ "$victim" = "$last_victim" ] || ((now >= killed_at + 10)) || return
  read_memory
  ((available < reserve)) || return
  if ((thrashing >= 20)) || is_exhausted_by "$growth"; then
    is_repeated=0
    [ "$victim" != "$last_victim" ] || is_repeated=$((now < killed_at + 600))
    kill_victim && early_until=$((is_repeated ? now + 600 : 0))
  elif [ "$victim" = "$last_victim" ] && ((growth >= reserve / 4 && now < early_until)); then
    kill_victim
  fi
}
