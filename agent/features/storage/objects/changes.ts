import { restoreAsOf } from './public/as-of.ts';
import { freeSpace, freeUnreferenced, rebuildIndex, setRetention } from './public/changes.ts';
import { removeFiles } from './public/remove-change.ts';
import { restoreFiles } from './public/restore-change.ts';

export const changes = [
  freeSpace,
  freeUnreferenced,
  rebuildIndex,
  removeFiles,
  restoreAsOf,
  restoreFiles,
  setRetention,
];
