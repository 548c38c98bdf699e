/** A unit that kills a service when its lease ends. It reads the deadline from a file, so it also works while the agent hangs. */
import { existsSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { uptime } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '../time/clock.ts';
import { outputOf } from '../sandbox/execution.ts';
import { listUnits, systemdRun } from '../sandbox/systemd-run.ts';

const POLL_MS = 100;
const POLLS_MAX = 200;

/**
 * The deadline is in hundredths of a second since boot. At a shutdown, the script waits for the agent to hand the volumes over. It waits
 * by reading a silent pipe, because `sleep` would be a new process each time.
 */
const SCRIPT = `lease=$1; deadline=0
rm -f "$lease.pipe"; mkfifo "$lease.pipe" && exec 3<>"$lease.pipe" && rm "$lease.pipe" || exit
trap ': >"$lease.stopping"; systemctl is-active --quiet robonet.service || exit 0' TERM
while :; do
  read -r next <"$lease" && deadline=$next
  read -r up rest </proc/uptime
  [ "\${up%.*}\${up#*.}" -lt "$deadline" ] || break
  read -r -t 0.25 -u 3
done
set -- "robonet-service-$2.service" "robonet-container-$2.*"
for verb in 'kill --signal=KILL' 'stop --no-block' 'kill --signal=KILL'; do systemctl $verb "$@" 2>/dev/null; done
exit 0
`;

/** Milliseconds on the clock of the fence, which is monotonic and also counts while the machine sleeps. */
export const sinceBoot = (): number => uptime() * 1_000;

export class Fence {
  readonly unit: string;
  readonly #service: string;
  readonly #file: string;

  constructor(runDirectory: string, service: string) {
    this.#service = service;
    this.unit = `robonet-fence-${service}.service`;
    this.#file = join(runDirectory, `${this.unit}.lease`);
  }

  /** systemd is stopping the fence, as at a reboot. The service has stopped already, and the agent stops after the fence. */
  get isStopping(): boolean {
    return existsSync(`${this.#file}.stopping`);
  }

  async isActive(): Promise<boolean> {
    return (await listUnits(this.unit)).length > 0;
  }

  setDeadline(sinceBootMs: number): void {
    writeFileSync(`${this.#file}.new`, `${String(Math.floor(Math.min(sinceBootMs, Number.MAX_SAFE_INTEGER) / 10))}\n`);
    renameSync(`${this.#file}.new`, this.#file);
  }

  /** `mount` stays mounted until the fence has ended. */
  async start(mount: string): Promise<void> {
    if (await this.isActive()) return;
    const script = `${this.#file}.sh`;
    writeFileSync(script, SCRIPT);
    rmSync(`${this.#file}.stopping`, { force: true });
    const properties = [
      'After=robonet.service dbus.service',
      `RequiresMountsFor=${mount}`,
      'KillMode=mixed',
      'TimeoutStopSec=60s',
      'OOMScoreAdjust=-1000',
    ];
    const command = ['/bin/bash', script, this.#file, this.#service];
    const { code, stderr } = await outputOf(
      systemdRun({
        name: this.unit,
        description: `roboNet fence of ${this.#service}`,
        mode: 'supervised',
        properties,
        command,
      }),
    );
    if (code !== 0) throw new Error(`the fence did not start: ${stderr.trim()}`);
  }

  /** Resolves once the fence and the service are gone. Nothing may extend the deadline meanwhile. */
  async revoke(): Promise<void> {
    this.setDeadline(0);
    for (const pattern of [
      this.unit,
      `robonet-service-${this.#service}.service`,
      `robonet-container-${this.#service}.*`,
    ])
      for (let polls = 0; (await listUnits(pattern)).length > 0; polls += 1) {
        if (polls === POLLS_MAX) throw new Error(`${pattern} does not stop`);
        await systemClock.sleep(POLL_MS);
      }
    rmSync(`${this.#file}.stopping`, { force: true });
  }
}
