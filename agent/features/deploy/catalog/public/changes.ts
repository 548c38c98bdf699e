import { methodChange } from '#agent/platform/changes/change.ts';

export const removeCatalog = methodChange({
  method: 'catalog.remove',
  summary: 'Remove a catalogue.',
  steps: (_, { name }) => [`remove the catalogue ${name}, and keep the installed apps`],
  outcome: (_, { name }) => ({ message: `Removed the catalogue ${name}.`, result: { name } }),
});

export const changes = [removeCatalog];
