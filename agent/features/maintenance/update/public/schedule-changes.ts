/** The changes behind `update cancel` and `update follow`. */
import * as z from 'zod';
import { defineChange, type Outcome, type Runner } from '#agent/platform/changes/change.ts';
import { approvalReason } from '#agent/platform/contract/inputs.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { SECOND } from '#core/time/time.ts';
import { SERVER_SILENCE_MS_MAX } from './limits.ts';
import { address, channel, type UpdateStatus } from './schemas.ts';

const POLL_MS = 2 * SECOND;

export const cancelUpdate = defineChange({
  name: 'update.cancel',
  summary: 'Stop the rollout of a release.',
  method: 'update.cancel',
  input: z.strictObject({ reason: approvalReason.optional() }),
  async plan(input, { api }) {
    const { description } = await api.call('update.cancel', { ...input, dryRun: true });
    return { steps: [description], resolved: null };
  },
  async run(_, { api, input, callApproved }) {
    await callApproved('update.cancel', input);
    return { message: 'The update is cancelled.', result: await api.call('update.status', {}) };
  },
});

export const followChannel = defineChange({
  name: 'update.follow',
  summary: 'Look for new releases at an address, and install or report them.',
  method: 'update.follow',
  input: z.strictObject({
    isOff: z.boolean().default(false),
    url: address.optional(),
    cron: channel.shape.cron.optional(),
    timezone: channel.shape.timezone.optional(),
    reason: approvalReason.optional(),
  }),
  async plan(input, { api }) {
    const { description } = await api.call('update.follow', { ...input, dryRun: true });
    return { steps: [description], resolved: null };
  },
  async run(_, context): Promise<Outcome<UpdateStatus>> {
    await context.callApproved('update.follow', context.input);
    const status = await waitForCheck(context);
    const message = context.input.isOff ? 'roboNet no longer looks for new releases.' : 'The schedule is saved.';
    if (!isCheckPending(status) && status.check?.error == null) return { message, result: status };
    const shortfall = isCheckPending(status)
      ? 'The schedule is saved, but its address has not been checked yet. See `robonet update status`.'
      : 'The schedule is saved, but its address gave no release. Check the address.';
    return { message: '', result: status, skipped: [shortfall] };
  },
});

function isCheckPending(status: UpdateStatus): boolean {
  return status.channel !== null && status.check === null;
}

async function waitForCheck({ api, signal }: Runner): Promise<UpdateStatus> {
  const deadline = systemClock.mono() + 2 * SERVER_SILENCE_MS_MAX;
  for (;;) {
    const status = await api.call('update.status', {});
    if (!isCheckPending(status) || systemClock.mono() > deadline) return status;
    await systemClock.sleep(POLL_MS, { signal });
  }
}
