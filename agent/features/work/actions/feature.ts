/** Approved changes to machines, such as reboots. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';
import { ACTIONS } from './public/registry.ts';

export const actions: Feature = {
  name: 'actions',
  requires: ['approvals', 'files', 'status'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  documents: () => import('./documents.ts'),
  service: () => import('./service.ts'),
  wire: {
    'action.look': 'work',
    ...Object.fromEntries(
      ACTIONS.flatMap(({ operation }) => [`turn.${operation}`, `turn.${operation}.after`]).map((name) => [
        name,
        'work',
      ]),
    ),
  },
  backup: 'it stores nothing',
};
