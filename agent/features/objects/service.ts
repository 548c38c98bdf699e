import { setTimeout as sleep } from 'node:timers/promises';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { settings } from './contract.ts';
import { errors, notFound } from './engine/errors.ts';
import { OBJECT_LIMITS as LIMITS } from './engine/limits.ts';
import type { StorageNode } from './engine/storage-node.ts';
import { emptyStatus, metricsOf, problemsOf, statusOf } from './health.ts';
import { Lifecycle } from './lifecycle.ts';
import { ObjectStore } from './object-store.ts';
import { scrubMesh, scrubNode } from './scrub.ts';
import { serveRequests } from './transport.ts';
import { KEY_RECORD } from './usage.ts';
import { summary } from './wording.ts';

/** A node without the key asks for it this often, because it may have been verified since. */
const KEY_RETRY_MS = 10_000;
/** `status` waits this long for fresh reports. */
const REPORTS_MS = 1_000;

export interface Objects {
  /** Creates the store if this is its first use. Open it anew for each request. */
  open(): Promise<ObjectStore>;
  /** A secret that is the same on all nodes that have the store's key. */
  deriveSecret(purpose: string): Promise<Uint8Array>;
  soleHoldings(): Promise<ReturnType<StorageNode['soleHoldings']> | undefined>;
}

declare module '#agent/platform/contract.ts' {
  interface Provided {
    objects: Objects;
  }
}

export function start(platform: Platform): Service<'objects'> {
  const { store, clock, config, members, log } = platform;
  const lifecycle = new Lifecycle(platform);
  const forWriting = async (): Promise<ObjectStore> => new ObjectStore(await lifecycle.openForWriting());
  const ifCreated = async (): Promise<ObjectStore | undefined> => {
    const node = await lifecycle.open();
    return node === undefined ? undefined : new ObjectStore(node);
  };
  const containing = async (name: string): Promise<ObjectStore> => (await ifCreated()) ?? Promise.reject(notFound(name));

  let failure: string | undefined;
  const join = async (): Promise<null> => {
    try {
      const node = await lifecycle.start();
      if (node !== undefined && node.unlocked === undefined) await lifecycle.fetchKey(node);
      failure = undefined;
    } catch (error) {
      if (failure === undefined && !platform.signal.aborted) log('warning', `the object store did not start: ${messageOf(error)}`);
      failure = messageOf(error);
    }
    return null;
  };
  const timer = setInterval(() => void join(), clock.realDelay(KEY_RETRY_MS)).unref();
  const unsubscribe = store.onChange(KEY_RECORD, () => void join());
  void join();

  return {
    provides: {
      open: forWriting,
      deriveSecret: async (purpose) => (await lifecycle.openForWriting()).key.derive(`secret ${purpose}`),
      soleHoldings: async () => (await lifecycle.start())?.soleHoldings(),
    },
    api: {
      'objects.put': async ({ name, ...options }, { body }) => (await forWriting()).put(name, body, options),
      async *'objects.get'({ offset, length, ...reference }) {
        yield* (await containing(reference.name)).read(reference, offset, length);
      },
      'objects.stat': async ({ name, version }) => (await ifCreated())?.stat(name, version) ?? null,
      'objects.list': async (request) => {
        const { objects = [], folders = [], next } = (await ifCreated())?.list(request) ?? {};
        return { objects, folders, next: next?.after ?? null };
      },
      'objects.where': async ({ name, version }) => (await containing(name)).where(name, version),
      'objects.remove': async ({ name, purge, acceptRisk }) => {
        const objects = await ifCreated();
        return { removed: purge ? (await objects?.purge(name, undefined, acceptRisk)) === true : (await objects?.remove(name, { acceptRisk })) !== undefined };
      },
      async *'objects.watch'({ prefix, since }, { signal }) {
        let objects = await ifCreated();
        const from = objects === undefined ? 0 : since;
        for (; objects === undefined; objects = await ifCreated()) await sleep(REPORTS_MS, undefined, { signal });
        yield* objects.watch(prefix, from, AbortSignal.any([signal, platform.signal]));
      },
      async *'objects.versions'({ name, isPrefix }) {
        const objects = await ifCreated();
        if (objects === undefined || !isPrefix) return yield* objects?.versions(name) ?? [];
        for (let next: { after: string; afterVersion?: string | undefined } | null = { after: '' }; next !== null;) {
          const page = objects.listVersions({ prefix: name, after: next.after, delimiter: '', limit: LIMITS.pageEntriesMax }, next.afterVersion);
          yield* page.objects;
          ({ next } = page);
        }
      },
      'objects.restore': async ({ name, version, acceptRisk, dryRun }) => {
        const objects = await containing(name);
        const versions = objects.versions(name);
        const from = versions.find((each, index) => !each.deleted && (version === undefined ? index > 0 : each.version === version));
        if (versions.length === 0 || (from === undefined && version !== undefined)) throw notFound(name, version);
        if (from === undefined) throw new Fault(errors['RN-OBJECT-001'], `"${name}" has no earlier version`);
        return { from, object: dryRun ? null : await objects.copy(from, name, { acceptRisk }) };
      },
      'objects.conflicts': async () => (await ifCreated())?.conflicts() ?? [],
      'objects.status': async () => {
        const node = await lifecycle.open();
        if (node === undefined) return emptyStatus(Math.min(config.read(settings).copies, members.list().length));
        lifecycle.node?.report();
        await Promise.race([node.replicator.pullAll(), sleep(REPORTS_MS, undefined, { ref: false })]);
        return statusOf(node);
      },
      async *'objects.scrub'(_, { signal }) {
        const node = await lifecycle.open();
        yield* node === undefined ? [{ done: true, checkedBytes: 0, damaged: [], unavailable: [], skipped: [] }] : scrubMesh(platform, node, signal);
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
      'objects.upload-complete': async ({ parts, acceptRisk, ...id }) => (await forWriting()).completeUpload(id, parts, acceptRisk),
      'objects.upload-abort': async (id) => (await forWriting()).abortUpload(id).then(() => null),
      'objects.key': async () => Buffer.from((await lifecycle.openForWriting()).key.secret).toString('hex'),
      'objects.import-key': ({ secret }) => lifecycle.importKey(secret).then(() => null),
    },
    rpc: {
      'objects.changes': async (value, { from }) => (await (await lifecycle.serving()).serve(from, 'changes', { value })).value,
      'objects.share-key': ({ id }, { from }) => lifecycle.shareKey(id, from),
      'objects.join': () => lifecycle.serving().then(join),
    },
    streams: {
      async *'objects.read'(_, context) {
        yield* serveRequests(await lifecycle.serving(), 'read', context);
      },
      async *'objects.write'(_, context) {
        yield* serveRequests(await lifecycle.serving(), 'work', context);
      },
      async *'objects.scrub-node'() {
        yield* scrubNode(await lifecycle.serving());
      },
    },
    problems: () => {
      if (failure !== undefined)
        return [{ code: 'OBJECT_DISK', severity: 'warning', text: `the object store did not start: ${failure}`, next: 'Run `robonet doctor`.' }];
      const node = lifecycle.node?.unlocked;
      return node === undefined ? [] : problemsOf(statusOf(node), clock.now().wall);
    },
    overview: () => {
      const status = lifecycle.node?.unlocked && statusOf(lifecycle.node.unlocked);
      return status === undefined ? [] : [{ name: 'objectsAtRisk', value: status.degraded, text: `store: ${summary(status)}` }];
    },
    metrics: () => (lifecycle.node === undefined ? [] : metricsOf(lifecycle.node)),
    stop: () => {
      clearInterval(timer);
      unsubscribe();
      return lifecycle.stop();
    },
  };
}
