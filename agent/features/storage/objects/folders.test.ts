/** Folders through `store put`, `get` and `restore`. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, promises, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { bytesOf, encodePath } from '#core/node/local-path.ts';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { startAgents } from '#test/kit/agents.ts';
import { replaceBuiltins } from '#test/kit/builtins.ts';
import { sample } from '#test/kit/effort.ts';
import { objectName } from './contract.ts';
import { hasContentOf } from './etag.ts';

// Below a folder named exfat, a path finds an existing entry whatever its case, and a name cannot contain a colon.
replaceBuiltins(promises, (real) => {
  const find = (folder, part) =>
    (existsSync(folder) && readdirSync(folder).find((name) => name.toLowerCase() === part.toLowerCase())) || part;
  const resolve = (given) => {
    const [root, rest] = String(given).split('/exfat/');
    return rest === undefined
      ? given
      : rest.split('/').reduce((folder, part) => join(folder, find(folder, part)), `${root}/exfat`);
  };
  const onePath = ['lstat', 'stat', 'open', 'mkdir', 'readdir', 'utimes', 'chmod'].map((name) => [
    name,
    (first, ...rest) => real[name](resolve(first), ...rest),
  ]);
  const rename = (from, to) =>
    /\/exfat\/.*:/.test(String(to))
      ? Promise.reject(Object.assign(new Error('EINVAL'), { code: 'EINVAL' }))
      : real.rename(resolve(from), resolve(to));
  const calls = { ...Object.fromEntries(onePath), rename };
  // Below a folder named strict, a read-only folder binds root too.
  for (const name of ['unlink', 'rmdir', 'mkdir', 'rename', 'symlink']) {
    const call = calls[name] ?? real[name];
    calls[name] = (...given) => {
      const changed = String(given[['rename', 'symlink'].includes(name) ? 1 : 0]);
      const isRefused =
        changed.includes('/strict/') &&
        ((statSync(dirname(changed), { throwIfNoEntry: false })?.mode ?? 0o200) & 0o200) === 0;
      return isRefused
        ? Promise.reject(
            Object.assign(new Error('EACCES: permission denied'), { code: 'EACCES', syscall: name, path: changed }),
          )
        : call(...given);
    };
  }
  return calls;
});

let mesh, agent;
beforeAll(async () => {
  mesh = await startAgents(['a']);
  [agent] = mesh.agents;
  mkdirSync(path(''));
});
afterAll(() => {
  sh('chmod -R u+w .');
  return mesh.stop();
});

const path = (name) => join(mesh.folder, 'files', name);
const sh = (script) => execFileSync('bash', ['-ec', script], { cwd: path(''), encoding: 'latin1' });
const store = (...words) => agent.robonet(['store', ...words]);
const backups = (...words) => agent.robonet(['backup', ...words]);
const json = async (...words) => JSON.parse((await store(...words, '--json')).out);
const names = async (prefix) => (await json('ls', '-r', prefix)).objects.map(({ name }) => name);
const describeTree = (name) =>
  sh(`cd ${name}; find . -printf '%p %y %m %TY-%Tm-%Td %TH:%TM:%.2TS %l\\0' | sort -z`).split('\0');

test('every byte string is a valid object name and comes back, and no other name decodes to a separator', () => {
  const pieces = ['a', '\n', '\u007F', '\u0085', '‛', '0A', '2F', '猫', '🐈', '/', '.'].map((text) =>
    Buffer.from(text),
  );
  pieces.push(...[0xff, 0xe2, 0x80, 0x9b, 0xc2, 0xed].map((byte) => Buffer.of(byte)));
  let seed = 1;
  const pick = () => {
    seed = (seed * 48_271) % 2_147_483_647;
    return pieces[seed % pieces.length];
  };
  for (let round = 0; round < 5_000; round += 1) {
    const bytes = Buffer.concat(Array.from({ length: 1 + (round % 8) }, pick));
    expect(bytesOf(objectName.parse(encodePath(bytes))).equals(bytes), bytes.toString('hex')).toBe(true);
  }
  for (const name of ['‛2E‛2E', 'a‛2Fb', 'a‛00']) expect(bytesOf(name).toString()).toBe(name);
});

test('links, empty folders, modes, dates and odd names come back, also through a backup', async () => {
  sh(String.raw`mkdir -p tree/{private/deep,empty,locked}; cd tree
    echo a > $'two\nlines'; echo b > $'latin\xe9'; mkdir $'dir\xff'; echo c > $'dir\xff/‛0A'; echo d > private/deep/key; echo e > locked/old; : > zero
    ln -s /etc absolute; ln -s ../nowhere private/dangling; mkfifo ../pipe
    chmod 444 locked/old; chmod 666 zero; touch -d 1965-06-01 locked/old; touch -d @0 zero; touch -d 2110-01-01 private/deep/key; touch -h -d 2001-01-01 absolute
    touch -d 1999-01-01 private empty locked; chmod 700 private; chmod 555 locked; chmod 750 .`);
  expect((await store('put', path('tree'))).code).toBe(0);
  expect((await names('tree')).filter((name) => name.endsWith('/'))).toEqual(['tree/empty/']);
  expect((await store('put', path('tree'), '--dry-run')).out).toBe('nothing to do\n');
  sh('chmod 600 tree/zero; chmod 710 tree/private/deep');
  expect((await json('put', path('tree'))).done).toMatchObject([{ name: 'tree/zero' }]);
  expect(await store('get', 'tree', path('back'))).toMatchObject({ code: 0, err: '' });
  expect(describeTree('back')).toEqual(describeTree('tree'));
  expect((await json('get', 'tree', path('back'))).done).toEqual([]);
  const preview = async () => (await store('get', 'tree', path('back'), '--mirror', '--dry-run')).out;
  expect(await preview()).not.toContain('would set');
  sh('chmod 644 back/zero; touch back/zero; chmod 755 back/private');
  const changed = describeTree('back');
  expect(await preview()).toBe(
    `would set the mode and date of ${path('back/zero')}\nwould set the mode of ${path('back/private')}\n`,
  );
  expect(describeTree('back')).toEqual(changed);

  await backups('run', path('backup'));
  await store('rm', '-r', '--purge', 'tree');
  expect((await backups('restore', '--yes', '--from', path('backup'))).code).toBe(0);
  await store('get', 'tree', path('restored'));
  expect(describeTree('restored')).toEqual(describeTree('tree'));
});

test('a stored link leads no write and no change of mode outside the target', async () => {
  sh('mkdir -m 700 outside');
  const put = (name, content, metadata = {}) =>
    agent.client.call('objects.put', { name, metadata }, { body: [Buffer.from(content)] });
  await put('evil/link', path('outside'), { mode: '120777' });
  await store('get', 'evil', path('target'));
  await put('evil/link/file', 'x', { folders: '40777 0' });
  await put('evil/link/other', '/', { mode: '120777' });
  await put('evil/link/', '', { mode: '40777' });
  await put('evil/../outside/', '', { mode: '40777' });
  await put('evil/setuid', 'x', { mode: '104755' });
  for (const target of ['target', 'fresh']) expect((await store('get', 'evil', path(target))).code).toBe(2);
  expect(sh('ls -A outside; stat -c %a outside fresh/setuid')).toBe('700\n755\n');
});

test('a newer local file is kept and named, unless it is forced or has the same content', async () => {
  sh('mkdir docs; echo draft > docs/thesis.txt; echo same > docs/same; touch -d yesterday docs/*');
  await store('put', path('docs'));
  sh('echo "new work" > docs/thesis.txt; touch docs/same');
  expect((await store('get', 'docs', path('docs'), '--dry-run')).out).toMatch(
    /would keep the newer .*thesis\.txt as .*thesis\.local-\w+\.txt/,
  );
  expect((await store('get', 'docs', path('docs'))).err).toMatch(/thesis\.txt was newer/);
  expect(sh('cat docs/*')).toBe('same\nnew work\ndraft\n');
  sh('echo more > docs/thesis.txt');
  expect((await json('get', 'docs/thesis.txt', path('docs'))).kept).toHaveLength(1);
  sh('echo scrap > docs/thesis.txt');
  await store('get', 'docs', path('docs'), '--force');
  expect(readdirSync(path('docs'))).toHaveLength(4);
});

test('a mirror passes on deletions in both directions, and refuses a source that has emptied', async () => {
  sh('mkdir -p music/gone; for i in $(seq 24); do echo $i > music/$i; done; echo x > music/gone/x');
  await store('put', path('music'));
  await store('get', 'music', path('copy'));
  sh('rm -r music/gone music/1 music/2; echo edited > copy/2; echo mine > copy/mine');
  expect((await store('put', path('music'), '--mirror', '--dry-run')).out).toContain('would delete music/gone/x');
  expect(await names('music')).toHaveLength(25);
  expect((await json('put', path('music'), '--mirror')).removed).toEqual(['music/1', 'music/2', 'music/gone/x']);
  expect((await store('get', 'music', path('copy'), '--mirror', '--dry-run')).out).toContain(
    `would delete ${path('copy/gone')}\n`,
  );
  expect((await json('get', 'music', path('copy'), '--mirror')).kept.map((kept) => kept.path)).toEqual([
    path('copy/2'),
    path('copy/mine'),
  ]);
  expect(['1', '2', 'gone', 'mine'].filter((name) => existsSync(path(`copy/${name}`)))).toEqual(['2', 'mine']);

  sh('rm music/??');
  expect((await store('put', path('music'), '--mirror')).err).toContain('has only 7 files');
  sh('rm music/*; mkdir music/lost+found');
  expect((await store('put', path('music'), '--mirror')).err).toContain('is empty');
  rmSync(path('music'), { recursive: true });
  expect((await store('put', path('music'), '--mirror', '--force')).err).toContain('no such file');
  expect(await names('music')).toHaveLength(22);
  sh('mkdir music');
  expect((await json('put', path('music'), '--mirror', '--force')).removed).toHaveLength(22);
  expect((await store('get', 'music', path('copy'), '--mirror')).err).toContain('is empty');
});

test('a folder is restored as of a time, to a local folder and in place', async () => {
  sh('mkdir notes; echo one > notes/changed; echo two > notes/deleted; echo three > notes/same');
  await store('put', path('notes'));
  await sleep(5);
  const then = new Date(Date.now()).toISOString();
  await sleep(5);
  sh('echo later > notes/changed; rm notes/deleted; echo added > notes/added');
  await store('put', path('notes'), '--mirror');
  await store('get', 'notes', path('then'), '--as-of', then);
  expect(sh('cat then/*')).toBe('one\ntwo\nthree\n');
  expect((await store('get', 'notes/changed', '-', '--as-of', then)).out).toBe('one\n');
  expect((await store('restore', 'notes', '--as-of', '2001-01-01')).err).toContain('no version of "notes"');
  expect((await json('restore', 'notes', '--as-of', then)).done).toHaveLength(2);
  expect(await names('notes')).toContain('notes/added');
  expect(await json('restore', 'notes', '--as-of', then, '--mirror')).toMatchObject({
    done: [],
    removed: ['notes/added'],
  });
  await store('get', '/', path('all'));
  expect((await store('get', '/', path('all'), '--mirror', '--force', '--dry-run')).out).not.toContain('delete');
  await store('get', 'notes', path('now'));
  expect(readFileSync(path('now/changed'), 'utf8')).toBe('one\n');
});

test('a name without a version from that time is reported and not deleted', async () => {
  sh('mkdir aged; echo one > aged/freed; echo two > aged/same');
  await store('put', path('aged'));
  await sleep(5);
  const then = new Date(Date.now()).toISOString();
  await sleep(5);
  sh('echo later > aged/freed; echo added > aged/added');
  await store('put', path('aged'));
  await store('prune', '--old-versions', 'aged');
  await expect.poll(async () => (await json('versions', 'aged/freed')).objects, { timeout: 20_000 }).toHaveLength(1);
  const got = await store('get', 'aged', path('aged-then'), '--as-of', then);
  expect(got).toMatchObject({ code: 2, err: expect.stringContaining('aged/freed: its earlier versions have expired') });
  expect(got.err).toMatch(/were freed on .* may be missing/);
  expect((await store('get', 'aged', path('aged-then'), '--as-of', then, '--dry-run')).code).toBe(2);
  const preview = await store('restore', 'aged', '--as-of', then, '--mirror', '--dry-run');
  expect(preview).toMatchObject({ code: 2, out: expect.not.stringContaining('delete aged/freed') });
  expect((await store('get', '/', path('aged-all'), '--as-of', then, '--dry-run')).out).toContain(
    'would write aged/same',
  );
  await store('retention', 'aged', '0');
  expect((await store('get', 'aged', path('aged-then'), '--as-of', then)).err).toContain('kept for only 0');
  expect(await json('restore', 'aged', '--as-of', then, '--mirror')).toMatchObject({
    removed: ['aged/added'],
    failed: [{ name: 'aged/freed' }],
  });
  expect(await names('aged')).toContain('aged/freed');
});

test('--as-of names an object that was purged since, and accepts its restored copy', async () => {
  const { Freeing } = await import('./freeing.ts');
  const held = vi.spyOn(Freeing.prototype, 'onOwnPurge').mockReturnValue();
  sh('mkdir held; echo one > held/purged; echo two > held/same');
  await store('put', path('held'));
  await sleep(5);
  const then = new Date(Date.now()).toISOString();
  await sleep(5);
  await store('rm', '--purge', 'held/purged').finally(() => held.mockRestore());
  expect(await store('restore', 'held', '--as-of', then)).toMatchObject({
    code: 2,
    err: expect.stringContaining('held/purged: it was purged'),
  });
  await store('restore', 'held/purged');
  expect((await store('restore', 'held', '--as-of', then, '--mirror')).code).toBe(0);
  expect(await names('held')).toEqual(['held/purged', 'held/same']);
});

test('times that could mean days, months or a date are refused', async () => {
  for (const duration of ['30', '6m', '1M'])
    expect((await store('retention', 'docs', duration)).err).toContain('ambiguous');
  for (const time of ['20260301', '1M'])
    expect((await store('get', 'docs', '--as-of', time)).err).toContain('ambiguous');
});

test('an older local file is overwritten only if the store has its content', async () => {
  sh(
    'mkdir camera; echo first > camera/a.jpg; echo first > camera/b.jpg; touch -d 2020-01-01 camera/*; cp -a camera card',
  );
  await store('put', path('camera'));
  sh('echo second | tee camera/*.jpg; echo "only copy" > card/b.jpg; touch -d 1970-01-02 card/b.jpg');
  await store('put', path('camera'));
  expect(
    (await json('get', 'camera', path('card'), '--dry-run')).would.filter((line) => line.startsWith('keep')),
  ).toHaveLength(1);
  expect((await store('get', 'camera', path('card'))).err).toContain('b.jpg had content that the store lacks');
  expect(sh('cat card/*')).toBe('second\nsecond\nonly copy\n');
});

test('a dry run fails for the files that an upload would refuse', async () => {
  sh('mkdir huge; truncate -s 65G huge/image');
  expect(await store('put', path('huge'), '--dry-run')).toMatchObject({
    code: 2,
    out: expect.stringContaining('would fail to store huge/image'),
  });
  expect((await store('put', path('huge/image'), '--dry-run')).err).toContain('the limit is');
  sh('rm -r huge');
});

test('a local edit is kept although the stored file is dated in the future', async () => {
  sh('mkdir ahead; echo stored > ahead/a.txt; touch -d "40 days" ahead/a.txt');
  await store('put', path('ahead'));
  sh('echo edited > ahead/a.txt');
  const { kept } = await json('get', 'ahead', path('ahead'));
  expect(readFileSync(kept[0].keptAs, 'utf8')).toBe('edited\n');
});

test('a local file that was edited without a change of its date is kept', async () => {
  sh('mkdir tagged; echo photo > tagged/a.jpg; touch -d 2020-01-01 tagged/a.jpg');
  await store('put', path('tagged'));
  sh('echo caption >> tagged/a.jpg; touch -d 2020-01-01 tagged/a.jpg');
  expect((await json('get', 'tagged', path('tagged'))).kept).toHaveLength(1);
  expect(sh('cat tagged/a.local-*')).toBe('photo\ncaption\n');
});

test('two downloads to one path at once both succeed, with the right content and date', async () => {
  sh('head -c 3000000 /dev/urandom > film; touch -d 2020-01-01 film');
  await store('put', path('film'));
  const runs = await Promise.all([1, 2].map(() => store('get', 'film', path('film-copy'))));
  expect(runs.map(({ code }) => code)).toEqual([0, 0]);
  expect(statSync(path('film-copy')).mtimeMs).toBe(statSync(path('film')).mtimeMs);
  expect(readFileSync(path('film-copy')).equals(readFileSync(path('film')))).toBe(true);
});

test('a resumed download replaces damaged bytes, and keeps intact ones', async () => {
  sh('mkdir resumed; head -c 34000000 /dev/urandom > large; head -c 90000 large > small');
  for (const name of ['small', 'large']) {
    const [object] = (await json('put', path(name))).done;
    expect(await hasContentOf(Buffer.from(path(name)), object)).toBe(true);
    sh(`head -c 50000 /dev/zero > resumed/.robonet-${object.version}.part`);
    expect((await store('get', name, path('resumed'))).code).toBe(0);
    expect(readFileSync(path(`resumed/${name}`)).equals(readFileSync(path(name)))).toBe(true);
  }
});

test('names that a disk cannot tell apart do not overwrite each other', async () => {
  sh(
    'mkdir -p cased/{D,d} exfat; cd cased; echo upper > A.jpg; echo lower > a.jpg; echo first > D/x; echo second > d/x; echo other > d/y',
  );
  await store('put', path('cased'));
  for (const flags of [[], ['--force']]) {
    const { failed } = await json('get', 'cased', path('exfat'), ...flags);
    expect(failed.map(({ name }) => name).sort()).toEqual(['cased/a.jpg', 'cased/d/x']);
    expect(sh('cat exfat/A.jpg exfat/[Dd]/*')).toBe('upper\nfirst\nother\n');
  }
  expect((await json('get', 'cased', path('exact'))).done).toHaveLength(5);
  expect((await store('get', 'cased/A.jpg', path('exfat/12:00.jpg'))).err).toContain('does not accept the name');
  expect(sh('ls -A exfat')).not.toContain('.part');
});

test('a copy whose times were rounded is neither downloaded again nor left out of a mirror', async () => {
  sh(
    'mkdir fine; echo a > fine/stays; echo b > fine/goes; touch -d @1600000001.5 fine/*; cp -r fine coarse; touch -d @1600000000 coarse/*',
  );
  await store('put', path('fine'));
  await store('rm', 'fine/goes');
  expect(await json('get', 'fine', path('coarse'), '--mirror')).toMatchObject({
    done: [],
    removed: [path('coarse/goes')],
  });
});

test.each(sample([1, 2, 3], 3))(
  'after random edits, both mirrors give the same tree and do what their dry runs said (seed %i)',
  async (first) => {
    let seed = first * 7_919;
    const pick = (choices) => {
      seed = (seed * 48_271) % 2_147_483_647;
      return choices[seed % choices.length];
    };
    const name = `random${first}`;
    const source = `random${first}`;
    const copy = `strict/copy${first}`;
    const somewhere = () => Array.from({ length: pick([1, 1, 2, 2, 3]) }, () => pick(['a', 'b', 'c'])).join('/');
    const clear = (at) => `room ${at}; rm -rf ${at}`;
    const edits = [
      (at) => `${clear(at)}; echo ${seed % 10} > ${at}; touch -d @${pick([1e9, 1e9, 1.5e9])} ${at}`,
      (at) => `${clear(at)}; echo ${seed % 10} > ${at}; touch -d @${1e9} ${at}; chmod ${pick([444, 600, 755])} ${at}`,
      (at) => `${clear(at)}; mkdir ${at}`,
      (at) => `${clear(at)}; ln -s ${pick(['a', 'b', '..', 'none'])} ${at}`,
      clear,
      () => `if [ -e a -a -e b ]; then mv -T a t; mv -T b a; mv -T t b; fi`,
    ];
    const room =
      'room() { local p=$(dirname $1); [ $p = . ] || { room $p; [ -d $p -a ! -L $p ] || { rm -f $p; mkdir $p; }; }; }';
    const contents = (folder) => [
      describeTree(folder).slice(1),
      sh(`cd ${folder}; find . -type f | sort | xargs md5sum`),
    ];
    const planned = (would, pattern) => would.flatMap((line) => pattern.exec(line)?.[1] ?? []).sort();
    const namesOf = (objects) => objects.map((object) => object.name).sort();
    sh(`mkdir -p strict ${source}; echo stays > ${source}/stays`);
    for (let round = 0; round < 8; round += 1) {
      const script = Array.from({ length: 5 }, () => pick(edits)(somewhere())).join('\n');
      sh(
        `${room}; cd ${source}; chmod -R u+w .\n${script}\nfind . -type d -name ${pick(['a', 'b', 'c', '.'])} -exec chmod 555 {} +`,
      );
      const up = ['put', path(source), '--mirror'];
      const down = ['get', name, path(copy), '--mirror', ...pick([[], [], ['--force']])];
      const upPlan = (await json(...up, '--dry-run')).would;
      const stored = await json(...up);
      const downPlan = (await json(...down, '--dry-run')).would;
      const fetched = await json(...down);
      expect(
        [stored.failed, fetched.failed, fetched.kept, planned([...upPlan, ...downPlan], /^((?:fail|keep) .*)/)],
        script,
      ).toEqual([[], [], undefined, []]);
      expect([planned(upPlan, /^store .* as (.*[^/])$/), planned(upPlan, /^delete (.*)/)], script).toEqual([
        namesOf(stored.done),
        stored.removed.sort(),
      ]);
      expect([planned(downPlan, /^write (\S+)/), planned(downPlan, /^delete (.*)/)], script).toEqual([
        namesOf(fetched.done),
        fetched.removed.sort(),
      ]);
      expect(contents(copy), script).toEqual(contents(source));
    }
  },
);

test('a change that keeps size and date is noticed, also when the earlier comparison is cached', async () => {
  const write = (file, text) => sh(`echo ${text} > ${file}; touch -d 2020-01-01 ${file}`);
  sh('mkdir alike');
  write('alike/x', 'AAAA');
  await store('put', path('alike'));
  await store('get', 'alike', path('alike-copy'));
  const now = Date.now;
  const later = vi.spyOn(Date, 'now').mockImplementation(() => now() + 2_500);
  sh(`find '${mesh.folder}' -path '*/.cache/robonet/folders/*' -delete`);
  expect([(await json('put', path('alike'))).done, (await json('get', 'alike', path('alike-copy'))).done]).toEqual([
    [],
    [],
  ]);
  later.mockRestore();
  expect(sh(`find '${mesh.folder}' -path '*/.cache/robonet/folders/*' -size +0 | wc -l`)).toBe('2\n');
  write('alike/x', 'BBBB');
  expect((await json('put', path('alike'))).done).toHaveLength(1);
  expect((await json('get', 'alike', path('alike-copy'))).kept).toHaveLength(1);
  write('alike-copy/x', 'CCCC');
  await store('get', 'alike', path('alike-copy'), '--mirror', '--force');
  expect(sh('cat alike-copy/*')).toBe('BBBB\n');
  write('alike-copy/x', 'DDDD');
  sh('rm alike/x; echo other > alike/y');
  await store('put', path('alike'), '--mirror');
  expect((await json('get', 'alike', path('alike-copy'), '--mirror')).removed).toEqual([]);
});

test('without --mirror, a folder replaces a stored file, and a file does not replace a stored folder', async () => {
  sh('mkdir -p kinds/d; echo 1 > kinds/f; echo 2 > kinds/d/x');
  await store('put', path('kinds'));
  sh('rm -r kinds/*; mkdir kinds/f; echo 3 > kinds/f/y; echo 4 > kinds/d');
  expect(await json('put', path('kinds'))).toMatchObject({
    removed: ['kinds/f'],
    failed: [{ name: 'kinds/d', error: expect.stringContaining('--mirror') }],
  });
  await store('put', path('kinds/d'), 'kinds/d');
  expect((await json('get', 'kinds', path('kinds-copy'))).failed).toMatchObject([{ name: 'kinds/d' }]);
  expect(sh('cd kinds-copy; find . -type f | sort')).toBe('./d/x\n./f/y\n');
});

test('an error after the first change does not say that nothing was changed', async () => {
  sh('mkdir halfway; echo 1 > halfway/1; echo 2 > halfway/2; mkdir halfway/empty');
  const { ObjectStore } = await import('./object-store.ts');
  const { Fault } = await import('#core/errors/fault.ts');
  const { put } = ObjectStore.prototype;
  const refusing = vi.spyOn(ObjectStore.prototype, 'put').mockImplementation(function (name, ...rest) {
    return name.endsWith('/')
      ? Promise.reject(new Fault('RN-AGENT-001', 'the agent is stopping'))
      : put.call(this, name, ...rest);
  });
  const effects = [
    (await json('put', path('halfway'))).error.effect,
    (await json('put', path('halfway'))).error.effect,
  ];
  refusing.mockRestore();
  expect(effects).toEqual([
    expect.stringMatching(/^The earlier steps of this command stay in effect/),
    'Nothing was changed.',
  ]);
});

test('a mirror keeps a local file whose stored version has no copy left', async () => {
  sh('mkdir album; head -c 9000 /dev/urandom > album/only; echo x > album/other');
  await store('put', path('album'));
  await store('rm', 'album/only');
  sh(`find '${agent.platform('objects').directory}' -path '*/chunks/*' -delete`);
  await store('scrub');
  expect((await store('get', 'album', path('album'), '--mirror')).err).toContain(`kept ${path('album/only')}`);
  expect(readdirSync(path('album'))).toEqual(['only', 'other']);
  expect(await store('restore', '-r', 'album', '--dry-run')).toMatchObject({
    code: 2,
    out: expect.stringContaining('fail to restore album/only'),
  });
});

test('a folder that S3 clients wrote goes down and up without losing their metadata and tags', async () => {
  const metadata = { who: 'me' };
  const attributes = { tags: [['keep', '1']] };
  await agent.client.call(
    'objects.put',
    { name: 'tagged/cat', metadata, attributes },
    { body: Readable.from([Buffer.from('meow')]) },
  );
  await store('get', 'tagged', path('tagged'));
  sh(`chmod 644 tagged/cat; echo half > tagged/.robonet-${'0'.repeat(32)}.part`);
  const before = await agent.client.call('objects.stat', { name: 'tagged/cat' });
  expect((await store('put', path('tagged'), '--mirror')).code).toBe(0);
  expect(await agent.client.call('objects.stat', { name: 'tagged/cat' })).toEqual(before);
  expect((await names('tagged')).join()).not.toContain('.part');
  sh('chmod 600 tagged/cat');
  await store('put', path('tagged'));
  const after = await agent.client.call('objects.stat', { name: 'tagged/cat' });
  expect(after.metadata).toMatchObject({ who: 'me', mode: '100600' });
  expect(await agent.client.call('objects.attributes', { versions: [after.version] })).toMatchObject([{ attributes }]);
});

test('a file that takes the name of a folder says so, and the folder stays reachable', async () => {
  sh('mkdir shadowed; echo 1 > shadowed/a');
  await store('put', path('shadowed'));
  expect((await store('put', path('shadowed/a'), 'shadowed')).err).toContain('write shadowed/ to mean the folder');
  await store('get', 'shadowed/', path('shadowed-copy'));
  expect(readdirSync(path('shadowed-copy'))).toEqual(['a']);
});
