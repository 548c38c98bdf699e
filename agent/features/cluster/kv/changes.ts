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

export const changes = [putKey, deleteKeys];
