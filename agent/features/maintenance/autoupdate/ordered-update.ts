/**
 * This node's step in an approved `update-packages`. A restarted agent gets the request again, and reports on the same
 * update.
 */
import { wordsFault } from '#agent/features/work/actions/public/orderable.ts';
import { actionOf } from '#agent/features/work/actions/public/registry.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { utf8 } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import { readWords } from '#mesh/approvals/word-args.ts';
import { hasEnded } from './node-state.ts';
import type { NodeUpdate } from './node-update.ts';

export async function takeTurn({ node, clock }: Platform, update: NodeUpdate, args: Uint8Array): Promise<Uint8Array> {
  const words = readWords(args);
  const action = actionOf('update-packages');
  const fault = words && action ? wordsFault(action, words) : 'its arguments cannot be decoded';
  if (fault !== undefined) throw new Fault(ERROR_CODE.approvedCommandFailed, fault);
  const { approvals, self } = node.status();
  const request = approvals.find(
    ({ operation, phase, targets, outcomes }) =>
      operation === 'package-update' && phase === 'certified' && targets[outcomes.length]?.aid === self.aid,
  );
  if (request === undefined) throw new Fault(ERROR_CODE.approvedCommandFailed, 'the update is no longer pending');
  for (;;) {
    const progress = await update.order(`request ${request.id}`, words ?? []);
    if (progress.phase === 'failed') throw new Fault(ERROR_CODE.approvedCommandFailed, progress.text);
    if (hasEnded(progress)) return utf8(progress.text);
    // The sleep ignores the agent's signal, so that a stop of the agent is not recorded as the update's outcome.
    await clock.sleep(SECOND / 2, { ref: false });
  }
}
