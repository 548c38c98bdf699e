/** An owner who does nothing but read `status`, and run its commands as they are printed. */
import { entriesOf, linesOf } from '#agent/features/cluster/status/public/entries.ts';
import type { ListedProblem } from '#agent/features/cluster/status/public/verdict.ts';
import type { Remedy } from '#agent/platform/health/remedy.ts';
import { type App, HEAD_FILE, type Write, writesMissingFrom } from './app.ts';
import type { SimMachine } from './machine.ts';
import { now, sleep } from './os/time.ts';
import type { World } from './world.ts';

const AGAIN_MS = 45_000;
const SWITCH_OFF_MS = 20_000;

/** The latest write of the app's present history that a remaining disk has. */
export function newestCopyOf(world: World, app: App, head = app.head): Write | undefined {
  const copies = world.members.flatMap(({ disk }) => disk.stored(app.name));
  const writes = copies.flatMap(({ volumes }) =>
    [...volumes.values()].flatMap((files) => app.writes[Number(files.get(HEAD_FILE))] ?? []),
  );
  const shared = writes.flatMap((write) => {
    const beyond = writesMissingFrom(write, head).at(-1);
    return (beyond === undefined ? write : beyond.parent) ?? [];
  });
  return shared.sort((a, b) => b.id - a.id)[0];
}

export class AdviceFollower {
  readonly #world: World;
  readonly #triedAt = new Map<string, number>();
  /** As it was before the first command. */
  #newest: ReadonlyMap<App, Write | undefined> | undefined;

  constructor(world: World) {
    this.#world = world;
  }

  /** Takes the first step that changes something, if a problem that `isWanted` has one. */
  async step(isWanted: (problem: ListedProblem) => boolean, reader = this.#world.terminal()): Promise<void> {
    const world = this.#world;
    const { problems = [] } = (await reader?.api('status.checked')) ?? {};
    const lines = entriesOf(problems)
      .filter(({ severity }) => severity !== 'notice')
      .flatMap(linesOf);
    const isDue = ({ command, node, effect }: Remedy): boolean =>
      effect !== 'reads' &&
      (node === null || world.members.some(({ name }) => name === node)) &&
      now() - (this.#triedAt.get(`${command} ${node}`) ?? -Infinity) > AGAIN_MS;
    for (const { next, remedies = [] } of lines.filter(isWanted)) {
      const remedy = remedies.find(isDue);
      if (remedy === undefined) continue;
      if (!next.includes(`\`${remedy.command}\``))
        world.history.fail('advice-is-printed', `${remedy.command} is not in: ${next}`);
      const running = world.members.filter(({ name }) => remedy.assumesOff.includes(name));
      // The owner sees that a machine is not lost, and switches it off only when told to.
      if (!running.every(({ name }) => next.includes(`switch ${name} off`))) continue;
      this.#triedAt.set(`${remedy.command} ${remedy.node}`, now());
      this.#newest ??= new Map(world.apps.map((app) => [app, newestCopyOf(world, app)]));
      return this.#whileOff(running, () => this.#run(remedy));
    }
  }

  /** No command has made an app go on with less than the newest copy, or has deleted that copy. */
  checkCopies(): void {
    const world = this.#world;
    for (const [app, newest] of this.#newest ?? []) {
      const kept = world.serves(app) ? app.head : newestCopyOf(world, app, newest);
      const missing = writesMissingFrom(newest, kept).length;
      if (missing > 0) world.history.fail('advice-keeps-data', `${app.name} lacks ${missing} writes that a copy had`);
    }
  }

  async #whileOff(machines: readonly SimMachine[], work: () => Promise<void>): Promise<void> {
    if (machines.length === 0) return work();
    const end = this.#world.faults.begin(machines);
    for (const machine of machines) await machine.shutDown();
    await sleep(SWITCH_OFF_MS);
    await work();
    for (const machine of machines) machine.powerOn();
    end();
    await sleep(SWITCH_OFF_MS);
  }

  async #run({ command, node, method, input }: Remedy): Promise<void> {
    const world = this.#world;
    const machine = node === null ? world.terminal() : world.machines.find(({ name }) => name === node);
    const line = command.replace(/^robonet /, '');
    const restored =
      method === 'backups.restore-app' ? world.apps.find(({ name }) => name === input['name']) : undefined;
    restored?.rewinds.add({ askedAt: now(), notBefore: -Infinity, notAfter: now(), isConfirmed: false });
    const { code, out, err } = await world.robonet(`${line} ${await this.#confirmation(line, machine)}`, machine);
    const hasFailed = code !== 0 && !world.faults.explains(now());
    // A takeover also exits with 1 if it had to leave out an app.
    if (hasFailed && !err.includes('stays down'))
      world.history.fail('advice-works', `${command}: exit ${code}\n${out}${err}`);
  }

  /** Stands for the answer to the command's question. */
  async #confirmation(line: string, machine: SimMachine | undefined): Promise<string> {
    if (!line.startsWith('voters ')) return '--yes';
    const { out } = await this.#world.robonet(`${line} --dry-run --json`, machine);
    return `--confirm ${JSON.parse(out || '{}').id}`;
  }
}
