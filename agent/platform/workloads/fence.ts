/** A unit that kills a service when its lease ends. It reads the deadline from a file, so it also works while the agent hangs. */
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { uptime } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '../time/clock.ts';
import { outputOf } from '../sandbox/execution.ts';
import { listUnits, systemdRun } from '../sandbox/systemd-run.ts';
import { MINUTE } from '#core/time/time.ts';
import type { Machine, Port } from '../machine/machine.ts';

const POLL_MS = 100;
const POLLS_MAX = 200;
/** The fence takes over the renewals when less than this is left of the lease, which means that one is overdue. */
export const OVERDUE_CENTISECONDS = 725;
/** It stops this long after the agent's deadline, while the standbys' copies are still recent enough for a takeover. */
export const STALL_CENTISECONDS_MAX = 2_500;
/** The fence uses one pair each second, so these outlast the longest stall. */
export const TOKEN_PAIRS = 40;
export const TOKEN_CHARACTERS = 32;

export type TokenPair = readonly [request: string, response: string];

/** A standby whose response is a promise to wait for a whole lease before it writes. */
export interface Promiser {
  /** An IP address. */
  readonly host: string;
  readonly port: number;
  readonly tokens: readonly TokenPair[];
}

/**
 * Renews the lease while the agent is late but neither stopped nor dead, with shell builtins and files in memory only.
 * Its state tells no more: it also waits for the disk through its threads and children. `now` is read before the list
 * of standbys, so a renewal never counts from after the list was withdrawn.
 */
const RENEW = `renew() {
  read -r agent length || return
  read -r stat <"/proc/$agent/stat" || return
  [[ $stat == *') '[DRS]' '* ]] && ((now >= asked + 100)) || return
  asked=$now; pair=$(((pair + 1) % ${String(TOKEN_PAIRS)}))
  while read -r -a words; do
    { printf %s "\${words[2 * pair + 1]}" >&4 && read -r -t 0.4 -N ${String(TOKEN_CHARACTERS)} -u 4 response; } 4<>"/dev/udp/\${words[0]}" || return
    [ "$response" = "\${words[2 * pair + 2]}" ] || return
  done
  renewed=$((now + length)); echo "$renewed" >"$lease.renewed"
}`;

/**
 * The deadline is in hundredths of a second since boot. At a shutdown, the script waits for the agent to hand the volumes over. It waits
 * by reading a silent pipe, because `sleep` would be a new process each time.
 */
export const FENCE_SCRIPT = `lease=$1; deadline=0; renewed=0; asked=0; pair=0
${RENEW}
rm -f "$lease.pipe"; mkfifo "$lease.pipe" && exec 3<>"$lease.pipe" && rm "$lease.pipe" || exit
trap ': >"$lease.stopping"; systemctl is-active --quiet robonet.service || exit 0' TERM
while :; do
  read -r next <"$lease" && deadline=$next
  read -r up rest </proc/uptime
  now=$((10#\${up%.*}\${up#*.})); end=$((deadline > 0 && renewed > deadline ? renewed : deadline))
  ((now < end)) || break
  # Asking must not delay the kill, so it needs three seconds to spare.
  if ((now > deadline - ${String(OVERDUE_CENTISECONDS)} && now < deadline + ${String(STALL_CENTISECONDS_MAX)} && now < end - 300)); then
    renew 2>/dev/null <"$lease.standbys"
  fi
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

  /** The deadline that the fence has obtained by itself, or 0. */
  get renewedUntil(): number {
    const path = `${this.#file}.renewed`;
    return existsSync(path) ? 10 * Number(readFileSync(path, 'latin1')) : 0;
  }

  /** The promises of all these standbys renew the lease for `leaseMs`. An empty list withdraws that. */
  setPromisers(promisers: readonly Promiser[], leaseMs: number): void {
    const path = `${this.#file}.standbys`;
    if (promisers.length === 0) return rmSync(path, { force: true });
    const lines = promisers.map(({ host, port, tokens }) => `${host}/${String(port)} ${tokens.flat().join(' ')}\n`);
    writeFileSync(`${path}.new`, `${String(process.pid)} ${String(leaseMs / 10)}\n${lines.join('')}`, { mode: 0o600 });
    renameSync(`${path}.new`, path);
  }

  /** `mount` stays mounted until the fence has ended. */
  async start(mount: string): Promise<void> {
    if (await this.isActive()) return;
    const script = `${this.#file}.sh`;
    writeFileSync(script, FENCE_SCRIPT);
    rmSync(`${this.#file}.stopping`, { force: true });
    const properties = [
      'After=robonet.service dbus.service',
      `RequiresMountsFor=${mount}`,
      'KillMode=mixed',
      'TimeoutStopSec=60s',
      'OOMScoreAdjust=-1000',
      'Slice=-.slice',
      'MemoryMin=8M',
      'CPUWeight=1000',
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

/** The members of `Fence`, for all services of a node. */
export interface Fences {
  unitOf(service: string): string;
  isStopping(service: string): boolean;
  isActive(service: string): Promise<boolean>;
  setDeadline(service: string, sinceBootMs: number): void;
  renewedUntil(service: string): number;
  setPromisers(service: string, promisers: readonly Promiser[], leaseMs: number): void;
  start(service: string, mount: string): Promise<void>;
  revoke(service: string): Promise<void>;
}

export const FENCES: Port<Fences> = {
  name: 'the fence',
  deadlines: { isActive: 2 * MINUTE, start: 3 * MINUTE, revoke: 5 * MINUTE },
  linux: ({ runDirectory }) => {
    const of = (service: string): Fence => new Fence(runDirectory, service);
    return {
      unitOf: (service) => of(service).unit,
      isStopping: (service) => of(service).isStopping,
      isActive: (service) => of(service).isActive(),
      setDeadline: (service, sinceBootMs) => of(service).setDeadline(sinceBootMs),
      renewedUntil: (service) => of(service).renewedUntil,
      setPromisers: (service, promisers, leaseMs) => of(service).setPromisers(promisers, leaseMs),
      start: (service, mount) => of(service).start(mount),
      revoke: (service) => of(service).revoke(),
    };
  },
};

export type ServiceFence = Pick<Fence, keyof Fence>;

export function fenceOf(machine: Machine, service: string): ServiceFence {
  const fences = machine.use(FENCES);
  return {
    unit: fences.unitOf(service),
    get isStopping() {
      return fences.isStopping(service);
    },
    get renewedUntil() {
      return fences.renewedUntil(service);
    },
    isActive: () => fences.isActive(service),
    setDeadline: (sinceBootMs) => fences.setDeadline(service, sinceBootMs),
    setPromisers: (promisers, leaseMs) => fences.setPromisers(service, promisers, leaseMs),
    start: (mount) => fences.start(service, mount),
    revoke: () => fences.revoke(service),
  };
}
