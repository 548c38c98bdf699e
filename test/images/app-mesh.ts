/** A mesh of the QEMU machine `attic`, which holds the example app, and the lab hosts `b` and `c`. `laptop` operates it. */
import { mkdir, mkdtemp, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { appsTree } from '../lan/lab/base-tree.ts';
import { runChecked } from '../lan/lab/command.ts';
import { debianImages } from '../lan/lab/debian-images.ts';
import type { Host } from '../lan/lab/host/host.ts';
import type { Lab } from '../lan/lab/lab.ts';
import { LAB_DIRECTORY } from '../lan/lab/outer-namespace.ts';
import { waitFor } from '../lan/lab/wait-for.ts';
import { laptopPrograms } from '../lan/stage/programs.ts';
import { startRegistry } from '../lan/stage/registry.ts';
import { appMachineTree, makeDebianMachine } from './debian-machine.ts';
import type { Machine } from './machine.ts';

/** For one step without KVM. */
const STEP_MS = 900_000;
/** Under emulation Podman needs a minute to start a container. */
const SLOW_START = 'services: {db: {healthcheck: {start_period: 10m}}}\n';
export const ATTIC = 'admin@10.77.0.21';
export const CATEGORIES = 'curl -fsS -m 30 -u admin:hunter22 http://feeds.local/v1/categories';
export const IS_PROTECTED = `{ robonet status --verbose || :; } | tee >(cat >&2) | grep 'feeds survives the failure of any one node'`;

/** A script for the laptop that runs this one as root on the machine. */
export const onAttic = (script: string): string =>
  `ssh -o StrictHostKeyChecking=accept-new -o ConnectTimeout=60 ${ATTIC} sudo sh -e <<'END'\n${script}\nEND`;

/** Call it outside the lab, where the package mirror is reachable. */
export async function prepareAppMesh(): Promise<void> {
  await appMachineTree();
  await appsTree();
  await debianImages();
}

/** A lab host's files are in memory, where stored images would count towards the agent's memory limit. */
async function stateOnDisk(root: string): Promise<void> {
  const folder = await mkdtemp('/var/tmp/robonet-disk-');
  const image = join(folder, 'disk.img');
  const state = join(root, 'var/lib/robonet');
  await mkdir(state, { recursive: true });
  await runChecked(['mkfs.ext4', '-q', '-E', 'assume_storage_prezeroed=1', image, '8G']);
  await runChecked(['mount', '-o', 'loop,nobarrier', image, state]);
  await rm(join(state, 'lost+found'), { recursive: true });
  await runChecked(['chmod', '700', state]);
  // The space is free again when the lab ends, in whatever way.
  await rm(folder, { recursive: true });
}

/** With two emulated processors, QEMU 7.2 can run a breakpoint that the booting kernel has already patched out. */
async function boot(machine: Machine): Promise<void> {
  await machine.powerOn();
  const { value } = await machine.shows(/Oops: int3|Welcome to/, STEP_MS);
  if (value[0] === 'Welcome to') return;
  await machine.powerCut();
  await machine.powerOn();
}

export class AppMesh {
  readonly machine: Machine;
  readonly #lab: Lab;
  readonly laptop: Host;

  private constructor(lab: Lab, laptop: Host, machine: Machine) {
    this.#lab = lab;
    this.laptop = laptop;
    this.machine = machine;
  }

  /** The caller removes the machine. */
  static async powerOn(lab: Lab): Promise<AppMesh> {
    const programs = { ...laptopPrograms(), 'docker-registry': '/usr/bin/docker-registry' };
    const laptop = await lab.addHost({ name: 'laptop', kind: 'full', ownsKey: true, programs });
    const authorizedKey = await laptop.readFile('/root/.ssh/id_ed25519.pub');
    const options = { name: 'attic', number: 21, bridge: lab.bridge, authorizedKey, runsApps: true };
    const machine = await makeDebianMachine(options, join(LAB_DIRECTORY, 'attic'));
    await boot(machine);
    return new AppMesh(lab, laptop, machine);
  }

  /** The app first starts on a lab host, because emulation makes PostgreSQL's initialisation miss its health check. */
  async deploy(): Promise<void> {
    const b = await this.#lab.addHost({ name: 'b', kind: 'full', alterations: [stateOnDisk] });
    const c = await this.#lab.addHost({ name: 'c', kind: 'full', alterations: [stateOnDisk] });
    const registry = await startRegistry(this.laptop);
    const images = await debianImages();
    await registry.push(await readFile(images.postgres), 'library/postgres:17-alpine');
    await registry.push(await readFile(images.miniflux), 'miniflux/miniflux:latest');
    await this.sh(`provision --found home admin@${b.address} admin@${c.address} --accept-new --yes`);
    await this.sh('mkdir feeds; cat >feeds/compose.yaml', await readFile('docs/examples/feeds/compose.yaml'));
    await this.sh('cat >feeds/compose.override.yaml', SLOW_START);
    await this.sh('cat >feeds/.env', `REGISTRY=${registry.address}\nDB_PASSWORD=hunter11\nADMIN_PASSWORD=hunter22\n`);
    await this.sh(`robonet config set images.insecure ${registry.address} --yes; robonet app up feeds --yes`);
    await this.eventually(onAttic('true'));
    await this.eventually(`provision ${ATTIC} --configure-host --accept-new --yes`);
    // provision prints this next step if the emulated machine answers too late to get the app's passwords.
    await this.eventually('robonet node prepare attic --apps-only --yes');
    await this.moveToAttic();
  }

  async moveToAttic(): Promise<void> {
    await this.eventually('robonet volume move feeds --to attic');
    await this.eventually("robonet service list | grep -E '^feeds +1/1 +attic'");
    await this.eventually(`${CATEGORIES}; ${IS_PROTECTED}`);
  }

  async holder(): Promise<string | undefined> {
    const shown = JSON.parse(await this.eventually('robonet volume show feeds --json')) as {
      volumes: { holder: string }[];
    };
    return shown.volumes[0]?.holder;
  }

  /** Runs a script on the laptop, and prints it as progress. */
  async sh(script: string, stdin: string | Uint8Array = ''): Promise<string> {
    process.stderr.write(`${new Date().toISOString().slice(11, 19)} ${script.replaceAll('\n', ' ')}\n`);
    const argv = ['env', '-C', '/srv', 'bash', '-eo', 'pipefail', '-c', script];
    return (await this.laptop.check(argv, { timeoutMs: STEP_MS, stdin })).trim();
  }

  async eventually(script: string, stdin?: Uint8Array): Promise<string> {
    const options = { withinMs: STEP_MS, everyMs: 10_000, evidence: () => this.machine.evidence() };
    return (await waitFor(script, options, () => this.sh(script, stdin))).value;
  }
}
