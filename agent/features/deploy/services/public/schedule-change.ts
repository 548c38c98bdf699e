/** The change that runs a scheduled command ahead of its time. */
import * as z from 'zod';
import { defineChange, type Outcome } from '#agent/platform/changes/change.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { SECOND } from '#core/time/time.ts';
import { viewOf } from './follow-deployment.ts';

export const runSchedule = defineChange({
  name: 'services.run-schedule',
  summary: "Run an app's scheduled command now, and wait for its result.",
  method: 'services.run-schedule',
  input: z.strictObject({
    name: z.string(),
    schedule: z.string(),
    node: z.string().optional().describe('default: the first replica'),
  }),
  async plan(input, { api }) {
    const { node } = await api.call('services.run-schedule', { ...input, dryRun: true });
    return { steps: [`run the scheduled command ${input.schedule} of ${input.name} on ${node} now`], resolved: null };
  },
  async run(_, context): Promise<Outcome> {
    const { api, input, output, signal } = context;
    const { name, schedule } = input;
    const { node, at } = await api.call('services.run-schedule', input);
    output.progress(`${schedule} is running on ${node}. It goes on if you stop waiting.`);
    for (; ; await systemClock.sleep(SECOND, { signal })) {
      const replica = (await viewOf(api, name, context)).replicas.find((each) => each.node === node);
      const { last, runningSince } = replica?.schedules?.find((each) => each.name === schedule) ?? {};
      if (last?.at === at)
        return last.failure === undefined
          ? { message: `${schedule} has succeeded.` }
          : { message: `${schedule} has failed: ${last.failure}`, hasFailed: true };
      if (runningSince !== at)
        return { message: '', skipped: [`${schedule} has started, but ${node} does not report how it ended.`] };
    }
  },
});
