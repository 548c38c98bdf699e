/** What an owner does, with the commands of the guides. Each returns whether it succeeded. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { imageWithoutPrograms } from '#test/lan/stage/container-image.ts';
import { type App, IMAGE, type Rewind } from './app.ts';
import type { SimMachine } from './machine.ts';
import { SHARED_FOLDER } from './os/files.ts';
import { now, sleep } from './os/time.ts';
import type { Behaviour } from './program.ts';
import type { World } from './world.ts';

export const BACKUP = `${SHARED_FOLDER}/backup`;

export class Owner {
  /** When the last backup of each app ended, and its newest write when that began. */
  readonly backups = new Map<App, Pick<Rewind, 'notBefore' | 'notAfter'>>();
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  /** A mesh with its voters, whose apps serve and have their copies. */
  static async setUp(world: World, nodes: number, apps: number): Promise<Owner> {
    const owner = new Owner(world);
    const founder = await world.addMachine();
    await world.must('init home --no-start');
    while (world.machines.length < nodes)
      if (!(await owner.join(await world.addMachine()))) throw new Error('a node did not join');
    if (nodes > 2) for (const { name } of world.machines.slice(1, 3)) await world.must(`voters add ${name}`);
    await owner.pushImage(IMAGE, 'tiny');
    while (world.apps.length < apps)
      if (!(await owner.deploy(world.addApp()))) throw new Error('an app was not deployed');
    const hasVoters = () => founder.inAgent(({ node }) => node.status().nodes.filter(({ voter }) => voter).length >= 3);
    if (nodes > 2) await world.until(hasVoters);
    await sleep(4_000);
    return owner;
  }

  /** Images with the same `text` have the same layer. */
  async pushImage(name: string, text: string, padding?: Buffer): Promise<void> {
    const architecture = await this.#world
      .terminal()!
      .inAgent(({ node }) => node.status().nodes[0]!.capabilities!.arch.replace('x64', 'amd64'));
    writeFileSync(`${SHARED_FOLDER}/image.tar`, await imageWithoutPrograms({ name, text, architecture, padding }));
    await this.#world.must(`image push ${SHARED_FOLDER}/image.tar`);
  }

  /** A command must succeed unless a fault explains its failure. */
  async run(line: string, machine?: SimMachine): Promise<boolean> {
    const { faults, history } = this.#world;
    const startedAt = now();
    const { code, out, err } = await this.#world.robonet(line, machine);
    if (code !== 0 && !faults.explains(startedAt) && !faults.hasDestroyed)
      history.fail('command-succeeds', `robonet ${line}: exit ${code}: ${(out + err).slice(-600)}`);
    return code === 0;
  }

  /** Deploys a new release. A bad one succeeds if its command fails. */
  async deploy(app: App, behaviour: Behaviour = 'good'): Promise<boolean> {
    const folder = `${SHARED_FOLDER}/${app.name}`;
    mkdirSync(folder, { recursive: true });
    writeFileSync(`${folder}/compose.yaml`, app.nextCompose(behaviour));
    writeFileSync(`${folder}/.env`, `PASSWORD=${app.password}\n`);
    if (behaviour === 'good') {
      const isDone = await this.#want(app, 'running', `app up ${folder} --yes`);
      if (isDone) app.confirmedRelease = app.newestRelease;
      return isDone;
    }
    this.#world.history.note(`the next release of ${app.name} ${behaviour}`);
    const { code } = await this.#world.robonet(`app up ${folder} --yes`);
    if (code === 0) this.#world.history.fail('update-is-undone', `the bad release of ${app.name} was called healthy`);
    return code !== 0;
  }

  stop(app: App, command: 'stop' | 'down' = 'stop'): Promise<boolean> {
    return this.#want(app, 'stopped', `app ${command} ${app.name}`);
  }

  start(app: App): Promise<boolean> {
    return this.#want(app, 'running', `app start ${app.name}`);
  }

  rollBack(app: App, withData: boolean): Promise<boolean> {
    const line = `app rollback ${app.name} --yes`;
    return withData ? this.rewind(app, `${line} --with-data`) : this.run(line);
  }

  /** Plugs in a blank disk, and moves the node's data to it. */
  changeDisk(machine: SimMachine): Promise<boolean> {
    return this.run(`store disk ${machine.drives.plugIn()} --erase --on ${machine.name} --yes`);
  }

  async backUp(): Promise<boolean> {
    const startedAt = now();
    const heads = this.#world.apps.flatMap((app) => (app.head === undefined ? [] : [[app, app.head.at] as const]));
    const isDone = await this.run(`backup run ${BACKUP} --system-disk`);
    for (const [app, at] of heads) {
      const isExact = isDone && app.rewinds.size === 0 && !this.#world.faults.explains(startedAt);
      if (isDone || this.backups.has(app))
        this.backups.set(app, { notBefore: isExact ? at : -Infinity, notAfter: now() });
    }
    return isDone;
  }

  restoreBackup(app: App): Promise<boolean> {
    return this.rewind(app, `backup restore --from ${BACKUP} --volume ${app.name} --yes`, this.backups.get(app));
  }

  /** Runs a command that returns an app to older data. */
  async rewind(
    app: App,
    line: string,
    period = { notBefore: -Infinity, notAfter: now() },
    machine?: SimMachine,
  ): Promise<boolean> {
    const rewind = { ...period, askedAt: now(), isConfirmed: false };
    app.rewinds.add(rewind);
    rewind.isConfirmed = await this.run(line, machine);
    return rewind.isConfirmed;
  }

  /** Has the effect of `join` and `approve`. */
  async join(machine: SimMachine): Promise<boolean> {
    const world = this.#world;
    const peers = world.members.filter((each) => each !== machine).map(({ address }) => `${address}:7411`);
    const isMember = () =>
      machine.inAgent(({ node }) => node.status().nodes.filter(({ capabilities }) => capabilities !== null).length > 1);
    const attempt = async (): Promise<boolean | undefined> => {
      if (await isMember()) return true;
      const fingerprint = await machine.inAgent(async ({ node }) => {
        await node.join({ mode: 'request', mesh: null, expect: null, peers });
        return node.status().self.fingerprint;
      });
      await sleep(500);
      await world.terminal(machine)?.inAgent(({ node }) => node.approve(fingerprint));
      return world.until(isMember, 5_000);
    };
    world.history.note(`${machine.name} joins`);
    return world.until(() => attempt().catch((error) => world.history.detail(error.message)), 300_000, 3_000);
  }

  async addNode(): Promise<boolean> {
    const machine = await this.#world.addMachine();
    if (await this.join(machine)) return this.run(`node prepare ${machine.name} --yes`);
    this.discard(machine);
    return false;
  }

  async retire(machine: SimMachine): Promise<boolean> {
    const world = this.#world;
    const { err } = await world.robonet(`node retire ${machine.name} --dry-run`, world.terminal(machine));
    if (err.includes('unreplicated changes')) return false;
    if (await this.run(`node retire ${machine.name} --yes`, world.terminal(machine))) {
      this.discard(machine);
      return true;
    }
    return false;
  }

  discard(machine: SimMachine): void {
    this.#world.history.note(`${machine.name} is switched off for good`);
    machine.isGone = true;
    machine.powerCut();
  }

  async #want(app: App, wanted: App['wanted'], line: string): Promise<boolean> {
    if (app.wanted !== wanted) app.wanted = 'unknown';
    const isDone = await this.run(line);
    if (isDone) app.wanted = wanted;
    return isDone;
  }
}
