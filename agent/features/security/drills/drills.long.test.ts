import { expect, onTestFinished, test, vi } from 'vitest';
import { startAgents } from '#test/kit/agents.ts';
import { DRILL_LIMITS } from './limits.ts';

test('a split deposes the leader and heals, and a slow disk delays writes', async () => {
  const mesh = await startAgents(['a', 'b', 'c']);
  onTestFinished(mesh.stop);
  const { node, robonet } = mesh.agents[0]!;
  await vi.waitFor(() => expect(node.status().mesh?.voters).toBe(3), { timeout: 100_000 });
  const { term } = node.status().mesh!;
  const drill = async (fault) => JSON.parse((await robonet(['drill', fault, '--yes', '--json'])).out);
  const measured = (name) => ({ name, measuredMs: expect.any(Number) });
  expect(await drill('split')).toMatchObject({ results: ['writes', 'detection', 'recovery'].map(measured) });
  expect(node.status().mesh!.term).toBeGreaterThan(term);
  expect((await drill('slow-disk')).results[0].measuredMs).toBeGreaterThanOrEqual(DRILL_LIMITS.diskDelayMs);
  expect(
    mesh.agents.flatMap(({ logged }) =>
      logged.filter((line) => /SENTINEL_(QUARANTINE|DISCONNECT|WITHHELD)/.test(line)),
    ),
  ).toEqual([]);
}, 300_000);
