/** Compares `status` on every node with the truth. To stay cheap, it asks only about what has been false for a while. */
import { serviceState, unconfirmedText } from '#agent/features/cluster/status/public/verdict.ts';
import type { App } from './app.ts';
import { visit } from './browser.ts';
import type { SimMachine } from './machine.ts';
import { now, sleep } from './os/time.ts';
import type { World } from './world.ts';

const LOOK_MS = 5_000;
/** With the time between looks and for the answer, under a minute. */
const GRACE_MS = 50_000;
/** An agent answers a waiting request as soon as its stall ends, before another node's proxy can know that it is back. */
const RECONNECT_MS = 250;
/** A mesh in which all is well has these too. */
const STANDING_CODES = ['BACKUP_MISSING', 'ALERT_RECEIVER_MISSING', 'MESH_BLACKOUT', 'SERVICES_UNEVEN'];

interface Falsehood {
  readonly text: string;
  isClaimedBy(machine: SimMachine): Promise<boolean>;
}

/** Null if a client can reach it by its name, and write to it. */
export async function outageOf(world: World, app: App): Promise<string | null> {
  return world.serves(app) ? visit(app.name) : 'it takes no writes';
}

export async function survivedBy(app: App, asked: SimMachine): Promise<readonly string[]> {
  const availability = await asked.api('status.availability');
  return availability?.find(({ service }) => service === app.name)?.survives ?? [];
}

const reportsNothing = ({ problems, obligations }): boolean =>
  problems.every(({ code }) => STANDING_CODES.includes(code)) && unconfirmedText(obligations) === null;

/** A takeover needs two other nodes that reach each other, and a working disk with a copy on one of them. */
function canFailOver({ members, network }: World, app: App): boolean {
  const others = members.filter((each) => each !== app.holder && each.agent !== undefined);
  const hasPeer = (one: SimMachine): boolean =>
    others.some((other) => other !== one && network.reaches(one, other) && network.reaches(other, one));
  return others.some((each) => hasPeer(each) && each.disk.isWritable() && each.disk.stored(app.name).length > 0);
}

async function falsehoodsOf(world: World, app: App): Promise<readonly Falsehood[]> {
  const { holder } = app;
  if (app.wanted !== 'running' || holder === undefined) return [];
  // No node can know that only the client is cut off.
  const isDown = world.network.cuts.size > 0 ? !world.serves(app) : (await outageOf(world, app)) !== null;
  const serves: Falsehood = {
    text: `${app.name} serves`,
    async isClaimedBy(machine) {
      const status = await machine.api('status.checked');
      return status !== undefined && (reportsNothing(status) || serviceState(status.obligations, app.name) === 'met');
    },
  };
  const survives: Falsehood = {
    text: `${app.name} survives the failure of ${holder.name}`,
    isClaimedBy: async (machine) => (await survivedBy(app, machine)).includes(holder.name),
  };
  return [...(isDown ? [serves] : []), ...(canFailOver(world, app) ? [] : [survives])];
}

async function falsehoods(world: World): Promise<readonly Falsehood[]> {
  const isBroken = ({ agent, disk }: SimMachine): boolean =>
    agent === undefined || (!disk.isWritable() && world.apps.some(({ name }) => disk.stored(name).length > 0));
  const ofMachines = world.machines.filter(isBroken).map(({ name }): Falsehood => ({
    text: `${name} works`,
    async isClaimedBy(machine) {
      const status = await machine.api('status.checked');
      return status?.nodes.some((node) => node.name === name) === true && reportsNothing(status);
    },
  }));
  return [...ofMachines, ...(await Promise.all(world.apps.map((app) => falsehoodsOf(world, app)))).flat()];
}

async function check(world: World, { text, isClaimedBy }: Falsehood, machine: SimMachine): Promise<void> {
  if (!(await isClaimedBy(machine))) return;
  const isFalse = async (): Promise<boolean> => (await falsehoods(world)).some((each) => each.text === text);
  if (!(await isFalse())) return;
  await sleep(RECONNECT_MS);
  if (!(await isFalse())) return;
  const { out } = await world.robonet('status', machine);
  world.history.fail('no-false-ok', `it is false that ${text}, but ${machine.name} says:\n${out}`);
}

/** Runs until the world closes. */
export async function watchStatus(world: World): Promise<void> {
  let dueAt = new Map<string, number>();
  for (;;) {
    await sleep(LOOK_MS);
    const current = await falsehoods(world);
    dueAt = new Map(current.map(({ text }) => [text, dueAt.get(text) ?? now() + GRACE_MS]));
    for (const falsehood of current.filter(({ text }) => dueAt.get(text)! <= now())) {
      dueAt.set(falsehood.text, now() + GRACE_MS / 2);
      for (const machine of world.members) void check(world, falsehood, machine);
    }
  }
}
