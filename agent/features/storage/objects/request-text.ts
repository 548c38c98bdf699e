import { retentionStep } from './public/retention-text.ts';
import * as z from 'zod';
import { loss, inOrderTo, onDelete, onPut, type WriteRule } from '#agent/platform/contract/request-text.ts';
import { KEYS } from './approved-records.ts';

export const rules: readonly WriteRule[] = [
  onPut(KEYS.lists, z.array(z.string()), () =>
    inOrderTo('permanently delete earlier versions of files', [
      loss('permanently delete stored versions of files, which the requester chose, before their retention ends'),
    ]),
  ),
  onDelete(KEYS.lists, () => []),
  onPut(KEYS.retention, z.int().min(0), (folder, keepMs) => [loss(retentionStep(decodeURIComponent(folder), keepMs))]),
  onDelete(KEYS.retention, (folder) => [loss(retentionStep(decodeURIComponent(folder), null))]),
];
