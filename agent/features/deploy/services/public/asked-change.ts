import type { AskedChange } from '#agent/platform/contract/vocabulary.ts';
import type { Target } from './deployment.ts';

/** Names the change of a sentence that deploys. */
export const deployment = (name: string, target: Target): AskedChange => ({
  name: 'services.deploy',
  input: { name, target },
});
