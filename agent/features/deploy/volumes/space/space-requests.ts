/** The API for the space of volumes: sizes, limits, and the deletion of a file and of the snapshots that hold it. */
import type { ApiHandlers } from '#agent/platform/contract/contract.ts';
import { isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { describeLimit, describeRange } from '../model/describe.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { LocalVolumes } from '../node/local-volumes.ts';
import { isOnline, type Parts } from '../sets/parts.ts';
import { notFound, refused } from '../public/errors.ts';
import { trialOf, folderNameOf, KEYS, volumesOfKind } from '../public/records.ts';
import { find, findAll } from '../sets/views.ts';

type Method = 'space' | 'set-limit' | 'delete-file' | 'prune';

/** Turns a `Fault` into an empty list, for a node that does not respond. */
const noneIfFault = (error: unknown): never[] | Promise<never> => (isFault(error) ? [] : Promise.reject(error));

export function spaceMethods(parts: Parts): Pick<ApiHandlers, `volumes.${Method}`> {
  const { platform } = parts;
  const { rpc, store } = platform;
  return {
    'volumes.space': async ({ volume }) => {
      const found = findAll(parts, volume);
      const responses = found.map(async ({ service, record: { holder }, names }) => {
        if (!isOnline(parts, holder)) return [];
        const all = await rpc.call(holder, 'volumes.space-here', { service }, { timeoutMs: LIMITS.responseMsMax });
        return all.filter(({ name }) => names.includes(name));
      });
      return (await Promise.all(responses.map((response) => response.catch(noneIfFault)))).flat();
    },
    'volumes.set-limit': async ({ volume, bytes, reason, dryRun }) => {
      const { service, record, names } = find(parts, volume);
      const prefix = `${KEYS.limits}${folderNameOf(service, record)}/`;
      const writes = names.map((name) => ({ kind: 'put', key: prefix + name, value: bytes ?? 0 }) as const);
      const description = describeLimit(service, names, bytes ?? 0);
      const request = dryRun ? null : (await store.requestApproval({ writes }, reason ?? description)).request;
      return { service, description, request };
    },
    'volumes.delete-file': async ({ volume, path, dryRun }, { principal }) => {
      const { service, record, names } = find(parts, volume);
      const [name = ''] = names;
      if (names.length > 1) throw notFound(`${service} has several volumes`, `Name one, such as ${service}/${name}.`);
      const snapshot = await platform
        .as(principal)
        .rpc.call(
          record.holder,
          'volumes.delete-here',
          { service, name, path, dryRun },
          { timeoutMs: LIMITS.usageMsMax },
        );
      return { service, snapshot };
    },
    'volumes.prune': async ({ volume, before, reason, dryRun }, { principal }) => {
      const { service, record } = find(parts, volume);
      // The newest snapshot stays, and may still have the deleted files. A full disk is pruned without a new one.
      if (!dryRun && before === undefined && volumesOfKind(record, 'replicated').length > 0)
        await platform
          .as(principal)
          .rpc.call(record.holder, 'volumes.snapshot', { service }, { timeoutMs: LIMITS.usageMsMax })
          .catch((error: unknown) => platform.log('warning', `${service} got no new snapshot: ${messageOf(error)}`));
      const nodes = [record.holder, ...record.standbys].filter(
        (node) => node === record.holder || isOnline(parts, node),
      );
      const responses = nodes.map((node) => {
        const response = rpc.call(node, 'volumes.prunable', { service, before }, { timeoutMs: LIMITS.usageMsMax });
        return node === record.holder ? response : response.catch(noneIfFault);
      });
      const [range] = (await Promise.all(responses)).flat().sort((a, b) => b.bytes - a.bytes);
      if (range === undefined || (before === undefined && range.bytes < LIMITS.prunedBytesMin))
        return { service, bytes: 0, description: null, request: null };
      const description = describeRange(service, range);
      const key = `${KEYS.removedRanges}${folderNameOf(service, record)}/${range.before}`;
      const writes = [{ kind: 'put', key, value: { after: range.after } }] as const;
      const request = dryRun
        ? null
        : (await store.requestApproval({ writes }, reason ?? `delete ${description}`)).request;
      return { service, bytes: range.bytes, description, request };
    },
  };
}

/**
 * Deletes a file of a volume on its holder. Returns the first snapshot without the file, or null if the volume has no
 * snapshots.
 */
export async function deleteFile(
  local: LocalVolumes,
  { service, name, path, dryRun }: { service: string; name: string; path: string; dryRun: boolean },
): Promise<string | null> {
  const holder = local.holder(service);
  const { set } = local.get(service);
  const { disk } = set.parts.pool;
  const folder = await holder.folderOf(name);
  if (!(await disk.hasEntry(folder, path)))
    throw notFound(`${service}/${name} has no file ${path}`, "Give its path from the volume's top.");
  if (dryRun) return null;
  return set.disk.runExclusive(async () => {
    const { epoch, volumes, waitMs } = set.record;
    if (epoch !== holder.epoch || trialOf(set.record) !== undefined || waitMs > 0)
      throw refused(`${service} is being moved or updated`, 'Try again when that has ended.');
    await disk.deleteFile(folder, path).catch((error: unknown) => {
      throw refused(`${path} cannot be deleted: ${messageOf(error)}`, 'Name one file, and no folder or link.');
    });
    if (volumes[name] === 'local') return null;
    const snapshot = await holder.replicator.snapshot();
    holder.replicator.hold(snapshot)();
    holder.replicator.sendAll();
    return snapshot;
  });
}
