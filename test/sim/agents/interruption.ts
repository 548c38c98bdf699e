/** The bad day of a long operation: its client is killed after the signature, and its node loses power after each step. */
import assert from 'node:assert/strict';
import { Attempt } from '#agent/platform/operations/attempt.ts';
import { Control } from '#agent/platform/operations/control.ts';
import { isOpen } from '#agent/platform/operations/view.ts';
import type { SimMachine } from './machine.ts';
import { MESH_SIZES, powerCutScenario } from './job.ts';
import { currentProcess } from './os/processes.ts';
import { sleep } from './os/time.ts';
import { Owner } from './owner.ts';
import type { Scenario, World } from './world.ts';
import { isDeployment } from '#agent/features/deploy/services/public/operations.ts';

const REBOOT_MS = 3_000;
/** Long enough for another node to take over. */
const OUTAGE_MS = 45_000;

interface Options {
  /** The node at which the command is typed. */
  readonly on?: SimMachine;
  /** Leaves each node off until another has taken over. It needs three voters. */
  readonly failsOver?: boolean;
  /** The first node also loses power before its first step, and stays off until the operation has ended. */
  readonly losesFirstNode?: boolean;
  readonly withinMs?: number;
  /** The operation to wait for. Default: the first that starts. */
  readonly kind?: string;
}

interface Sizes {
  /** The size that CI runs. */
  readonly quick?: number;
  /** For a kind that needs a second node: a command, and what it prints on a single one instead of starting. */
  readonly alone?: readonly [line: string, printed: RegExp];
}

/** The kinds that have finished in spite of power cuts. */
const finishedKinds = new WeakMap<World, readonly string[]>();

/** The scenarios that every kind must have. `play` builds a mesh of that size, and finishes the kind through `interrupted`. */
export function onEachSize(
  kind: string,
  play: (world: World, nodes: number) => Promise<unknown>,
  { quick, alone }: Sizes = {},
): Record<string, Scenario> {
  const scenarioOf = (nodes: number) => async (world: World) => {
    if (nodes === 1 && alone !== undefined) return startsNothing(world, ...alone);
    await play(world, nodes);
    assert(finishedKinds.get(world)?.includes(kind), `no ${kind} has finished after a power cut`);
    assert.equal(world.machines.length, nodes);
  };
  const nameOf = (nodes: number) => powerCutScenario(kind, nodes) + (nodes === quick ? '' : ' (long)');
  return Object.fromEntries(MESH_SIZES.map((nodes) => [nameOf(nodes), scenarioOf(nodes)]));
}

async function startsNothing(world: World, line: string, printed: RegExp): Promise<void> {
  await Owner.setUp(world, 1, 1);
  const { out, err } = await world.robonet(line);
  assert.match(out + err, printed);
  assert.deepEqual((await world.machines[0].api('operations.list')).filter(isOpen), []);
  assert(await world.until(() => world.serves(world.apps[0])));
}

/**
 * Returns the operation as it has ended or stopped, and the steps after which the power was cut. The cut comes before the
 * step is recorded, so each of them is repeated unless the next observation shows its effect.
 */
export async function interrupted(
  world: World,
  line: string | (() => Promise<unknown>),
  { on, failsOver, losesFirstNode, withinMs = 900_000, kind }: Options = {},
) {
  const { perform } = Attempt.prototype;
  const { start } = Control.prototype;
  const cuts: string[] = [];
  const killing = new AbortController();
  let id: string | undefined;
  let outages = 0;
  let lost: { machine: SimMachine; endFault: () => void } | undefined;

  Control.prototype.start = async function (...all) {
    const started = await start.apply(this, all);
    if (kind === undefined || all[0].kind === kind) id ??= started;
    void world.main.run(() => sleep(0).then(() => killing.abort()));
    return started;
  };
  Attempt.prototype.perform = function (text, step) {
    const machine = currentProcess().host as SimMachine;
    return perform.call(this, text, async () => {
      if (losesFirstNode && lost === undefined) {
        lost = { machine, endFault: world.faults.begin([machine]) };
        void world.main.run(() => sleep(0).then(() => machine.powerCut()));
        await new Promise(() => undefined);
      }
      await step();
      if (cuts.includes(text)) return;
      cuts.push(text);
      outages += 1;
      void world.main.run(async () => {
        await sleep(0);
        world.history.note(`${machine.name} loses power after "${text}"`);
        const end = world.faults.begin([machine]);
        machine.powerCut();
        await sleep(failsOver ? OUTAGE_MS : REBOOT_MS);
        machine.powerOn();
        await world.until(() => machine.isGone || machine.agent !== undefined);
        end();
        outages -= 1;
      });
      await new Promise(() => undefined);
    });
  };

  const find = async () => {
    const lists = await Promise.all(world.members.map((machine) => machine.api('operations.list').catch(() => [])));
    const views = lists.flatMap((list) => list ?? []).filter((each) => each.id === id);
    return views.toSorted((a, b) => b.revision - a.revision)[0];
  };
  try {
    const { code, err } =
      typeof line === 'string' ? await world.robonet(line, on, killing.signal) : await line().then(() => ({}));
    assert(
      await world.until(() => id !== undefined, 60_000),
      `robonet ${line} started no operation: exit ${code}: ${err}`,
    );
    const hasEnded = async () => outages === 0 && ((await find())?.state ?? 'running') !== 'running';
    assert(await world.until(hasEnded, withinMs, 1_000), `it has not ended: ${JSON.stringify(await find())}`);
    const operation = await find();
    if (operation.state === 'done' && cuts.length > 0)
      finishedKinds.set(world, [...(finishedKinds.get(world) ?? []), operation.kind]);
    if (lost !== undefined) {
      lost.machine.powerOn();
      await world.until(() => lost.machine.agent !== undefined);
      lost.endFault();
    }
    // The deployments that another operation starts lose power too, but are no steps of that operation.
    const isOwn = (text: string) => isDeployment(operation) || !/^(?:preparing|rolling out) \S+$/.test(text);
    return { operation, cuts: cuts.filter(isOwn) };
  } finally {
    Attempt.prototype.perform = perform;
    Control.prototype.start = start;
  }
}
