import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { MINUTE } from '#core/time/time.ts';
import { eventually, featuresWith, startAgents } from '#test/kit/agents.ts';
import { installPackages } from './package-installation.ts';

test('status keeps the cause of a failed installation during the next attempt, until one succeeds', async () => {
  const second = Promise.withResolvers<void>();
  const setUp = vi.fn(() => second.promise).mockRejectedValueOnce(new Error('it cannot reach its package server'));
  const features = featuresWith('images', ({ provides }) => ({ provides: { ...provides, setUp } }));
  const mesh = await startAgents(['a'], { features });
  onTestFinished(() => mesh.stop());
  const [a] = mesh.agents;
  const problems = async () =>
    (await a.client.call('status', {})).problems.filter(({ text }) => text.includes('Podman'));

  installPackages(a.platform('services'));
  await sleep(MINUTE);
  expect(setUp).toHaveBeenCalledTimes(2);
  expect(await problems()).toMatchObject([{ severity: 'warning', text: expect.stringContaining('package server') }]);
  second.resolve();
  await eventually(async () => expect(await problems()).toEqual([]));
});
