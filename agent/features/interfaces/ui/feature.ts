/** The web page. The `ui` command serves it, so the agent runs nothing for it (docs/internals/ui.md). */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const ui: Feature = {
  name: 'ui',
  requires: ['alerts', 'approvals', 'language', 'logs', 'members', 'metrics', 'sentinel', 'status', 'tasks'],
  commands,
  contract: () => import('./contract.ts'),
  documents: () => import('./documents.ts'),
};
