import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { EXIT } from '#core/errors/exit-codes.ts';
import { eventually, featuresWith, startAgents } from '#test/kit/agents.ts';

const text = 'it said correct-horse-42 to https://me:hunter22@repository.lan';
const features = featuresWith('status', ({ api }) => ({
  api: {
    ...api,
    doctor: () => ({ findings: [{ check: 'disk', subject: 'a', level: 'ok', text, next: null }], tookMs: 1 }),
  },
}));
const mesh = await startAgents(['a', 'b'], { features });
const [a, b] = mesh.agents;
afterAll(() => mesh.stop());

test('a node masks the secrets that only it knows, and credentials by their form', async () => {
  b.platform('secrets').redactor.add('correct-horse-42');
  const file = join(a.directory, 'b.txt');
  expect(await a.robonet(['doctor', 'bundle', file, '--on', 'b'])).toMatchObject({ code: EXIT.ok });
  const bundle = readFileSync(file, 'utf8');
  expect(bundle).toContain('== b: doctor\nok disk a: it said *** to https://me:***@repository.lan');
  expect(bundle).toMatch(/== timeline\n.*MEMBER_/s);

  expect(await a.robonet(['doctor', 'bundle', file])).toMatchObject({ code: EXIT.usage });
  expect(readFileSync(file, 'utf8')).toBe(bundle);
});

test('an offline node is named, and the others are collected', async () => {
  await b.stop();
  await eventually(() => expect(a.platform('support').members.online()).toHaveLength(1));
  const file = join(a.directory, 'all.txt');
  expect(await a.robonet(['doctor', 'bundle', file])).toMatchObject({ code: EXIT.partlyFailed });
  expect(readFileSync(file, 'utf8')).toMatch(/== a: log\n.*== b \(not collected\)/s);
});
