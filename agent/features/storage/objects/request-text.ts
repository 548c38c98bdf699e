import * as z from 'zod';
import { loss, onDelete, onPut, type WriteRule } from '#agent/platform/contract/request-text.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { KEYS } from './approved-records.ts';

export const rules: readonly WriteRule[] = [
  onPut(KEYS.lists, z.array(z.string()), () => [
    loss('permanently delete stored versions of files, which the requester chose, before their retention ends'),
  ]),
  onDelete(KEYS.lists, () => []),
  onPut(KEYS.retention, z.int().min(0), (folder, keepMs) => [
    loss(`keep deleted and overwritten files in ${decodeURIComponent(folder)} for ${formatDuration(keepMs)}`),
  ]),
  onDelete(KEYS.retention, (folder) => [
    loss(`keep deleted and overwritten files in ${decodeURIComponent(folder)} for the default time`),
  ]),
];
