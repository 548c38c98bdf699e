/** Gives a service's volumes to a new name. Only their records change, so every copy and snapshot follows. */
import { removalOf } from '../public/remedies.ts';
import { STATUS } from '#agent/platform/health/common-remedies.ts';
import { advise } from '#core/errors/advice.ts';
import { SECOND } from '#core/time/time.ts';
import type { Transaction } from '#mesh/store/types.ts';
import { refused } from '../public/errors.ts';
import { namesSet, serviceOfSet } from '../public/node-sets.ts';
import { trialOf, isEmpty } from '../public/records.ts';
import { isOnline, nameOf, type Parts } from './parts.ts';

/** How long the records must have stayed the same, because a holder still writes them shortly after a stop. */
const SETTLED_MS = 3 * SECOND;

type Entries = ReturnType<Parts['sets']['local']['list']>['entries'];

async function setsOf({ sets }: Parts, service: string): Promise<Entries> {
  await sets.list('', { limit: 1 });
  return sets.local.list('').entries.filter(({ key }) => namesSet(service, key));
}

/** Throws unless the volumes of `from` can get the name `to` now. */
export async function checkRenaming(parts: Parts, from: string, to: string): Promise<void> {
  if ((await setsOf(parts, to)).some(({ value }) => !isEmpty(value)))
    throw refused(
      `the mesh has volumes of ${to}`,
      advise`Choose another name. To delete those volumes instead, run ${removalOf(to)}.`,
    );
  for (const { value: record } of await setsOf(parts, from)) {
    const offline = [record.holder, ...record.standbys].find((node) => !isOnline(parts, node));
    if (offline !== undefined)
      throw refused(`${nameOf(parts, offline)} keeps volumes of ${from}, and is offline`, 'Try again when it is back.');
    if ((trialOf(record) ?? record.keptUpdate ?? record.pendingImport) !== undefined || record.waitMs > 0)
      throw refused(`an update, import or failover of ${from} has not ended`, advise`See ${STATUS}, and try again.`);
  }
}

/** Returns the transaction, with full keys, that renames the volumes of a stopped service. */
export async function renamingOf(parts: Parts, from: string, to: string, signal: AbortSignal): Promise<Transaction> {
  const revisionsOf = (entries: Entries): string => entries.map(({ revision }) => revision).join();
  let earlier: Entries = [];
  let sets = await setsOf(parts, from);
  while (revisionsOf(sets) !== revisionsOf(earlier)) {
    await parts.platform.clock.sleep(SETTLED_MS, { signal });
    earlier = sets;
    sets = await setsOf(parts, from);
  }
  await checkRenaming(parts, from, to);
  const renamed = sets.map(({ key, value, revision }) => ({
    key,
    revision,
    newKey: to + key.slice(serviceOfSet(key).length),
    value: { ...value, formerNames: [...(value.formerNames ?? []), key] },
  }));
  return parts.sets.qualify({
    checks: renamed.flatMap(({ key, revision, newKey }) => [
      { kind: 'revision', key, equals: revision },
      { kind: 'revision', key: newKey, equals: parts.sets.local.get(newKey)?.revision ?? 0 },
    ]),
    writes: renamed.flatMap(({ key, newKey, value }) => [
      { kind: 'delete', key },
      { kind: 'put', key: newKey, value },
    ]),
  });
}
