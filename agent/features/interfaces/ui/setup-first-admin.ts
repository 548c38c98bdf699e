/** Takes a mesh that a browser has created to its first admin. Every step can be repeated after a power cut. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { failureOf } from '#agent/features/cluster/approvals/public/approval.ts';
import { ensureLocalAuthority } from '#agent/features/deploy/ingress/public/local-authority.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { isFault } from '#core/errors/fault.ts';
import { ensureDirectory, removeFile, replaceFile } from '#core/node/disk.ts';
import { addDevice, newCode, openPairing, receiveKey } from './pairing.ts';

const codePath = ({ directory }: Platform): string => join(directory, 'first-pairing');

/** Returns the pairing code, which is valid until the mesh has an operator. */
export async function foundMesh(platform: Platform, name: string): Promise<string> {
  const code = newCode();
  ensureDirectory(platform.directory);
  await platform.api.call('init', { name });
  replaceFile(codePath(platform), Buffer.from(code));
  return code;
}

/** Resolves when the mesh has an operator, or at once if `foundMesh` did not create it. */
export async function pairFirstAdmin(platform: Platform): Promise<void> {
  const { api, members, signal } = platform;
  if (!existsSync(codePath(platform))) return;
  const code = readFileSync(codePath(platform), 'utf8');
  const callApproved = onlyVoterCaller(platform);
  const hasOperator = async (): Promise<boolean> => (await api.call('approvals.operators', {})).length > 0;
  while (!(await hasOperator())) {
    await openPairing(api, code);
    if ((await api.call('ui.status', {})).url === null) {
      await callApproved('services.confirm-node', { node: members.self().aid });
      await ensureLocalAuthority(api, callApproved);
      await callApproved('ui.enable', {});
    }
    try {
      const key = await receiveKey(api, code, signal);
      if (!(await hasOperator())) await addDevice(callApproved, { name: 'phone', role: 'admin', key });
    } catch (error) {
      if (!isFault(error) || error.code !== 'RN-UI-003' || signal.aborted) throw error;
    }
  }
  removeFile(codePath(platform));
}

/** The requests of a mesh's only voter need no signature. */
function onlyVoterCaller({ api, approvals }: Platform): ApiCaller['call'] {
  return async (method, input) => {
    const result = await api.call(method, input);
    const { request } = result as { readonly request: string | null };
    const view = request === null ? undefined : await approvals.settled(request);
    if (view !== undefined && view.phase !== 'done') throw failureOf(view);
    return result;
  };
}
