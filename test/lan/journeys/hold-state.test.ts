/**
 * Opens the state folders that 55b1502ae left on a node and an edge node, during a rollout and an app's update that
 * waited for a hold. Podman starts empty.
 */
import { describe, expect, test } from 'vitest';
import { waitFor } from '../lab/wait-for.ts';
import { expectAppData } from '../stage/app-data.ts';
import { followOwnClock, shellWithOwnClock as shell } from '../stage/clocks.ts';
import { useLan } from '../stage/lan.ts';
import { robonetProgram } from '../stage/programs.ts';
import { openState, RELEASED_HOLD_STATE } from '../stage/released.ts';

const NODES = ['attic', 'rover'];

const lan = useLan(() =>
  NODES.map((name) => ({
    name,
    kind: 'full',
    programs: { robonet: robonetProgram(), busybox: '/bin/busybox' },
    alterations: [followOwnClock],
  })),
);

const until = (what, check) =>
  waitFor(what, { withinMs: 150_000, everyMs: 1_000, evidence: lan.evidence }, () => check().then(() => true));
const onAttic = (script) => shell(lan.host('attic'), script);
const documentOf = async (command) => JSON.parse(await onAttic(`robonet ${command} --json`));
const inMotors = (script) => shell(lan.host('rover'), `podman exec robonet-motors.base sh -c '${script}'`);

// The recorded image is for x86-64.
describe.runIf(process.arch === 'x64')('the state of release 0.6', { timeout: 400_000 }, () => {
  test('opens whole, with the class and the label of its edge node', async () => {
    await Promise.all(NODES.map((name) => openState(lan.host(name), RELEASED_HOLD_STATE)));
    await expectAppData(lan.host('attic'), 'later');
    await until('rover is online', async () => {
      const { nodes } = await documentOf('nodes');
      expect(nodes.find(({ name }) => name === 'rover')).toMatchObject({
        liveness: 'up',
        voter: false,
        capabilities: { class: 'edge', labels: { role: 'robot' } },
      });
    });
  });

  test('the update that waited finishes once the hold has ended, with its password and the data', async () => {
    await until('the app runs', () => inMotors('busybox rm -f /data/drive'));
    await until('the app is updated', async () => {
      expect(await inMotors('echo $TOKEN $(busybox cat /data/odometer)')).toContain('hunter3 42');
    });
    await until('both apps are healthy', () => onAttic('robonet app list --check'));
  });

  test('its rollout is still open, and can be cancelled', async () => {
    expect((await documentOf('update status')).rollout).toMatchObject({ version: '99.0.0', state: 'running' });
    await onAttic('robonet update cancel --yes');
    await until('no operation is open', async () => {
      const { operations } = await documentOf('operations');
      expect(operations.filter(({ state }) => state === 'running' || state === 'stopped')).toEqual([]);
    });
  });

  test('its backup keeps its schedule, and restores an app', async () => {
    expect((await documentOf('backup list')).backups).toMatchObject([
      { path: '/root/backup', schedule: { everyMs: 86_400_000, keep: 30, periods: { monthly: 12 } } },
    ]);
    await onAttic("robonet app exec notes web -- sh -c 'echo changed >/www/data/file; sync'");
    await onAttic('robonet backup restore notes --yes');
    await expectAppData(lan.host('attic'), 'later');
  });
});
