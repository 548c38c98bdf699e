import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { ObjectStore } from '#agent/features/storage/objects/object-store.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { runRobonet } from '#test/kit/command-line.ts';

// The test runner is not the program.
vi.mock('#agent/platform/host/self-command.ts', () => ({
  selfCommand: () => [process.execPath, resolve(import.meta.dirname, '../../../main.ts')],
}));

test('a schedule runs on its node, and another node reports its age and its failure until it is cured', async () => {
  const mesh = await startAgents(['a', 'b']);
  const [a, b] = mesh.agents;
  const backups = (...words) => a.robonet(['backup', ...words]);
  const disk = mkdtempSync('/dev/shm/backups-');
  const folder = join(disk, 'backup');
  try {
    await a.client.call('objects.put', { name: 'doc' }, { body: [Buffer.from('x')] });
    expect((await backups('run', 'usb', '--on', 'b', '--every', '1d')).err).toContain('absolute path');
    expect((await backups('run', folder, '--on', 'b')).err).toContain('Add --every');
    expect(await backups('run', folder, '--on', 'b', '--every', '1d')).toMatchObject({
      code: 0,
      out: expect.stringContaining('generation 1 is complete'),
    });
    expect((await a.robonet(['status'])).out).toMatch(/last good backup: .* ago/);
    writeFileSync(join(folder, 'backup.json'), '{"format":99,"key":""}');
    expect((await backups('run', folder, '--on', 'b')).code).toBe(1);
    await eventually(async () =>
      expect((await a.robonet(['status'])).out).toMatch(/backup to .* on b failed: .*newer\s+version/s),
    );
    rmSync(join(folder, 'backup.json'));
    expect((await backups('run', folder, '--on', 'b')).code).toBe(0);
    await eventually(() =>
      expect(
        b
          .platform('backups')
          .problems()
          .filter(({ code }) => code.startsWith('BACKUP_')),
      ).toEqual([]),
    );
    rmSync(folder, { recursive: true });
    expect(await backups('run', folder, '--on', 'b')).toMatchObject({
      code: 0,
      err: expect.stringContaining('found its folder empty'),
    });
    expect((await backups('run', folder, '--on', 'b', '--every', '2d')).err).toContain('found its folder empty');
    expect((await backups('run', folder, '--on', 'b')).err).toContain('an earlier run found its folder empty');
    expect(await backups('run', folder, '--on', 'b')).toMatchObject({ code: 0, err: '' });
    await backups('run', folder, '--on', 'b', '--off');
    expect(await a.client.call('backups.list', {})).toEqual([]);
  } finally {
    await mesh.stop();
    rmSync(disk, { recursive: true });
  }
}, 180_000);

test('--on waits for a long run, reports one that began after the command, and tells of repairs', async () => {
  const mesh = await startAgents(['a']);
  const [a] = mesh.agents;
  const disk = mkdtempSync('/dev/shm/backups-');
  const backup = (...words) => a.robonet(['backup', 'run', disk, ...words]);
  const put = (name) => a.client.call('objects.put', { name }, { body: [Buffer.from(name)] });
  const { read } = ObjectStore.prototype;
  try {
    const first = await put('first');
    await backup('--keep', '100');
    expect((await backup('--on', 'a', '--every', '1d')).out).toContain('keeping 100 generations, and 30 daily');

    const reading = Promise.withResolvers();
    const released = Promise.withResolvers();
    vi.spyOn(ObjectStore.prototype, 'read').mockImplementation(async function* (reference, ...rest) {
      if (reference.name === 'second') reading.resolve();
      await (reference.name === 'second' ? released.promise : sleep(reference.name === 'third' ? 31_000 : 0));
      yield* read.call(this, reference, ...rest);
    });
    await put('second');
    await a.client.call('backups.run', { node: 'a', path: disk });
    await reading.promise;
    await put('third');
    const waiting = backup('--on', 'a');
    await sleep(1_000).then(released.resolve);
    expect(await waiting).toMatchObject({
      code: 0,
      out: expect.stringContaining('3 objects'),
      err: expect.stringContaining('Ctrl-C leaves the run going'),
    });

    rmSync(join(disk, 'data', first.version));
    expect(await backup('--on', 'a')).toMatchObject({
      code: 0,
      err: expect.stringContaining('copied 1 damaged or missing object again'),
    });
    expect(a.platform('backups').problems()).toContainEqual(expect.objectContaining({ code: 'BACKUP_DAMAGED' }));
  } finally {
    vi.restoreAllMocks();
    await mesh.stop();
    rmSync(disk, { recursive: true });
  }
}, 180_000);

test('a schedule ends with the rights of its author', async () => {
  const mesh = await startAgents(['a']);
  const [a] = mesh.agents;
  const asGuest = (...words) => runRobonet(a.client.path, words, undefined, { HOME: join(mesh.folder, 'guest') });
  const disk = mkdtempSync('/dev/shm/backups-');
  try {
    await a.robonet(['operator', 'add', 'guest', (await asGuest('operator', 'key')).out.trim(), '--role', 'admin']);
    expect(await asGuest('backup', 'run', disk, '--on', 'a', '--every', '1d')).toMatchObject({ code: 0 });
    expect((await a.robonet(['backup', 'list'])).out).toContain('every 24h, by guest');
    expect(await a.robonet(['operator', 'revoke', 'guest'])).toMatchObject({ code: 0 });
    expect((await a.robonet(['backup', 'run', disk, '--on', 'a'])).err).toContain('guest is no longer an operator');
    expect(a.platform('backups').problems()).toContainEqual(
      expect.objectContaining({ code: 'BACKUP_FAILED', text: expect.stringContaining('no longer runs') }),
    );
  } finally {
    await mesh.stop();
    rmSync(disk, { recursive: true });
  }
}, 180_000);

test('another node runs a remote backup while the first is down', async () => {
  const mesh = await startAgents(['a', 'b', 'c']);
  const [first, second] = mesh.agents.toSorted((x, y) =>
    x.node.status().self.aid < y.node.status().self.aid ? -1 : 1,
  );
  const disk = mkdtempSync('/dev/shm/backups-');
  const backup = (...words) => second.robonet(['backup', 'run', 'disk:home', ...words]);
  try {
    writeFileSync(join(disk, 'rclone.conf'), `[disk]\ntype = alias\nremote = ${disk}\n`);
    for (const name of ['b', 'c']) await mesh.agents[0].robonet(['voters', 'add', name]);
    const scheduled = await backup('--credentials', join(disk, 'rclone.conf'), '--every', '1d');
    expect(scheduled.code, scheduled.err).toBe(0);
    await eventually(async () => expect((await second.client.call('backups.list', {}))[0].lastGood).not.toBeNull());
    await second.client.call('objects.put', { name: 'doc' }, { body: [Buffer.from('x')] });
    // The founder may be the first, and the others vote only after 10 s.
    await eventually(() => expect(second.node.status().mesh.voters).toBe(3));
    await first.stop();
    await eventually(() => second.client.call('kv.put', { key: 'quorum', value: '' }));
    await eventually(() => expect(second.platform('backups').members.online()).toHaveLength(2));
    expect(await backup()).toMatchObject({ code: 0, out: expect.stringContaining('generation 2 is complete') });
  } finally {
    await mesh.stop();
    rmSync(disk, { recursive: true });
  }
}, 180_000);
