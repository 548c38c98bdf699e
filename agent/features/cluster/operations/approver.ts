/** Each voter approves a step's high-risk request if it follows from what an admin signed, judged from its own copy of both. */
import { isExactOrderOf } from '#agent/features/cluster/approvals/public/intent.ts';
import { effectsOfRequest, readRequest } from '#agent/lib/requests/explain-request.ts';
import { unpack } from '#agent/platform/codec/payload.ts';
import type { Call } from '#agent/platform/contract/operation.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { requestView, type RunnerParts } from '#agent/platform/operations/attempt.ts';
import type { Mandate } from '#agent/platform/operations/mandates.ts';
import { follows } from '#agent/platform/operations/rules.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { ignoreFault, isFault } from '#core/errors/fault.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { decodeRequestEntry, hasEncryptedArgs } from '#mesh/approvals/request.ts';

export async function approveSteps({ platform, records, mandates }: RunnerParts): Promise<void> {
  const { node, members } = platform;
  const awaiting = records.list().filter(({ progress }) => progress.state === 'running' && progress.request !== null);
  // One signature must not stand for two admins.
  if (awaiting.length === 0 || !members.self().voter || (node.policy().admins ?? 1) > 1) return;
  for (const { id, progress } of awaiting) {
    if (progress.request === null) continue;
    const view = requestView(platform, progress.request.id);
    const hasAnswered = view?.decisions.some(({ aid }) => aid === members.self().aid) === true;
    if (view?.phase !== 'open' || hasAnswered || members.get(view.by.aid)?.access?.rights.work === false) continue;
    const mandate = await mandates.signed(progress.parent ?? id);
    if (mandate === undefined) continue;
    if ((await isCovered(platform, mandate, view.id, progress.request.origin).catch(ignoreFault)) !== true) continue;
    const reason = `a step of operation ${id}, signed by ${mandate.principal.name}`;
    await node.answerRequest(view.id, true, reason).catch((error: unknown) => {
      // It is decided, or this voter has no say.
      if (!isFault(error, ERROR_CODE.nodeCannotApprove)) throw error;
    });
  }
}

async function isCovered(platform: Platform, mandate: Mandate, request: string, origin: Call): Promise<boolean> {
  const { kind } = mandate.steps;
  const crypto = createNodeCrypto();
  const entry = await platform.node.approvals.entry(request);
  const order = decodeRequestEntry(crypto, entry)?.order;
  if (order === undefined || hasEncryptedArgs(order)) return false;
  if (order.operation !== 'store-write') {
    const isDetermined = follows(kind, mandate, origin) && kind.needsSignature?.(mandate.input, origin) !== true;
    return isDetermined && isExactOrderOf(order, origin);
  }
  const readable = await readRequest(platform, entry);
  const writes = readable?.writes.map((write) =>
    write.kind === 'put' ? { ...write, value: unpack(write.value) } : write,
  );
  const stored = (key: string): unknown => {
    const value = readable?.stored(key);
    return value && unpack(value.subarray());
  };
  const revisionOf = (key: string): number => platform.node.store.local.get(key)?.revision ?? 0;
  // Such a key would be deleted later, without an approval.
  const expires = writes?.some(
    (write) => write.kind === 'put' && ((write.lease ?? 0) !== 0 || write.ttlMs !== undefined),
  );
  if (writes === undefined || expires === true) return false;
  const effects = await effectsOfRequest(platform, request);
  return kind.approves?.(mandate.input, { writes, effects, stored, revisionOf }) === true;
}
