/** Opens the state folders of two nodes and a remote device that 6eb492d3 left during a deployment, a retirement and a rollout. Podman starts empty. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { waitFor } from '../lab/wait-for.ts';
import { expectAppData } from '../stage/app-data.ts';
import { followOwnClock, shellWithOwnClock as shell } from '../stage/clocks.ts';
import { useLan } from '../stage/lan.ts';
import { robonetProgram } from '../stage/programs.ts';
import { openState, RELEASED_OPERATION_STATE } from '../stage/released.ts';

const { operation } = JSON.parse(readFileSync(join(RELEASED_OPERATION_STATE, 'expected.json'), 'utf8'));

const robonet = robonetProgram();
const lan = useLan(() => [
  { name: 'attic', kind: 'full', programs: { robonet, busybox: '/bin/busybox' }, alterations: [followOwnClock] },
  { name: 'cabin', kind: 'booted', programs: { robonet }, alterations: [followOwnClock] },
  { name: 'shed', kind: 'booted', programs: { robonet }, alterations: [followOwnClock] },
]);

const until = (what, check) =>
  waitFor(what, { withinMs: 150_000, everyMs: 1_000, evidence: lan.evidence }, () => check().then(() => true));
const documentOf = async (command) => JSON.parse(await shell(lan.host('attic'), `robonet ${command} --json`));

// The recorded image is for x86-64.
describe.runIf(process.arch === 'x64')('the state of release 0.5', { timeout: 400_000 }, () => {
  test('opens completely, and its unfinished deployment completes with the stored password', async () => {
    const attic = lan.host('attic');
    await attic.writeFile('/srv/gate/open', '');
    await Promise.all(['attic', 'cabin', 'shed'].map((name) => openState(lan.host(name), RELEASED_OPERATION_STATE)));
    await expectAppData(attic, 'later');
    await until('both apps are healthy', () => shell(attic, 'robonet app list --check'));
    expect(await shell(attic, `curl -fsS -m 60 http://${attic.address}:8082/token`)).toContain('hunter3');
  });

  test('its signed operation goes on, and retires the node', async () => {
    await until('the retirement has finished', async () => {
      const { operations } = await documentOf('operations');
      expect(operations.find(({ id }) => id === operation)).toMatchObject({ state: 'done' });
    });
    expect(await shell(lan.host('attic'), 'robonet nodes')).not.toContain('shed');
  });

  test('its remote device connects, and still cannot start work on another node', async () => {
    await until('cabin is online', async () => {
      expect(await shell(lan.host('attic'), 'robonet nodes')).toMatch(/^cabin\b(?=.*\bonline\b)(?=.*\bremote\b)/m);
    });
    await shell(lan.host('attic'), 'robonet run --on cabin -- true');
    await expect(shell(lan.host('cabin'), 'robonet run --on attic -- true')).rejects.toThrow('remote device');
  });

  test('its rollout ends, because the nodes now run that release', async () => {
    await until('the rollout is done', async () => {
      expect((await documentOf('update status')).rollout).toMatchObject({ version: '0.6.0', state: 'done' });
      const { operations } = await documentOf('operations');
      expect(operations.filter(({ state }) => state === 'running' || state === 'stopped')).toEqual([]);
    });
  });
});
