/**
 * A unit that kills the workload that exhausts the node's memory. The kernel does so only after it has evicted the code
 * of all programs, which stalls a node with a slow disk for minutes (docs/internals/workloads.md).
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SECOND } from '#core/time/time.ts';
import { systemdRun } from '../sandbox/systemd-run.ts';
import { run } from './systemd-driver.ts';
import { GUARD_FUNCTIONS, GUARD_LOOP } from './shell/scripts.ts';

const UNIT = 'robonet-memory-guard.service';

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
  /** When the process was killed, in milliseconds since boot. */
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

  /** Starts the memory guard, replacing that of an earlier agent. Does nothing if the owner has masked the unit. */
  async start(): Promise<void> {
    if (this.#isStarted) return;
    writeFileSync(`${this.#script}.new`, GUARD_FUNCTIONS + GUARD_LOOP);
    renameSync(`${this.#script}.new`, this.#script);
    const state = (await run(['systemctl', 'show', '--value', '--property=LoadState', UNIT])).trim();
    const command = ['/bin/bash', this.#script, this.#report];
    const description = 'roboNet memory guard';
    if (state === 'loaded') await run(['systemctl', 'restart', UNIT]);
    else if (state !== 'masked')
      await run(systemdRun({ name: UNIT, description, mode: 'supervised', properties: PROPERTIES, command }));
    this.#isStarted = true;
  }

  /** Returns the guard's last kill in each unit. */
  kills(): readonly GuardKill[] {
    const report = existsSync(this.#report) ? readFileSync(this.#report, 'utf8') : '';
    return [...report.matchAll(/^(\d+) (\S+) (.*)\n/gm)].map(([, seconds, unit = '', process = '']) => ({
      at: Number(seconds) * SECOND,
      unit,
      process,
    }));
  }
}
