/** The buttons that turn automatic updates of roboNet and of the system on and off. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { scheduleNodes } from '#agent/features/maintenance/autoupdate/public/changes.ts';
import { followChannel } from '#agent/features/maintenance/update/public/schedule-changes.ts';
import type { NodeSchedule } from '#agent/features/maintenance/autoupdate/contract.ts';
import { DEFAULT_CRON, type UpdateStatus } from '#agent/features/maintenance/update/public/schemas.ts';
import type { Api, InputOf } from '#agent/platform/contract/contract.ts';
import type { Action, Field, PanelRequest, Values } from '#agent/platform/contract/panel.ts';
import { describeCron } from '#core/terminal/cron.ts';

const SYSTEM_CRONS = ['0 2 * * 0', '0 2 * * 3', '0 2 * * *'];
const RELEASE_CRONS = [DEFAULT_CRON, '0 5 * * 3', '0 5 * * *'];
/** The prefix of every choice's value except "off", so that further fields can be shown for all such choices. */
const ON = 'on:';

interface Timing {
  readonly cron: string | null;
  readonly timezone: string;
}

function whenField(usual: readonly string[], present: Timing | null, more: Field['choices'] = []): Field {
  const crons = new Set([...usual, ...(present?.cron ? [present.cron] : [])]);
  const choices = [
    ...Array.from(crons, (cron) => ({ value: ON + cron, label: `Install ${describeCron(cron)}` })),
    ...more,
    ...(present === null ? [] : [{ value: 'off', label: 'Turn off' }]),
  ];
  return { name: 'when', label: 'When', choices, ...(present && { value: ON + (present.cron ?? '') }) };
}

/**
 * Returns the schedule chosen in the form, or undefined for "off". An unchanged schedule keeps its time zone, wherever
 * the browser is now.
 */
function timingIn({ when = '' }: Values, present: Timing | null, timezone: string): Timing | undefined {
  if (!when.startsWith(ON)) return undefined;
  const cron = when.slice(ON.length) || null;
  return { cron, timezone: cron === present?.cron ? present.timezone : timezone };
}

export function releaseScheduleAction({ api, timeZone }: PanelRequest, { channel, defaultUrl }: UpdateStatus): Action {
  const url = channel?.url ?? defaultUrl ?? '';
  const hint = 'One node will contact it regularly.';
  const inputOf = (values: Values): InputOf<Api['update.follow']> => {
    const timing = timingIn(values, channel, timeZone);
    return timing === undefined ? { isOff: true } : { url: values['url']?.trim(), ...timing };
  };
  return changeAction(api, followChannel, inputOf, {
    label: 'Schedule roboNet updates',
    submit: 'Save',
    confirm: 'The nodes can install new releases of roboNet by themselves. Apps keep running.',
    fields: [
      whenField(RELEASE_CRONS, channel, [{ value: ON, label: 'Only tell me of new releases' }]),
      { name: 'url', label: 'Address of the releases', value: url, hint, shownFor: ON },
    ],
  });
}

export function systemScheduleAction({ api, timeZone }: PanelRequest, present: NodeSchedule | null): Action {
  const inputOf = (values: Values): Omit<InputOf<Api['autoupdate.schedule-nodes']>, 'dryRun' | 'on'> => {
    const { cron, timezone } = timingIn(values, present, timeZone) ?? {};
    return cron == null ? { isOff: true } : { cron, timezone, mayReboot: values['restart'] !== 'never' };
  };
  const choices = [
    { value: 'needed', label: 'When an update needs it' },
    { value: 'never', label: 'Leave that to me' },
  ];
  return changeAction(api, scheduleNodes, inputOf, {
    label: 'Schedule system updates',
    submit: 'Save',
    confirm: "The nodes can install their system's security fixes and other updates by themselves.",
    fields: [
      whenField(SYSTEM_CRONS, present),
      {
        name: 'restart',
        label: 'Restart a node',
        choices,
        value: present?.mayReboot === false ? 'never' : 'needed',
        shownFor: ON,
      },
    ],
  });
}
