/** An S3 endpoint for the object store. */
import type { Feature } from '#agent/platform/feature.ts';
import { isEndpointEnabled } from '#agent/platform/http/endpoint-file.ts';
import { commands } from './commands.ts';

export const s3: Feature = {
  name: 's3',
  requires: ['changes', 'objects', 'status'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  changes: () => import('./public/changes.ts'),
  documents: () => import('./documents.ts'),
  undoable: [{ prefix: 'trusted/', what: 'S3 keys', hasRoutineWrites: true, rules: () => import('./undo.ts') }],
  service: () => import('./service.ts'),
  background: ({ directory }, wake) => {
    if (isEndpointEnabled(directory, 's3')) wake();
  },
  backup: () => import('./backup.ts'),
};
