import { methodChange } from '#agent/platform/changes/change.ts';
import { preview } from './values.ts';

const keysText = (count: number): string => `${count} ${count === 1 ? 'key' : 'keys'}`;

export const putKey = methodChange({
  method: 'kv.put',
  summary: 'Set a key.',
  steps: (_, { key, value, encoding = 'utf8' }) => [`set ${key} to ${preview({ value, encoding })}`],
  outcome: ({ key, revision }) => ({ message: `set ${key} at revision ${revision}` }),
});

export const deleteKeys = methodChange({
  method: 'kv.delete',
  summary: 'Delete a key, or all keys under a prefix.',
  steps: ({ deleted }) => [`delete ${keysText(deleted)}`],
  outcome: ({ deleted }) => ({ message: `deleted ${keysText(deleted)}` }),
});

export const undoChanges = methodChange({
  method: 'kv.undo',
  summary: "Revert one operator's changes of keys.",
  steps: ({ changes: listed, reverted }) => [
    ...listed.map(({ name, action }) => `${name}: ${action}`),
    ...(reverted > listed.length ? [`revert ${keysText(reverted - listed.length)} more`] : []),
  ],
  warnings: ({ skips }) => skips.map(({ name, reason }) => `${name} stays as it is, because ${reason}.`),
  outcome: ({ reverted, skipped }, { operator }) => ({
    message: `reverted ${keysText(reverted)} that ${operator} had changed${skipped === 0 ? '' : `; ${keysText(skipped)} changed afterwards`}`,
  }),
});

export const changes = [putKey, deleteKeys, undoChanges];
