import { chmodSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { startAgents } from '#test/kit/agents.ts';

vi.setConfig({ testTimeout: 60_000 });

let mesh;
const robonet = (...words) => mesh.agents[0].robonet(words);

beforeAll(async () => {
  mesh = await startAgents(['pi'], { settings: () => ({ skills: { snap: ['/bin/true'] } }) });
}, 60_000);
afterAll(() => mesh.stop());

test('`task grant` warns about a folder that the skill cannot write to', async () => {
  const folder = join(mesh.folder, 'clips');
  mkdirSync(folder, { mode: 0o755 });
  const grant = (...options) => robonet('task', 'grant', 'snap', '--write', folder, '--yes', ...options);
  const silent = { code: 0, err: expect.not.stringContaining('Warning') };
  expect(await grant()).toMatchObject({
    code: 0,
    err: expect.stringContaining(`Warning: pi: granted, but the skill cannot write to ${folder}.`),
  });
  expect(await grant('--user', 'root')).toMatchObject(silent);
  chmodSync(folder, 0o777);
  expect(await grant()).toMatchObject(silent);
});
