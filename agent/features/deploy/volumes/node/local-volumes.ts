/**
 * Runs the holder's or the standby's side of each service's volumes on this node, and deletes the copies of removed
 * volumes.
 */
import { inTerminal } from '#core/errors/advice.ts';
import { LONG_ROUNDS } from '#agent/platform/health/health.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { join } from 'node:path';
import type { Report } from '../public/schemas.ts';
import type { VolumeState } from '../public/interfaces.ts';
import { Copy } from '../storage/copy.ts';
import { describeDamage } from '../model/describe.ts';
import { notFound, refused } from '../public/errors.ts';
import { canMove, Holder } from '../holder/holder.ts';
import type { Versioned } from '../lease/lease.ts';
import { localFolderOf, LocalSet } from '../sets/local-set.ts';
import { isDiskHung, nameOf, type Parts } from '../sets/parts.ts';
import { emptySet, swapRecord } from '../sets/record-writes.ts';
import { folderNameOf, isEmpty, KEYS, removal, trialOf, type VolumeSet } from '../public/records.ts';
import { Standby } from '../takeover/standby.ts';
import { isRecent } from '../lease/choices.ts';
import { requireOnlySet } from '../sets/node-set-holders.ts';
import { ignoreLostQuorum } from '#agent/platform/store/store.ts';
import { isNodeSet } from '../public/node-sets.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';

interface Sides {
  readonly set: LocalSet;
  readonly standby: Standby;
  holder?: Holder | undefined;
}

export class LocalVolumes {
  readonly #parts: Parts;
  readonly #sides = new Map<string, Sides>();
  readonly #running = new Set<string>();
  readonly #deleted = new Set<string>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  find(service: string): Sides | undefined {
    const { sets, platform } = this.#parts;
    const record = sets.local.get(service)?.value;
    let sides = this.#sides.get(service);
    if (sides !== undefined && (sides.set.id !== record?.id || sides.set.self !== platform.members.self().aid)) {
      sides.set.forget();
      this.#sides.delete(service);
      for (const activity of Object.values(activitiesOf(service))) platform.health.loop(activity).succeeded();
      sides = undefined;
    }
    if (record === undefined) return undefined;
    if (sides === undefined) {
      const set = new LocalSet(this.#parts, service, record.id, record.formerNames);
      sides = { set, standby: new Standby(set) };
      this.#sides.set(service, sides);
    }
    if (record.holder !== sides.set.self) sides.holder = undefined;
    else if (sides.holder?.epoch !== sides.set.record.epoch) sides.holder = new Holder(sides.set);
    return sides;
  }

  get(service: string): Sides {
    const sides = this.find(service);
    if (sides === undefined)
      throw notFound(`${this.#parts.platform.members.self().name} knows no volumes of ${service}`);
    return sides;
  }

  holder(service: string): Holder {
    const { holder, set } = this.get(service);
    if (holder === undefined)
      throw refused(`the volumes of ${service} are on ${nameOf(this.#parts, set.record.holder)}`, 'Try again.');
    return holder;
  }

  /**
   * Returns this node's state for each volume set. A remote device leaves out the sets of other online nodes, which in
   * a large mesh are nearly all sets.
   */
  all(): readonly Sides[] {
    const { members } = this.#parts.platform;
    const self = members.self();
    const isConcerned = ({ holder, standbys }: VolumeSet): boolean =>
      !isRemote(self) || holder === self.aid || standbys.includes(self.aid) || members.get(holder)?.liveness !== 'up';
    const stored = this.#parts.sets.local.list('').entries.filter(({ value }) => isConcerned(value));
    const services = new Set([...this.#sides.keys(), ...stored.map(({ key }) => key)]);
    return [...services].flatMap((service) => this.find(service) ?? []);
  }

  /** Starts each step that is not still running. A step that waits for a quorum or a disk thus delays no other. */
  round(): void {
    if (this.#parts.platform.signal.aborted) return;
    this.#parts.leases.watchLinks();
    for (const { set, standby, holder } of this.all()) {
      // A global service has a set for each node, and every node would otherwise work on all of them in each round.
      const isForeign = holder === undefined && set.record.standbys.length === 0 && isNodeSet(set.service);
      const hasNoData = !this.#parts.pool.exists || (set.copy.isLoaded && set.copy.lives.length === 0);
      if (isForeign && hasNoData) continue;
      const activities = activitiesOf(set.service);
      this.#start(set, activities.lease, async () => holder?.renewal.askStandbys() ?? standby.watch());
      this.#start(set, activities.record, async () => holder?.renewal.step());
      if (set.record.unawareHolders !== undefined)
        this.#start(set, activities.formerHolders, async () => holder?.deviceTerms.askFormerHolders());
      this.#start(set, activities.takeover, () => (holder === undefined ? standby.step() : set.adoptFence()));
      this.#start(set, activities.copy, () => holder?.replicate() ?? standby.receiver.round());
      this.#start(set, activities.list, async () => {
        await holder?.reviewStandbys();
        this.serveSyncs(set.service);
      });
      this.#start(set, activities.move, async () => holder?.follow());
    }
  }

  /** Starts the rounds for the syncs that wait at the service's gate. */
  serveSyncs(service: string): void {
    const { set, holder } = this.find(service) ?? {};
    if (set === undefined || holder === undefined) return;
    if (holder.syncs.isServing) return holder.syncs.wake();
    this.#run(set, activitiesOf(service).syncs, () => holder.syncs.serve());
  }

  /** Has each holder here do without a node that shuts down. Returns false if a record could not be written. */
  async doWithout(node: string): Promise<boolean> {
    this.#parts.departures.onAnnounced(node);
    const results = await Promise.allSettled(this.all().map(async ({ holder }) => holder?.doWithout(node)));
    return results.every(({ status }) => status === 'fulfilled');
  }

  states(): ReadonlyMap<string, VolumeState> {
    const existing = this.all().filter(({ set }) => !isEmpty(set.record));
    return new Map(existing.map((sides) => [sides.set.service, stateOf(sides)]));
  }

  report(service: string): Report {
    const { set, standby, holder } = this.get(service);
    // A successor takes the reported epoch as proof that this node has given up an earlier one.
    const { epoch } = set.record;
    if (set.record.unawareHolders?.includes(set.self) === true) set.applyLease();
    const ages =
      holder === undefined
        ? []
        : set.record.standbys.map((node) => [node, holder.replicator.statusOf(node).ageMs] as const);
    return {
      ...standby.receiver.report(),
      epoch,
      missesHolder: holder === undefined && standby.missesHolder,
      isDiskFull: this.#parts.pool.isDiskFull,
      damage: set.currentPath === undefined || set.damage.length === 0 ? undefined : describeDamage(set.damage),
      wall: this.#parts.platform.clock.now().wall,
      activity: holder?.activity ?? null,
      failure: holder?.failure?.text ?? null,
      standbyAges: Object.fromEntries(ages),
      ...(isDiskHung(this.#parts) && { ageMs: null, failure: 'the disk that holds volumes does not respond' }),
      waitCause: holder?.syncs.standbys.waitCause(),
      standbyWindows: holder?.replicator.windows(),
    };
  }

  /** Makes this node the holder, unless the service has one. */
  async create(service: string): Promise<void> {
    const { sets, platform } = this.#parts;
    if (this.#parts.pool.isMoving) throw refused('the volumes are moving to another disk', 'Try again.');
    const holder = platform.members.self().aid;
    const isTaken = (entry?: Versioned): boolean =>
      entry !== undefined && (entry.value.holder === holder || !isEmpty(entry.value));
    if (isTaken(sets.local.get(service))) return;
    const stored = await sets.get(service);
    if (isTaken(stored)) return;
    requireOnlySet(this.#parts, service, holder);
    await this.deleteRemoved();
    const [earlier] = await this.#foldersOf(service);
    if (earlier !== undefined)
      throw refused(
        `${earlier} is from volumes of ${service} that this mesh does not know`,
        inTerminal(
          `Rename the folder ${service}.ID in that path, and bring the data in with \`robonet volume import\`.`,
        ),
      );
    await swapRecord(this.#parts, service, { revision: stored?.revision ?? 0, value: emptySet(holder) });
    await sets.get(service);
  }

  /** Deletes this node's data of removed volumes. Only an approved record of the removal causes a deletion. */
  async deleteRemoved(): Promise<void> {
    const { platform, pool, sets } = this.#parts;
    for (const { key: id, value } of platform.store.at(KEYS.removed, removal).local.list('').entries) {
      if (this.#deleted.has(id) || !/^[0-9a-f]+$/.test(id) || !pool.isUsed) continue;
      const { service, holder, volumes, formerNames } = value;
      if (pool.exists) await new Copy(pool, folderNameOf(service, { id, formerNames })).remove();
      const folder = localFolderOf(this.#parts, service, { id, formerNames });
      // A home has no ID in its path, and may belong to a later service of the same name.
      const done = platform.state.file({ name: `removed-${id}.json`, isCache: true });
      if (platform.workloads.services.hasSystemd()) await pool.disk.deleteFolder(folder);
      else if (holder === platform.members.self().aid && !done.isInUse && sets.local.get(service) === undefined) {
        for (const name of volumes) await pool.disk.deleteFolder(join(folder, name));
        done.writeJson(true);
      }
      if (sets.local.get(service) === undefined) await this.#parts.gates.removeKeptContainers(service);
      this.#deleted.add(id);
    }
  }

  async #foldersOf(service: string): Promise<readonly string[]> {
    const { pool, sets } = this.#parts;
    const folder = pool.folder();
    if (pool.exists) await pool.open();
    const known = sets.local.list('').entries.filter(({ value }) => value.formerNames?.[0] === service);
    const isOfRenamedSet = (path: string): boolean =>
      known.some(({ key, value }) => path.includes(`/${folderNameOf(key, value)}/`));
    return (await pool.disk.findData(folder, service)).filter((path) => !isOfRenamedSet(path));
  }

  #start(set: LocalSet, activity: string, step: () => Promise<unknown>): void {
    if (this.#running.has(activity)) return;
    this.#running.add(activity);
    this.#run(set, activity, step, () => this.#running.delete(activity));
  }

  #run(set: LocalSet, activity: string, step: () => Promise<unknown>, onEnd?: () => void): void {
    // Once the volumes are removed, no later round would clear a failure.
    const onFailure = (error: unknown): void =>
      this.#sides.get(set.service)?.set === set ? ignoreLostQuorum(error) : undefined;
    void this.#parts.platform.health
      .loop(activity, {
        ...LONG_ROUNDS,
        dependsOn: [fact('disk', set.self), fact('storing', set.service)],
        shared: { service: set.service, summary: 'work on the volumes keeps failing' },
      })
      .run(() => step().catch(onFailure))
      .finally(onEnd);
  }
}

function stateOf(sides: Sides): VolumeState {
  const { record } = sides.set;
  const { epoch, holder, standbys, policy, volumes: kinds, waitMs } = record;
  const copies: Record<string, 'recent' | 'old'> = {};
  for (const node of standbys) {
    const status = sides.holder?.replicator.statusOf(node);
    if (status?.ageMs != null) copies[node] = isRecent(status) ? 'recent' : 'old';
  }
  // A takeover puts the former holder first among the standbys.
  const formerHolder = waitMs > 0 ? standbys[0] : undefined;
  const isChosen = record.chosenHolder === holder;
  const isUpdating = (trialOf(record) ?? record.keptUpdate) !== undefined;
  return {
    epoch,
    holder,
    standbys,
    policy,
    kinds,
    canMove: canMove(record),
    formerHolder,
    arrivedFrom: sides.holder?.arrivedFrom,
    copies,
    isChosen,
    isUpdating,
  };
}

type Activity = 'copy' | 'formerHolders' | 'lease' | 'list' | 'move' | 'record' | 'syncs' | 'takeover';

function activitiesOf(service: string): Readonly<Record<Activity, string>> {
  const volumes = `the volumes of ${service}`;
  return {
    lease: `renewing the lease of ${volumes}`,
    record: `updating the record of ${volumes}`,
    formerHolders: `asking the former holders of ${volumes}`,
    takeover: `taking over ${volumes}`,
    copy: `replicating ${volumes}`,
    list: `reviewing the standbys of ${volumes}`,
    syncs: `replicating the syncs of ${volumes}`,
    move: `moving ${volumes}`,
  };
}
