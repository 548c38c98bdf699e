/** Everything that deletes data or shortens its history. Each request needs approval; the nodes then carry it out. */
import { snapshotsOf } from '../public/remedies.ts';
import { STATUS } from '#agent/platform/health/common-remedies.ts';
import * as z from 'zod';
import { notFound, refused } from '../public/errors.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { pathOf } from '../sets/contents.ts';
import { describeRetention } from '../model/describe.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import { type LocalSet, retentionOf } from '../sets/local-set.ts';
import { isLeftOver, isOnline, nameOf, type Parts } from '../sets/parts.ts';
import { trialOf, folderNameOf, KEYS, removedRange, volumeName } from '../public/records.ts';
import type { Input, Output } from './requests.ts';
import { newestOf, snapshotsIn } from '../model/snapshots.ts';
import { find, type Found, listSnapshots, findAll } from '../sets/views.ts';
import { serviceOfSet } from '../public/node-sets.ts';

type Transaction = Parameters<Parts['platform']['store']['requestApproval']>[0];

const removedSnapshot = z.boolean();
const removedEpoch = z.int();

export class Removals {
  readonly #parts: Parts;
  /** The store revisions of the removals of single volumes that this agent has carried out. */
  readonly #done = new Set<number>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  async remove(input: Input<'volumes.remove'>): Output<'volumes.remove'> {
    await this.#parts.sets.list('', { limit: 1 });
    const all = findAll(this.#parts, input.volume);
    const isWhole = all.every(({ names, record }) => names.length === Object.keys(record.volumes).length);
    const writes = all.flatMap((found) => (isWhole ? this.#removalOfAll(found) : this.#removalOfOne(found)));
    const sets = all.map(({ service }) => service).join(', ');
    const volumes = [...new Set(all.flatMap(({ names }) => names))];
    const description = isWhole
      ? `the volumes of ${sets} (${volumes.join(', ')}) with all copies and snapshots`
      : `the unused volume ${sets}/${volumes.join()}`;
    const checks = all.map(
      (each) => ({ kind: 'revision', key: KEYS.sets + each.service, equals: each.revision }) as const,
    );
    const request = await this.#request({ checks, writes }, `delete ${description}`, input);
    return { service: all.length > 1 ? input.volume : sets, volumes, description, request };
  }

  async removeSnapshot(input: Input<'volumes.remove-snapshot'>): Output<'volumes.remove-snapshot'> {
    const found = await this.#current(input.volume);
    const { service, record } = found;
    const all = await listSnapshots(this.#parts, found);
    const snapshot = all.find(({ id }) => id === input.snapshot);
    if (snapshot === undefined)
      throw notFound(`no reachable node has the snapshot ${input.snapshot}`, advise`Run ${snapshotsOf(service)}.`);
    if (snapshot.id === newestOf(all.map(({ id }) => id))?.id)
      throw refused(
        `${snapshot.id} is the newest snapshot of ${service}, from which it would recover`,
        'Choose an older one.',
      );
    const version = snapshot.updates?.at(-1)?.from?.slice(0, 7);
    const use = version === undefined ? '' : `, which has the data for a rollback to version ${version}`;
    const description = `the snapshot ${snapshot.id} of ${service}, from ${formatTimestamp(snapshot.at)}${use}`;
    const key = `${KEYS.removedSnapshots}${folderNameOf(service, record)}/${snapshot.id}`;
    const request = await this.#request(
      { writes: [{ kind: 'put', key, value: true }] },
      `delete ${description}`,
      input,
    );
    return { service, description, request };
  }

  async setRetention(input: Input<'volumes.set-retention'>): Output<'volumes.set-retention'> {
    const { service, record } = await this.#current(input.volume);
    const before = retentionOf(this.#parts, service, record);
    const {
      tenMinutely = before.tenMinutely,
      hourly = before.hourly,
      daily = before.daily,
      weekly = before.weekly,
    } = input;
    if (tenMinutely + hourly + daily + weekly > LIMITS.retainedSnapshotsMax)
      throw refused(
        `the counts add up to more than ${String(LIMITS.retainedSnapshotsMax)}`,
        inTerminal('Use --weekly or backups for a longer history.'),
      );
    const retention = { tenMinutely, hourly, daily, weekly };
    const writes = [{ kind: 'put', key: KEYS.retention + folderNameOf(service, record), value: retention }] as const;
    const request = await this.#request({ writes }, `keep ${describeRetention(retention)} of ${service}`, input);
    return { service, retention, request };
  }

  /**
   * Deletes this node's part of the snapshots and single volumes whose removal was approved. The deletion of a range
   * spares the snapshots that `inUse` returns.
   */
  async carryOut(
    set: LocalSet,
    inUse: () => readonly (string | undefined)[] = () => [],
    onFreed?: () => Promise<void>,
  ): Promise<void> {
    const { store } = this.#parts.platform;
    const { copy, disk } = set;
    const prefix = `${folderNameOf(set.service, set)}/`;
    const { entries } = store.at(KEYS.removedSnapshots + prefix, removedSnapshot).local.list('');
    const ranges = store.at(KEYS.removedRanges + prefix, removedRange).local.list('').entries;
    const inRanges = (): readonly string[] =>
      ranges.flatMap(({ key: before, value }) => snapshotsIn(copy.snapshots, { ...value, before }, set.record.forks));
    const due = (): readonly string[] =>
      [...entries.map(({ key }) => key), ...inRanges().filter((id) => !inUse().includes(id))].filter(
        (id) => copy.snapshots.includes(id) && !isNeeded(set, id),
      );
    if (due().length > 0) {
      await disk.runExclusive(() => copy.drop(due()));
      await onFreed?.();
    }

    for (const { key: name, value: epoch, revision } of store
      .at(KEYS.removedVolumes + prefix, removedEpoch)
      .local.list('').entries) {
      const isDue = (): boolean =>
        set.record.holder === set.self && set.record.epoch === epoch && !Object.hasOwn(set.record.volumes, name);
      if (this.#done.has(revision) || !isDue() || !volumeName.safeParse(name).success) continue;
      await disk.runExclusive(async () => {
        // The volume may have been created again since the local copy of the store was written.
        await set.read();
        if (this.#parts.pool.exists) await copy.load();
        for (const kind of ['local', 'replicated'] as const)
          if (isDue()) await this.#parts.pool.disk.deleteFolder(pathOf(set, name, kind));
      });
      this.#done.add(revision);
    }
  }

  #usedBy(service: string): readonly string[] {
    const plan = this.#parts.plans.get(service);
    if (plan === undefined)
      throw refused(
        `this node does not know yet whether ${service} uses its volumes`,
        advise`Try again, or see ${STATUS}.`,
      );
    return isLeftOver(plan) ? [] : Object.keys(plan.volumes);
  }

  #removalOfAll({ service, record, names }: Found): Transaction['writes'] {
    if (this.#usedBy(service).length > 0)
      throw refused(
        `service ${service} uses them`,
        inTerminal(`Run \`robonet service stop ${serviceOfSet(service)}\` first.`),
      );
    const { holder, formerNames } = record;
    return [
      {
        kind: 'put',
        key: KEYS.removed + record.id,
        value: { service, holder, volumes: names, ...(formerNames && { formerNames }) },
      },
      { kind: 'delete', key: KEYS.sets + service },
    ];
  }

  #removalOfOne({ service, record, names: [name = ''] }: Found): Transaction['writes'] {
    const parts = this.#parts;
    if (this.#usedBy(service).includes(name))
      throw refused(
        `service ${service} uses ${name}`,
        'Deploy it without that volume first. A rollback keeps the volumes of the later version.',
      );
    if (trialOf(record) !== undefined) throw refused(`${service} is being updated`, 'Try again when that has ended.');
    if (!isOnline(parts, record.holder)) throw refused(`${nameOf(parts, record.holder)} holds it, and is offline`);
    const { [name]: _, ...volumes } = record.volumes;
    return [
      { kind: 'put', key: `${KEYS.removedVolumes}${folderNameOf(service, record)}/${name}`, value: record.epoch },
      { kind: 'put', key: KEYS.sets + service, value: { ...record, volumes } },
    ];
  }

  async #request(
    transaction: Transaction,
    text: string,
    { reason, dryRun }: Input<'volumes.remove'>,
  ): Promise<string | null> {
    return dryRun ? null : (await this.#parts.platform.store.requestApproval(transaction, reason ?? text)).request;
  }

  async #current(reference: string): Promise<Found> {
    await this.#parts.sets.list('', { limit: 1 });
    return find(this.#parts, reference);
  }
}

/** Whether the service could have to start from this snapshot on this node. */
function isNeeded({ copy, record, self }: LocalSet, id: string): boolean {
  const awaitsLive = record.holder === self && !copy.lives.includes(record.epoch);
  const isCopy = [record.holder, ...record.standbys].includes(self);
  return (
    (isCopy && id === newestOf(copy.snapshots)?.id) ||
    id === trialOf(record)?.snapshot ||
    (awaitsLive && id === record.base)
  );
}
