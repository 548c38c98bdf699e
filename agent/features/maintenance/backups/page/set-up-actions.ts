/** The button that schedules a backup. */
import type * as z from 'zod';
import type { Action, PanelRequest, Values } from '#agent/platform/contract/panel.ts';
import { DAY } from '#core/time/time.ts';
import { targetFields, targetOf } from './target-form.ts';
import { timeField, timeIn } from './time-form.ts';
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { scheduleBackup } from '../public/changes.ts';
import { choiceOf, undecidedFields } from './contents-form.ts';
import type { setUpRequest } from '../public/set-up-kind.ts';

export function scheduleAction({ api, timeZone }: PanelRequest): Action {
  const inputOf = (values: Values): z.input<typeof setUpRequest> => {
    const { include, excludes } = choiceOf(values);
    const timeOfDay = timeIn(values, timeZone);
    return {
      ...targetOf(values),
      everyMs: DAY,
      ...(timeOfDay && { timeOfDay }),
      ...(include.length > 0 && { include }),
      ...(excludes.length > 0 && { excludes }),
    };
  };
  return changeAction(api, scheduleBackup, inputOf, {
    label: 'Set up a backup',
    submit: 'Start',
    form: async () => [...(await targetFields(api, false)), timeField(timeZone), ...(await undecidedFields(api))],
    warnings: (values) =>
      Promise.resolve(
        targetOf(values).credentials
          ? ['Keep the address and its keys with your recovery key. A restore needs both.']
          : [],
      ),
    after: () => ({ message: 'The backup is scheduled. This page shows the result of its first run.' }),
  });
}
