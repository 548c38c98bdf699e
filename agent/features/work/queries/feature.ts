/** Read-only queries to many nodes. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';
import { SCAN_FILE } from './scan/finding.ts';

export const queries: Feature = {
  name: 'queries',
  requires: ['hardware', 'status'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  documents: () => import('./documents.ts'),
  service: () => import('./service.ts'),
  // `status` reports the findings of the last scan.
  background: ({ state }, wake) => {
    if (state.file(SCAN_FILE).isInUse) wake();
    return undefined;
  },
  wire: { 'question?': 'read', question: 'work', 'ports.knock?': 'read' },
  wireActivities: { question: 'by-handler' },
  backup: 'it stores nothing',
};
