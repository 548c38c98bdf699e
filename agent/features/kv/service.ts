import type * as z from 'zod';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Store } from '#mesh/driver/store/store.ts';
import type { Check, Committed, Entry, Write } from '#mesh/store/types.ts';
import type { entry as entrySchema } from './contract.ts';
import { errors } from './errors.ts';
import { toJsonValue } from './values.ts';

/** The second segment keeps users' keys clear of the store's built-in rules, such as `kv/approved/`. */
const PREFIX = 'kv/data/';

export function start({ node, store: { raw: store } }: Platform): Service<'kv'> {
  /** The local copy is empty outside a mesh, which would look like missing keys. */
  const localCopy = (): Store['local'] => {
    if (node.status().mesh === null) throw new Fault('RN-MESH-005', 'this node belongs to no mesh');
    return store.local;
  };

  return {
    api: {
      'kv.get': async ({ key, local }) => {
        const entry = await (local ? localCopy() : store).get(PREFIX + key);
        if (entry === undefined) throw new Fault(errors['RN-KV-001'], `there is no key "${key}"`);
        return viewOf(entry);
      },
      'kv.list': async ({ prefix, local }) => {
        const { entries, revision } = await (local ? localCopy() : store).list(PREFIX + prefix);
        return { entries: entries.map(viewOf), revision };
      },
      'kv.put': async ({ key, value, encoding, ttlMs, ...options }) => {
        const put = { kind: 'put', key: PREFIX + key, value: Buffer.from(value, encoding), ...(ttlMs === undefined ? {} : { ttlMs }) } as const;
        return { key, revision: (await commit(store, key, put, options)).revision };
      },
      'kv.delete': async ({ key, prefix, ...options }) => {
        const { deleted, revision } = await commit(
          store,
          key,
          prefix ? { kind: 'delete-prefix', prefix: PREFIX + key } : { kind: 'delete', key: PREFIX + key },
          options,
        );
        return { deleted, revision };
      },
      async *'kv.watch'({ prefix, after }, { signal }) {
        const now = localCopy().list(PREFIX, { limit: 0 }).revision;
        for await (const { key, revision, entry } of store.watch(PREFIX + prefix, { after: after ?? now, signal }))
          yield { key: key.slice(PREFIX.length), revision, entry: entry === null ? null : viewOf(entry) };
        if (!signal.aborted) throw new Fault('RN-AGENT-001', 'the agent is stopping');
      },
    },
  };
}

async function commit(
  store: Store,
  key: string,
  write: Write,
  { ifRevision, dryRun }: { readonly ifRevision?: number | undefined; readonly dryRun: boolean },
): Promise<Committed> {
  const checks: Check[] = ifRevision === undefined ? [] : [{ kind: 'revision', key: PREFIX + key, equals: ifRevision }];
  const result = await store.transact({ checks, writes: [write], dryRun });
  if (result.succeeded) return result;
  const current = store.local.get(PREFIX + key)?.revision;
  const found = current === undefined ? 'does not exist' : `${ifRevision === 0 ? 'already exists' : 'is'} at revision ${current}`;
  throw new Fault(errors['RN-KV-002'], `"${key}" ${found}${ifRevision === 0 ? '' : `; revision ${String(ifRevision)} was expected`}`);
}

function viewOf({ key, value, revision, created, lease }: Entry): z.output<typeof entrySchema> {
  return { key: key.slice(PREFIX.length), ...toJsonValue(value), revision, created, expires: lease !== 0 };
}
