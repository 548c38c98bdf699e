/** Nine real programs in eight apps, through an installation, a version update, a failover and a restore. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { afterAll, expect, test, vi } from 'vitest';
import { runChecked } from '../lab/command.ts';
import { waitFor } from '../lab/wait-for.ts';
import { useLan } from '../stage/lan.ts';
import { adopt, found, waitForMembers } from '../stage/mesh.ts';
import { robonetProgram } from '../stage/programs.ts';
import { APPS } from './apps.ts';
import { realProgramImages } from './images.ts';

vi.setConfig({ testTimeout: 1_200_000, hookTimeout: 1_200_000 });
const images = await realProgramImages();
const apps = Object.entries(APPS);
const oldVersions = new Map();

const sh = async (script, stdin?) =>
  (
    await lan.host('a').check(['bash', '-eo', 'pipefail', '-c', `cd /srv; ${script}`], { timeoutMs: 900_000, stdin })
  ).trim();
const eventually = async (script) =>
  (await waitFor(script, { withinMs: 300_000, everyMs: 4_000 }, () => sh(`${script}; echo .`))).value;
const wordsOf = async ({ read }) => [...new Set((await eventually(read)).match(/apple|banana|cherry|damson/g))].sort();
const holderOf = async (name) => JSON.parse(await sh(`robonet volume show ${name} --json`)).volumes[0].holder;

async function push(age) {
  for (const archive of images[age]) await sh('robonet image push -', readFileSync(archive));
}

async function deploy(name, age, on) {
  await sh(`cat >${name}/.env`, `AGE=${age}\nPASSWORD=hunter22\n`);
  await sh(`robonet app up ${name} --on ${on} --yes || { robonet app logs ${name} >&2; false; }`);
}

// A host's root is in memory, where the stored images would count against the agent's memory limit.
const disk = mkdtempSync('/var/tmp/robonet-programs-');
afterAll(() => rmSync(disk, { recursive: true }));
const stateOnDisk = (root) =>
  runChecked(['mount', '--mkdir', '--bind', mkdtempSync(`${disk}/`), `${root}/var/lib/robonet`]);

const lan = useLan(
  () =>
    ['a', 'b', 'c'].map((name) => ({
      name,
      kind: 'full',
      alterations: [stateOnDisk],
      programs: { robonet: robonetProgram() },
    })),
  async () => {
    await found(lan.host('a'));
    await adopt(lan.host('a'), [lan.host('b'), lan.host('c')]);
    await waitForMembers(lan.host('a'), ['a', 'b', 'c']);
    await sh('robonet node verify b; robonet node verify c');
    await push('old');
  },
);

test.each(apps)('%s is installed', async (name, app) => {
  for (const [path, text] of Object.entries({ 'compose.yaml': app.compose, ...app.files }))
    await lan.host('a').writeFile(`/srv/${name}/${path}`, text);
  await sh(`chown -R nobody ${name}`);
  await deploy(name, 'old', 'c');
  await sh(app.setUp ?? 'true');
  await sh(`word=apple; ${app.write}`);
  expect(await wordsOf(app)).toEqual(['apple']);
  oldVersions.set(name, (await sh(app.version)).split('\n'));
});

test('the mesh takes the new images', () => push('new'));

test.each(apps)('%s keeps its data through a version update', async (name, app) => {
  await deploy(name, 'new', 'b --on c');
  await sh(app.afterUpdate ?? 'true');
  await sh(`word=banana; ${app.write}`);
  expect(await wordsOf(app)).toEqual(['apple', 'banana']);
  const versions = (await sh(app.version)).split('\n');
  console.log(name, oldVersions.get(name), versions);
  for (const version of versions) expect(oldVersions.get(name)).not.toContain(version);
  expect(await holderOf(name)).toBe('c');
});

test('they are backed up, and their node loses power', async () => {
  await sh('mkdir usb; mount -t tmpfs usb usb; robonet backup run /srv/usb/backup --on a --every 1d --yes');
  await eventually(`robonet backup list --json | grep '"lastGood": *{'`);
  await eventually('robonet app list --check');
  for (const [name] of apps) await eventually(`robonet volume show ${name} --json | grep '"isComplete": *true'`);
  await lan.host('c').powerCut();
});

test.each(apps)('%s keeps its data through the failover', async (name, app) => {
  expect(await wordsOf(app)).toEqual(['apple', 'banana']);
  expect(await holderOf(name)).toBe('b');
  await sh(`word=cherry; ${app.write}`);
  expect(await wordsOf(app)).toContain('cherry');
});

test.each(apps)('%s returns to its backup, and takes new data', async (name, app) => {
  await sh(`robonet backup restore ${name} --yes`);
  expect(await wordsOf(app)).toEqual(['apple', 'banana']);
  await sh(`word=damson; ${app.write}`);
  expect(await wordsOf(app)).toContain('damson');
});
