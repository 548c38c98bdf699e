/** The volumes feature inside the running agent. */
import { LONG_ROUNDS } from '#agent/platform/health/health.ts';
import { accountedTo } from '#agent/platform/contract/activity.ts';
import type { Platform, Sample, Service } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { SYNC_GATES } from '#agent/platform/workloads/sync-gate/port.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { LiveFolders } from './folders/live-folders.ts';
import { FOLDER_MOUNTS } from './folders/port.ts';
import { refused } from './public/errors.ts';
import { canMove } from './holder/holder.ts';
import { PartReader } from '#agent/platform/codec/parts-stream.ts';
import { fingerprintOf, hasLostVolume } from './sets/contents.ts';
import { importAll } from './import-request.ts';
import { importVolumes } from './node/imports.ts';
import { acceptSetAside, SetAsideCopies, uncopiedSetAside } from './replication/set-aside-copies.ts';
import { Integrity } from './replication/integrity.ts';
import { VOLUME_LIMITS as LIMITS } from './public/limits.ts';
import { type LocalSet, retentionOf } from './sets/local-set.ts';
import { deleteCopied, listFiles, readFile, readFiles } from './node/files.ts';
import { writeFile } from './node/write-file.ts';
import { LocalVolumes } from './node/local-volumes.ts';
import { nameOf, type Parts } from './sets/parts.ts';
import { sealLastChanges } from './holder/last-changes.ts';
import { Nesting, nestingProblems } from './replication/nesting.ts';
import { NodeLeases, renewAll } from './lease/node-leases.ts';
import { Departures } from './lease/departures.ts';
import { gateProblems } from './status/gate-problems.ts';
import { Pool } from './storage/pool.ts';
import { Problems } from './status/problems.ts';
import { checkRenaming, renamingOf } from './sets/renaming.ts';
import { swapFor } from './sets/record-writes.ts';
import { trialOf, isEmpty, KEYS, volumeSet, volumesOfKind } from './public/records.ts';
import { relocationOf } from './node/relocation.ts';
import { Removals } from './requests/removals.ts';
import { Requests } from './requests/requests.ts';
import { protectImport, touchesOf } from './rights.ts';
import { Sizes } from './space/sizes.ts';
import {
  find,
  inventoryOf,
  listSnapshots,
  listVolumes,
  measureSnapshots,
  hasFilesBeside,
  whyNoFailover,
  windowOn,
} from './sets/views.ts';
import { PromiseServer } from './lease/promise-server.ts';
import { Recovery } from './node/recovery.ts';
import { takeOverFrom } from './takeover/takeover.ts';
import { planUndo } from './undo.ts';
import { editOnHolder, keepUndoPoint, supersedeUndoPoints } from './undo/undo-points.ts';
import { Wait } from './public/wait.ts';
import { localSpace } from './space/local-space.ts';
import { Reclaimer } from './space/reclaimer.ts';
import { nearLimit } from './space/space-problems.ts';
import { deleteFile, spaceMethods } from './space/space-requests.ts';
import { ownSetOf } from './sets/node-set-holders.ts';
import { parseSnapshot } from './public/snapshot-id.ts';
import { holdingItem } from '#agent/platform/inventory/item.ts';
import { ignoreLostQuorum } from '#agent/platform/store/store.ts';
import { runsBackups } from '#agent/platform/definitions/backup-runners.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { lostChangesOf } from './model/lost-changes.ts';
import { volumeInventory } from './status/consequences.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { BackedUpFiles } from './public/relocation.ts';

export async function start(platform: Platform): Promise<Service<'volumes'>> {
  const { store, members, health } = platform;
  const hardware = await platform.use('hardware');
  const pool = new Pool(platform);
  const sets = store.at(KEYS.sets, volumeSet).cached();
  const parts: Parts = {
    platform,
    sets,
    leases: new NodeLeases(platform, sets),
    gates: platform.machine.use(SYNC_GATES),
    departures: new Departures(platform),
    pool,
    attachedDevices: () => hardware.watch.devices(),
    copyAges: new Map(),
    plans: new Map(),
    promises: new PromiseServer(platform),
  };
  const local = new LocalVolumes(parts);
  const mounts = platform.machine.use(FOLDER_MOUNTS);
  const folders = mounts.isSupported() ? new LiveFolders(parts, local, mounts) : undefined;
  parts.folders = folders;
  const removals = new Removals(parts);
  const sizes = new Sizes(parts);
  const reclaimer = new Reclaimer(parts, local, sizes);
  const problems = new Problems(parts, local, sizes);
  const round = (): void => void health.loop('following the records of volumes').run(() => local.round());
  let replan: (() => void) | undefined;
  // No event reports that the target's drain has just ended.
  const replanForMove = (): void => {
    members.refresh();
    replan?.();
  };
  // On a remote device, nearly all changes concern other remote devices, and no failover is waiting.
  const onChange = (): void => {
    if (!isRemote(members.self())) round();
  };
  // Listeners run in this order, so a round has the plan for the new record.
  const subscriptions = [
    store.onChange(KEYS.sets, () => replan?.()),
    store.onChange(KEYS.sets, onChange),
    members.onChange(onChange),
    parts.gates.onChange((service) => local.serveSyncs(service)),
  ];
  platform.loop('starting the work on volumes', { every: LIMITS.roundMs }, round);
  if (folders !== undefined) platform.loop('following live folders', { every: LIMITS.roundMs }, () => folders.round());
  platform.loop('watching the disk of volumes', { every: LIMITS.roundMs }, () => pool.watchProgress());
  platform.loop('measuring the space for volumes', { every: LIMITS.spaceCheckMs }, () => pool.maintain());
  platform.loop('deleting removed volumes', { every: LIMITS.roundMs, ...LONG_ROUNDS }, async () => {
    await local.deleteRemoved();
    for (const { set, holder } of local.all()) {
      const onFreed = (): Promise<void> => reclaimer.afterDeletion(set);
      await removals.carryOut(set, () => holder?.replicator.needed() ?? [], onFreed).catch(ignoreLostQuorum);
    }
  });
  const setAside = new SetAsideCopies();
  platform.loop('copying unreplicated changes', { every: LIMITS.setAsideRoundMs, ...LONG_ROUNDS }, () =>
    setAside.round(local.all().map(({ set }) => set)),
  );
  platform.loop('making room for volumes', { every: LIMITS.roundMs, ...LONG_ROUNDS }, () => reclaimer.makeRoom());
  platform.loop('trimming the pool', { every: LIMITS.spaceCheckMs, ...LONG_ROUNDS }, () => reclaimer.trim());
  platform.loop('comparing the copies of volumes', { every: LIMITS.roundMs }, () => problems.compareCopies());
  const recovery = new Recovery(parts, local);
  platform.loop('offering old volumes', { every: LIMITS.spaceCheckMs, startNow: true }, () => recovery.scan());
  const integrity = new Integrity(parts);
  platform.loop('reading volumes to find damage', { every: LIMITS.spaceCheckMs, ...LONG_ROUNDS }, () =>
    integrity.round(local.all().map(({ set }) => set)),
  );
  const nesting = new Nesting();
  platform.loop('looking for nested subvolumes', { every: LIMITS.spaceCheckMs, ...LONG_ROUNDS }, () =>
    nesting.round(local.all().map(({ set }) => set)),
  );
  round();
  const localSets = (): readonly LocalSet[] => local.all().map(({ set }) => set);
  let backedUpFiles: BackedUpFiles = () => {
    throw new Error('the mesh has no backup');
  };
  /** The node that runs the backups imports for whoever asked it, and Sentinel has counted that request. */
  const recordImport = async (from: string, principal: Principal): Promise<void> => {
    if (!(await runsBackups(platform, from))) platform.activity.record(from, 'services', accountedTo(principal));
  };

  return {
    touches: touchesOf(parts),
    losses: {
      'volumes.move': async (input, context) => {
        replanForMove();
        return lostChangesOf(await new Requests(parts, context).move({ ...input, acceptLoss: true, dryRun: true }));
      },
      'volumes.take-over-from': async ({ node }, { principal }) => {
        const { moved } = await takeOverFrom(parts, localSets(), { node, dryRun: true }, principal);
        return moved.flatMap(lostChangesOf);
      },
    },
    api: {
      'volumes.list': ({ volume }) => listVolumes(parts, volume),
      'volumes.snapshots': ({ volume }) => listSnapshots(parts, find(parts, volume)),
      'volumes.sizes': ({ volume }, { signal }) => {
        const { service, record } = find(parts, volume);
        return platform.rpc.call(
          record.holder,
          'volumes.sizes-here',
          { service },
          { signal, timeoutMs: LIMITS.responseMsMax },
        );
      },
      ...spaceMethods(parts),
      'volumes.inventory': () => inventoryOf(parts),
      'volumes.take-snapshot': (input, context) => new Requests(parts, context).takeSnapshot(input),
      'volumes.checkpoint': (input, context) => new Requests(parts, context).checkpoint(input),
      'volumes.move': (input, context) => {
        replanForMove();
        return new Requests(parts, context).move(input);
      },
      'volumes.restore': async (input, context) => {
        const result = await new Requests(parts, context).restore(input);
        if (!input.dryRun) await supersedeUndoPoints(parts, result.service, context.principal);
        return result;
      },
      'volumes.import': async (input, context) => {
        if (!input.dryRun) await protectImport(parts, input.volume, context.principal);
        const result = await new Requests(parts, context).import(input, context.body);
        if (!input.dryRun) await supersedeUndoPoints(parts, result.service, context.principal);
        return result;
      },
      'volumes.import-all': (input, context) => importAll(parts, input, context),
      'volumes.fingerprint': (input, context) => new Requests(parts, context).fingerprint(input),
      'volumes.take-over-from': (input, { principal }) => takeOverFrom(parts, localSets(), input, principal),
      'volumes.recover': async ({ on = members.self().aid, service, dryRun }, { principal, signal }) => {
        const { streams } = platform.as(principal);
        const planned = await Array.fromAsync(
          streams.open(on, 'volumes.recover-here', { service, dryRun: true }, { signal }),
        );
        if (dryRun) return planned;
        for (const each of planned)
          if (each.skipped === null) await protectImport(parts, `${each.service}/`, principal);
        return Array.fromAsync(streams.open(on, 'volumes.recover-here', { service, dryRun }, { signal }));
      },
      'volumes.folders': async ({ service }) => ({
        challenge: folders?.challenge ?? null,
        folders: (await folders?.currentList(service)) ?? [],
      }),
      'volumes.claim-folders': async (input, { principal }) => {
        if (folders === undefined) throw refused('this node cannot show volumes in folders, because it lacks systemd');
        await keepUndoPoint(parts, input.service, principal, 'data');
        replan?.();
        await folders.claim(input);
        return null;
      },
      'volumes.export': (input, context) => new Requests(parts, context).export(input),
      'volumes.files': (input, context) => new Requests(parts, context).files(input),
      'volumes.read-file': (input, context) => new Requests(parts, context).readFile(input),
      'volumes.read-files': (input, context) => new Requests(parts, context).readFiles(input),
      'volumes.write-file': (input, context) => new Requests(parts, context).writeFile(input, context.body),
      'volumes.delete-copied': (input, context) => new Requests(parts, context).deleteCopied(input),
      'volumes.remove': (input) => removals.remove(input),
      'volumes.remove-snapshot': (input) => removals.removeSnapshot(input),
      'volumes.set-retention': (input) => removals.setRetention(input),
      'volumes.retention': ({ volume }) => {
        const { service, record } = find(parts, volume);
        return { service, retention: retentionOf(parts, service, record) };
      },
      'volumes.usage': ({ volume, timeoutMs }) => measureSnapshots(parts, find(parts, volume), timeoutMs),
      'volumes.dismiss': async ({ more = [], ...input }, context) => {
        const dismiss = (volume: string, dryRun: boolean): ReturnType<Requests['dismiss']> =>
          new Requests(parts, context).dismiss({ volume, dryRun });
        const first = await dismiss(input.volume, true);
        const services = new Set([first.service]);
        for (const volume of more) services.add((await dismiss(volume, true)).service);
        if (!input.dryRun) for (const service of services) await dismiss(service, false);
        return first;
      },
    },
    rpc: {
      'volumes.window-here': () => ({ windowMs: pool.budget.windowMs(true) }),
      'volumes.sizes-here': async ({ service }) =>
        Object.fromEntries((await sizes.measure(local.get(service).set)).map(({ name, bytes }) => [name, bytes])),
      'volumes.space-here': ({ service }) => sizes.measure(local.get(service).set),
      'volumes.prunable': async ({ service, before }) => {
        const range = await reclaimer.propose(local.get(service).set, before);
        return range === undefined ? [] : [range];
      },
      'volumes.delete-here': async (input) => {
        const snapshot = await deleteFile(local, input);
        if (input.dryRun) return null;
        const { set } = local.get(input.service);
        sizes.expire(set);
        await sizes.measure(set);
        return snapshot;
      },
      'volumes.delete-copied-here': async (input) => {
        await deleteCopied(local, input);
        sizes.expire(local.get(input.service).set);
        return null;
      },
      'volumes.report': async ({ service, withFilesBeside = false }, { from }) => {
        if (from !== members.self().aid && isRemote(members.get(from)))
          local.get(service).standby.receiver.requireHolder(from);
        if (!withFilesBeside) return local.report(service);
        return { ...local.report(service), hasFilesBeside: await local.get(service).set.hasFilesBeside() };
      },
      'volumes.measure': ({ service, timeoutMs }) => {
        const { set } = local.get(service);
        return set.copy.usage(set.currentPath, timeoutMs);
      },
      'volumes.renew': (input, { from }) => local.get(input.service).standby.renew(from, input),
      'volumes.renew-all': ({ renewals }, { from }) =>
        renewAll(renewals, (request) => local.find(request.service)?.standby.renew(from, request)),
      'volumes.seal': ({ service, epoch }, { from }) => sealLastChanges(local.get(service).set, from, epoch),
      'volumes.leaving': (_input, { from }) => local.doWithout(from),
      'volumes.set-aside': async ({ service, ...offered }, { from }) => {
        await acceptSetAside(local.get(service).set, from, offered);
        return null;
      },
      'volumes.swap': ({ service, ...replacement }, { from }) => swapFor(parts, from, service, replacement),
      'volumes.snapshot': ({ service }) => local.holder(service).checkpoint(),
      'volumes.keep-snapshot': ({ service }) => local.holder(service).takeRequestedSnapshot(),
      'volumes.fingerprint-here': ({ service }) => fingerprintOf(local.get(service).set),
      'volumes.verify-here': ({ service }, { from }) => {
        const { set, standby } = local.get(service);
        standby.receiver.requireHolder(from);
        return integrity.isIntact(set);
      },
      'volumes.has-lost': ({ service }) => {
        const sides = local.find(service);
        return sides?.holder !== undefined && hasLostVolume(sides.set);
      },
      'volumes.edit-undo-points': (input, { from }) => editOnHolder(local, input, from),
      'volumes.take-over': ({ service, epoch, isHolderOff }) => local.get(service).standby.takeOver(epoch, isHolderOff),
    },
    streams: {
      async *'volumes.receive'(input, { from, upload }) {
        await local.get(input.service).standby.receiver.receive(from, input, upload);
        yield { text: 'received' };
      },
      async *'volumes.send'({ service, snapshot, parent }, { from }) {
        yield* local.get(service).standby.receiver.send(from, snapshot, parent);
      },
      async *'volumes.send-file'({ service, name, snapshot, path }, { from }) {
        const { receiver } = local.get(service).standby;
        receiver.requireHolder(from);
        yield* receiver.pack(name, snapshot, path);
      },
      async *'volumes.hand-over'({ service, to }, { signal }) {
        for (;;) {
          const postponement = await local.holder(service).handOver(members.find(to).aid, true);
          if (postponement === null) break;
          await platform.clock.sleep(postponement.retryMs, { signal });
        }
        yield { text: 'moved' };
      },
      async *'volumes.roll-back'({ service, snapshot }) {
        const undo = await local.holder(service).restore(snapshot);
        // Lists the replaced data before the volumes can move. The loop repeats and reports a failure.
        await setAside.round([local.get(service).set]).catch(() => undefined);
        if (undo !== null) yield undo;
      },
      async *'volumes.unpack'({ service, name, isLocal }, { upload, from, principal }) {
        await recordImport(from, principal);
        const [undo = null] = await importVolumes(local, service, [{ name, isLocal, open: () => upload }], false);
        yield { undo };
      },
      async *'volumes.unpack-all'({ service, volumes, takesOver }, { upload, from, principal }) {
        await recordImport(from, principal);
        const reader = new PartReader(upload);
        const archives = volumes.map((volume) => ({ ...volume, open: () => reader.next() }));
        yield await importVolumes(local, service, archives, takesOver);
      },
      async *'volumes.recover-here'({ service, dryRun }) {
        yield* await recovery.recover(service, dryRun);
      },
      'volumes.files-here': (input) => listFiles(local, input),
      'volumes.read-here': (input, { from, principal }) => {
        platform.activity.record(from, 'files', accountedTo(principal));
        return readFile(local, input);
      },
      'volumes.read-snapshot-here': (input, { from, principal }) => {
        platform.activity.record(from, 'files', accountedTo(principal));
        return readFile(local, input);
      },
      async *'volumes.write-here'(input, { upload, from, principal }) {
        if (!input.dryRun) platform.activity.record(from, 'files', accountedTo(principal));
        const result = await writeFile(local, input, upload);
        if (!input.dryRun) sizes.expire(local.get(input.service).set);
        yield result;
      },
      'volumes.read-files-here': (input, { from, principal }) => {
        platform.activity.record(from, 'files', accountedTo(principal));
        return readFiles(local, input);
      },
      async *'volumes.pack'({ service, name, snapshot, path, isScheduledBackup }, { from, principal }) {
        const isApproved = isScheduledBackup === true && (await runsBackups(platform, from));
        if (!isApproved) platform.activity.record(from, 'files', accountedTo(principal));
        const { standby, holder } = local.get(service);
        if (snapshot === undefined) yield* local.holder(service).pack(name);
        else yield* holder?.packSnapshot(name, snapshot, path) ?? standby.receiver.pack(name, snapshot, path);
      },
    },
    provides: {
      space: localSpace(parts, local, sizes),
      relocation: () => relocationOf(parts, local, (path, signal) => backedUpFiles(path, signal)),
      liveFolders: () => folders?.list() ?? [],
      endHostWrites: async (service) => (await folders?.endWrites(service)) === true,
      provideTieCheck: (check) => {
        parts.checkTie = check;
      },
      provideReadingCheck: (check) => {
        parts.checkReading = check;
      },
      provideManagerCheck: (check) => {
        parts.isOpenToManagers = check;
      },
      provideBackups: (files) => {
        backedUpFiles = files;
      },
      windowOn: (service, nodes) => windowOn(parts, service, nodes),
      keepUndoPoint: (service, by) => keepUndoPoint(parts, service, by, 'data'),
      planUndo: (span, caller) => planUndo(parts, span, caller),
      checkRenaming: (from, to) => checkRenaming(parts, from, to),
      renamingOf: (from, to, signal) => renamingOf(parts, from, to, signal),
      ownSetOf: (service) => ownSetOf(parts, service),
      states: () => local.states(),
      follow: (plans) => {
        parts.plans = plans;
      },
      onChange: (listener) => {
        replan = listener;
      },
      holderOf: (service) => {
        const record = parts.sets.local.get(service)?.value;
        if (record === undefined || isEmpty(record)) return undefined;
        const { holder: node, chosenHolder, brokenHolders } = record;
        return { node, canMove: canMove(record), isChosen: chosenHolder === node, brokenHolders };
      },
      hasFilesBeside: (service) => hasFilesBeside(parts, service),
      whyNoFailover: (service) => whyNoFailover(parts, service),
      versionsOf: (service) => {
        const record = local.find(service)?.set.record;
        if (record === undefined || volumesOfKind(record, 'replicated').length === 0) return undefined;
        const marks = (record.marks ?? []).map((mark) => ({ ...mark, at: parseSnapshot(mark.snapshot).at }));
        const { id, version: committed, keptUpdate: kept } = record;
        const trial = trialOf(record);
        return { id, committed, onTrial: trial?.to, scope: trial, kept, marks };
      },
      beginUpdate: async (service, update) => local.holder(service).beginUpdate(update),
      commitUpdate: async (service, version) => local.holder(service).commitUpdate(version),
      undoUpdate: async (service) => local.find(service)?.holder?.undoUpdate(),
      keepUpdate: async (service, deployment, isCommitted = false) =>
        local.find(service)?.holder?.keepUpdate(deployment, isCommitted),
      failUpdate: async (service, hasReachedOthers) => local.holder(service).failUpdate(hasReachedOthers),
      reopenUpdate: async (service, mark, deployment) => local.holder(service).reopenUpdate(mark, deployment),
      sync: async (service) => {
        await local.find(service)?.holder?.sync();
      },
      replicate: async (service) => {
        const holder = local.find(service)?.holder;
        return holder === undefined || holder.replicator.flushAll(await holder.sync());
      },
      holdFolder: (service, name, snapshot) => local.holder(service).holdFolder(name, snapshot),
      folderOf: async (service, name) => local.holder(service).folderOf(name),
      attach: async (service, volumes) => {
        if (pool.isMoving) return new Wait('busy', 'its volumes are moving to another disk');
        await local.create(service).catch(ignoreLostQuorum);
        const sides = local.find(service);
        if (sides === undefined) return new Wait('quorum', 'waiting for a quorum to create its volumes');
        return (
          sides.holder?.attach(volumes) ??
          new Wait('holder', `its volumes are on ${nameOf(parts, sides.set.record.holder)}`)
        );
      },
      detach: async (service) => local.find(service)?.holder?.detach(),
    },
    problems: () => [
      ...problems.list(),
      ...gateProblems(local.all()),
      ...nearLimit(
        local.all().map(({ set }) => set),
        sizes,
      ),
      ...nestingProblems(local.all().map(({ set }) => set)),
      ...recovery.problems(),
    ],
    async inventory(outlook) {
      const self = platform.members.self().aid;
      const isDraining = outlook.outages.some(({ node, change }) => node.aid === self && change === 'drain');
      const uncopied = isDraining ? await Promise.all(local.all().map(({ set }) => uncopiedSetAside(set))) : [];
      return [...volumeInventory(parts, outlook), ...uncopied.flat().map(holdingItem)];
    },
    obligations: () => problems.obligations(),
    metrics: () => [...samples(parts, local), ...pool.budget.samples()],
    stop: async () => {
      for (const unsubscribe of subscriptions) unsubscribe();
      const paused = Promise.all(local.all().map(async ({ holder }) => holder?.pause())).catch((error: unknown) =>
        platform.log('warning', `the lease of volumes was not extended for the agent's stop: ${messageOf(error)}`),
      );
      await Promise.all([
        Promise.race([paused, systemClock.sleep(LIMITS.responseMsMax, { ref: false })]),
        parts.departures.announce(localSets().map(({ record }) => record)),
      ]);
    },
  };
}

function samples(parts: Parts, local: LocalVolumes): readonly Sample[] {
  const help = "Time since a standby's copy of the volumes that this node holds was up to date.";
  const ages = local.all().flatMap(({ set: { service, record }, holder }) =>
    holder === undefined
      ? []
      : record.standbys.map((node): Sample => {
          const { ageMs, lagMs } = holder.replicator.statusOf(node);
          const value = (ageMs ?? lagMs) / 1_000;
          return {
            name: 'robonet_volume_copy_age_seconds',
            help,
            type: 'gauge',
            value,
            labels: { service, standby: nameOf(parts, node) },
          };
        }),
  );
  const free = parts.pool.space?.freeBytes;
  return free === undefined
    ? ages
    : [
        ...ages,
        { name: 'robonet_volume_free_bytes', help: 'Space left for volumes on this node.', type: 'gauge', value: free },
      ];
}
