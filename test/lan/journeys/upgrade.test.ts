/** Opens state folders that the last release wrote: two of a mesh's three voters, and the laptop's escrow. */
import { readFileSync } from 'node:fs';
import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { startWithOwnClock } from '../stage/clocks.ts';
import { eventsOf, nodesOf, robonetOk, robonetRefused, statusOf } from '../stage/documents.ts';
import { useLan } from '../stage/lan.ts';
import { invite } from '../stage/mesh.ts';
import { laptopPrograms } from '../stage/programs.ts';
import { PORTABLE_CONFIG, RELEASED_STATE, storedData } from '../stage/released.ts';
import { expectNobodyQuarantined } from '../stage/sentinel.ts';

const expected = JSON.parse(readFileSync(join(RELEASED_STATE, 'expected.json'), 'utf8'));
const PATIENT = { timeout: 90_000, interval: 500 };

const lan = useLan(() => ['laptop', 'attic'].map((name) => ({ name, programs: laptopPrograms() })));

test('state written by the last release opens whole, and the mesh keeps deciding', async () => {
  const laptop = lan.host('laptop');
  const attic = lan.host('attic');
  for (const host of [laptop, attic]) {
    await host.writeFile('/etc/robonet/config.yaml', PORTABLE_CONFIG);
    await copyFile(join(RELEASED_STATE, `${host.name}.tar.gz`), host.path('/var/tmp/state.tar.gz'));
    await host.check(['tar', '-xzf', '/var/tmp/state.tar.gz', '-C', '/']);
    // Task results and invitations expire, so the agents run a minute after the recording.
    await startWithOwnClock(host, expected.recordedAt + 60_000 - Date.now());
  }
  await expect.poll(async () => (await statusOf(laptop)).mesh?.leader, PATIENT).toBeTruthy();
  expect(await storedData(laptop)).toMatchObject(expected.data);
  expect((await statusOf(laptop)).mesh).toMatchObject({ version: 1, voters: 3, upgradeRequired: null });
  const atticSeen = async () => (await nodesOf(laptop)).find(({ name }) => name === 'attic')!;
  expect((await atticSeen()).trust).toMatchObject({ standing: 'clear', debt: 0 });
  expect((await atticSeen()).trust!.timeCreditMs).toBeGreaterThanOrEqual(expected.timeCreditMs);

  await invite(attic);
  expect((await robonetRefused(laptop, ['update', '--finalize'])).message).toContain('shed is offline');
  await robonetOk(attic, ['identity', 'rotate', '--next-key', '-'], {
    stdin: await laptop.check(['provision', 'escrow', 'show', 'attic']),
  });
  await expect.poll(async () => (await atticSeen()).rotation, PATIENT).toBe(1);
  expect((await eventsOf(laptop)).filter(({ code }) => ['STATE_DEGRADED', 'LEDGER_DIVERGED'].includes(code))).toEqual(
    [],
  );
});

test('Sentinel quarantined nobody', () => expectNobodyQuarantined(lan));
