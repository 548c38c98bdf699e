/** The faults that end by themselves. Each resolves when it has ended. */
import type { Rng } from '#core/random/random.ts';
import type { CallFault, SimMachine } from './machine.ts';
import type { Host } from './os/processes.ts';
import { now, sleep } from './os/time.ts';
import type { World } from './world.ts';

const BOOT_MS = 8_000;
const SHUTDOWN_MS_MAX = 15_000;
/** They would draw nearly every fault. */
const FREQUENT_CALLS = /\.(?:inspect|probe|ownsPort|measure|wasWritten|kernelKills|isActive)$/;

interface Incident {
  readonly world: World;
  readonly machine: SimMachine;
  readonly durationMs: number;
  readonly rng: Rng;
}

async function cut({ world, durationMs }: Incident, isCut: (from: Host, to: Host) => boolean): Promise<void> {
  world.network.cuts.add(isCut);
  await sleep(durationMs);
  world.network.cuts.delete(isCut);
}

async function powerCycle(machine: SimMachine, offMs: number): Promise<void> {
  machine.powerCut();
  await sleep(offMs + BOOT_MS);
  machine.powerOn();
}

async function switchDisk({ machine, durationMs }: Incident, set: 'setFull' | 'setHung' | 'setMissing'): Promise<void> {
  machine.disk[set](true);
  await sleep(durationMs);
  machine.disk[set](false);
}

/** Applies `fault` to some calls. A call that the incident has not seen yet is the most likely. */
async function disturbCalls({ world, machine, durationMs, rng }: Incident, fault: CallFault): Promise<void> {
  const counts = new Map<string, number>();
  const sometimes: CallFault = (name, effect) => {
    const count = (counts.get(name) ?? (FREQUENT_CALLS.test(name) ? 5 : 0)) + 1;
    counts.set(name, count);
    const faulty = rng.next() < 0.25 / count ? fault(name, effect) : undefined;
    if (faulty !== undefined) world.history.note(`  at ${name} on ${machine.name}`);
    return faulty;
  };
  machine.callFaults.add(sometimes);
  await sleep(durationMs);
  machine.callFaults.delete(sometimes);
}

const neighbourOf = ({ world: { members }, machine }: Incident): SimMachine =>
  members[(members.indexOf(machine) + 1) % members.length]!;

const FAULTS = {
  'power-cut': ({ machine, durationMs }) => powerCycle(machine, durationMs),
  blackout: ({ world, durationMs, rng }) =>
    Promise.all(world.members.map((each) => powerCycle(each, durationMs * rng.next()))),
  async reboot({ world, machine, durationMs }) {
    const startedAt = now();
    await machine.shutDownToReboot();
    const isUndisturbed = world.faults.recent(startedAt).length === 1 && world.ownerActiveAt < startedAt;
    if (isUndisturbed && now() - startedAt > SHUTDOWN_MS_MAX)
      world.history.fail('shuts-down', `${machine.name} took ${now() - startedAt} ms`);
    await powerCycle(machine, durationMs);
  },
  async 'agent-crash'({ machine, durationMs }) {
    machine.killAgent();
    await sleep(durationMs / 2);
    machine.startAgent();
  },
  async 'agent-restart'({ machine, durationMs }) {
    await machine.stopAgent();
    await sleep(durationMs / 4);
    machine.startAgent();
  },
  async 'agent-stall'({ machine: { agentProcess }, durationMs }) {
    if (agentProcess !== undefined) agentProcess.stalledUntil = now() + durationMs;
    await sleep(durationMs);
  },
  unplug: (incident) => cut(incident, (from, to) => from === incident.machine || to === incident.machine),
  'switch-restart': (incident) => cut(incident, () => true),
  'link-cut': (incident) => {
    const ends: Host[] = [incident.machine, neighbourOf(incident)];
    return cut(incident, (from, to) => ends.includes(from) && ends.includes(to));
  },
  'sends-nothing': (incident) => cut(incident, (from) => from === incident.machine),
  'receives-nothing': (incident) => cut(incident, (_from, to) => to === incident.machine),
  'disk-full': (incident) => switchDisk(incident, 'setFull'),
  'disk-hung': (incident) => switchDisk(incident, 'setHung'),
  'disk-missing': (incident) => switchDisk(incident, 'setMissing'),
  async 'clock-jump'({ world, machine, durationMs, rng }) {
    const jumpMs = Math.round(Math.sign(rng.next() - 0.5) * 10 ** (4 + 6.5 * rng.next()));
    machine.wallOffsetMs += jumpMs;
    world.history.note(`  by ${jumpMs / 1_000} s`);
    await sleep(durationMs);
    machine.wallOffsetMs -= jumpMs;
  },
  'calls-fail': (incident) =>
    disturbCalls(incident, async (name, effect) => {
      const hasEffect = incident.rng.next() < 0.5;
      if (hasEffect) effect();
      throw new Error(`${name} failed ${hasEffect ? 'after' : 'before'} its effect`);
    }),
  'calls-hang': (incident) => {
    const end = now() + incident.durationMs;
    return disturbCalls(incident, (_name, effect) => sleep(end - now()).then(effect));
  },
  async 'power-cut-after-call'(incident) {
    const { world, machine, durationMs } = incident;
    let cycle: Promise<void> | undefined;
    await disturbCalls(incident, (_name, effect) => {
      if (cycle !== undefined) return undefined;
      effect();
      cycle = world.main.run(() => sleep(0).then(() => powerCycle(machine, durationMs / 4)));
      return new Promise(() => undefined);
    });
    await cycle;
  },
} satisfies Record<string, (incident: Incident) => Promise<unknown>>;

export type FaultKind = keyof typeof FAULTS;
export const FAULT_KINDS = Object.keys(FAULTS) as FaultKind[];

function affectedBy(kind: FaultKind, incident: Incident): readonly SimMachine[] {
  if (kind === 'blackout' || kind === 'switch-restart') return incident.world.members;
  return kind === 'link-cut' ? [incident.machine, neighbourOf(incident)] : [incident.machine];
}

export async function inject(
  world: World,
  kind: FaultKind,
  machine: SimMachine,
  durationMs: number,
  rng = world.rng.fork(kind),
): Promise<void> {
  const incident = { world, machine, durationMs, rng };
  const affected = affectedBy(kind, incident);
  const title = `${kind} on ${affected.map(({ name }) => name).join(', ')}`;
  const end = world.faults.begin(affected, kind);
  world.history.note(title);
  await FAULTS[kind](incident);
  world.history.note(`${title} ends`);
  end();
}
