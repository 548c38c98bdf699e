/** The mishaps: what happens to a node, what `status` must then say, and what the owner does with their hands to end it. */
import { closeSync, openSync, readdirSync, rmSync, statSync, truncateSync, writeSync } from 'node:fs';
import { join, relative } from 'node:path';
import { expect } from 'vitest';
import type { Rng } from '#core/random/random.ts';
import { DAY } from '#core/time/time.ts';
import { runChecked } from '../lab/command.ts';
import type { Host } from '../lab/host/host.ts';
import { waitFor } from '../lab/wait-for.ts';
import { setClock } from '../stage/clocks.ts';
import { statusOf } from '../stage/documents.ts';
import { agentPid } from '../stage/mesh.ts';
import { type Mesh, STATE, USB_DISK, attempt, robonet, sh } from './mesh.ts';

export interface Occurrence {
  readonly text: string;
  readonly victim: Host;
  /** Matches the text of the problem that names the cause. Absent where the mesh should carry on without help. */
  readonly cause?: RegExp;
  /** Matches that problem's next step, which `end` carries out. */
  readonly advice?: RegExp;
  readonly end?: () => Promise<unknown>;
}

export interface Mishap {
  readonly name: string;
  /** `agent`: the victim's agent does not run afterwards. `state`: it loses data, which the mesh survives on one node at a time. */
  readonly takes?: 'agent' | 'state';
  /** Chooses the victim, where not every Pi will do. */
  readonly victim?: (mesh: Mesh) => Promise<Host> | Host;
  readonly strike: (victim: Host, mesh: Mesh, rng: Rng) => Promise<Omit<Occurrence, 'victim'>>;
}

export const pick = <Item>(rng: Rng, items: readonly Item[]): Item => items[Math.floor(rng.next() * items.length)]!;

const PAGE_BYTES = 4_096;
const OFFLINE = /offline|not responding|not answer|unreachable|stopped|not running/;

const DAMAGES = {
  missing: (path: string) => rmSync(path),
  truncated: (path: string, rng: Rng) => truncateSync(path, Math.floor(rng.next() * statSync(path).size)),
  'with a zeroed page': (path: string, rng: Rng) => {
    const { size } = statSync(path);
    const offset = Math.floor((rng.next() * size) / PAGE_BYTES) * PAGE_BYTES;
    const file = openSync(path, 'r+');
    writeSync(file, Buffer.alloc(Math.min(PAGE_BYTES, size - offset)), 0, undefined, offset);
    closeSync(file);
  },
};

/** Each kind of file is equally likely, however many there are of it. */
function pickStateFile(host: Host, rng: Rng): string {
  const files = [STATE, USB_DISK]
    .flatMap((folder) => readdirSync(host.path(folder), { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile() && !/ballast|damaged|corrupt/.test(join(entry.parentPath, entry.name)))
    .map((entry) => `/${relative(host.path('/'), join(entry.parentPath, entry.name))}`);
  const kinds = Map.groupBy(files.sort(), (path) => path.replaceAll(/[\w-]{20,}|\b[\da-f]{2}\b|\d+/g, '*'));
  return pick(rng, pick(rng, [...kinds.values()]));
}

function damageFile(how: keyof typeof DAMAGES): Mishap {
  return {
    name: `file ${how}`,
    takes: 'state',
    strike: async (victim, _mesh, rng) => {
      await sh(victim, `systemctl stop robonet`);
      const path = pickStateFile(victim, rng);
      DAMAGES[how](victim.path(path), rng);
      await sh(victim, 'systemctl start --no-block robonet');
      return { text: `${path} ${how}` };
    },
  };
}

function wrongClock(name: string, offsetMs: () => number): Mishap {
  return {
    name,
    strike: async (victim, _mesh, rng) => {
      await setClock(victim, offsetMs());
      const restarts = rng.next() < 0.5;
      if (restarts) await sh(victim, 'systemctl restart --no-block robonet');
      return {
        text: `${name}${restarts ? ' at start' : ''}`,
        cause: /clock/,
        advice: /time|NTP|clock/,
        end: () => setClock(victim, 0),
      };
    },
  };
}

async function signalAgent(host: Host, signal: NodeJS.Signals): Promise<number> {
  const { value: pid } = await waitFor(`the agent of ${host.name} runs`, { withinMs: 60_000 }, () => agentPid(host));
  process.kill(pid, signal);
  return pid;
}

async function leaderOf({ laptop, pis }: Mesh): Promise<Host> {
  const find = async (): Promise<Host | undefined> => {
    const { mesh } = await statusOf(laptop);
    return pis.find(({ name }) => name === mesh?.leader);
  };
  return (await waitFor('a Pi leads', { withinMs: 60_000, everyMs: 1_000 }, find)).value;
}

async function setAddress(host: Host, address: string): Promise<void> {
  const commands = `address flush dev eth0 scope global\naddress add ${address}/24 brd + dev eth0\nroute replace default via 10.77.0.1\n`;
  await runChecked(['ip', '-n', host.description.namespace, '-batch', '-'], { stdin: commands });
}

export const MISHAPS: readonly Mishap[] = [
  damageFile('missing'),
  damageFile('truncated'),
  damageFile('with a zeroed page'),
  {
    name: 'disk full',
    strike: async (victim) => {
      victim.ext4.fillUp();
      return {
        text: 'disk full',
        cause: /full|space/,
        advice: /free|delete|remove/i,
        end: async () => victim.ext4.makeRoom(),
      };
    },
  },
  {
    name: 'disk read-only',
    takes: 'state',
    strike: async (victim) => {
      await victim.ext4.failReadOnly();
      const end = async (): Promise<void> => {
        if (victim.isOn) await victim.powerCut();
        await victim.ext4.repair();
        await victim.powerOn();
      };
      return { text: 'disk read-only', cause: /read-only/, advice: /reboot|restart|replace|fsck/i, end };
    },
  },
  {
    name: 'disk unmounted',
    victim: ({ pis }) => pis[0]!,
    strike: async (victim) => {
      await sh(victim, 'systemctl mask mnt-usb.mount');
      await victim.reboot();
      const end = async (): Promise<void> => {
        await sh(victim, `systemctl unmask mnt-usb.mount; [ -z "$(ls -A ${USB_DISK})" ]; mount ${USB_DISK}`);
      };
      return { text: 'USB disk absent at boot', cause: /mount|missing/, advice: /mount|plug|connect/i, end };
    },
  },
  wrongClock('clock at 1970', () => DAY - Date.now()),
  wrongClock('clock 40 days ahead', () => 40 * DAY),
  wrongClock('clock 3 weeks behind', () => -21 * DAY),
  {
    name: 'kv quota filled',
    strike: async (_victim, { laptop }) => {
      let count = 0;
      const put = (size: number) => {
        count += 1;
        return robonet(laptop, ['kv', 'put', `filler/${count}`, 'x'.repeat(size)]).then(
          () => true,
          () => false,
        );
      };
      for (const size of [65_000, 4_000, 200, 1]) while (await put(size));
      const end = () =>
        waitFor('deleting works', { withinMs: 120_000, everyMs: 2_000 }, () =>
          robonet(laptop, 'kv delete filler/ --prefix'),
        );
      return { text: 'kv quota filled', end };
    },
  },
  {
    name: 'daemon-reload',
    strike: async (victim) => {
      await attempt(victim, 'systemctl daemon-reload; pkill -f "^busybox httpd"');
      return { text: 'daemon-reload, then the service exits' };
    },
  },
  {
    name: 'agent killed',
    strike: async (victim) => {
      await signalAgent(victim, 'SIGKILL');
      return { text: 'agent killed' };
    },
  },
  {
    name: 'agent frozen',
    takes: 'agent',
    strike: async (victim) => {
      const pid = await signalAgent(victim, 'SIGSTOP');
      // The watchdog of systemd may have replaced it meanwhile.
      return {
        text: 'agent frozen',
        cause: OFFLINE,
        end: async () => (await agentPid(victim)) === pid && process.kill(pid, 'SIGCONT'),
      };
    },
  },
  {
    name: 'leader suspended',
    victim: leaderOf,
    strike: async (victim, { laptop }) => {
      const before = await attempt(laptop, 'robonet kv put leader/value old');
      const pid = await signalAgent(victim, 'SIGSTOP');
      await victim.unplug();
      const after = await attempt(
        laptop,
        'for try in 1 2 3 4; do robonet kv put leader/value new && exit; done; false',
      );
      const read = attempt(victim, 'robonet kv get leader/value');
      await waitFor(
        'the read waits for the agent',
        { withinMs: 30_000 },
        async () => (await attempt(victim, `ss -xlH | grep -E 'LISTEN +[1-9].*agent.sock'`)).code === 0,
      );
      process.kill(pid, 'SIGCONT');
      await victim.replug();
      const { code, stdout } = await read;
      if (before.code === 0 && after.code === 0 && code === 0)
        expect(stdout.trim(), 'what the resumed leader read').toBe('new');
      return { text: 'leader suspended and resumed' };
    },
  },
  {
    name: 'power cut',
    takes: 'agent',
    strike: async (victim) => {
      await victim.powerCut();
      return { text: 'power cut', cause: OFFLINE, end: async () => victim.isOn || victim.powerOn() };
    },
  },
  {
    name: 'new address',
    strike: async (victim, { pis }, rng) => {
      const address = `10.77.0.${100 + 40 * pis.indexOf(victim) + Math.floor(rng.next() * 40)}`;
      await setAddress(victim, address);
      return { text: `new address ${address}` };
    },
  },
];
