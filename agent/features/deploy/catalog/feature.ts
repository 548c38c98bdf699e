/** Catalogues of apps that the owner has added (docs/guides/catalogues.md). */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const catalog: Feature = {
  name: 'catalog',
  requires: ['apps', 'objects', 'services', 'status'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  documents: () => import('./documents.ts'),
  undoable: [{ prefix: 'trusted/', what: 'catalogues', rules: () => import('./undo.ts') }],
  service: () => import('./service.ts'),
  backup: () => import('./backup.ts'),
};
