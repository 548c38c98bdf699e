/** A mesh for the volume benchmarks: the node `keeper` takes the commands, and the others run databases. */
import { mkdir, mkdtemp, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type AgentClient, createClient, SOCKET_PATH } from '#agent/api/client.ts';
import { cacheFolder } from '#scripts/executable/node-base.ts';
import { runChecked } from '#test/lan/lab/command.ts';
import { debianImages } from '#test/lan/lab/debian-images.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { adopt, found, waitForMembers, withApproval } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';
import { type Engine, query, SQLITE } from './database.ts';

export const DISK = '/mnt/disk';

/** `machine`: a folder on this machine's disk. `counted`: an ext4 of its own, whose writes can be counted. `memory`: the lab's tmpfs. */
type Disks = 'counted' | 'machine' | 'memory';

export class Stage {
  readonly lab: Lab;
  readonly keeper: Host;
  readonly api: AgentClient;

  private constructor(lab: Lab, keeper: Host) {
    this.lab = lab;
    this.keeper = keeper;
    this.api = createClient(keeper.path(SOCKET_PATH));
  }

  /** Prints what `measure` returns. */
  static async run(names: readonly string[], disks: Disks, measure: (stage: Stage) => Promise<unknown>): Promise<void> {
    const [lab, folder] = [await Lab.up(), await mkdtemp(join(cacheFolder(), 'bench-volumes-'))];
    try {
      const programs = { robonet: robonetProgram() };
      const alterationsOf = (name: string): ((root: string) => Promise<void>)[] =>
        disks === 'memory' ? [] : [(root) => mountDisk(disks, join(folder, name), root)];
      const [keeper, hosts] = await Promise.all([
        lab.addHost({ name: 'keeper', programs }),
        lab.addHosts(names.map((name) => ({ name, kind: 'full', programs, alterations: alterationsOf(name) }))),
      ]);
      await runChecked(['ip', 'address', 'add', '10.77.0.2/24', 'dev', lab.bridge]);
      await found(keeper);
      await adopt(keeper, hosts);
      if (disks !== 'memory') await Promise.all(hosts.map((host) => host.check(['robonet', 'store', 'disk', DISK])));
      await waitForMembers(keeper, ['keeper', ...names]);
      process.stdout.write(`${JSON.stringify(await measure(new Stage(lab, keeper)))}\n`);
    } finally {
      await lab.down();
      await rm(folder, { recursive: true, force: true });
    }
  }

  host(name: string): Host {
    const host = this.lab.hosts.find((each) => each.name === name);
    if (host === undefined) throw new Error(`there is no host ${name}`);
    return host;
  }

  async until<Value>(what: string, look: () => Promise<Value | undefined> | Value | undefined, everyMs = 250): Promise<Value> {
    return (await waitFor(what, { withinMs: 300_000, everyMs, evidence: () => this.lab.evidence() }, look)).value;
  }

  /** Only verified nodes may read images. */
  async pushPostgres(names: readonly string[]): Promise<void> {
    for (const name of names) await withApproval(this.keeper, ['node', 'verify', name], []);
    const stdin = await readFile((await debianImages()).postgres);
    await this.until('the image is stored', () => this.keeper.check(['robonet', 'image', 'push', '-'], { stdin }), 2_000);
  }

  /** Resolves once it has the table `commits`, with the row 0. On one node, its volume is a plain folder. */
  async startDatabase(service: string, engine: Engine, names: readonly string[]): Promise<void> {
    const words = ['robonet', 'service', 'run', service, ...names.flatMap((name) => ['--on', name]), ...engine.words(names.length === 1 ? ',copies=1' : '')];
    await this.keeper.check(words, { timeoutMs: 300_000 });
    const schema = `${engine === SQLITE ? 'pragma journal_mode=wal;' : ''} create table commits (id integer primary key); insert into commits values (0);`;
    await this.until(`${service} answers`, async () => query(await this.holderOf(service), schema));
    if (names.length > 1) await this.replicated(service);
  }

  async holderOf(service: string): Promise<Host> {
    return this.host((await this.api.call('volumes.list', { volume: service }))[0]?.holder ?? '');
  }

  /** Resolves once the standby has everything that was written before the call. */
  async replicated(service: string): Promise<void> {
    const start = performance.now();
    await this.until(`${service} is replicated`, async () => {
      const waitedMs = performance.now() - start;
      const [view] = await this.api.call('volumes.list', { volume: service });
      return view?.state === 'ready' && view.copies[0]?.isOnline === true && (view.copies[0].ageMs ?? Infinity) < waitedMs ? true : undefined;
    });
  }
}

async function mountDisk(disks: Disks, source: string, root: string): Promise<void> {
  await mkdir(join(root, DISK));
  if (disks === 'machine') await mkdir(source);
  else await runChecked(['mkfs.ext4', '-q', '-E', 'lazy_itable_init=0,lazy_journal_init=0', source, '4G']);
  await runChecked(['mount', '-o', disks === 'machine' ? 'bind' : 'loop,noatime', source, join(root, DISK)]);
}
