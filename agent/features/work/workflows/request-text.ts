import { access, change, onDelete, onPut, type WriteRule } from '#agent/platform/contract/request-text.ts';
import { meshPermit, PERMIT_KEYS } from './mesh-permits.ts';

export const rules: readonly WriteRule[] = [
  onPut(PERMIT_KEYS, meshPermit, (name) => [access(`let any node run the admin steps of the saved workflow ${name}`)]),
  onDelete(PERMIT_KEYS, (name) => [change(`stop letting any node run the admin steps of workflow ${name}`)]),
];
