import { expect, test, vi } from 'vitest';
import { usageOf } from './container-usage.ts';
import { readProc } from './processes.ts';

vi.mock('./processes.ts', () => ({ readProc: vi.fn(), residentBytes: (pids) => 1_000 * pids.length }));

test.each([
  ['with the memory controller', '', 'anon 300\nfile 9000\nshmem 20\nanon_thp 100\n', 320],
  ['without it', '', '', 2_000],
  ['beside a hierarchy of version 1', '1:net_cls:/\n', 'anon 300\n', 300],
])('usage under cgroup v2, %s', (_, otherGroups, memory, memoryBytes) => {
  const files = {
    '/proc/7/cgroup': `${otherGroups}0::/system.slice/db.service/payload\n`,
    '/sys/fs/cgroup/system.slice/db.service/cpu.stat': 'usage_usec 1500000\n',
    '/sys/fs/cgroup/system.slice/db.service/memory.stat': memory,
    '/sys/fs/cgroup/system.slice/db.service/payload/cgroup.procs': '7\n8\n',
  };
  readProc.mockImplementation((path) => files[path.replace('//', '/')] ?? '');
  expect(usageOf('db.service', '7')).toEqual({ cpuSeconds: 1.5, memoryBytes });
});
