import { expect, test } from 'vitest';
import { checkAgents } from './older-agents.ts';

const besideAgent = (specFormat) => ({
  platform: { members: { online: () => [{ aid: 'b', name: 'attic', voter: true }] } },
  nodes: { reports: () => async () => ({ specFormat }) },
});

test.each([
  { cpuSet: '0' },
  { sharedNamespaces: { ipc: 'router' } },
  { devices: [{ source: '/dev/serial/by-path/usb-0:1' }] },
  { mounts: [{ type: 'host', source: '/srv/maps', target: '/maps', mustExist: true }] },
])('%j is refused beside an agent of release 0.5, which could not read the definition', async (fields) => {
  const spec = { on: [], containers: { base: { image: 'a', ...fields } } };
  await expect(checkAgents(besideAgent(5), 'rover', spec)).rejects.toThrow('the agent on attic is too old');
  await expect(checkAgents(besideAgent(6), 'rover', spec)).resolves.toBeUndefined();
});

test('so is a granted device with a colon', async () => {
  const spec = { on: [], grant: { devices: ['/dev/serial/by-path/usb-0:1'] } };
  await expect(checkAgents(besideAgent(5), 'rover', spec)).rejects.toThrow('a device name with a colon');
});
