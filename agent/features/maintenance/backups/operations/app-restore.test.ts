import { expect, onTestFinished, test } from 'vitest';
import { protect } from '#agent/platform/definitions/protected-services.ts';
import { startAgents } from '#test/kit/agents.ts';

test("a member's socket cannot restore a protected app", async () => {
  const mesh = await startAgents(['attic', 'cellar']);
  onTestFinished(() => mesh.stop());
  const [, cellar] = mesh.agents;
  await protect(cellar.platform('services'), 'vault');
  await expect(cellar.client.call('backups.restore-app', { name: 'vault' })).rejects.toThrow('only an admin may');
}, 60_000);

test('--resume claims no success when there is nothing to resume', async () => {
  const mesh = await startAgents(['attic']);
  onTestFinished(() => mesh.stop());
  const { code, out, err } = await mesh.agents[0].robonet(['backup', 'restore', '--resume', '--yes']);
  expect(code).not.toBe(0);
  expect(err).toMatch(/no such restore[^]*robonet status/);
  expect(out + err).not.toMatch(/succe/);
});
