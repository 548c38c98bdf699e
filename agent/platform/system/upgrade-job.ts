/** An update runs outside the agent, because it may replace the agent's own package. The next agent reads its result here. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { outputOf } from '../sandbox/execution.ts';
import { systemdRun } from '../sandbox/systemd-run.ts';
import { systemClock } from '../time/clock.ts';
import { quoted } from '../workloads/container-arguments.ts';
import { hasSystemd, scriptError } from '../workloads/root-unit.ts';

const POLL_MS = SECOND / 4;
const START_MS_MAX = MINUTE;
const SCRIPT = 'cd "$1" && echo $$ >pid && sh command >log 2>&1 </dev/null; echo $? >code.new && mv code.new code';

const pause = (): Promise<unknown> => systemClock.sleep(POLL_MS, { ref: false });

export class UpgradeJob {
  /** The folder for the job's command, log and exit code. A boot clears it. */
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  isRunning(): boolean {
    const pid = this.#read('pid');
    return pid !== '' && existsSync(`/proc/${pid}`) && this.#read('code') === '';
  }

  async forget(): Promise<void> {
    while (this.isRunning()) await pause();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Starts the command unless a job has begun, and waits for its end. */
  async run(command: readonly string[]): Promise<{ readonly code: number; readonly log: string }> {
    if (this.#read('pid') === '') await this.#start(command);
    while (this.isRunning()) await pause();
    const code = this.#read('code');
    if (code === '') throw new Error('the package update was interrupted');
    return { code: Number(code), log: this.#read('log') };
  }

  async #start(command: readonly string[]): Promise<void> {
    mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
    writeFileSync(join(this.#folder, 'command'), quoted(command));
    const work = ['/bin/sh', '-c', SCRIPT, 'sh', this.#folder];
    const start = hasSystemd()
      ? systemdRun({ name: 'robonet-packages', description: 'updates of packages', mode: 'detached', command: work })
      : ['/bin/sh', '-c', 'setsid "$@" >/dev/null 2>&1 </dev/null &', 'sh', ...work];
    const { code, stderr } = await outputOf(start, START_MS_MAX);
    if (code !== 0) throw scriptError(stderr, 'did not start');
    const deadline = systemClock.mono() + START_MS_MAX;
    while (this.#read('pid') === '' && systemClock.mono() < deadline) await pause();
  }

  #read(name: string): string {
    const path = join(this.#folder, name);
    return existsSync(path) ? readFileSync(path, 'utf8').trim() : '';
  }
}
