/**
 * Finds what was set up in the former node's terminal without an operator key, and would stop when that identity is
 * closed.
 */
import type { ClientOptions } from '#agent/api/client.ts';
import type { Dependant } from '#agent/platform/authority/dependants.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { adoptionDigest, type Board, type PlannedAdoption } from './replacement.ts';

type Adoption = PlannedAdoption & NonNullable<Dependant['adoption']>;

/**
 * Returns what the owner must take over from the former node. Leaves out the apps and backups that are tied to that
 * node, because they are defined anew.
 */
export async function adoptionsOf(api: ApiCaller<ClientOptions>, { formerAid }: Board): Promise<readonly Adoption[]> {
  const dependants = await api.call('approvals.all-dependants', { node: formerAid }, { timeoutMs: 0 });
  const pinned = (await api.call('services.definitions', {})).filter(({ spec }) => spec.on.includes(formerAid));
  return dependants.flatMap(({ what, ends, adoption }) => {
    if (!ends || adoption === undefined) return [];
    const { method, input } = adoption;
    const isPinnedApp = method === 'services.apply' && pinned.some(({ name }) => name === input['name']);
    return isPinnedApp || input['node'] === formerAid ? [] : [{ what, digest: adoptionDigest(adoption), ...adoption }];
  });
}
