/** Meshes of a laptop and a QEMU machine that runs an image. They share a LAN, where each has a package repository. */
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect } from 'vitest';
import { DAY } from '#core/time/time.ts';
import { indexPackages, PACKAGE_FUNCTION } from '../kit/debian-packages.ts';
import { runChecked, type RunningCommand, startCommand } from '../lan/lab/command.ts';
import type { Host } from '../lan/lab/host/host.ts';
import type { Lab } from '../lan/lab/lab.ts';
import { waitFor } from '../lan/lab/wait-for.ts';
import { cardsFrom } from '../lan/stage/card.ts';
import { imageWithoutPrograms } from '../lan/stage/container-image.ts';
import { useLan } from '../lan/stage/lan.ts';
import { found } from '../lan/stage/mesh.ts';
import { laptopPrograms } from '../lan/stage/programs.ts';
import { imageOf, serveAddresses } from './boards.ts';
import { onDisk, prepareCard, STEP_MS } from './card-disk.ts';
import { Machine, type MachineKind } from './machine.ts';
import type { PiModel } from './pi-models.ts';

/** It writes a random record at its first start, and serves it. It runs its node's Perl, and so fits any processor. */
const SERVER = `use IO::Socket::INET;
system('cat /proc/sys/kernel/random/uuid >/data/record; sync /data/record') unless -s '/data/record';
my $server = IO::Socket::INET->new(LocalPort => 8080, Listen => 9, ReuseAddr => 1);
$SIG{PIPE} = 'IGNORE';
while (my $client = $server->accept) { sysread($client, $_, 9999); print $client "HTTP/1.0 200 OK\\r\\n\\r\\n", qx(cat /data/record) }`;
const WEB = {
  image: 'localhost/notes:1',
  command: ['perl', '-e', SERVER.replaceAll('$', '$$$$')],
  ports: ['8080:8080'],
  volumes: ['data:/data', '/usr:/usr:ro'],
};

interface CardOptions {
  /** Of the node. */
  readonly name: string;
  readonly kind: MachineKind;
  /** A script for `onDisk`, which can add packages to `mnt`. */
  readonly alteration?: string;
  readonly wifi?: { readonly network: string; readonly password: string };
  readonly daysBehind?: number;
  /** Makes an `arm64` machine a Raspberry Pi that boots the personalised image unchanged. Such a machine cannot restart itself. */
  readonly model?: PiModel;
}

class CardMesh {
  machine!: Machine;
  laptop!: Host;
  address = '';
  /** What the app holds. */
  record = '';
  readonly name: string;
  readonly #options: CardOptions;
  /** From 1 to 9, and unique on the LAN. */
  readonly #number: number;
  #folder = '';
  #version = 1;
  #repository: RunningCommand | undefined;

  constructor(options: CardOptions, number: number) {
    this.name = options.name;
    this.#options = options;
    this.#number = number;
  }

  /** `top` is the router's folder. Call `close` also if this fails. */
  async start(lab: Lab, top: string): Promise<void> {
    const { name, kind, alteration = '', wifi, daysBehind, model } = this.#options;
    const folder = join(top, name);
    this.#folder = folder;
    const repository = join(folder, 'repository');
    await mkdir(repository, { recursive: true });
    const programs = { ...laptopPrograms(), busybox: '/bin/busybox' };
    this.laptop = await lab.addHost({ name: `laptop-${this.#number}`, ownsKey: true, programs });
    await found(this.laptop, { name: `home-${this.#number}` });
    const server = `10.77.0.1:800${this.#number}`;
    const httpd = ['busybox', 'httpd', '-f', '-p', server, '-h', repository];
    this.#repository = startCommand(httpd, { timeoutMs: 10 * STEP_MS });
    const image = imageOf(kind === 'arm64' ? 'robonet-raspberry-pi' : 'robonet-mini-pc');
    const key = this.laptop.path('/root/.ssh/id_ed25519.pub');
    const seed = ['--name', name, '--ssh-key', key];
    if (wifi) {
      await writeFile(join(folder, 'wifi'), wifi.password, { mode: 0o600 });
      seed.push('--wifi', wifi.network, '--wifi-country', 'DE', '--wifi-password-file', join(folder, 'wifi'));
    }
    const [disk] = await cardsFrom(this.laptop, image, folder, seed);
    const clock = daysBehind && new Date(Date.now() - daysBehind * DAY).toISOString().slice(0, 19);
    const source = `echo 'deb [trusted=yes] http://${server} ./' >etc/apt/sources.list`;
    if (model === undefined) await onDisk(disk, repository, prepareCard(kind, `${source}\n${alteration}`));
    const mac = `3c:d9:2b:00:00:0${this.#number}`;
    const board = model && { model, canRestart: false };
    const hardware = { mac, board, cardSize: board ? '8G' : '6G', processors: 1, memoryMebibytes: 2_048 };
    const options = { name, kind, disk, clock, bridge: lab.bridge, isUnattended: true, ...hardware };
    this.machine = await Machine.make(options, join(folder, 'machine'));
    await this.machine.powerOn();
    // QEMU's hardware clock would forget its correction at each reboot.
    options.clock = undefined;
    await this.eventually(`robonet nodes | grep -E "${name}.* online"`);
    // A node can join over IPv6 before it has a lease, and older QEMUs replace the first byte of a USB adapter's MAC.
    const lease = new RegExp(`${mac.slice(2)} (\\S+)`);
    const leases = () => readFile(join(top, 'leases'), 'utf8');
    const patience = { withinMs: 300_000, everyMs: 1_000, evidence: leases };
    this.address = (await waitFor(`${name} has a lease`, patience, async () => lease.exec(await leases())?.[1])).value;
  }

  async deploy(): Promise<void> {
    const architecture = this.machine.arch.replace('x64', 'amd64');
    await this.sh('cat >notes.tar', await imageWithoutPrograms({ name: WEB.image, text: '', architecture }));
    await this.sh(
      'mkdir notes; cat >notes/compose.yaml',
      JSON.stringify({ name: `notes-${this.#number}`, services: { web: WEB }, volumes: { data: {} } }),
    );
    await this.eventually(`robonet image push notes.tar; robonet app up notes --on ${this.name} --yes`);
    this.record = await this.readRecord();
  }

  /** Waits until the mesh knows the app to be healthy. */
  readRecord(): Promise<string> {
    return this.eventually(
      `timeout 20 busybox wget -qO- http://${this.address}:8080 | grep .; robonet app list --check >&2`,
    );
  }

  /** Offers the next version of the package `sample`, whose installation runs this script. Returns that version. */
  async publish(script: string): Promise<string> {
    const version = String(++this.#version);
    const repository = join(this.#folder, 'repository');
    await runChecked(['sh', '-ec', `${PACKAGE_FUNCTION}; cd ${repository}; package sample ${version} "$0"`, script]);
    await indexPackages(repository);
    return version;
  }

  /** Runs a script on the laptop. */
  async sh(script: string, stdin: string | Uint8Array = '', timeoutMs = STEP_MS): Promise<string> {
    const argv = ['env', '-C', '/srv', 'bash', '-eo', 'pipefail', '-c', script];
    const output = (await this.laptop.check(argv, { timeoutMs, stdin })).trim();
    process.stderr.write(`${new Date().toISOString().slice(11, 19)} ${this.name}: ${script}\n${output}\n`);
    return output;
  }

  /** Runs a script on the card, as root. */
  onCard(script: string): Promise<string> {
    return this.sh(`ssh -o StrictHostKeyChecking=accept-new -o ConnectTimeout=120 root@${this.address} sh -e`, script);
  }

  async eventually(script: string): Promise<string> {
    const options = { withinMs: STEP_MS, everyMs: 10_000, evidence: () => this.machine.evidence() };
    return (await waitFor(script, options, () => this.sh(script))).value;
  }

  async close(): Promise<void> {
    await this.machine?.remove();
    await this.laptop?.powerCut();
    this.#repository?.child.kill();
    await rm(this.#folder, { recursive: true, force: true });
  }
}

type DescribeCard = (title: string, options: CardOptions, tests: (mesh: CardMesh) => void) => void;

/** Each test must end with the node in its mesh, and the app's record intact. */
export function useCards(): DescribeCard {
  let folder, router;
  let count = 0;
  const lan = useLan(
    () => [],
    async () => {
      folder = await mkdtemp('/var/tmp/robonet-card-');
      router = await serveAddresses(lan.lab.bridge, folder);
    },
  );
  afterAll(async () => {
    router.child.kill();
    await rm(folder, { recursive: true });
  });
  return (title, options, tests) => {
    const mesh = new CardMesh(options, ++count);
    describe(title, { timeout: 2 * STEP_MS }, () => {
      beforeAll(async () => {
        await mesh.start(lan.lab, folder);
        await mesh.deploy();
      }, 2 * STEP_MS);
      afterEach(async () => expect(await mesh.readRecord()).toBe(mesh.record), STEP_MS);
      afterAll(() => mesh.close());
      tests(mesh);
    });
  };
}
