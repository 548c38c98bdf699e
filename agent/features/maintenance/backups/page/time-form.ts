/** The choice of a backup's time of day. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import type { Action, Field, PanelRequest, Values } from '#agent/platform/contract/panel.ts';
import { ANY_NODE } from '../model/keys.ts';
import type { Destination, TimeOfDay } from '../model/schemas.ts';
import { scheduleBackup } from '../public/changes.ts';

const ANY_TIME = 'any';
const HOURS = Array.from({ length: 24 }, (_, hour) => `${String(hour).padStart(2, '0')}:00`);

export function timeField(timeZone: string, present?: TimeOfDay | null): Field {
  const times = [...new Set([...HOURS, ...(present ? [present.time] : [])])].sort();
  const zoneOf = (time: string): string => (time === present?.time ? present.timezone : timeZone);
  return {
    name: 'time',
    label: 'Time of day',
    value: present?.time ?? ANY_TIME,
    choices: [
      { value: ANY_TIME, label: 'The time of its first run' },
      ...times.map((time) => ({ value: time, label: `${time} (${zoneOf(time)})` })),
    ],
    hint: 'One run starts now. A run that was missed starts as soon as it can.',
  };
}

/** Returns the chosen time, or null for any. An unchanged time keeps its zone, wherever the browser is now. */
export function timeIn({ time = ANY_TIME }: Values, timezone: string, present?: TimeOfDay | null): TimeOfDay | null {
  if (time === ANY_TIME) return null;
  return time === present?.time ? present : { time, timezone };
}

export function timeAction(
  { api, timeZone }: PanelRequest,
  { host, path }: Destination,
  { everyMs, keep, periods, systemDisk = false, timeOfDay }: NonNullable<Destination['schedule']>,
): Action {
  const settings = { ...(host !== ANY_NODE && { node: host }), ...(periods && { periods }), path, everyMs, keep };
  return changeAction(
    api,
    scheduleBackup,
    (values) => ({ ...settings, systemDisk, timeOfDay: timeIn(values, timeZone, timeOfDay) }),
    { label: 'Set the time', submit: 'Save', subject: `${host}:${path}`, fields: [timeField(timeZone, timeOfDay)] },
  );
}
