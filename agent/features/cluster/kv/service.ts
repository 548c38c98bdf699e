import type * as z from 'zod';
import type { Platform, Service } from '#agent/platform/feature.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { type Prepare, UndoLog } from '#agent/platform/definitions/undo-log.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Store } from '#mesh/driver/store/store.ts';
import type { Check, Committed, Entry, Write } from '#mesh/store/types.ts';
import { transactAs } from '#agent/platform/store/requesters.ts';
import type { entry as entrySchema } from './contract.ts';
import { errors } from './errors.ts';
import { PREFIX, toJsonValue } from './values.ts';
import { requireKey, withheldKey } from './withheld.ts';

const VALUES = { prefix: PREFIX, what: 'kv values' };

const prepare: Prepare = ({ key, earlier }) => ({
  name: key,
  value: earlier,
  action: earlier === null ? 'delete the key' : 'restore the earlier value',
});

export function start(platform: Platform): Service<'kv'> {
  const { node, authority, health } = platform;
  const store = platform.store.raw;
  // The undo log opens lazily, so that values can be read and written while this node's disk is full or read-only.
  let opening: Promise<UndoLog> | undefined;
  const undoLog = (): Promise<UndoLog> => {
    opening ??= UndoLog.open(platform, { ...VALUES, mergesChanges: true }).catch((error: unknown) => {
      opening = undefined;
      throw error;
    });
    return opening;
  };
  const keep = (): void => {
    if (opening === undefined) health.loop('opening the earlier kv values').runUntilDone(undoLog);
  };
  const unsubscribe = store.onChange(PREFIX, keep);
  if (store.local.list(PREFIX, { limit: 1 }).entries.length > 0) keep();
  /**
   * Returns this node's copy of the store. Throws outside a mesh, where the empty copy would look like missing keys.
   */
  const localCopy = (): Store['local'] => {
    if (node.ownStatus().mesh === null) throw new Fault(ERROR_CODE.notInMesh, 'this node belongs to no mesh');
    return store.local;
  };

  /**
   * Returns this node's copy of the store, once that is up to date and the wanted values can be decrypted. Throws if one
   * cannot, because it would look like a missing key.
   */
  const readableCopy = async (isLocal: boolean, withheld: () => string | undefined): Promise<Store['local']> => {
    if (!isLocal) await store.list(PREFIX, { limit: 0 });
    const key = withheld();
    if (key !== undefined) await requireKey(platform, key, () => withheld() !== undefined);
    return localCopy();
  };

  return {
    api: {
      'kv.get': async ({ key, local }) => {
        const entry = (await readableCopy(local, () => withheldKey(node, PREFIX + key))).get(PREFIX + key);
        if (entry === undefined) throw new Fault(errors.keyNotFound, `there is no key "${key}"`);
        return viewOf(entry);
      },
      'kv.list': async ({ prefix, local }) => {
        const copy = await readableCopy(local, () => node.store.withheld(PREFIX + prefix).at(-1)?.key);
        const { entries, revision } = copy.list(PREFIX + prefix);
        return { entries: entries.map(viewOf), revision };
      },
      'kv.put': async ({ key, value, encoding, ttlMs, ...options }, { principal }) => {
        const put = {
          kind: 'put',
          key: PREFIX + key,
          value: Buffer.from(value, encoding),
          ...(ttlMs === undefined ? {} : { ttlMs }),
        } as const;
        return { key, revision: (await commit(store, principal, key, put, options)).revision };
      },
      'kv.delete': async ({ key, prefix, ...options }, { principal }) => {
        const { deleted, revision } = await commit(
          store,
          principal,
          key,
          prefix ? { kind: 'delete-prefix', prefix: PREFIX + key } : { kind: 'delete', key: PREFIX + key },
          options,
        );
        if (prefix && deleted > 0 && !options.dryRun)
          authority.record(principal, {
            code: 'KV_DELETED',
            text: `the kv keys under "${key}" (${String(deleted)}) were deleted`,
          });
        return { deleted, revision };
      },
      'kv.revert-node': async (request, { principal }) =>
        (await undoLog()).revert({ ...VALUES, prepare, store }, request, principal),
      'kv.undo': async ({ sinceMs, ...request }, { principal }) => {
        const since = platform.clock.now().wall - sinceMs;
        return (await undoLog()).revert({ ...VALUES, prepare, store }, { ...request, since }, principal);
      },
      async *'kv.watch'({ prefix, after }, { signal }) {
        const now = localCopy().list(PREFIX, { limit: 0 }).revision;
        const onWithheld = (key: string, isWithheld: () => boolean): Promise<void> =>
          requireKey(platform, key, isWithheld);
        const options = { after: after ?? now, signal, onWithheld };
        for await (const { key, entry, ...change } of store.watch(PREFIX + prefix, options))
          yield { key: key.slice(PREFIX.length), ...change, entry: entry === null ? null : viewOf(entry) };
        if (!signal.aborted) throw new Fault(ERROR_CODE.agentNotRunning, 'the agent is stopping');
      },
    },
    stop: async () => {
      unsubscribe();
      (await opening)?.close();
    },
  };
}

async function commit(
  store: Store,
  principal: Principal,
  key: string,
  write: Write,
  { ifRevision, dryRun }: { readonly ifRevision?: number | undefined; readonly dryRun: boolean },
): Promise<Committed> {
  const checks: Check[] = ifRevision === undefined ? [] : [{ kind: 'revision', key: PREFIX + key, equals: ifRevision }];
  const result = await transactAs(store, principal, { checks, writes: [write], dryRun });
  if (result.succeeded) return result;
  const current = store.local.get(PREFIX + key)?.revision;
  const found =
    current === undefined ? 'does not exist' : `${ifRevision === 0 ? 'already exists' : 'is'} at revision ${current}`;
  throw new Fault(
    errors.revisionMismatch,
    `"${key}" ${found}${ifRevision === 0 ? '' : `; revision ${String(ifRevision)} was expected`}`,
  );
}

function viewOf({ key, value, revision, created, lease }: Entry): z.output<typeof entrySchema> {
  return { key: key.slice(PREFIX.length), ...toJsonValue(value), revision, created, expires: lease !== 0 };
}
