import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';

test(
  'members write at full speed while the leader stops, and nothing is lost or doubled',
  { timeout: 240_000 },
  async () => {
    const mesh = await startAgents(['one', 'two', 'three', 'four']);
    onTestFinished(mesh.stop);
    await expect
      .poll(() => mesh.agents.map(({ node }) => node.status().mesh.voters), { timeout: 120_000, interval: 500 })
      .toEqual([3, 3, 3, 3]);
    const leader = mesh.agents.find(({ name, node }) => node.status().mesh.leader === name);
    const others = mesh.agents.filter((agent) => agent !== leader);
    const writers = others.flatMap(({ name, node }) =>
      Array.from({ length: 20 }, async (_, writer) => {
        for (let round = 0, ifRevision = 0; round < 200; round += 1) {
          const { succeeded, revision } = await node.store.put(
            `load/${name}/${writer}`,
            new Uint8Array(1_000).fill(round),
            { ifRevision },
          );
          expect(succeeded).toBe(true);
          ifRevision = revision;
        }
      }),
    );
    await eventually(() => expect(leader.node.store.local.list('load/').revision).toBeGreaterThan(2_000));
    await Promise.all([leader.stop(), ...writers]);
    await leader.start();
    for (const { node } of mesh.agents) {
      const { entries, revision } = await eventually(() => node.store.list('load/'));
      expect(entries.map(({ value }) => value[0])).toEqual(Array.from({ length: 60 }, () => 199));
      expect(revision).toBeGreaterThanOrEqual(12_000);
    }

    const script =
      'printf "a\\nb" | "$0" agent/main.ts --socket "$1" kv put piped >&2 && "$0" agent/main.ts --socket "$2" kv get piped';
    const { stdout } = await promisify(execFile)('sh', [
      '-c',
      script,
      process.execPath,
      leader.client.path,
      others[0].client.path,
    ]);
    expect(stdout).toBe('a\nb');
  },
);
