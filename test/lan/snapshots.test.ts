import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

const sh = async (script, host = 'a') =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', `cd /root; ${script}`], { timeoutMs: 180_000 })).trim();
const eventually = (script, host?) =>
  waitFor(
    script,
    { withinMs: 90_000, everyMs: 1_000, evidence: lan.evidence },
    async () => (await sh(script, host)) || true,
  );
const snapshots = async () => JSON.parse(await sh('robonet volume snapshots notes --sizes --json'));
const fill = async (volume, text) =>
  JSON.parse(
    await sh(
      `mkdir -p in/pages; echo ${text} >in/pages/home; head -c 2M /dev/urandom >in/big; robonet volume import notes/${volume} in --json`,
    ),
  ).undo;
let first;

const lan = useLan(
  () => ['a', 'b'].map((name) => ({ name, kind: 'full', programs: { robonet: robonetProgram() } })),
  async () => {
    await found(lan.host('a'));
    await adopt(lan.host('a'), [lan.host('b')]);
    await waitForMembers(lan.host('a'), ['a', 'b']);
    await sh('robonet node verify b');
    await fill('data', 'first');
    first = await fill('data', 'second');
    await fill('cache', 'cached');
    await sh('robonet service run notes --volume data -- sleep 9999');
  },
);

test('a file or folder is copied out of a snapshot, and the snapshots show their space', async () => {
  expect(await sh(`robonet volume get notes/data /pages/home - --snapshot ${first}`)).toBe('first');
  expect(await sh('robonet volume get notes/data pages/ >&2; cat pages/home')).toBe('second');
  expect(await sh('! robonet volume get notes/data pages 2>&1')).toContain('pages exists');
  expect(await sh('! robonet volume get notes/data absent --dry-run 2>&1')).toContain('has no file or folder');
  expect(await sh('! robonet volume get notes/data ../cache 2>&1')).toContain('inside the volume');
  const { bytes } = (await snapshots()).usage.find(({ node }) => node === 'a');
  expect(Math.round(bytes / 2 ** 20)).toBe(2);
}, 200_000);

test('a snapshot that only a standby has, and that is older than a volume, is restored', async () => {
  await sh('robonet volume move notes --to b');
  expect((await snapshots()).snapshots.find(({ id }) => id === first).nodes).toEqual(['a']);
  await sh(`robonet volume restore notes --snapshot ${first}`);
  expect(await sh('for each in data cache; do robonet volume get notes/$each pages/home -; done')).toBe(
    'first\ncached',
  );
  await eventually('grep first /run/robonet-volumes/pool/notes.*/snapshots/6-*/data/pages/home');
}, 300_000);

test('one snapshot and one unused volume are deleted, and the retention is set', async () => {
  await sh(`robonet volume remove notes --snapshot ${first} --yes`);
  await eventually(`robonet volume snapshots notes >list; ! grep ${first} list`);
  expect(await sh('! robonet volume remove notes/data --yes 2>&1')).toContain('uses data');
  await sh('robonet volume remove notes/cache --yes');
  await eventually('[ "$(ls /run/robonet-volumes/pool/notes.*/live-6)" = data ]', 'b');
  expect(await sh('robonet volume retention notes --weekly 8 --yes')).toContain('14 daily and 8 weekly');
  await eventually('robonet service list notes | grep healthy');
}, 300_000);
