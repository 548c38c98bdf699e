import { isDeepStrictEqual } from 'node:util';
import { showValue } from './public/diff-lines.ts';
import {
  access,
  change,
  type Effect,
  inOrderTo,
  onDelete,
  onPut,
  type WriteContext,
  type WriteRule,
} from '#agent/platform/contract/request-text.ts';
import { BASELINE, CHANGES } from './history-store.ts';
import { slotOf } from './history.ts';
import { type Assignment, changeSchema, type Edit, entrySchema } from './public/records.ts';

function effectOf({ scope, key, value }: Assignment, { nameOf }: WriteContext): Effect {
  const target =
    scope === 'mesh'
      ? 'the mesh'
      : scope.replace(/^node:(.*)/, (_scope, aid: string) => nameOf(aid)).replace(/^label:/, 'nodes labelled ');
  return change(value == null ? `unset ${key} for ${target}` : `set ${key} to ${showValue(value)} for ${target}`);
}

/**
 * Returns the edits of the changes that this transaction deletes. A full history moves the edits of its oldest change
 * into the baseline, which changes no setting.
 */
function compactedEdits({ names, current, after }: WriteContext): readonly Edit[] {
  return names(CHANGES)
    .filter((name) => after(CHANGES + name) === undefined)
    .flatMap((name) => changeSchema.parse(current(CHANGES + name)).edits);
}

const isCompacted = (slot: string, value: unknown, context: WriteContext): boolean =>
  compactedEdits(context).some((edit) => slotOf(edit) === slot && isDeepStrictEqual(edit.value, value));

export const rules: readonly WriteRule[] = [
  onPut(CHANGES, changeSchema, (name, { edits, cancels, rollout }, context) => {
    if (context.current(CHANGES + name) !== undefined) return undefined;
    return inOrderTo('change the configuration', [
      ...edits.map((edit) => effectOf(edit, context)),
      ...(cancels === undefined ? [] : [change(`cancel the rollout of configuration version ${String(cancels)}`)]),
      ...(rollout?.check === undefined ? [] : [access(`run ${JSON.stringify(rollout.check)} on each node as a check`)]),
    ]);
  }),
  onDelete(CHANGES, (name, context) => {
    const { version, edits } = changeSchema.parse(context.current(CHANGES + name));
    const isKept = (edit: Edit): boolean =>
      isDeepStrictEqual(entrySchema.optional().parse(context.after(BASELINE + slotOf(edit)))?.value, edit.value);
    const dropped = edits.filter((edit) => !isKept(edit));
    return dropped.map(({ key }) => change(`discard the change of ${key} in configuration version ${String(version)}`));
  }),
  onPut(BASELINE, entrySchema, (slot, entry, context) =>
    slot === slotOf(entry) && isCompacted(slot, entry.value, context) ? [] : undefined,
  ),
  onDelete(BASELINE, (slot, context) => (isCompacted(slot, undefined, context) ? [] : undefined)),
  onDelete('nodes/', (report, { names }) => {
    const version = Number(report.split('/')[1]);
    return names(CHANGES).map(Number).includes(version) ? [] : undefined;
  }),
];
