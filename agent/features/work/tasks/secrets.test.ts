import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { startAgents } from '#test/kit/agents.ts';
import { TASK_LIMITS } from './public/limits.ts';

vi.setConfig({ testTimeout: 60_000 });

// More than are ranked as candidates.
const NODES = Array.from({ length: TASK_LIMITS.askedMax + 1 }, (_, index) => String.fromCharCode(97 + index));
let mesh;
const robonet = (...words) => mesh.agents[0].robonet(words);
const run = (secret, ...options) =>
  robonet('run', '--no-input', '--yes', '--secret', `PW=${secret}`, ...options, '--', 'sh', '-c', 'echo ${#PW}');

beforeAll(async () => {
  mesh = await startAgents(NODES);
  const file = join(mesh.folder, 'value');
  writeFileSync(file, 'quince');
  for (const node of NODES.slice(1)) {
    const { code, err } = await robonet('secret', 'set', `for-${node}`, '--on', node, '--file', file);
    expect(code, err).toBe(0);
  }
}, 60_000);
afterAll(() => mesh.stop());

test.each(NODES.slice(1))('--secret chooses the node that has the secret: %s', async (node) => {
  expect(await run(`for-${node}`)).toMatchObject({
    code: 0,
    out: '6\n',
    err: expect.stringContaining(`${node}: exit code 0`),
  });
});

test('a node without the secret refuses, and the next step is not to wait', async () => {
  expect(await run('for-b', '--on', 'a')).toMatchObject({
    code: 75,
    err: expect.stringMatching(/not set for a[^]*robonet secret set[^]*RN-TASK-002/),
  });
  const { code, err } = await run('for-b', '--on', 'c');
  expect([code, err]).toEqual([75, expect.stringContaining('not set for c')]);
  expect(err).not.toMatch(/try again/i);
});

test("`secret set` does not replace an app's private values", async () => {
  const { code, err } = await robonet(
    'secret',
    'set',
    'app.notes.ad536bf362c2',
    '--all',
    '--file',
    import.meta.filename,
  );
  expect([code, err]).toEqual([64, expect.stringContaining('robonet app up')]);
});
