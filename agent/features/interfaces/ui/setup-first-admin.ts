/** Takes a mesh that a browser has created to its first admin. Every step can be repeated after a power cut. */
import { failureOf } from '#agent/features/cluster/approvals/public/approval.ts';
import { AUTHORITY_SECRET } from '#agent/features/deploy/ingress/public/https.ts';
import { ensureLocalAuthority } from '#agent/features/deploy/ingress/public/local-authority.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { Devices } from './devices.ts';
import type { FirstPairing } from './first-pairing.ts';
import { addDevice, newCode, openPairing, pairingIdOf, receiveKey } from './pairing.ts';

/**
 * Creates the mesh, and returns the pairing code of its first admin. The code is stored first, so that no power cut
 * leaves a mesh without a code.
 */
export async function foundMesh({ api, node }: Platform, pairing: FirstPairing, name: string): Promise<string> {
  const code = newCode();
  pairing.begin(code);
  try {
    await api.call('init', { name });
  } finally {
    if (node.ownStatus().mesh === null) pairing.end();
  }
  return code;
}

/**
 * Ends the first pairing if the mesh already has an owner: a terminal has added an operator, or has added a node on
 * which the admin may have signed in unnoticed.
 */
export async function endIfOwned({ api, members }: Platform, pairing: FirstPairing): Promise<void> {
  const operators = await api.call('approvals.operators', {});
  if (operators.some(({ key }) => members.list().length > 1 || !pairing.keys.includes(key))) pairing.end();
}

/**
 * Whether the mesh has other nodes, apps, secrets, files or workflows. A terminal can use a mesh without an operator,
 * and whoever claimed it then would get more than a blank machine.
 */
export async function isInUse({ api, members }: Platform): Promise<boolean> {
  const contents = [
    members.list().filter(({ self }) => !self),
    await api.call('services.definitions', {}),
    (await api.call('secrets.list', {})).filter(({ name }) => name !== AUTHORITY_SECRET),
    (await api.call('objects.list', {})).objects,
    (await api.call('workflows.list', {})).workflows,
  ];
  return contents.some(({ length }) => length > 0);
}

/** Resolves when an admin has signed in, or at once if `foundMesh` did not create the mesh. */
export async function pairFirstAdmin(platform: Platform, pairing: FirstPairing): Promise<void> {
  const { api, members, signal } = platform;
  const { code, ended } = pairing;
  if (code === undefined) return;
  const callApproved = onlyVoterCaller(platform);
  await endIfOwned(platform, pairing);
  while (!ended.aborted) {
    await openPairing(api, code);
    if ((await api.call('ui.status', {})).url === null) {
      await callApproved('services.confirm-node', { node: members.self().aid });
      await ensureLocalAuthority(api, callApproved);
      await callApproved('ui.enable', {});
    }
    const key = await receiveKey(api, code, AbortSignal.any([signal, ended])).catch((error: unknown) => {
      const isExpected = ended.aborted || (isFault(error) && error.code === ERROR_CODE.browserNotPaired);
      if (!isExpected || signal.aborted) throw error;
      return undefined;
    });
    await endIfOwned(platform, pairing);
    if (key !== undefined && pairing.code !== undefined) await admit(platform, pairing, key);
  }
  await new Devices(platform).closePairing(pairingIdOf(code));
}

/**
 * Makes `key` the first admin. An earlier offered key is revoked first, because the pairing can end as soon as the new
 * key belongs to an operator.
 */
async function admit(platform: Platform, pairing: FirstPairing, key: string): Promise<void> {
  const callApproved = onlyVoterCaller(platform);
  pairing.choose(key);
  const operators = await platform.api.call('approvals.operators', {});
  for (const earlier of operators.filter((each) => pairing.isReplaced(each.key)))
    await callApproved('approvals.revoke-operator', earlier);
  if (!operators.some((each) => each.key === key)) await addDevice(callApproved, { name: 'phone', role: 'admin', key });
}

/**
 * Returns an API caller that waits for each high-risk request to finish. It signs nothing, because the requests of a
 * mesh's only voter need no signature.
 */
function onlyVoterCaller({ api, approvals }: Platform): ApiCaller['call'] {
  return async (method, input) => {
    const result = await api.call(method, input);
    const { request } = result as { readonly request: string | null };
    const view = request === null ? undefined : await approvals.settled(request);
    if (view !== undefined && view.phase !== 'done') throw failureOf(view);
    return result;
  };
}
