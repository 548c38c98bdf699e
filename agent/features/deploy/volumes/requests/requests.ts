/** The commands that change or export volumes. Each checks the request, and passes it to the node that has the data. */
import { Readable } from 'node:stream';
import { assert } from '#core/errors/assert.ts';
import { snapshotsOf, useCopyOn } from '../public/remedies.ts';
import { serviceDetails } from '#agent/platform/health/common-remedies.ts';
import type { Api, OutputOf, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { FileEntry } from '../public/schemas.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { HOUR, MINUTE } from '#core/time/time.ts';
import { nextForOrphaned, notFound, refused } from '../public/errors.ts';
import { canMove } from '../holder/holder.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import { canReplicate, isOnline, memberOf, nameOf, type Parts, reportOf, servicePlanOf } from '../sets/parts.ts';
import {
  displacedSnapshot,
  type LostWrites,
  serviceName,
  volumeName,
  type VolumeSet,
  volumesOfKind,
} from '../public/records.ts';
import { parseSnapshot, type Snapshot } from '../public/snapshot-id.ts';
import { compareSnapshots, contradictionOf, newestOf, isAbandoned, snapshotToRestore } from '../model/snapshots.ts';
import { lossKeptIn, withCorrection } from '../lease/split-brain.ts';
import { keepUndoPoint } from '../undo/undo-points.ts';
import { find, type Found, listSnapshots, lookUp, whyPinned } from '../sets/views.ts';
import { whyNotUntied } from '../sets/placement.ts';
import { newHolderOf } from '../sets/node-set-holders.ts';
import { unfitForGroup } from '../public/address-group.ts';
import { isNodeSet } from '../public/node-sets.ts';
import { lostChangesOf } from '../model/lost-changes.ts';
import { ageOfCopy } from '../takeover/spare.ts';
import { systemClock } from '#agent/platform/time/clock.ts';

type Method = Extract<keyof Api, `volumes.${string}`>;
export type Input<Name extends Method> = ParsedInputOf<Api[Name]>;
export type Output<Name extends Method> = Promise<OutputOf<Api[Name]>>;

export class Requests {
  readonly #parts: Parts;
  readonly #principal: Principal;
  readonly #signal: AbortSignal;
  readonly #peers: Pick<Parts['platform'], 'rpc' | 'streams'>;

  constructor(parts: Parts, { principal, signal }: { readonly principal: Principal; readonly signal: AbortSignal }) {
    this.#parts = parts;
    this.#principal = principal;
    this.#signal = signal;
    this.#peers = parts.platform.as(principal);
  }

  async move({
    volume,
    to: reference,
    acceptLoss,
    acceptLosses = [],
    dryRun,
  }: Input<'volumes.move'>): Output<'volumes.move'> {
    const parts = this.#parts;
    const { service, record } = await this.#current(volume);
    const { aid: to, name, capabilities } = parts.platform.members.find(reference);
    const result = { service, from: nameOf(parts, record.holder), to: name, lostSince: null };
    if (to === record.holder) {
      // The app would otherwise return to its earlier home.
      if (!dryRun && (servicePlanOf(parts, service)?.homeNode ?? to) !== to) await this.#handOver(service, to, to);
      return result;
    }
    const warnings = servicePlanOf(parts, service)?.moveWarnings;
    if (isNodeSet(service)) throw refused(`${service} belongs to ${result.from}`, 'Export its data, and import it.');
    if (!isOnline(parts, to)) throw refused(`${name} is offline`);
    if (capabilities === null) throw refused(`${name} has not reported what it can run yet`, 'Try again in a minute.');
    if (!canReplicate(parts, to))
      throw refused(`${name} lacks btrfs-progs or systemd`, `Install btrfs-progs on ${name}.`);
    const leavesItsPaths = servicePlanOf(parts, service)?.isTied === true && !isOnline(parts, record.holder);
    const obstacle = leavesItsPaths ? await whyNotUntied(parts, service, to, this.#principal) : null;
    if (obstacle !== null)
      throw refused(`${service} cannot continue: ${obstacle}`, 'Remove that cause, and try again.');
    if (!leavesItsPaths && servicePlanOf(parts, service)?.candidates.includes(to) === false)
      throw refused(`${name} cannot run ${service}`, advise`See ${serviceDetails(service)}.`);
    if ((await reportOf(parts, record.holder, service))?.failure === null) {
      if (!canMove(record))
        throw refused(
          `${service} is pinned: ${whyPinned(parts, service, record) ?? ''}`,
          'Give every volume copies, or export and import it.',
        );
      if (servicePlanOf(parts, service)?.awaitingDevice?.includes(to) === true)
        throw refused(`${name} lacks a device of ${service}`, `Plug it into ${name}; the app follows by itself.`);
      const group = servicePlanOf(parts, service)?.group;
      if (group?.nodes.includes(to) === false) throw unfitForGroup(name, group);
      if (dryRun) return { ...result, warnings };
      const anchor = group?.anchor ?? service;
      await (anchor === service || !parts.plans.has(anchor)
        ? this.#handOver(service, record.holder, to)
        : this.#moveBehind(anchor, service, to));
      return result;
    }
    const askedAt = systemClock.now();
    const { snapshots = [], ageMs = null } = (await reportOf(parts, to, service)) ?? {};
    const newest = newestOf(snapshots);
    if (newest === undefined || !record.standbys.includes(to))
      throw refused(`${result.from} cannot hand over, and ${name} has no copy`);
    await this.#requireNewestCopy(service, record, newest);
    const { at, behindMs } = ageOfCopy(parts, service, record, { node: to, newest, ageMs, askedAt });
    // The holder may have failed since the policy listed the losses.
    const unaccepted = lostChangesOf({ ...result, lostSince: at }).find(({ id }) => !acceptLosses.includes(id));
    if (!acceptLoss && unaccepted !== undefined)
      throw refused(unaccepted.text, advise`Bring ${result.from} back. ${inTerminal('Or add --accept-loss.')}`);
    if (dryRun) return { ...result, lostSince: at, behindMs, warnings };
    const lostSince = await this.#peers.rpc.call(to, 'volumes.take-over', { service, epoch: record.epoch });
    this.#record(`the volumes of ${service} were failed over to ${name}`);
    return { ...result, lostSince };
  }

  async #handOver(service: string, holder: string, to: string): Promise<void> {
    await keepUndoPoint(this.#parts, service, this.#principal, 'holder');
    await Array.fromAsync(
      this.#peers.streams.open(holder, 'volumes.hand-over', { service, to }, { signal: this.#signal }),
    );
    this.#record(`the volumes of ${service} were moved to ${nameOf(this.#parts, to)}`);
  }

  /** Moves the anchor of a service's group, and waits until the service has followed. Alone, it would be moved back. */
  async #moveBehind(anchor: string, service: string, to: string): Promise<void> {
    const { holder } = (await this.#current(anchor)).record;
    if (holder !== to) await this.#handOver(anchor, holder, to);
    const deadline = systemClock.mono() + LIMITS.followMsMax;
    while ((await this.#current(service)).record.holder !== to) {
      if (systemClock.mono() > deadline)
        throw refused(
          `${anchor} has moved to ${nameOf(this.#parts, to)}, but ${service} has not followed it yet`,
          advise`It keeps trying. See ${serviceDetails(service)}.`,
        );
      await systemClock.sleep(LIMITS.roundMs, { signal: this.#signal });
    }
  }

  async restore({ volume, at, snapshot: given, dryRun }: Input<'volumes.restore'>): Output<'volumes.restore'> {
    if ((at === undefined) === (given === undefined))
      throw notFound('name a time or a snapshot', inTerminal('Add either --at TIME or --snapshot ID.'));
    const found = await this.#current(volume);
    const { service, record } = found;
    const replicated = volumesOfKind(record, 'replicated');
    if (!found.names.some((name) => replicated.includes(name)))
      throw refused(`${volume} is local, and has no snapshots`);
    if (replicated.some((name) => !found.names.includes(name)))
      throw refused(
        `the volumes of ${service} are restored together`,
        inTerminal(`Run \`robonet volume restore ${service}\`, or export one from a snapshot and import it.`),
      );
    const holder = this.#holderOf(found);
    const snapshot = given ?? (await this.#snapshotAt(found, at ?? 0));
    const source = await this.#nodeWith(found, snapshot);
    const result = {
      service,
      snapshot,
      at: parseSnapshot(snapshot).at,
      undo: null,
      ...(isAbandoned(parseSnapshot(snapshot), record.forks) && { isAbandoned: true }),
    };
    if (dryRun) return result;
    await keepUndoPoint(this.#parts, service, this.#principal, 'data');
    const [undo = null] = await Array.fromAsync(
      this.#peers.streams.open(holder, 'volumes.roll-back', { service, snapshot }, { signal: this.#signal }),
    );
    this.#record(`the volumes of ${service} were restored to snapshot ${snapshot}`);
    const recovered = lossKeptIn(record, source, snapshot);
    if (recovered !== undefined) await this.#withdraw(service, recovered);
    return { ...result, undo };
  }

  async #withdraw(key: string, loss: LostWrites): Promise<void> {
    for (;;) {
      const { record, revision } = await this.#current(key);
      const writes = [{ kind: 'put', key, value: withCorrection(record, loss, 0) }] as const;
      const checks = [{ kind: 'revision', key, equals: revision }] as const;
      if ((await this.#parts.sets.as(this.#principal).transact({ checks, writes })).succeeded) return;
    }
  }

  async import(
    { volume, on, isLocal, dryRun }: Input<'volumes.import'>,
    upload: AsyncIterable<Uint8Array>,
  ): Output<'volumes.import'> {
    const parts = this.#parts;
    await parts.sets.list('', { limit: 1 });
    const [service = '', name = ''] = volume.includes('/')
      ? volume.split(/\/(.*)/s)
      : this.#single(find(parts, volume));
    const input = { service: validate(serviceName, service), name: validate(volumeName, name) };
    const existing = parts.sets.local.get(service) === undefined ? undefined : lookUp(parts, service);
    const chosen = on === undefined ? undefined : parts.platform.members.find(on).aid;
    const holder = existing === undefined ? newHolderOf(parts, service, chosen) : this.#holderOf(existing);
    const result = { ...input, node: nameOf(parts, holder), undo: null };
    if (chosen !== undefined && chosen !== holder)
      throw refused(`the volumes of ${service} are on ${result.node}`, inTerminal('Leave out --on.'));
    if (dryRun) return result;
    await keepUndoPoint(this.#parts, service, this.#principal, 'data');
    const [outcome] = await Array.fromAsync(
      this.#peers.streams.open(holder, 'volumes.unpack', { ...input, isLocal }, { upload, signal: this.#signal }),
    );
    this.#record(`the volume ${service}/${name} was imported`);
    return { ...result, undo: outcome?.undo ?? null };
  }

  async checkpoint({ volume }: Input<'volumes.checkpoint'>): Output<'volumes.checkpoint'> {
    const found = find(this.#parts, volume);
    if (volumesOfKind(found.record, 'replicated').length === 0)
      throw refused(`${volume} is local, and has no snapshots`);
    return this.#peers.rpc.call(
      this.#holderOf(found),
      'volumes.snapshot',
      { service: found.service },
      { signal: this.#signal, timeoutMs: LIMITS.stallMsMax },
    );
  }

  async takeSnapshot({ volume, dryRun }: Input<'volumes.take-snapshot'>): Output<'volumes.take-snapshot'> {
    const found = find(this.#parts, volume);
    const { service, record } = found;
    if (volumesOfKind(record, 'replicated').length === 0) throw refused(`${volume} is local, and has no snapshots`);
    const holder = this.#holderOf(found);
    if (dryRun) {
      const displaced = displacedSnapshot(record, this.#parts.platform.clock.wall()) ?? null;
      return { service, snapshot: null, displaced };
    }
    const options = { signal: this.#signal, timeoutMs: LIMITS.stallMsMax };
    return { service, ...(await this.#peers.rpc.call(holder, 'volumes.keep-snapshot', { service }, options)) };
  }

  async fingerprint({ volume }: Input<'volumes.fingerprint'>): Output<'volumes.fingerprint'> {
    const found = find(this.#parts, volume);
    const options = { signal: this.#signal, timeoutMs: HOUR };
    return this.#peers.rpc.call(this.#holderOf(found), 'volumes.fingerprint-here', { service: found.service }, options);
  }

  async *export({ volume, snapshot: given, at, path, dryRun }: Input<'volumes.export'>): AsyncGenerator<Uint8Array> {
    const found = find(this.#parts, volume);
    const [service, name] = this.#single(found);
    if (at !== undefined && given !== undefined) throw notFound('name a time or a snapshot, not both');
    let snapshot = at === undefined ? given : await this.#snapshotAt(found, at);
    if (path !== undefined && snapshot === undefined) {
      if (found.record.volumes[name] === 'local')
        throw refused(`${volume} is local, and has no snapshots`, inTerminal('Use `robonet volume export`.'));
      if (!dryRun) snapshot = await this.checkpoint({ volume });
    }
    const node = snapshot === undefined ? this.#holderOf(found) : await this.#nodeWith(found, snapshot);
    const isScheduledBackup = this.#principal.kind === 'agent' && this.#principal.name === 'backups';
    if (!dryRun)
      yield* this.#peers.streams.open(
        node,
        'volumes.pack',
        { service, name, snapshot, path, isScheduledBackup },
        { signal: this.#signal },
      );
  }

  async *files({ volume, at, snapshot: given, ...listing }: Input<'volumes.files'>): AsyncGenerator<FileEntry> {
    const found = find(this.#parts, volume);
    const [service, name] = this.#single(found);
    const snapshot = at === undefined ? given : await this.#snapshotAt(found, at);
    const input = { service, name, snapshot, ...listing };
    const node = snapshot === undefined ? this.#holderOf(found) : await this.#nodeWith(found, snapshot);
    yield* this.#peers.streams.open(node, 'volumes.files-here', input, { signal: this.#signal });
  }

  async *readFile({ volume, snapshot, ...reading }: Input<'volumes.read-file'>): AsyncGenerator<Uint8Array> {
    const found = find(this.#parts, volume);
    const [service, name] = this.#single(found);
    const input = { service, name, ...reading };
    const { streams } = this.#peers;
    const options = { signal: this.#signal };
    yield* snapshot === undefined
      ? streams.open(this.#holderOf(found), 'volumes.read-here', input, options)
      : streams.open(
          await this.#nodeWith(found, snapshot),
          'volumes.read-snapshot-here',
          { ...input, snapshot },
          options,
        );
  }

  async writeFile(
    { volume, ...writing }: Input<'volumes.write-file'>,
    body: AsyncIterable<Uint8Array>,
  ): Output<'volumes.write-file'> {
    const found = find(this.#parts, volume);
    const [service, name] = this.#single(found);
    const input = { service, name, ...writing, replace: writing.replace || writing.ifSha256 !== undefined };
    const options = { upload: writing.dryRun ? Readable.from([]) : body, signal: this.#signal };
    const [result] = await Array.fromAsync(
      this.#peers.streams.open(this.#holderOf(found), 'volumes.write-here', input, options),
    );
    assert(result !== undefined, 'the holder yields a result, or fails');
    return result;
  }

  async *readFiles({ volume, ...reading }: Input<'volumes.read-files'>): AsyncGenerator<Uint8Array> {
    const found = find(this.#parts, volume);
    const [service, name] = this.#single(found);
    const input = { service, name, ...reading };
    yield* this.#peers.streams.open(this.#holderOf(found), 'volumes.read-files-here', input, { signal: this.#signal });
  }

  deleteCopied({ volume, ...deletion }: Input<'volumes.delete-copied'>): Output<'volumes.delete-copied'> {
    const found = find(this.#parts, volume);
    const [service, name] = this.#single(found);
    const options = { signal: this.#signal, timeoutMs: HOUR };
    return this.#peers.rpc.call(
      this.#holderOf(found),
      'volumes.delete-copied-here',
      { service, name, ...deletion },
      options,
    );
  }

  async dismiss({ volume, dryRun }: Input<'volumes.dismiss'>): Output<'volumes.dismiss'> {
    for (;;) {
      const { service: key, record, revision } = await this.#current(volume);
      // After a failover, the former holder can withdraw the loss at any time.
      const hasFailedOver = record.forks !== undefined || record.waitMs > 0;
      if (record.loss === null && hasFailedOver) return { service: key };
      if (record.loss === null) throw notFound(`no loss is reported for ${key}`);
      const writes = [{ kind: 'put', key, value: { ...record, loss: null, earlierLosses: [] } }] as const;
      const checks = [{ kind: 'revision', key, equals: revision }] as const;
      if ((await this.#parts.sets.as(this.#principal).transact({ checks, writes, dryRun })).succeeded)
        return { service: key };
    }
  }

  async #snapshotAt(found: Found, at: number): Promise<string> {
    const { service } = found;
    const holder = nameOf(this.#parts, found.record.holder);
    const report = await reportOf(this.#parts, this.#holderOf(found), service);
    if (report === undefined)
      throw refused(`${holder} holds the volumes of ${service}, and does not respond`, 'Try again.');
    const all = (await listSnapshots(this.#parts, found))
      .filter((each) => each.isAbandoned !== true)
      .map(({ id }) => id);
    const own = report.snapshots.filter((id) => all.includes(id));
    const snapshot = snapshotToRestore(own, all, at);
    if (snapshot === undefined)
      throw notFound(`no reachable node has a snapshot of ${service} that old`, advise`Run ${snapshotsOf(service)}.`);
    const { wall } = this.#parts.platform.clock.now();
    if (Math.abs((report.wall ?? wall) - wall) > MINUTE)
      throw refused(
        `the clocks of ${holder} and this node differ, so the dates of snapshots may be wrong`,
        inTerminal(
          `Correct the clock that \`robonet status\` names, or choose from \`robonet volume snapshots ${service}\` with --snapshot.`,
        ),
      );
    const other = contradictionOf(snapshot, all, at, wall);
    if (other !== undefined)
      throw refused(
        `a clock was wrong: the dates of the snapshots ${snapshot.id} and ${other.id} (${formatTimestamp(other.at)}) leave open which is from that time`,
        inTerminal(
          `Choose one from \`robonet volume snapshots ${service}\`, which lists them in order, and name it with --snapshot.`,
        ),
      );
    return snapshot.id;
  }

  /**
   * Throws if another usable standby has a newer copy than the chosen snapshot. From the newest copy, the service can
   * move on without a further loss.
   */
  async #requireNewestCopy(service: string, { standbys }: VolumeSet, chosen: Snapshot): Promise<void> {
    const parts = this.#parts;
    for (const node of standbys.filter((each) => servicePlanOf(parts, service)?.candidates.includes(each) === true)) {
      const { snapshots = [], damage, isDiskFull } = (await reportOf(parts, node, service)) ?? {};
      const other = newestOf(snapshots);
      if (other !== undefined && compareSnapshots(other, chosen) > 0 && damage === undefined && isDiskFull !== true)
        throw refused(
          `${nameOf(parts, node)} has a newer copy, from ${formatTimestamp(other.at)}`,
          advise`Run ${useCopyOn(service, nameOf(parts, node))}. From there the service can move without a further loss.`,
        );
    }
  }

  async #current(reference: string): Promise<Found> {
    await this.#parts.sets.list('', { limit: 1 });
    return find(this.#parts, reference);
  }

  #single({ service, names }: Found): readonly [service: string, name: string] {
    const [name, ...more] = names;
    if (name === undefined || more.length > 0)
      throw notFound(`name one volume of ${service}`, `Write ${service}/${name ?? 'NAME'}.`);
    return [service, name];
  }

  #holderOf({ service, record }: Found): string {
    if (memberOf(this.#parts, record.holder) === undefined)
      throw refused(
        `the volumes of ${service} are on ${nameOf(this.#parts, record.holder)}, which is no longer a member`,
        nextForOrphaned(service),
      );
    if (!isOnline(this.#parts, record.holder))
      throw refused(
        `${nameOf(this.#parts, record.holder)} holds the volumes of ${service}, and is offline`,
        'Try again when it is back.',
      );
    return record.holder;
  }

  async #nodeWith(found: Found, snapshot: string): Promise<string> {
    const node = (await listSnapshots(this.#parts, found)).find(({ id }) => id === snapshot)?.nodes[0];
    if (node === undefined)
      throw notFound(`no reachable node has the snapshot ${snapshot}`, advise`Run ${snapshotsOf(found.service)}.`);
    return node;
  }

  #record(text: string): void {
    this.#parts.platform.authority.record(this.#principal, { code: 'VOLUME_MOVED', text });
  }
}
