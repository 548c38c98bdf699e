/** A drain between whole agents waits for every kind of workload, and names the data that stays. */
import { writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { features } from '#agent/features.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { holdingItem } from '#agent/platform/inventory/item.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

const FOLDER = '/var/lib/notes';
const notes = {
  name: 'notes',
  requires: [],
  background: true,
  service: async () => ({
    start: () => ({
      inventory: () => [
        holdingItem({ kind: 'service', name: 'notes', text: 'the data of notes stays', blocks: false, folder: FOLDER }),
      ],
    }),
  }),
};

let mesh, attic, shed;
beforeAll(async () => {
  mesh = await startAgents(['attic', 'shed'], { features: [...features, notes] });
  [attic, shed] = mesh.agents;
});
afterAll(() => mesh.stop());

test('a node is safe to unplug only after its pool job, and its folders are named', async () => {
  const worker = shed.robonet([
    'worker',
    'start',
    'slow',
    '--',
    'sh',
    '-c',
    'until [ -e "$1" ]; do sleep 0.1; done',
    'sh',
  ]);
  await attic.robonet(['pool', 'submit', 'slow', `${shed.directory}/go`]);
  await eventually(async () => expect((await attic.robonet(['pool', 'jobs', 'slow'])).out).toContain('running'));
  await eventually(async () => expect((await attic.robonet(['top'])).out).toMatch(/^shed .* worker slow$/m));
  expect((await attic.robonet(['status'])).out).toContain('1 pool worker running');
  expect((await attic.robonet(['node', 'drain', 'shed', '--dry-run'])).out).toContain(
    `wait for worker slow\nwould leave the data of service notes behind in ${FOLDER}`,
  );

  await eventually(async () =>
    expect((await attic.robonet(['node', 'drain', 'shed', '--no-wait'])).out).toMatch(
      /do not unplug it yet[^]*worker of pool slow has not finished/,
    ),
  );
  writeFileSync(`${shed.directory}/go`, '');
  expect((await attic.robonet(['node', 'drain', 'shed'])).out).toMatch(
    new RegExp(`^shed is safe to unplug[^]*${FOLDER}`),
  );
  expect((await worker).code).toBe(0);
  expect((await attic.robonet(['pool', 'jobs', 'slow'])).out).toContain('succeeded');
});

test('forgetting an offline node names its folders', async () => {
  await shed.stop();
  expect((await attic.robonet(['node', 'forget', 'shed', '--dry-run'])).out).toContain(FOLDER);
  expect((await attic.robonet(['node', 'forget', 'shed', '--yes'])).out).toContain(FOLDER);
});
