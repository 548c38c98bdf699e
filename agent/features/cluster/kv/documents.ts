/** What the kv commands print with `--json`. */
import { revertReportSchema } from '#agent/platform/contract/revert.ts';
import { documentOf } from '#agent/platform/documents/shared.ts';
import { change, deletion, entry, listing, written } from './contract.ts';

export const documents = {
  'kv-put': documentOf('kv-put', written.shape).describe('`kv put`'),
  'kv-entry': documentOf('kv-entry', entry.shape).describe('`kv get`'),
  'kv-list': documentOf('kv-list', listing.shape).describe('`kv list`'),
  'kv-delete': documentOf('kv-delete', deletion.shape).describe('`kv delete`'),
  'kv-undo': documentOf('kv-undo', revertReportSchema.shape).describe('`kv undo`'),
  'kv-change': documentOf('kv-change', change.shape).describe('`kv watch`, one line for each change'),
} as const;
