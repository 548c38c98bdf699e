/**
 * Opens the state folders that e7a6c7b97 left on three voters, with an app behind the sync gate, schedules, private
 * values and a set-aside snapshot. Podman starts empty.
 */
import { describe, expect, test } from 'vitest';
import { waitFor } from '../lab/wait-for.ts';
import { expectAppData } from '../stage/app-data.ts';
import { followOwnClock, shellWithOwnClock as shell } from '../stage/clocks.ts';
import { useLan } from '../stage/lan.ts';
import { robonetProgram } from '../stage/programs.ts';
import { openState, RELEASED_GATE_STATE } from '../stage/released.ts';

const NODES = ['attic', 'shed', 'cabin'];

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
const inNotes = (script) => onAttic(`robonet app exec notes web -- sh -c '${script}'`);

// The recorded image is for x86-64.
describe.runIf(process.arch === 'x64')('the state of release 0.7', { timeout: 400_000 }, () => {
  test('its app starts with its data and its private values', async () => {
    await Promise.all(NODES.map((name) => openState(lan.host(name), RELEASED_GATE_STATE)));
    await expectAppData(lan.host('attic'), 'later');
    expect(await inNotes('echo $DATABASE_URL $GREETING $(busybox cat /run/secrets/key)')).toBe(
      'postgres://notes:hunter4@db/notes hello hunter5',
    );
  });

  test('its set-aside snapshot is on every node, and can be read', async () => {
    const { snapshots } = await documentOf('volume snapshots notes');
    const { id, nodes } = snapshots.find(({ label }) => label === 'unreplicated');
    expect(nodes.toSorted()).toEqual(NODES.toSorted());
    expect(await onAttic(`robonet volume get notes/data file - --snapshot ${id}`)).toBe('set aside');
  });

  test("its app's scheduled command runs again, with the private value", async () => {
    await onAttic('robonet app run notes --schedule dump');
    expect(await inNotes('busybox cat /www/data/dumps')).toBe('hunter1\nhunter1');
  });

  test('its workflow and its automatic updates keep their schedules', async () => {
    const nightly = (await documentOf('workflow list')).workflows.find(({ name }) => name === 'nightly');
    expect(nightly).toMatchObject({ triggers: [expect.stringContaining('0 2 * * *')], nextAt: expect.any(Number) });
    expect(nightly.suspended).toBeUndefined();
    await onAttic('robonet workflow run nightly');
    expect(await documentOf('auto-update list')).toMatchObject({
      apps: [{ name: 'notes', minAgeMs: 3 * 86_400_000, nextAt: expect.any(Number) }],
      nodes: { schedule: expect.stringContaining('0 5 * * 0'), nextAt: expect.any(Number) },
    });
  });

  test('its app runs behind the sync gate, so that both standbys are complete', async () => {
    await until('both standbys are complete', async () => {
      const { volumes } = await documentOf('volume show notes');
      expect(volumes).toMatchObject([{ pinned: null, copies: [{ isComplete: true }, { isComplete: true }] }]);
    });
  });
});
