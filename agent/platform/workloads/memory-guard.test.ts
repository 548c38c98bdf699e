import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { MemoryGuard } from './memory-guard.ts';
import { GUARD_FUNCTIONS } from './shell/scripts.ts';

/** A node with 1,000 MiB. `uses PID MIB` sets a process's size, and `look AVAILABLE [SWAP]` lets a second pass. */
const NODE = `cd "$proc"; clock=100; events=0
kill() { echo "PID $2"; uses "$2" 0; }
uses() { echo "0 $(($2 * 256 + 900)) 900 0" >$1/statm; }
add() { echo "0::$2" >$1/cgroup; echo "program $1" >$1/comm; uses $1 $3; }
look() {
  echo "$((++clock)).00 0" >uptime
  printf '%s: %d kB\\n' MemTotal 1024000 MemFree 0 MemAvailable $(($1 * 1024)) SwapFree $((\${2:-0} * 1024)) >meminfo
  printf '%s %d\\n' workingset_refault_file $events pgmajfault $events >vmstat
  step
}
thrash() { for ((turn = 0; turn < $1; turn++)); do ((events += 1000)); look $2 $3; done; }
mkdir 1 2 3
add 1 /system.slice/robonet-container-home.web.service/libpod-payload-1f 400
add 2 /system.slice/robonet-service-hog.service 5
add 3 /user.slice/session-1.scope 5
look 350`;

function play(script) {
  const folder = mkdtempSync(join(tmpdir(), 'guard-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const words = ['bash', join(folder, 'memory-guard.kills'), folder, '4'];
  const output = execFileSync('bash', ['-c', `${GUARD_FUNCTIONS}\n${NODE}\n${script}; true`, ...words]).toString();
  return { pids: (output.match(/(?<=^PID )\d+/gm) ?? []).map(Number), reported: new MemoryGuard(folder).kills() };
}

const SPIKE = 'uses 2 270; look 80; look 350';

test('kills and reports the workload that grows, not the largest', () => {
  const reported = [{ at: 102_000, unit: 'robonet-service-hog.service', process: 'program 2' }];
  expect(play(SPIKE)).toEqual({ pids: [2], reported });
});

test.each([
  ['spares a workload that fits', 'uses 2 230; look 120', []],
  ['kills one that takes most of the memory at once', 'look 700; uses 2 520; look 180', [2]],
  ['spares a full node that is steady', 'look 60; look 60', []],
  ['spares workloads and other programs when another program grows', 'uses 3 300; thrash 9 50', []],
  ['spares workloads that are too small to help', 'uses 1 30; thrash 9 50', []],
  ['lets a workload use swap', 'uses 2 300; thrash 3 50 500; look 50 500; thrash 3 50 500', []],
  ['lets ZFS shrink its cache', 'mkdir -p spl/kstat/zfs; uses 2 300; look 50', []],
  ['kills on a node that thrashes although swap is free', 'uses 2 300; thrash 6 50 500', [2]],
  ['kills the largest after a slow leak', 'thrash 21 150', [1]],
  ['waits until the victim has returned its memory', 'uses 2 300; look 50; thrash 8 50', [2]],
  ['kills no earlier after one spike', `${SPIKE}; uses 2 200; look 150`, [2]],
  ['kills earlier after two', `${SPIKE}; ${SPIKE}; uses 2 200; look 150`, [2, 2, 2]],
  ['does so for ten minutes', `${SPIKE}; ${SPIKE}; ((clock += 600)); uses 2 200; look 150`, [2, 2]],
])('%s', (_, script, pids) => {
  expect(play(script).pids).toEqual(pids);
});
