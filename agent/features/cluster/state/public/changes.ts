import { methodChange } from '#agent/platform/changes/change.ts';

const reportText = (files: readonly string[]): string =>
  files.length === 0 ? 'nothing; no lost file is reported' : `the loss of ${files.join(', ')}`;

export const dismissLostFiles = methodChange({
  method: 'state.dismiss',
  summary: 'Stop reporting the files that a node has lost.',
  steps: ({ files }) => [`dismiss ${reportText(files)}`],
  outcome: ({ files }) => ({ message: `dismissed ${reportText(files)}` }),
});

export const changes = [dismissLostFiles];
