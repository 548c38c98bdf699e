/** Writes to approved keys that follow from an earlier decision of an admin, which each voter checks for itself. */
import { unpack } from '#agent/platform/codec/payload.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { ignoreFault, isFault } from '#core/errors/fault.ts';
import { MINUTE } from '#core/time/time.ts';
import type { Write } from '#mesh/store/types.ts';
import { writesOf } from './explain-request.ts';

/** Whether the node `by` may make these writes. Their keys begin with the feature's name. */
export type StandingRule = (writes: readonly Write<unknown>[], by: string) => Promise<boolean> | boolean;

/** False if the policy demands several admins, because one admin's decision must not stand for two. */
export const allowsStandingApprovals = ({ node }: Platform): boolean => (node.policy().admins ?? 1) === 1;

/** While this node is a voter, approves each open transaction that `rule` accepts. `what` names them in the audit. */
export function approveByRule(platform: Platform, what: string, rule: StandingRule): void {
  const { node, members } = platform;
  const onRequest = (wake: () => void): (() => void) =>
    node.onEvent(({ code }) => {
      if (code === 'COMMAND_REQUESTED') wake();
    });
  platform.loop(`approving ${what}`, { every: MINUTE, startNow: true, wakeOn: [onRequest] }, async () => {
    if (!members.self().voter || !allowsStandingApprovals(platform)) return;
    for (const { id, phase, operation, by, decisions } of node.status().approvals) {
      const hasAnswered = decisions.some(({ aid }) => aid === members.self().aid);
      if (phase !== 'open' || operation !== 'store-write' || hasAnswered) continue;
      if (members.get(by.aid)?.access?.rights.work !== true) continue;
      const writes = await lastingWritesOf(platform, id).catch(ignoreFault);
      if (writes === undefined || !(await rule(writes, by.aid))) continue;
      await node.answerRequest(id, true, what).catch((error: unknown) => {
        // The request has been decided meanwhile.
        if (!isFault(error, ERROR_CODE.nodeCannotApprove)) throw error;
      });
    }
  });
}

/** Returns a request's writes. Undefined if they are unreadable, or if a key would expire without an approval. */
async function lastingWritesOf(platform: Platform, request: string): Promise<readonly Write<unknown>[] | undefined> {
  const writes = writesOf(platform, await platform.node.approvals.entry(request));
  const expires = (write: Write): boolean =>
    write.kind === 'put' && ((write.lease ?? 0) !== 0 || write.ttlMs !== undefined);
  if (writes === undefined || writes.some(expires)) return undefined;
  return writes.map((write) =>
    write.kind === 'put' ? { kind: 'put', key: write.key, value: unpack(write.value) } : write,
  );
}
