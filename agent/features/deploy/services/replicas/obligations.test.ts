import { stat } from 'node:fs/promises';
import { expect, test, vi } from 'vitest';
import { HOST_PATHS } from '../data/host-paths.ts';
import { Obligations } from './obligations.ts';

vi.mock('node:fs/promises', async (original) => ({ ...(await original()), stat: vi.fn() }));

test.each([
  ['/mnt/usb', 'healthy', 'service media is failing: /mnt/usb is missing'],
  ['/mnt/usb', 'failing', 'service media is failing: /mnt/usb is missing; its disk is not mounted'],
  ['/srv/new', 'starting', undefined],
  ['/var/run/docker.sock', 'healthy', undefined],
  ['/tmp/transcodes', 'healthy', undefined],
])('the agent does not find %s of a %s app', async (source, state, text) => {
  stat.mockRejectedValue({ code: 'ENOENT' });
  const spec = { containers: { player: { mounts: [{ type: 'host', source, readOnly: true }] } } };
  const obligations = new Obligations({
    platform: { members: { self: () => ({}) }, machine: { use: HOST_PATHS.linux } },
    nodes: { assignedTo: () => [{ name: 'media', spec }] },
  });
  const replica = { name: 'media', state, detail: 'its disk is not mounted' };
  await obligations.checkPaths({ replicas: [replica] });
  expect(obligations.pathProblem(replica)?.text).toBe(text);
});

test('a hung mount blocks only one thread', () => {
  stat.mockReset().mockReturnValue(Promise.withResolvers().promise);
  void HOST_PATHS.linux().kindOf('/mnt/nas');
  void HOST_PATHS.linux().kindOf('/mnt/nas');
  expect(stat).toHaveBeenCalledOnce();
});
