import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';

test('another node names lost files, and its next step clears the problem', async () => {
  const mesh = await startAgents(['attic', 'shed']);
  onTestFinished(mesh.stop);
  const [attic, shed] = mesh.agents;
  const file = (feature, name) => shed.platform(feature).state.file({ name });
  const grants = file('tasks', 'skill-grants.json');
  const strikers = file('forge', 'strikers.json');
  for (const each of [grants, strikers]) each.writeJson([]);
  await shed.stop();
  rmSync(grants.path);
  writeFileSync(strikers.path, Buffer.alloc(100));
  await shed.start();
  const lost = async () =>
    JSON.parse((await attic.robonet(['status', '--json'])).out).problems.filter(({ code }) => code === 'STATE_LOST');
  await eventually(async () => expect(await lost()).toHaveLength(2));
  const [, command] = /`robonet (state [^`]+)`/.exec((await lost())[0].next);
  expect(await attic.robonet(command.split(' '))).toMatchObject({ code: 0 });
  await eventually(async () => expect(await lost()).toEqual([]));
  expect(existsSync(`${strikers.path}.damaged-1`)).toBe(true);
}, 90_000);
