/**
 * A unit that kills the workload that exhausts the node's memory. The kernel does so only after it has evicted the code
 * of all programs, which stalls a node with a slow disk for minutes (docs/internals/workloads.md).
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SECOND } from '#core/time/time.ts';
import { systemdRun } from '../sandbox/systemd-run.ts';
import { run } from './systemd-driver.ts';

const UNIT = 'robonet-memory-guard.service';

/**
 * `measure` sums the private memory of each workload's unit, and of each other control group. `choose` sets `victim` to
 * the one with the highest score, and fails unless that is a workload whose end would help.
 */
const VICTIM = `measure() {
  size=(); largest=(); largest_size=()
  for folder in "$proc"/[0-9]*; do
    read -r _ resident shared _ <"$folder/statm" || continue
    private=$(((resident - shared) * page))
    ((private >= 2048)) || continue
    groups=; read -r -d '' groups <"$folder/cgroup"
    unit=other\${groups##*:}
    if [[ $groups == *:/system.slice/robonet-@(container|service|task)-* ]]; then
      unit=\${groups#*:/system.slice/robonet-}
      unit=robonet-\${unit%%[/[:space:]]*}
    fi
    size[$unit]=$((\${size[$unit]:-0} + private))
    if ((private > \${largest_size[$unit]:-0})); then largest[$unit]=\${folder##*/}; largest_size[$unit]=$private; fi
  done 2>/dev/null
}
take_baseline() {
  measure
  baseline=()
  for unit in "\${!size[@]}"; do
    current=\${size[$unit]}
    earlier=$((baseline_at < 0 ? current : \${sampled[$unit]:-0}))
    baseline[$unit]=$((earlier < current ? earlier : current))
  done
  sampled=()
  for unit in "\${!size[@]}"; do sampled[$unit]=\${size[$unit]}; done
  earlier_peak=$peak; peak=$available
  baseline_at=$now
}
choose() {
  measure
  victim=; best=0
  for unit in "\${!size[@]}"; do
    gained=$((\${size[$unit]} - \${baseline[$unit]:-0}))
    score=$((\${size[$unit]} + (gained > 0 ? 4 * gained : 0)))
    if ((score > best)); then victim=$unit; best=$score; growth=$gained; fi
  done
  [[ $victim == robonet-* ]] && ((\${size[$victim]} >= reserve / 4))
}`;

/**
 * `thrashing` counts the seconds in a row in which programs waited for evicted pages; fourfold below the floor.
 * `is_exhausted_by GROWTH` applies below the reserve. `peak` is the most that was available since the last baseline.
 */
const SHORTAGE = `read_memory() {
  { read -r _ total _; read -r _; read -r _ available _; } <"$proc/meminfo"
  reserve=$((total / 5 < 262144 ? total / 5 : 262144))
  floor=$((reserve / 2))
  peak=$((available > peak ? available : peak))
}
read_field() {
  read -r -d '' text <"$proc/$1"
  [[ $text =~ $2\\ +([0-9]+) ]]
  value=\${BASH_REMATCH[1]:-0}
}
count_thrashing() {
  read_field vmstat pgmajfault
  new_faults=$((value - faults)); faults=$value
  read_field vmstat workingset_refault_file
  new_refaults=$((value - refaults)); refaults=$value
  is_thrashing=$((counted_at > 0 && new_faults >= 10 && new_refaults * page >= 1024))
  thrashing=$((is_thrashing ? thrashing + (available < floor ? 4 : 1) : 0))
  counted_at=$now
}
is_exhausted_by() {
  (($1 >= (available < floor ? reserve / 4 : 2 * reserve))) || return
  # The cache of ZFS gives way, but does not count as available.
  [ ! -e "$proc/spl/kstat/zfs" ] || return
  read_field meminfo SwapFree:
  ((value < floor))
}`;

/** `step` looks once, and sets `pause_ms`. An early kill does not prolong the period of early kills. */
const STEP = `kill_victim() {
  pid=\${largest[$victim]}
  read -r name <"$proc/$pid/comm" && kill -KILL "$pid" || return
  last_victim=$victim; killed_at=$now; thrashing=0
  baseline[$victim]=0; sampled[$victim]=0
  kills[$victim]="$now $victim $name"
  printf '%s\\n' "\${kills[@]}" >"$report"
  echo "killed process $pid ($name) of $victim, with $((available / 1024)) MiB available"
}
step() {
  read -r now _ <"$proc/uptime"; now=\${now%.*}
  read_memory
  # Often enough for a program that takes 1 GB each second.
  pause_ms=$(((available - reserve) / 1000))
  pause_ms=$((pause_ms < 50 ? 50 : pause_ms > 1000 ? 1000 : pause_ms))
  ((baseline_at >= 0 && now < baseline_at + 60)) || take_baseline
  if ((available >= reserve)); then thrashing=0; counted_at=0; return; fi
  ((now == counted_at)) || count_thrashing
  decline=$(((peak > earlier_peak ? peak : earlier_peak) - available))
  is_exhausted_by $decline || ((thrashing >= 20 || now < early_until)) || return
  pause_ms=500
  choose || return
  # The last victim may still be returning its memory.
  [ "$victim" = "$last_victim" ] || ((now >= killed_at + 10)) || return
  read_memory
  ((available < reserve)) || return
  if ((thrashing >= 20)) || is_exhausted_by $growth; then
    is_repeated=0
    [ "$victim" != "$last_victim" ] || is_repeated=$((now < killed_at + 600))
    kill_victim && early_until=$((is_repeated ? now + 600 : 0))
  elif [ "$victim" = "$last_victim" ] && ((growth >= reserve / 4 && now < early_until)); then
    kill_victim
  fi
}`;

/** Takes the path of /proc, the report's path and the page size. Sizes are in KiB, and times in seconds since boot. */
export const GUARD_FUNCTIONS = `proc=$1; report=$2; page=$3
declare -A size largest largest_size sampled baseline kills
baseline_at=-1; peak=0; earlier_peak=0
counted_at=0; faults=0; refaults=0; thrashing=0; killed_at=0; early_until=0; last_victim=
${VICTIM}
${SHORTAGE}
${STEP}`;

/** The loop uses only builtins, so it needs neither a new process nor the disk. It waits by reading a silent pipe. */
const SCRIPT = `LC_ALL=C
set -- /proc "$1" $(($(getconf PAGESIZE) / 1024))
${GUARD_FUNCTIONS}
rm -f "$report.pipe"; mkfifo "$report.pipe" && exec 3<>"$report.pipe" && rm "$report.pipe" || exit
while :; do
  step
  printf -v seconds %d.%03d $((pause_ms / 1000)) $((pause_ms % 1000))
  read -r -t "$seconds" -u 3
done
`;

const PROPERTIES = [
  'BindsTo=robonet.service',
  'Restart=always',
  'RestartSec=5',
  'OOMScoreAdjust=-1000',
  'Slice=-.slice',
  'MemoryMin=8M',
  'CPUWeight=10000',
  'CapabilityBoundingSet=CAP_KILL',
];

export interface GuardKill {
  /** Milliseconds since boot. */
  readonly at: number;
  readonly unit: string;
  readonly process: string;
}

export class MemoryGuard {
  readonly #script: string;
  readonly #report: string;
  #isStarted = false;

  constructor(runDirectory: string) {
    this.#script = join(runDirectory, 'memory-guard.sh');
    this.#report = join(runDirectory, 'memory-guard.kills');
  }

  /** Replaces the guard of an earlier agent. Does nothing if the owner has masked the unit. */
  async start(): Promise<void> {
    if (this.#isStarted) return;
    writeFileSync(`${this.#script}.new`, SCRIPT);
    renameSync(`${this.#script}.new`, this.#script);
    const state = (await run(['systemctl', 'show', '--value', '--property=LoadState', UNIT])).trim();
    const command = ['/bin/bash', this.#script, this.#report];
    const description = 'roboNet memory guard';
    if (state === 'loaded') await run(['systemctl', 'restart', UNIT]);
    else if (state !== 'masked')
      await run(systemdRun({ name: UNIT, description, mode: 'supervised', properties: PROPERTIES, command }));
    this.#isStarted = true;
  }

  /** The last kill in each unit. */
  kills(): readonly GuardKill[] {
    const report = existsSync(this.#report) ? readFileSync(this.#report, 'utf8') : '';
    return [...report.matchAll(/^(\d+) (\S+) (.*)\n/gm)].map(([, seconds, unit = '', process = '']) => ({
      at: Number(seconds) * SECOND,
      unit,
      process,
    }));
  }
}
