import * as z from 'zod';
import { change, onDelete, onPut, type WriteRule } from '#agent/platform/contract/request-text.ts';
import { ACCEPTED_KEYS } from './public/risks.ts';
import { ABSENCE_KEYS } from '#agent/platform/peers/absence.ts';
import { formatDuration } from '#core/terminal/duration.ts';

/** Turns a code such as `BACKUP_MISSING` into words. */
const problemTitle = (code: string): string => `the problem "${code.toLowerCase().replaceAll('_', ' ')}"`;

export const rules: readonly WriteRule[] = [
  onPut(ACCEPTED_KEYS, z.array(z.string()), (code, risks) => [
    {
      ...change(
        `stop reporting ${problemTitle(code)} for ${risks.map((risk) => (risk === 'mesh' ? 'the mesh' : risk)).join(', ')}`,
      ),
      managedApps: [],
    },
  ]),
  onPut(ABSENCE_KEYS, z.number(), (node, forMs, { nameOf }) => [
    change(`report ${nameOf(node)} as offline only after ${formatDuration(forMs)}`),
  ]),
  onDelete(ABSENCE_KEYS, (node, { nameOf }) => [change(`report ${nameOf(node)} as soon as it is offline`)]),
  onDelete(ACCEPTED_KEYS, (code) => [{ ...change(`report ${problemTitle(code)} again`), managedApps: [] }]),
];
