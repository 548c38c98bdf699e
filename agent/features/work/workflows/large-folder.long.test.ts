import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import { startAgents } from '#test/kit/agents.ts';

const FILES = 10_000;
const AT_ONCE = 50;
const WORKFLOW = `name: index
steps:
  list: { call: objects.list, with: { prefix: photos/ } }
  each:
    for_each: \${{ steps.list.output.objects }}
    concurrency: 32
    call: kv.put
    with: { key: 'seen/\${{ item.name }}', value: x }
`;

test('a workflow fans out over a stored folder of 10,000 files', { timeout: 1_800_000 }, async () => {
  const mesh = await startAgents(['attic']);
  onTestFinished(() => mesh.stop());
  const [agent] = mesh.agents;
  const { api } = agent.platform('workflows');
  const names = Array.from({ length: FILES }, (_, index) => `photos/${index}.jpg`);
  for (let start = 0; start < FILES; start += AT_ONCE)
    await Promise.all(
      names
        .slice(start, start + AT_ONCE)
        .map((name) => api.call('objects.put', { name }, { body: Readable.from([Buffer.from(name)]) })),
    );
  const path = join(mesh.folder, 'index.yaml');
  writeFileSync(path, WORKFLOW);

  expect(await agent.robonet(['workflow', 'run', path])).toMatchObject({ code: 0 });
  const seen = (await agent.robonet(['kv', 'list', 'seen/'])).out.match(/photos\/\d+\.jpg/g);
  expect(seen.toSorted()).toEqual(names.toSorted());
});
