/** The replicated key-value store for users and their scripts. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const kv: Feature = {
  name: 'kv',
  requires: [],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  documents: () => import('./documents.ts'),
  service: () => import('./service.ts'),
};
