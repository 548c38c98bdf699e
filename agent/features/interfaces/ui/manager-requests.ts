/** Each voter approves a request that a paired manager may make, from its own copy of the transaction. */
import { hadRight } from './migrations.ts';
import * as z from 'zod';
import { effectsOfRequest } from '#agent/lib/requests/explain-request.ts';
import { deviceOf, isPairedManager } from '#agent/platform/definitions/protected-services.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import { UI_LIMITS } from './limits.ts';

export async function approveForManagers(platform: Platform): Promise<void> {
  const { node, members } = platform;
  if (!members.self().voter || (node.policy().admins ?? 1) > 1) return;
  for (const view of node.status().approvals) {
    if (view.phase !== 'open' || !(await isManagersRight(platform, view))) continue;
    await node.answerRequest(view.id, true, 'a manager may do this').catch((error: unknown) => {
      // The request is already decided, or this node has already voted on it.
      if (!isFault(error, ERROR_CODE.nodeCannotApprove)) throw error;
    });
  }
}

async function isManagersRight(platform: Platform, { id, by, requester }: CommandView): Promise<boolean> {
  const { store, authority, members, clock } = platform;
  const [token] = store.at(`nodes/${by.aid}/${id}`, z.string()).local.list('').entries;
  const manager = authority.ofPeer(by.aid, token?.value, clock.wall() - UI_LIMITS.preparationMsMax);
  if (manager.name !== requester || !isPairedManager(platform, manager)) return false;
  if (members.get(by.aid)?.access?.rights.work === false) return false;
  const effects = await effectsOfRequest(platform, id);
  if (effects.some(({ managedApps }) => managedApps === undefined)) return false;
  const apps = effects.flatMap(({ managedApps = [] }) => managedApps);
  if (deviceOf(platform, manager.key)?.isConfirmed !== true && !hadRight(platform, manager, apps)) return false;
  const services = await platform.use('services');
  return apps.every((name) => services.isOpenToManagers(name));
}
