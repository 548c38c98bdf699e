/**
 * One seed: a round or two of writes, copies, deletions, purges and garbage collection amid power cuts, partitions, full disks, wrong clocks, bit rot,
 * lost indexes and lost disks. A purged version must keep its copies until the quorum frees it or its grace period ends.
 * A write that stated N copies must survive N - 1 events that destroy data. Each round ends with healing, after which all nodes must agree.
 */
import { hash } from 'node:crypto';
import type { Entry } from '#agent/features/storage/objects/public/catalog-entry.ts';
import type { Unlocked } from '#agent/features/storage/objects/engine/storage-node.ts';
import {
  chunksOf,
  conflictCopyOf,
  isLater,
  type Summary,
  supersedes,
  type Version,
} from '#agent/features/storage/objects/public/version.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { KEY, type Machine, POLICY, World } from './world.ts';

const NAMES = ['a', 'b', 'c'];
const CALM_STEPS = 6;
const STEPS = 20;

interface Acknowledged {
  readonly version: Version;
  /** Stated at the write, and the full number after each healing. */
  copies: number;
}

/** Throws at a violation. Returns counts of what happened. */
export async function simulate(seed: number): Promise<ReadonlyMap<string, number>> {
  const world = new World(
    `objects ${seed}`,
    [true, true, seed % 4 !== 0, true, seed % 2 === 0].slice(0, 3 + (seed % 3)),
  );
  try {
    if (seed % 7 < 2) for (const machine of world.machines.slice(POLICY.copies)) machine.isGateway = true;
    await new Scenario(world).play(seed % 10 === 0 ? 2 : 1);
    return world.counts;
  } catch (error) {
    throw new Error(`seed ${seed}: ${String(error)}`, { cause: error });
  } finally {
    world.close();
  }
}

class Scenario {
  readonly #world: World;
  /** Every version that was ever durable on a node. */
  readonly #versions = new Map<string, Version>();
  readonly #acknowledged: Acknowledged[] = [];
  readonly #purged = new Set<string>();
  readonly #freed = new Set<string>();
  /** Versions that were replaced before the retention period last passed. */
  readonly #expirable = new Set<string>();
  #destructions = 0;

  constructor(world: World) {
    this.#world = world;
    world.onBoot = (node) => node.unlocked?.log.onVersion.add((version) => this.#versions.set(version.id, version));
  }

  async play(rounds: number): Promise<void> {
    const world = this.#world;
    for (const machine of world.machines) {
      machine.clockOffsetMs = world.below(4_000) - 2_000;
      world.boot(machine, machine === world.machines[0]);
    }
    await world.run(200);
    // The agent has every node join before the first write.
    await world.finish(Promise.all(world.machines.map(async ({ node }) => node?.rebuild().then(() => node.rebuild()))));
    for (let step = 0; step < CALM_STEPS; step += 1) await world.finish(this.#operate().catch(this.#expectFault));
    for (let round = 0; round < rounds; round += 1) {
      await world.finish(Promise.all(world.machines.map(async ({ node }) => node?.collect())));
      const versions = [...this.#versions.values()];
      for (const version of versions)
        if (this.#purged.has(version.id) || versions.some((other) => this.#follows(other, version)))
          this.#expirable.add(version.id);
      for (const machine of world.machines) machine.skippedMs += POLICY.keepMs;
      world.trouble = this.#pick([0, 0.02, 0.1]);
      for (let step = 0; step < STEPS; step += 1) {
        if (world.chance(0.3)) this.#injectFault();
        else this.#operate().catch(this.#expectFault);
        await world.run(world.below(this.#pick([30, 400, 1_500])));
        this.#checkCopies();
      }
      await this.#heal();
      await this.#checkHealed();
    }
  }

  readonly #expectFault = (error: unknown): void => {
    if (!isFault(error)) this.#world.errors.push(error);
  };

  async #operate(): Promise<void> {
    const world = this.#world;
    const { node, isServing } = this.#pick(world.machines);
    if (!isServing) return;
    const kind = this.#pick([
      'put',
      'put',
      'put',
      'put',
      'copy',
      'copy',
      'remove',
      'purge',
      'free',
      'read',
      'collect',
      'collect',
    ] as const);
    if (kind === 'collect') return node?.collect();
    if (node?.unlocked === undefined || !node.isComplete) return;
    const { writer, catalog, replicator } = node.unlocked;
    await replicator.catchUp();
    const name = this.#pick(NAMES);
    const acceptRisk = world.chance(0.2);
    const source = this.#pick([...catalog.versions(this.#pick(NAMES)).filter(({ deleted }) => !deleted), undefined]);
    if (kind === 'put') this.#acknowledge(await writer.put(name, this.#body(node.unlocked), { acceptRisk }));
    else if (kind === 'remove') this.#acknowledge(await writer.remove(name, { acceptRisk }));
    else if (source === undefined) return;
    else if (kind === 'copy') this.#acknowledge(await writer.copy(name, [source], { acceptRisk, etag: source.etag }));
    else if (kind === 'read') await read(node.unlocked, source);
    else {
      this.#purged.add(source.id);
      await writer.purge([source.id], { acceptRisk });
      if (kind === 'purge') return;
      this.#freed.add(source.id);
      world.approvedLists.push(...(await node.freeLists.propose([source.id])));
    }
  }

  /** Few distinct blocks, so that versions share chunks. Some uploads are slow, and some are cut off. */
  async *#body({ env }: Unlocked): AsyncGenerator<Uint8Array> {
    const world = this.#world;
    for (let blocks = world.below(4); blocks > 0; blocks -= 1) {
      yield Buffer.alloc(POLICY.chunkBytes, world.below(8));
      if (world.chance(0.2)) await new Promise<void>((resolve) => env.after(world.below(3_000), resolve));
      if (world.chance(0.03)) throw new Fault('RN-CLI-003', 'interrupted');
    }
    yield Buffer.alloc(world.below(POLICY.chunkBytes), world.below(256));
  }

  #acknowledge({ id, copies }: Summary): void {
    const version = this.#versions.get(id);
    if (version === undefined) throw new Error(`${id} was acknowledged before it was durable`);
    this.#acknowledged.push({ version, copies });
    this.#world.counts.set('acknowledged', (this.#world.counts.get('acknowledged') ?? 0) + 1);
  }

  #injectFault(): void {
    const world = this.#world;
    const machine = this.#pick(world.machines);
    const kind = this.#pick([
      'power',
      'power',
      'blackout',
      'split',
      'split',
      'join',
      'full',
      'resize',
      'drain',
      'clock',
      'rot',
      'disk',
      'index',
      'index',
    ] as const);
    if (kind === 'power' || kind === 'blackout')
      for (const each of kind === 'power' ? [machine] : world.machines) {
        world.cutPower(each);
        world.after(world.below(kind === 'power' ? 4_000 : 500), () => world.boot(each));
      }
    else if (kind === 'split' || kind === 'join') {
      for (const each of world.machines) each.side = kind === 'split' ? world.below(2) : 0;
      world.updateViews();
    } else if (kind === 'full') machine.isFull = !machine.isFull;
    else if (kind === 'clock')
      machine.clockOffsetMs = this.#pick([0, 40 * 86_400_000, -40 * 86_400_000, 1e6 - world.now]);
    else if (kind === 'resize') machine.totalBytes = this.#pick([1e5, 1e6, 1e7]);
    else if (kind === 'drain') this.#drain(machine);
    else if (this.#destructions < POLICY.copies - 1) {
      this.#destructions += 1;
      if (kind === 'disk') world.replaceDisk(machine);
      else if (kind === 'index') {
        world.loseIndex(machine);
        if (world.chance(0.3)) world.loseJournal(machine);
      } else
        for (const [chunk, data] of machine.files)
          if (world.chance(0.7)) machine.files.set(chunk, flipBit(data, world.below(8 * data.length)));
      world.after(world.below(2_000), () => world.boot(machine));
    }
  }

  /** A gateway, if there is one, takes the machine's place among the storage nodes. */
  #drain(machine: Machine): void {
    const { machines } = this.#world;
    const gateway = machines.find(({ isGateway }) => isGateway);
    if (gateway === undefined)
      for (const each of machines) each.isDraining = each === machine && machines.length > POLICY.copies;
    else {
      gateway.isGateway = machine.isGateway;
      machine.isGateway = true;
    }
  }

  async #heal(): Promise<void> {
    const world = this.#world;
    world.trouble = 0;
    for (const machine of world.machines) {
      Object.assign(machine, { side: 0, isFull: false, isDraining: false });
      world.boot(machine);
    }
    world.updateViews();
    await world.run(3_500);
    await this.#untilNoWriteIsOpen();
    await world.finish(
      Promise.all(world.machines.map(async ({ node }) => node?.replicator.pullAll().then(() => node.rebuild()))),
    );
    if (world.machines.some(({ node }) => node?.isComplete !== true)) throw new Error('an index was not rebuilt');
    if (this.#destructions > 0)
      await world.finish(
        Promise.all(world.machines.map(async ({ node }) => node?.scrub({ checkedBytes: 0, unavailable: [] }))),
      );
    await world.finish(
      Promise.all(world.machines.map(async ({ node }) => node?.collect().then(() => node.adoptFiles()))),
    );
    await this.#untilSettled();
    await world.finish(Promise.all(world.machines.map(async ({ node }) => node?.freeUnreferenced())));
    await world.run(200);
  }

  /** A slow upload has chunks that no version uses yet. */
  async #untilNoWriteIsOpen(): Promise<void> {
    const world = this.#world;
    const openWrites = (): Promise<unknown[]> =>
      Promise.all(world.machines.map(async ({ node }) => (await node?.replicator.openWrites()) ?? []));
    for (let tries = 0; (await world.finish(openWrites())).flat().length > 0; tries += 1) {
      if (tries === 60) throw new Error('a write never ends');
      await world.run(1_000);
    }
  }

  /** Repair never settles a version that lost all its copies, so this gives up after a while. */
  async #untilSettled(): Promise<void> {
    const world = this.#world;
    for (let tries = 0, calm = 0; tries < 40 && calm < 2; tries += 1) {
      await world.finish(Promise.all(world.machines.map(async ({ node }) => node?.replicator.pullAll())));
      await world.run(1_050);
      calm = this.#unlocked().every(({ repair, catalog }) => repair.isSettled && catalog.contested().length === 0)
        ? calm + 1
        : 0;
    }
  }

  /** At any moment, the disks hold the stated copies less those that were destroyed. */
  #checkCopies(): void {
    const [error] = this.#world.errors;
    if (error !== undefined) throw error;
    for (const { version, copies } of this.#acknowledged)
      if (
        !this.#freed.has(version.id) &&
        !this.#expirable.has(version.id) &&
        this.#intactCopies(version) < copies - this.#destructions
      )
        throw new Error(
          `${version.id} stated ${copies} copies, and has ${this.#intactCopies(version)} after ${this.#destructions} losses`,
        );
  }

  async #checkHealed(): Promise<void> {
    const world = this.#world;
    this.#checkCopies();
    const nodes = this.#unlocked();
    const node = this.#pick(nodes);
    const everything = ({ catalog }: Unlocked): readonly Entry[] =>
      catalog.listVersions({ prefix: '', after: '', delimiter: '', limit: 1_000 }).entries;
    const listings = new Set(
      nodes.map((each) =>
        everything(each)
          .map(({ id, isCurrent }) => `${id} ${isCurrent}`)
          .join(),
      ),
    );
    if (listings.size > 1) throw new Error('the nodes list different versions');
    for (const { id, files, node: own } of world.machines) {
      const trashed = [...this.#versions.values()].filter(
        (version) => own?.holder.satisfies([version.id, '']) === false,
      );
      const needed = new Set(
        [...everything(node).map((entry) => this.#versionOf(node, entry.id)), ...trashed].flatMap((version) =>
          Array.from(chunksOf(version), (chunk) => chunk.id),
        ),
      );
      for (const chunk of files.keys())
        if (!needed.has(chunk)) throw new Error(`${id} keeps the unused chunk ${chunk}`);
    }

    const survivors = this.#acknowledged
      .splice(0)
      .filter(({ version, copies }) => copies > this.#destructions && !this.#purged.has(version.id));
    for (const { version } of survivors) {
      const others = [...this.#versions.values()].filter((other) => this.#follows(other, version));
      const entry = node.catalog.byId(version.id);
      if (entry === undefined && !version.deleted && !this.#expirable.has(version.id))
        throw new Error(`${version.id} is gone`);
      if (version.deleted) continue;
      const isReplaced = others.some(
        (other) => supersedes(other, version) || other.etag === version.etag || this.#purged.has(other.id),
      );
      const visible = isReplaced || entry?.isCurrent === true ? entry : node.catalog.byId(conflictCopyOf(version).id);
      if (visible === undefined && !isReplaced) throw new Error(`${version.id} lost a conflict and was not kept`);
      if (visible === undefined) continue;
      await world.finish(read(node, visible));
      if (this.#intactCopies(version) < POLICY.copies) throw new Error(`${version.id} was not repaired`);
      this.#acknowledged.push({ version, copies: POLICY.copies });
    }
    this.#destructions = 0;
  }

  #versionOf({ log }: Unlocked, id: string): Version {
    const record = log.read(id);
    const version = record && KEY.openRecord(record);
    if (version === undefined) throw new Error(`${id} is listed without a record`);
    return version;
  }

  #follows(later: Summary, version: Summary): boolean {
    return later.name === version.name && isLater(later, version);
  }

  #intactCopies(version: Version): number {
    const holds = ({ files }: Machine, chunk: string): boolean => isIntact(chunk, files.get(chunk));
    return Math.min(
      POLICY.copies,
      ...Array.from(chunksOf(version), ({ id }) => this.#world.machines.filter((machine) => holds(machine, id)).length),
    );
  }

  #unlocked(): Unlocked[] {
    return this.#world.machines.flatMap(({ node }) => node?.unlocked ?? []);
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#world.below(items.length)] as Item;
  }
}

function flipBit(data: Uint8Array, bit: number): Uint8Array {
  return Uint8Array.from(data, (byte, index) => (index === bit >> 3 ? byte ^ (1 << (bit % 8)) : byte));
}

const verdicts = new WeakMap<Uint8Array, boolean>();

function isIntact(chunk: string, data: Uint8Array | undefined): boolean {
  if (data !== undefined && !verdicts.has(data)) verdicts.set(data, KEY.openChunk(chunk, [data]) !== undefined);
  return data !== undefined && verdicts.get(data) === true;
}

async function read({ reader }: Unlocked, entry: Entry): Promise<void> {
  const pieces = await Array.fromAsync(reader.read(await reader.load(entry), 0, entry.size));
  if (hash('md5', Buffer.concat(pieces)) !== entry.etag) throw new Error(`${entry.id} was read with other content`);
}
