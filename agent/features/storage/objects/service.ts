import { isUnconfirmed } from '#agent/platform/peers/newcomers.ts';
import { retentionStep } from './public/retention-text.ts';
import { LONG_ROUNDS } from '#agent/platform/health/health.ts';
import { outsideDryRun } from '#agent/platform/control/dry-run.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import type { Platform, Problem, Service } from '#agent/platform/feature.ts';
import { purgedObject, touchesOf } from './rights.ts';
import { authorOf } from './public/author.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { revertReport } from '#agent/platform/contract/revert.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { adviceOf, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { REMOTE_KEYS } from '#mesh/admission/remote.ts';
import { policyOf } from './agent-environment.ts';
import { lastFreedAt, requestRetention } from './approved-records.ts';
import { ChangeReports } from './change-reports.ts';
import { settings } from './contract.ts';
import { errors, notFound } from './public/errors.ts';
import { OBJECT_LIMITS as LIMITS } from './public/limits.ts';
import { planRevert, revert, shownName, withoutPurged } from './engine/revert.ts';
import type { StorageNode, Unlocked } from './engine/storage-node.ts';
import type { Author } from './engine/writer.ts';
import { Freeing } from './freeing.ts';
import {
  emptyStatus,
  fullStatusOf,
  indexProblem,
  metricsOf,
  problemsOf,
  recentFreeableOf,
  statusOf,
  unreachable,
} from './health.ts';
import { acceptedRisks } from '#agent/features/cluster/status/public/risks.ts';
import { isExposed, KeyRotation } from './key-rotation.ts';
import { Lifecycle } from './lifecycle.ts';
import { beginMove, type StoreMove } from './move.ts';
import { ObjectStore } from './object-store.ts';
import { scrubMesh, scrubNode } from './scrub.ts';
import { DATA_KEYS } from './store-keys.ts';
import { serveRequests } from './transport.ts';
import { KEY_RECORD } from './public/usage.ts';
import { summary } from './public/wording.ts';
import { storeInventory } from './inventory.ts';

/** A node looks for its disk this often. */
const MAINTAIN_MS = 3_000;
/** The interval at which a node without the key requests it, because the node may have been verified since. */
const KEY_RETRY_MS = 10_000;
/** `status` waits this long for fresh reports. */
const REPORTS_MS = 1_000;
/** How long a request waits for a node to rebuild its index. */
const REBUILD_MS_MAX = 3_600_000;
/**
 * The time after a start during which an incomplete index is not reported. A new node's index is always incomplete for
 * a moment.
 */
const REBUILD_QUIET_MS = 5_000;

export interface Objects {
  /**
   * Opens the file store for one request, and creates it on first use. Throws rather than return an incomplete view.
   */
  open(author?: Author): Promise<ObjectStore>;
  /** Opens the file store, or returns undefined before its first use. */
  openIfCreated(): Promise<ObjectStore | undefined>;
  /**
   * Derives a secret that is the same on all nodes that have the key. `key` is a key id, by default the store's first
   * key.
   */
  deriveSecret(purpose: string, key?: string): Promise<Uint8Array>;
  /** The id of the key for new data. */
  activeKey(): Promise<string>;
  /** Whether a node that has been removed had this key. `key` is a key id, by default the store's first key. */
  isExposed(key?: string): boolean;
  /** Whether a node has that key, which its removal would therefore expose. */
  hasKey(node: string | undefined, key?: string): boolean;
  /** Prepares to move the file store to the data disk at `path`, or to the system disk if that is null. */
  beginMove(path: string | null): StoreMove;
  /** Starts the store on the new disk, and then empties its former folder. */
  endMove(): Promise<unknown>;
  soleHoldings(): Promise<ReturnType<StorageNode['soleHoldings']> | undefined>;
}

declare module '#agent/platform/contract/contract.ts' {
  interface Provided {
    objects: Objects;
  }
}

export function start(platform: Platform): Service<'objects'> {
  const { store, clock, config, members, health, dataDisk } = platform;
  const reports = new ChangeReports(platform);
  const observed = new WeakSet<Unlocked>();
  const lifecycle: Lifecycle = new Lifecycle(platform, (node) => {
    if (observed.has(node)) return;
    observed.add(node);
    node.log.onChange.add((change) => {
      reports.add(node, change);
      const isOwnPurge = change.kind === 'purged' && change.source.kind === 'own';
      // The holder of an S3 key is no admin.
      if (isOwnPurge && change.via !== 's3') freeing.onOwnPurge(change.target);
    });
  });
  const freeing = new Freeing(platform, lifecycle);
  const rotation = new KeyRotation(platform);
  const forWriting = async (principal?: Principal): Promise<ObjectStore> =>
    new ObjectStore(await lifecycle.openForWriting(), principal && authorOf(principal));
  const ifCreated = async (principal?: Principal): Promise<ObjectStore | undefined> => {
    const node = await lifecycle.open();
    node?.cluster.checkAdmitted();
    return node === undefined ? undefined : new ObjectStore(node, principal && authorOf(principal));
  };
  const containing = async (name: string, principal?: Principal): Promise<ObjectStore> =>
    (await ifCreated(principal)) ?? Promise.reject(notFound(name));
  const serving = async (): Promise<StorageNode> => (await lifecycle.serving()).node;
  const isAdmin = ({ key, kind }: Principal): boolean =>
    kind === 'operator' && platform.node.credentials.operator(key ?? '')?.role === 'admin';
  const hex = (secret: Uint8Array): string => Buffer.from(secret).toString('hex');

  const maintain = async (): Promise<void> => {
    try {
      await lifecycle.maintain();
      health.clear('start');
    } catch (error) {
      if (!platform.signal.aborted)
        health.raise('start', {
          ...startProblem(error),
          dependsOn: [fact('mounted', members.self().aid)],
          waitsForCause: true,
          explains: [fact('disk', platform.members.self().aid)],
        });
    }
  };
  const fetchKeys = async (): Promise<void> => {
    const engine = await lifecycle.startIfNeeded().catch(() => undefined); // `maintain` reports it
    if (engine !== undefined) await lifecycle.fetchKeys(engine);
  };
  const join = (): void => void maintain().then(() => health.loop("fetching the store's key").run(fetchKeys));
  platform.loop("checking the store's disk", { every: MAINTAIN_MS, ...LONG_ROUNDS }, maintain);
  platform.loop("fetching the store's key", { every: KEY_RETRY_MS }, fetchKeys);
  platform.loop(
    "replacing the store's key",
    { every: MAINTAIN_MS, ...LONG_ROUNDS },
    () => lifecycle.engine && rotation.step(lifecycle.engine.node, lifecycle.engine.keys),
  );
  const onDataKeys = (): void => {
    lifecycle.engine?.keys.refresh();
    join();
  };
  const subscriptions = [
    store.onChange(KEY_RECORD, join),
    store.onChange(DATA_KEYS, onDataKeys),
    store.raw.onChange(REMOTE_KEYS, join),
  ];
  join();

  return {
    touches: touchesOf(async (name) => (await ifCreated())?.has(name) === true),
    provides: {
      beginMove: (path) => beginMove(lifecycle, path),
      endMove: () => lifecycle.maintain().then(maintain),
      open: async (author) => {
        const node = await lifecycle.openForWriting();
        // The agent's own reads go on, so that a quarantined node can restart its apps from their images.
        if (author !== undefined) node.cluster.checkAdmitted();
        return new ObjectStore(node, author);
      },
      openIfCreated: () => ifCreated(),
      deriveSecret: async (purpose, id) => {
        const { keys } = await lifecycle.openForWriting();
        return (keys.get(id ?? '') ?? keys.root).derive(`secret ${purpose}`);
      },
      activeKey: async () => (await lifecycle.openForWriting()).keys.active.id,
      isExposed: (id) =>
        lifecycle.engine !== undefined &&
        isExposed(platform, lifecycle.engine.node, lifecycle.engine.keys, id ?? lifecycle.engine.keys.id),
      hasKey: (aid = '', id) => {
        const { engine } = lifecycle;
        const ids = engine?.node.contacts.keyHolders().get(aid);
        return ids !== undefined && (id === undefined || id === engine?.keys.id || ids.includes(id));
      },
      soleHoldings: async () => (await lifecycle.startIfNeeded())?.node.soleHoldings(),
    },
    highRiskCommands: {
      'objects.free-unreferenced': async () => {
        const node = await serving();
        if (!node.isComplete)
          throw new Fault(errors.fileStoreIndexIncomplete, 'this node is rebuilding its index of the store');
        return `freed ${formatBytes(await node.freeUnreferenced())}`;
      },
    },
    api: {
      'objects.put': async ({ name, attributes, ...options }, { body, hasBody, principal }) => {
        const objects = await forWriting(principal);
        if (!hasBody && (objects.stat(name)?.size ?? 0) > 0)
          throw new Fault(errors.invalidFileStoreRequest, `the request has no upload, and would empty "${name}"`, {
            next: 'Send the content as the body, and the input in the header `robonet-input`. The body may be empty.',
          });
        return objects.put(name, body, { ...options, ...(attributes && { attributes: () => attributes }) });
      },
      'objects.attributes': async ({ versions }) => {
        const objects = await ifCreated();
        return versions.flatMap((version) => {
          const attributes = objects?.keptAttributesOf(version);
          return attributes === undefined ? [] : [{ version, attributes }];
        });
      },
      async *'objects.get'({ offset, length, ...reference }) {
        yield* (await containing(reference.name)).read(reference, offset, length);
      },
      'objects.stat': async ({ name, version }) => (await ifCreated())?.stat(name, version) ?? null,
      'objects.list': async (request) => {
        const { objects = [], folders = [], next } = (await ifCreated())?.list(request) ?? {};
        return { objects, folders, next: next?.after ?? null };
      },
      'objects.where': async ({ name, version }) => (await containing(name)).where(name, version),
      'objects.remove': async ({ name, purge, acceptRisk }, { principal }) => {
        const objects = await ifCreated(principal);
        if (!purge) return { removed: (await objects?.remove(name, { acceptRisk })) !== undefined };
        const purgeAll = async (): Promise<boolean> => (await objects?.purge(name, undefined, acceptRisk)) === true;
        const isLesserRole = principal.role !== 'admin' && principal.role !== 'local';
        if (isLesserRole) return { removed: await freeing.sparing(name, purgeAll), freeing: 'unsigned' };
        const removed = await purgeAll();
        // Also those that other nodes purged earlier.
        for (const entry of lifecycle.engine?.node.unlocked?.trash.versions(name) ?? []) freeing.onOwnPurge(entry);
        return { removed, freeing: freeing.isAutomatic ? 'automatic' : isAdmin(principal) ? 'signed' : 'unsigned' };
      },
      async *'objects.purged'({ prefix }) {
        yield* (await ifCreated())?.purged(prefix) ?? [];
      },
      'objects.free': async (request) => {
        const node = await lifecycle.open();
        return node === undefined ? { versions: 0, bytes: 0, request: null } : freeing.free(node, request);
      },
      'objects.retention': () => {
        const { keepMs, purgeGraceMs, folderKeepMs } = policyOf(platform);
        const folders = Array.from(folderKeepMs, ([folder, ms]) => ({ folder, keepMs: ms }));
        return { keepMs, purgeGraceMs, folders, freedAt: lastFreedAt(platform) };
      },
      'objects.set-retention': async ({ folder, keepMs, reason }) => {
        const text = reason ?? retentionStep(folder, keepMs);
        return { request: (await requestRetention(platform, folder, keepMs, text)).request };
      },
      'objects.revert-node': async ({ node: suspect, since, dryRun, includeUnverified }, { principal }) => {
        const node = await lifecycle.open();
        if (node === undefined) return revertReport('objects', [], []);
        await node.replicator.copyAll();
        if (!dryRun && suspect !== node.env.self && members.online().some(({ aid }) => aid === suspect))
          await node.replicator.pullRestricted(suspect);
        const whole = await planRevert(node, suspect, since, includeUnverified);
        const plan = platform.policy.allows(principal, purgedObject('an object')) ? whole : withoutPurged(whole);
        const { reversals, skips } = dryRun ? plan : await revert(node.writer, plan, authorOf(principal));
        const changes = reversals.map(({ name, restore }) => ({
          name: shownName(name),
          action: restore === undefined ? 'delete it' : 'restore the earlier version',
        }));
        return revertReport(
          'objects',
          changes,
          skips.map(({ name, reason }) => ({ name: shownName(name), reason })),
        );
      },
      'objects.disk': () => {
        const status = dataDisk.status();
        const path = 'path' in status ? status.path : null;
        try {
          lifecycle.location.folder(lifecycle.storeId ?? '');
          return { path, problem: null };
        } catch (error) {
          return { path, problem: messageOf(error) };
        }
      },
      'objects.plan-move': ({ path, replace }) => lifecycle.location.plan(lifecycle.storeId, path, replace),
      'objects.rebuild': ({ node = platform.members.self().aid, ...input }, { principal, signal }) =>
        platform.as(principal).rpc.call(node, 'objects.rebuild-here', input, { signal, timeoutMs: REBUILD_MS_MAX }),
      async *'objects.watch'({ prefix, since }, { signal }) {
        let objects = await ifCreated();
        const from = objects === undefined ? 0 : since;
        for (; objects === undefined; objects = await ifCreated()) await systemClock.sleep(REPORTS_MS, { signal });
        yield* objects.watch(prefix, from, AbortSignal.any([signal, platform.signal]));
      },
      async *'objects.versions'({ name, isPrefix }) {
        const objects = await ifCreated();
        if (objects === undefined || !isPrefix) return yield* objects?.versions(name) ?? [];
        for (let next: { after: string; afterVersion?: string | undefined } | null = { after: '' }; next !== null;) {
          const page = objects.listVersions(
            { prefix: name, after: next.after, delimiter: '', limit: LIMITS.pageEntriesMax },
            next.afterVersion,
          );
          yield* page.objects;
          ({ next } = page);
        }
      },
      'objects.restore': async (request, { principal }) => {
        const result = await (
          await containing(request.name, principal)
        ).restore(request, () => platform.policy.check(principal, [purgedObject(`"${request.name}"`)]));
        if (result.object !== null) reports.addRestore(principal, result.object);
        return result;
      },
      'objects.conflicts': async () => (await ifCreated())?.conflicts() ?? [],
      'objects.status': async () => {
        const node = await lifecycle.unlock();
        if (node === undefined) return emptyStatus(Math.min(config.read(settings).copies, members.list().length));
        const refreshed = outsideDryRun(() =>
          Promise.all([node.replicator.pullAll(), lifecycle.engine?.node.rebuild()]),
        );
        await Promise.race([refreshed, systemClock.sleep(REPORTS_MS, { ref: false })]);
        node.cluster.checkAdmitted();
        lifecycle.engine?.node.report();
        return fullStatusOf(node);
      },
      async *'objects.scrub'(_, { signal }) {
        const node = await lifecycle.open();
        yield* node === undefined
          ? [{ done: true, checkedBytes: 0, damaged: [], unavailable: [], skipped: [] }]
          : scrubMesh(platform, node, signal);
      },
      'objects.upload-begin': async ({ metadata, acceptRisk, ...id }) => {
        const objects = await forWriting();
        await objects.beginUpload(id, { metadata, acceptRisk });
        return objects.parts(id).map(({ number, etag }) => ({ number, etag }));
      },
      'objects.upload-part': async ({ number, acceptRisk, ...id }, { body }) => ({
        number,
        etag: (await (await forWriting()).putPart(id, number, body, { acceptRisk })).etag,
      }),
      'objects.upload-complete': async ({ parts, acceptRisk, ...id }, { principal }) =>
        (await forWriting(principal)).completeUpload(id, parts, acceptRisk),
      'objects.upload-abort': async (id) => (await forWriting()).abortUpload(id).then(() => null),
      'objects.key': async () =>
        hex(((await lifecycle.unlock()) ?? (await lifecycle.openForWriting())).keys.root.secret),
      'objects.data-keys': async () => {
        const keys = (await lifecycle.unlock())?.keys;
        return (
          lifecycle.engine?.keys.published.flatMap((id) => keys?.get(id) ?? []).map(({ secret }) => hex(secret)) ?? []
        );
      },
      'objects.import-key': ({ secret, dataKeys }) => lifecycle.importKeys([secret, ...dataKeys]).then(() => null),
    },
    rpc: {
      'objects.changes': async (value, { from }) => (await (await serving()).serve(from, 'changes', { value })).value,
      'objects.share-key': ({ id }, { from }) => lifecycle.shareKey(id, from),
      'objects.rebuild-here': async ({ acceptLoss, dryRun }) => {
        const node = (await outsideDryRun(() => lifecycle.start()))?.node;
        if (node === undefined) return { complete: true, objects: 0, waitingFor: [] };
        // The node keeps trying to rebuild by itself, so a dry run may try too.
        await (acceptLoss && !dryRun ? node.acceptLoss() : outsideDryRun(() => node.rebuild()));
        if (!dryRun) await maintain();
        return {
          complete: node.isComplete,
          objects: node.unlocked?.catalog.totals().objects ?? 0,
          waitingFor: unreachable(node),
        };
      },
      'objects.join': async ({ key }) =>
        lifecycle.fetchKeys(await lifecycle.serving(), key === undefined ? [] : [key]).then(() => null),
    },
    streams: {
      async *'objects.read'(_, context) {
        yield* serveRequests(serving, 'read', context);
      },
      async *'objects.write'(_, context) {
        yield* serveRequests(serving, 'work', context);
      },
      async *'objects.scrub-node'() {
        yield* scrubNode(await serving());
      },
    },
    problems: () => {
      if (lifecycle.engine === undefined) return [];
      const { node, startedAt } = lifecycle.engine;
      const { unlocked } = node;
      const { wall, mono } = clock.now();
      if (node.isComplete)
        return unlocked === undefined
          ? []
          : problemsOf(
              { ...statusOf(unlocked), ...(node.cluster.isReconnecting() && { degraded: 0 }) },
              wall,
              () => recentFreeableOf(unlocked, mono),
              node.cluster.unreachable().map(({ id }) => id),
            ).filter(
              ({ code, risks }) => risks?.every((risk) => acceptedRisks(platform, code).includes(risk)) !== true,
            );
      // An unconfirmed member is refused the index, and no file depends on its copy.
      return clock.now().mono - startedAt < REBUILD_QUIET_MS || isUnconfirmed(platform.members.self())
        ? []
        : [indexProblem(platform.members.self().name, unreachable(node), !node.isRebuildStuck)];
    },
    overview: () => {
      const node = lifecycle.engine?.node.unlocked;
      const status = node && statusOf(node);
      return status === undefined
        ? []
        : [{ name: 'objectsAtRisk', value: status.degraded, text: `store: ${summary(status)}` }];
    },
    inventory: (outlook) => storeInventory(platform, lifecycle.engine?.node, outlook),
    metrics: () => (lifecycle.engine === undefined ? [] : metricsOf(lifecycle.engine.node)),
    stop: () => {
      for (const unsubscribe of subscriptions) unsubscribe();
      reports.flush();
      return lifecycle.stop();
    },
  };
}

function startProblem(error: unknown): Problem {
  if (isFault(error, ERROR_CODE.fileStoreDiskMissing))
    return { code: 'OBJECT_DISK_MISSING', severity: 'critical', text: error.message, ...adviceOf(error) };
  return {
    code: 'OBJECT_DISK',
    severity: 'critical',
    text: `the file store did not start: ${messageOf(error)}`,
    ...inTerminal('Run `robonet doctor`.'),
  };
}
