import { methodChange } from '#agent/platform/changes/change.ts';

export const endBackups = methodChange({
  method: 'backups.forget',
  summary: 'End the backups to a target.',
  steps: (_, { path }) => [`end the backups to ${path}; its files stay`],
  outcome: (_, { path }) => ({ message: `ended the backups to ${path}; its files stay` }),
});
