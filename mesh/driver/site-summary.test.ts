import { expect, test } from 'vitest';
import type { NodeView } from '#mesh/node/state/views.ts';
import { UNKNOWN_CAPABILITIES } from './mesh-node-options.ts';
import { summaryOf } from './site-summary.ts';

test('another mesh hears what the machines can do together, and not what they call their folders', () => {
  const nodes = [['camera', 'folder=camera-clips'], ['gpio']].map((skills) => ({
    capabilities: { ...UNKNOWN_CAPABILITIES, skills },
  }));
  expect(summaryOf(nodes as unknown as readonly NodeView[]).skills).toEqual(['camera', 'gpio']); // as much as is summed up
});
