import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';

test('`node prepare` shares the present value of the secrets that services use, and no other', async () => {
  const mesh = await startAgents(['a', 'b']);
  onTestFinished(() => mesh.stop());
  const ok = async (...words) => {
    const { code, out, err } = await mesh.agents[0].robonet(words);
    expect(code, err).toBe(0);
    return out;
  };
  const lengthOnB = (secret) =>
    ok('run', '--no-input', '--yes', '--on', 'b', '--secret', `PW=${secret}`, '--', 'sh', '-c', 'echo ${#PW}');
  const file = join(mesh.folder, 'value');
  writeFileSync(file, 'quince');
  for (const name of ['used', 'unused']) await ok('secret', 'set', name, '--on', 'a', '--file', file);
  await ok('service', 'run', 'web', '--secret', 'PW=used', '--replicas', '0', '--yes', '--detach', '--', 'true');

  expect(await ok('node', 'prepare', 'b', '--apps-only', '--yes')).toContain('Nothing to add');
  await ok('node', 'prepare', 'b', '--yes');
  expect(await eventually(() => lengthOnB('used'))).toBe('6\n');
  await expect(lengthOnB('unused')).rejects.toThrow('not set for b');
  await ok('secret', 'set', 'used', '--file', file);
  await expect(lengthOnB('used')).rejects.toThrow('not set for b');
}, 60_000);
