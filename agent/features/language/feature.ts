/** Sentences that compile to plans. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const language: Feature = {
  name: 'language',
  requires: ['actions', 'files', 'plans', 'queries', 'status', 'tasks', 'workflows'],
  commands: () => commands,
  documents: () => import('./documents.ts'),
};
