import { expect, test, vi } from 'vitest';
import { ContainerMonitor } from './container-monitor.ts';
import { invocationOf, showUnits } from './container-units.ts';

vi.mock('./container-units.ts', async (original) => ({
  ...(await original()),
  invocationOf: vi.fn(),
  showUnits: vi.fn(),
}));

test.each([
  ['its process ends', (files) => files.set('db.pid', '0')],
  ['its unit records an exit', (files) => files.set('db.exit', 'exited 1')],
  ['its unit runs anew', () => invocationOf.mockImplementation((unit) => (unit.includes('.db.') ? 'second' : 'first'))],
])('systemd is asked about a running container again only when %s', async (_, change) => {
  const files = new Map([['db.pid', String(process.pid)]]);
  const folder = { read: (name) => files.get(name), readPlan: () => ({ version: '1', containers: [{ name: 'db' }] }) };
  const unitsWith = (SubState) => [
    { LoadState: 'loaded', SubState: 'exited' },
    { SubState: 'dead' },
    { LoadState: 'loaded', SubState, ActiveEnterTimestampMonotonic: '0' },
  ];
  invocationOf.mockReturnValue('first');
  showUnits.mockResolvedValueOnce(unitsWith('running')).mockResolvedValue(unitsWith('auto-restart'));
  const monitor = new ContainerMonitor('shop', folder, {});
  const look = async () => (await monitor.observe()).containers[0].state;
  expect([await look(), await look()]).toEqual(['running', 'running']);
  change(files);
  expect(await look()).toBe('restarting');
});
