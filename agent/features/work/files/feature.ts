/** File transfer between nodes. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const files: Feature = {
  name: 'files',
  requires: ['changes'],
  commands: () => commands,
  documents: () => import('./documents.ts'),
  contract: () => import('./contract.ts'),
  service: () => import('./service.ts'),
  wire: { 'file.read': 'work', 'file.digest': 'work', 'file.bring': 'work', 'folder.list': 'work' },
  wireActivities: { 'file.read': 'files', 'folder.list': 'files' },
  backup: 'it stores nothing',
};
