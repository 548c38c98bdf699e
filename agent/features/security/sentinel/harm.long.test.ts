import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { runRobonet } from '#test/kit/command-line.ts';

vi.setConfig({ testTimeout: 300_000 });

const withoutKey = (at, line) => runRobonet(at.client.path, line.split(' '), undefined, { HOME: at.directory });
const stageOf = async (at, node) => (await at.client.call('sentinel.explain', { node })).stage;
async function robonet(at, line) {
  const { code, out, err } = await at.robonet(line.split(' '));
  expect(code, err).toBe(0);
  return out;
}
async function meshOf(options = {}) {
  const mesh = await startAgents(['laptop', 'attic', 'shed'], options);
  onTestFinished(() => mesh.stop());
  return mesh;
}

test('a member that runs refused commands on all nodes is quarantined, and says so', async () => {
  const [laptop, attic, shed] = (await meshOf({ join: 'token' })).agents;
  await eventually(async () => {
    for (const node of ['laptop', 'attic'])
      expect((await withoutKey(shed, `run --no-input --on ${node} -- true`)).code).not.toBe(0);
    expect([await stageOf(laptop, 'shed'), await stageOf(attic, 'shed')]).toEqual(['quarantine', 'quarantine']);
  });
  await eventually(async () =>
    expect((await withoutKey(shed, 'status')).out).toMatch(
      /Sentinel on attic, laptop has quarantined shed: \d+ refused requests/,
    ),
  );
});

test("a member that overwrites others' objects is stopped, and undo restores them", async () => {
  const { agents, folder } = await meshOf();
  const [laptop, attic, shed] = agents;
  const names = Array.from({ length: 700 }, (_, at) => String(at));
  for (const text of ['original', 'garbage']) {
    mkdirSync(join(folder, text));
    for (const name of names) writeFileSync(join(folder, text, name), `${text} ${name}`);
  }
  await robonet(laptop, `store put ${folder}/original photos`);
  await eventually(async () => expect(await shed.client.call('objects.stat', { name: 'photos/699' })).not.toBeNull());

  expect((await withoutKey(shed, `store put ${folder}/garbage photos`)).code).not.toBe(0);
  expect([await stageOf(laptop, 'shed'), await stageOf(attic, 'shed')]).toEqual(['quarantine', 'quarantine']);
  expect(await robonet(laptop, 'sentinel explain shed')).toMatch(
    /objects overwritten: 4\d\d[^]*robonet sentinel undo shed --since/,
  );
  expect(await robonet(laptop, 'sentinel undo shed --since 2h --dry-run')).toMatch(/would revert \d+ more objects/);
  expect((await withoutKey(attic, 'sentinel undo shed --since 2h --yes')).err).toContain("needs an operator's key");
  expect((await laptop.robonet(['status'])).out).toContain(
    'shed deleted or overwrote more than 400 objects that other nodes wrote',
  );
  expect(JSON.parse(await robonet(attic, 'sentinel undo shed --since 2h --yes --json'))).toMatchObject({
    name: 'shed',
    failures: [],
  });
  expect(await robonet(laptop, 'sentinel undo shed --since 2h')).toContain(
    'There is no change by shed in the last 2h to revert.',
  );

  await robonet(laptop, 'sentinel release shed');
  await eventually(() => shed.client.call('objects.put', { name: 'after' }));
  await robonet(laptop, `store get photos ${folder}/copy`);
  expect(names.filter((name) => readFileSync(join(folder, 'copy', name), 'utf8') !== `original ${name}`)).toEqual([]);
  expect(await stageOf(laptop, 'attic')).toBe('normal');
});

test('no label hides a mass change: one as S3 raises a warning, and one as an undo a quarantine', async () => {
  const [laptop, , shed] = (await meshOf()).agents;
  const open = async (at, via) => (await at.platform('s3').use('objects')).open({ name: 'test', via });
  const names = (folder) => Array.from({ length: 450 }, (_, at) => `${folder}/${at}`);
  const notices = async () => (await laptop.client.call('sentinel.explain', { node: 'shed' })).notices.join();
  const deleteAll = async (folder, writtenVia, via) => {
    const writer = await open(laptop, writtenVia);
    await Promise.all(names(folder).map((name) => writer.put(name, [Buffer.from('x')])));
    const store = await eventually(
      async () => (
        (await open(shed)).list({ prefix: folder, after: '', delimiter: '', limit: 1_000 }).objects[449].name,
        open(shed, via)
      ),
    );
    await Promise.allSettled(names(folder).map((name) => store.remove(name)));
  };
  await deleteAll('backups', 's3', 's3');
  expect(await notices()).toBe('shed deleted objects; it never has before');
  await deleteAll('photos', undefined, 's3');
  expect([await notices(), await stageOf(laptop, 'shed')]).toEqual([
    expect.stringContaining('more than 400 objects'),
    'normal',
  ]);
  await deleteAll('letters', undefined, 'undo');
  expect(await stageOf(laptop, 'shed')).toBe('quarantine');
});
