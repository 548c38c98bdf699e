/** Size and idle memory of the agent. `npm run bench -- footprint` measures start time and CPU. */
import { copyFile, mkdtemp, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { describe, expect, test, vi } from 'vitest';
import { agent, dist, run, startAgent } from '#test/bin/executables.ts';

const goals = { executableBytesMax: 110e6, residentKibMax: 70 * 1024, unsharedKibMax: 30 * 1024 };

describe('footprint', () => {
  test('each agent is at most 110 MB', async () => {
    for (const name of ['robonet-linux-x64', 'robonet-linux-arm64'])
      expect((await stat(join(dist, name))).size).toBeLessThanOrEqual(goals.executableBytesMax);
  });

  test('an idle agent settles within its memory goals', async () => {
    // A file that was just written lies in the page cache in large pieces, of which whole pieces count as resident; on a device it is read from disk.
    const folder = await mkdtemp(join(tmpdir(), 'robonet-footprint-'));
    const copy = join(folder, 'robonet');
    await copyFile(agent, copy);
    expect((await run(['dd', `of=${copy}`, 'oflag=nocache', 'conv=notrunc,fdatasync', 'count=0'])).code).toBe(0);
    const running = await startAgent([copy]);
    try {
      const pid = running.child.pid ?? 0;
      // Ten seconds after its start the agent releases the memory that only the start needed.
      await setTimeout(12_000);
      await vi.waitFor(
        async () => {
          const memory = await memoryKib(pid);
          expect(memory.residentKib).toBeLessThanOrEqual(goals.residentKibMax);
          expect(memory.unsharedKib).toBeLessThanOrEqual(goals.unsharedKibMax);
        },
        { timeout: 60_000, interval: 500 },
      );
    } finally {
      await running.stop();
      await rm(folder, { recursive: true, force: true });
    }
  });
});

async function memoryKib(pid: number): Promise<{ residentKib: number; unsharedKib: number }> {
  const text = await readFile(`/proc/${pid}/smaps_rollup`, 'utf8');
  const value = (name: string): number => Number(new RegExp(`^${name}:\\s+(\\d+) kB`, 'm').exec(text)?.[1]);
  // Pages of the executable that nobody else happens to map are not counted: they can be dropped and read again at any time.
  return { residentKib: value('Rss'), unsharedKib: value('Anonymous') };
}
