/** Turns the edits of a request into validated assignments. */
import { inTerminal } from '#core/errors/advice.ts';
import { settingsSchema } from '#agent/platform/config/settings.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { findReflashedInMesh, settingsOf } from './boards.ts';
import { checkValue, findSetting, invalid, parseValue } from './public/catalog.ts';
import type { ChangeRequest } from './contract.ts';
import type { Assignment, Entry } from './public/records.ts';

type Requested = ChangeRequest['edits'][number];

export async function assignmentOf(
  platform: Platform,
  edit: Requested,
  entries: readonly Entry[],
): Promise<Assignment> {
  const scope = scopeOf(platform, edit);
  const isUnset = edit.text === undefined && edit.value === undefined;
  // A key that this version does not declare can still be removed.
  if (isUnset && entries.some((entry) => entry.scope === scope && entry.key === edit.key))
    return { scope, key: edit.key };
  const setting = await findSetting(platform.features, edit.key);
  const { key, name, entrySchema } = setting;
  if (entrySchema !== null && key === name) throw invalid(`${name} is a map; name one entry, as in ${name}.NAME`);
  if (['name', 'labels'].includes(name) && edit.node === undefined)
    throw invalid(
      `${key} can be set only for a single node`,
      inTerminal('Use `robonet node rename OLD NEW` or `robonet node label NODE KEY=VALUE`.'),
    );
  if (isUnset) return { scope, key };
  if (edit.value === null && name === 'labels') return { scope, key, value: null };
  return {
    scope,
    key,
    value: checkValue(setting, edit.text === undefined ? edit.value : parseValue(setting, edit.text)),
  };
}

function scopeOf({ members }: Platform, { node, label }: Requested): string {
  if (node !== undefined && label !== undefined) throw invalid('a setting is for a node or for a label, not for both');
  if (node !== undefined) return `node:${members.find(node).aid}`;
  if (label === undefined) return 'mesh';
  const [key = '', ...value] = label.split('=');
  if (!settingsSchema.shape.labels.safeParse({ [key]: value.join('=') }).success)
    throw invalid(`'${label}' is not a label; expected KEY=VALUE, as in room=attic`);
  return `label:${label}`;
}

/**
 * Returns the assignments that give a re-flashed node the name, labels and node settings of its former identity. Throws
 * if it has no known former identity.
 */
export async function restoration(
  platform: Platform,
  node: string,
  entries: readonly Entry[],
): Promise<{ readonly formerAid: string; readonly assignments: readonly Assignment[] }> {
  const { aid, name } = platform.members.find(node);
  const former = (await findReflashedInMesh(platform)).find(({ member }) => member.aid === aid)?.former;
  if (former === undefined)
    throw invalid(
      `${name} is offline, or neither ${platform.members.self().name} nor a voter has seen its hardware under another identity`,
      inTerminal(
        'Run this through a member that knew the board, or use `robonet node rename` and `robonet node label`.',
      ),
    );
  const scope = `node:${aid}`;
  const assignments = Object.entries(settingsOf(former, entries)).map(([key, value]) => ({ scope, key, value }));
  return { formerAid: former.aid, assignments };
}
