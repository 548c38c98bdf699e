/** A mesh for the volume benchmarks. With three nodes, all are voters. */
import { mkdir, mkdtemp, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type AgentClient, createClient, SOCKET_PATH } from '#agent/api/client.ts';
import type { VolumeView } from '#agent/features/deploy/volumes/public/schemas.ts';
import { cacheFolder } from '#scripts/executable/node-base.ts';
import { runChecked } from '#test/lan/lab/command.ts';
import { debianImages } from '#test/lan/lab/debian-images.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { adopt, found, waitForMembers } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';
import { type Engine, query, SQLITE } from './database.ts';
import type { Fault } from './figures.ts';

export const DISK = '/mnt/disk';
const WAIT_MS_MAX = 240_000;

/**
 * The kind of data disk that the nodes get. `machine`: a folder on this machine's disk. `counted`: a separate ext4,
 * whose writes can be counted. `memory`: the lab's tmpfs.
 */
type Disks = 'counted' | 'machine' | 'memory';

export const say = (text: string): void =>
  void process.stderr.write(`volumes, after ${(performance.now() / 1_000).toFixed(0)} s: ${text}\n`);

export const apiOf = (host: Host): AgentClient => createClient(host.path(SOCKET_PATH));

export class Stage {
  readonly lab: Lab;

  private constructor(lab: Lab) {
    this.lab = lab;
  }

  /** Starts a mesh of these nodes, runs `measure`, and prints its result as JSON. Commands run on the node `a`. */
  static async run(
    names: readonly ['a', ...string[]],
    disks: Disks,
    measure: (stage: Stage) => Promise<unknown>,
  ): Promise<void> {
    const lab = await Lab.up();
    const folder = await mkdtemp(join(cacheFolder(), 'bench-volumes-'));
    try {
      const programs = { robonet: robonetProgram() };
      const alterationsOf = (name: string): ((root: string) => Promise<void>)[] =>
        disks === 'memory' ? [] : [(root) => mountDisk(disks, join(folder, name), root)];
      const hosts = await lab.addHosts(
        names.map((name) => ({ name, kind: 'full', programs, alterations: alterationsOf(name) })),
      );
      const stage = new Stage(lab);
      const others = hosts.slice(1);
      const founder = stage.host('a');
      await runChecked(['ip', 'address', 'add', '10.77.0.2/24', 'dev', lab.bridge]);
      await found(founder);
      await adopt(founder, others);
      if (disks !== 'memory') await Promise.all(hosts.map((host) => host.check(['robonet', 'store', 'disk', DISK])));
      await waitForMembers(founder, names);
      for (const { name } of others) await founder.check(['robonet', 'node', 'verify', name]);
      say('the mesh is up');
      process.stdout.write(`${JSON.stringify(await measure(stage))}\n`);
    } finally {
      await lab.down();
      await rm(folder, { recursive: true, force: true });
    }
  }

  get api(): AgentClient {
    return apiOf(this.host('a'));
  }

  host(name: string): Host {
    const host = this.lab.hosts.find((each) => each.name === name);
    if (host === undefined) throw new Error(`there is no host ${name}`);
    return host;
  }

  async until<Value>(
    what: string,
    look: () => Promise<Value | false | undefined> | Value | false | undefined,
    everyMs = 500,
    withinMs = WAIT_MS_MAX,
  ): Promise<Value> {
    return (await waitFor(what, { withinMs, everyMs, evidence: () => this.lab.evidence() }, look)).value;
  }

  async pushPostgres(): Promise<void> {
    const stdin = await readFile((await debianImages()).postgres);
    await this.until(
      'the image is stored',
      () => this.host('a').check(['robonet', 'image', 'push', '-'], { stdin }),
      2_000,
    );
    say('the image is stored');
  }

  /**
   * Starts a database on these nodes. Resolves once it has the table `commits` with the row 0, and its standbys. On a
   * single node, its volume is a plain folder.
   */
  async startDatabase(
    service: string,
    engine: Engine,
    names: readonly string[],
    ...options: readonly string[]
  ): Promise<void> {
    const words = [
      'robonet',
      'service',
      'run',
      service,
      ...names.flatMap((name) => ['--on', name]),
      ...options,
      ...engine.words(names.length === 1 ? ',copies=1' : ''),
    ];
    const { code, stderr } = await this.host('a').run(words, { timeoutMs: WAIT_MS_MAX });
    // On an overloaded machine the first start can outlast the lease. The node then starts it again.
    if (code !== 0) say(stderr);
    const table =
      "create table if not exists commits (id integer primary key, note text); insert into commits values (0, '') on conflict do nothing;";
    await this.until(`${service} answers`, async () =>
      query(
        engine,
        await this.holderOf(service),
        engine.name === SQLITE.name ? `pragma journal_mode=wal; ${table}` : table,
      ),
    );
    await this.until(
      `${service} has its standbys`,
      async () => (await this.viewOf(service)).copies.length === names.length - 1,
    );
    await this.replicated(service);
    say(`${service} is ready`);
  }

  /** Injects a fault into a host, and returns a function that ends the fault. */
  async inject(kind: Fault['kind'], host: Host): Promise<() => Promise<unknown>> {
    if (kind === 'power cut') return host.powerCut().then(() => () => host.powerOn());
    if (kind === 'partition') {
      const others = this.lab.hosts.filter((other) => other !== host);
      const fault = await this.lab.split([host], others);
      return () => fault.heal();
    }
    await host.check(['systemctl', 'kill', '--signal=STOP', 'robonet']);
    return () => host.run(['systemctl', 'kill', '--signal=CONT', 'robonet']);
  }

  move(service: string, to: string): Promise<string> {
    return this.host('a').check(['robonet', 'volume', 'move', service, '--to', to], { timeoutMs: WAIT_MS_MAX });
  }

  async viewOf(service: string): Promise<VolumeView> {
    const [view] = await this.api.call('volumes.list', { volume: service });
    if (view === undefined) throw new Error(`${service} has no volume`);
    return view;
  }

  async holderOf(service: string): Promise<Host> {
    return this.host((await this.viewOf(service)).holder);
  }

  /** Resolves once the standbys have everything that was written before the call. */
  async replicated(service: string, withinMs = WAIT_MS_MAX): Promise<VolumeView> {
    const start = performance.now();
    const look = async (): Promise<VolumeView> => {
      const waitedMs = performance.now() - start;
      const view = await this.viewOf(service);
      if (
        view.state === 'ready' &&
        view.copies.every(({ isOnline, ageMs }) => isOnline && (ageMs ?? Infinity) < waitedMs)
      )
        return view;
      throw new Error(JSON.stringify(view));
    };
    return this.until(`${service} is replicated`, look, 500, withinMs);
  }
}

async function mountDisk(disks: Disks, source: string, root: string): Promise<void> {
  await mkdir(join(root, DISK));
  if (disks === 'machine') await mkdir(source);
  else await runChecked(['mkfs.ext4', '-q', '-E', 'lazy_itable_init=0,lazy_journal_init=0', source, '4G']);
  await runChecked(['mount', '-o', disks === 'machine' ? 'bind' : 'loop,noatime', source, join(root, DISK)]);
}
