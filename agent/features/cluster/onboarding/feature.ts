/** Installing the agent and bringing new boards into the mesh. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';
import { SUDO_SECRET } from './colonize/options.ts';

export const onboarding: Feature = {
  name: 'onboarding',
  requires: ['approvals', 'changes', 'discovery', 'hardware', 'members', 'secrets', 'status'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./changes.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  requestText: () => import('./request-text.ts'),
  documents: () => import('./documents.ts'),
  panels: () => import('./panels.ts'),
  service: () => import('./service.ts'),
  failoverSecrets: () => [SUDO_SECRET],
  background: true,
  wire: { blink: 'work', 'report.card': 'work', 'report.update': 'work' },
  backup: 'its state belongs to the machines; the colonize role names nodes, and is given again',
};
