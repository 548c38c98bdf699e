/** What `state dismiss` prints with `--json`. */
import { documentOf } from '#agent/platform/documents/shared.ts';
import { dismissed } from './contract.ts';

export const documents = {
  'state-dismiss': documentOf('state-dismiss', dismissed.shape).describe('`state dismiss`'),
} as const;
