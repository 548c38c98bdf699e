/** The fields with which the page asks which host paths and images a backup holds. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, Field, Values } from '#agent/platform/contract/panel.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { type Contents, type HostPathView, isUndecided, omissionOf, sizeText } from '../model/contents.ts';
import { ANY_NODE } from '../model/keys.ts';
import type { Destination } from '../model/schemas.ts';
import { scheduleBackup } from '../public/changes.ts';
import { includeOfSchedule } from '../public/migrations.ts';

const PREFIX = 'contents';
const UNCHANGED = 'unchanged';

/** A field's value is `include WORD`, `exclude PATH` or `unchanged`. */
function pathField(view: HostPathView, index: number): Field {
  const { path, app, node, id, state, bytes } = view;
  const isIncluded = state === 'included';
  const isLeftOut = !isIncluded && !isUndecided(view);
  const choices = [
    ...(isUndecided(view) ? [{ value: UNCHANGED, label: 'Decide later' }] : []),
    ...(id === null ? [] : [{ value: isIncluded ? UNCHANGED : `include ${path}`, label: 'Back it up' }]),
    { value: isLeftOut ? UNCHANGED : `exclude ${path}`, label: 'Leave it out' },
  ];
  const where = id === null ? `A backup cannot hold ${omissionOf(view) ?? path}` : `On ${node ?? ''}`;
  const hint = `${where}${bytes === null ? '' : `, ${sizeText(view)}`}.`;
  // Saving the form gives such a schedule the defaults, so it has no choice to decide later.
  if (state === 'lacking') return { name: PREFIX + index, label: `${path} of ${app}`, hint, choices: choices.slice(1) };
  return { name: PREFIX + index, label: `${path} of ${app}`, hint, choices, value: UNCHANGED };
}

function imageFields({ state, bytes }: Contents['images']): Field[] {
  if (state !== 'declined') return [];
  const choices = [
    { value: UNCHANGED, label: 'Leave them out' },
    { value: 'include images', label: 'Back them up' },
  ];
  return [{ name: `${PREFIX}Images`, label: 'The images that the apps run', hint: `${formatBytes(bytes)}.`, choices }];
}

/** Returns a field for each host path that a new backup holds only if the owner chooses so. */
export async function undecidedFields(api: ApiCaller): Promise<Field[]> {
  const { hostPaths } = await api.call('backups.contents', { isPlan: true });
  return hostPaths.filter(isUndecided).map(pathField);
}

export function choiceOf(values: Values): { include: string[]; excludes: string[] } {
  const chosen = (verb: string): string[] =>
    Object.entries(values).flatMap(([name, value]) =>
      name.startsWith(PREFIX) && value.startsWith(`${verb} `) ? value.slice(verb.length + 1) : [],
    );
  return { include: chosen('include'), excludes: chosen('exclude') };
}

export function contentsAction(
  api: ApiCaller,
  { host, path, lastGood }: Destination,
  schedule: NonNullable<Destination['schedule']>,
): Action {
  const { everyMs, keep, periods, systemDisk, excludes: earlier = [] } = schedule;
  const settings = { ...(host !== ANY_NODE && { node: host }), ...(periods && { periods }), path, everyMs, keep };
  const inputOf = (values: Values): typeof settings & ReturnType<typeof choiceOf> & { systemDisk: boolean } => {
    const { include, excludes } = choiceOf(values);
    return { ...settings, systemDisk: systemDisk === true, include, excludes: [...new Set([...earlier, ...excludes])] };
  };
  return changeAction(api, scheduleBackup, inputOf, {
    label: 'Choose what to back up',
    submit: 'Save',
    subject: `${host}:${path}`,
    async form() {
      const request = { include: includeOfSchedule(schedule), excludes: earlier, held: lastGood?.hostPaths };
      const { hostPaths, images } = await api.call('backups.contents', { ...request, isPlan: true });
      const withData = hostPaths.filter(({ state }) => state !== 'runtime');
      return [...withData.map(pathField), ...imageFields(images)];
    },
    after: () => ({ message: 'The choice is saved. This page shows the result of the next run.' }),
  });
}
