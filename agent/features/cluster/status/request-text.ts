import * as z from 'zod';
import { change, onDelete, onPut, type WriteRule } from '#agent/platform/contract/request-text.ts';
import { ACCEPTED_KEYS } from './public/risks.ts';

export const rules: readonly WriteRule[] = [
  onPut(ACCEPTED_KEYS, z.array(z.string()), (code, risks) => [
    { ...change(`stop reporting ${code} for ${risks.join(', ')}`), managedApps: [] },
  ]),
  onDelete(ACCEPTED_KEYS, (code) => [{ ...change(`report ${code} again`), managedApps: [] }]),
];
