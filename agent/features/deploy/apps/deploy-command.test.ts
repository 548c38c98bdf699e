import { expect, test } from 'vitest';
import { RETRY_LINE } from '#agent/lib/services/versions.ts';
import { startFakeAgent } from '#test/kit/fake-agent.ts';

const pin = { digest: `sha256:${'a'.repeat(64)}`, architectures: ['x64'] };
const spec = {
  command: [],
  replicas: 1,
  needs: '',
  on: [],
  env: {},
  secrets: {},
  containers: { web: { image: 'localhost/web:1', pin } },
};
const version = '1c91ab0b';

test('an update without a newer image does not retry a version that failed', async () => {
  const dryRuns = [];
  const agent = await startFakeAgent({
    'services.list': () => [
      {
        name: 'wiki',
        spec,
        previous: spec,
        revision: 2,
        version,
        replicas: [],
        unplaced: null,
        state: 'degraded',
        stalled: 'it kept failing',
      },
    ],
    'images.list': () => [],
    'images.resolve': () => pin,
    'services.apply': ({ dryRun }) => {
      dryRuns.push(dryRun);
      return { change: 'updated', diff: [RETRY_LINE], version, needsApproval: false, request: null };
    },
  });
  const { code, err } = await agent.robonet(['app', 'update', 'wiki', '--yes']);
  await agent.stop();
  expect(err).toContain('wiki has no newer images, and is stalled: it kept failing');
  expect(code).toBe(1);
  expect(dryRuns).toEqual([true]);
});
