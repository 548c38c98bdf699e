/** FORGE: the language models of all nodes behind one endpoint. A striker is a model server that is registered on a node. */
import type { Feature } from '#agent/platform/feature.ts';
import { isEndpointEnabled } from '#agent/platform/http/endpoint-file.ts';
import { commands } from './commands.ts';
import { ENDPOINT_NAME, STRIKERS_FILE } from './public/names.ts';

export const forge: Feature = {
  name: 'forge',
  requires: ['changes', 'objects', 'pools', 'services', 'status'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./public/changes.ts'),
  documents: () => import('./documents.ts'),
  service: () => import('./service.ts'),
  panels: () => import('./panels.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  background: ({ directory, state }, wake) => {
    if (state.file({ name: STRIKERS_FILE }).isInUse || isEndpointEnabled(directory, ENDPOINT_NAME)) wake();
  },
  backup: { omits: 'the list of model servers' },
};
