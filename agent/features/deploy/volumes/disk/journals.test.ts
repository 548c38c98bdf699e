import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { JOURNAL_ARGUMENTS, PERL, snapshotWithJournals } from './journals.ts';
import { CHANGE_WATCH, COPY_JOURNALS, WITHDRAW_JOURNALS } from './shell/scripts.ts';

const STORE = '.robonet-beside/web/app.db.journals';
const WAL = 'layer/app/app.db-wal';

/** A container that has registered /app/app.db. A copy of the folder `live` stands for a snapshot. */
function nodeWith(files) {
  const root = fs.mkdtempSync(join(tmpdir(), 'journals-'));
  onTestFinished(() => fs.rmSync(root, { recursive: true }));
  const write = (added) => {
    for (const [path, text] of Object.entries(added)) {
      fs.mkdirSync(dirname(join(root, path)), { recursive: true });
      if (text.startsWith('-> ')) fs.symlinkSync(join(root, text.slice(3)), join(root, path));
      else fs.writeFileSync(join(root, path), text);
    }
  };
  const registration = ['notes', `${root}/layer`, '/app/app.db', `${root}/live/data`, 'app.db', STORE].join('\0');
  write({ 'registry/notes.web/app.db': registration, 'live/data/app.db': 'pages', 'layer/bin': '', ...files });
  const perl = (script, ...words) =>
    execFileSync(PERL, ['-e', script, `${root}/registry`, ...JOURNAL_ARGUMENTS.slice(1), ...words], {
      encoding: 'utf8',
    });
  const run = async (command) => perl(COPY_JOURNALS, command, `${root}/live`).split('\n').filter(Boolean);
  const pause = vi.fn(async () => ({ end: resume, ended: Promise.resolve() }));
  const resume = vi.fn();

  /** `meanwhile` runs between each copy and its snapshot, unless the service is paused and the pause lasts. Returns the number of attempts. */
  const snapshot = async (meanwhile = (_attempt) => undefined, { pauseLasts = true } = {}) => {
    let attempts = 0;
    await snapshotWithJournals({
      copy: () => run('copy'),
      check: () => run('check'),
      take: async () => {
        attempts += 1;
        if (pause.mock.calls.length === 0 || !pauseLasts) meanwhile(attempts);
        fs.rmSync(`${root}/snapshot`, { recursive: true, force: true });
        fs.cpSync(`${root}/live/data`, `${root}/snapshot`, { recursive: true, verbatimSymlinks: true });
        return 'taken';
      },
      drop: async () => fs.rmSync(`${root}/snapshot`, { recursive: true }),
      pause,
    });
    return attempts;
  };
  const stored = () => {
    const path = `${root}/snapshot/${STORE}/stored.app.db-wal`;
    return fs.existsSync(path) ? fs.readFileSync(path, 'utf8') : undefined;
  };
  const stamp = () => fs.readlinkSync(`${root}/snapshot/${STORE}/stamp`);
  // The script's functions, with a stand-in for what needs btrfs.
  const watch = CHANGE_WATCH.replace(/^ +ioctl\(\$handle, \$BTRFS_IOC_GET.*$/m, '').replace(/^\$\| = 1;[^]*/m, '');
  const isOutdated = () => perl(`${watch} print describe($pool)`, `${root}/live`, root, '0').endsWith(':1');
  const withdraw = (volume) => perl(WITHDRAW_JOURNALS, `${root}/live`, volume);
  return { root, write, snapshot, stored, stamp, withdraw, isOutdated, pause, resume };
}

const stampOf = (text) => `${text.length} ${createHash('md5').update(text).digest('hex')}`;

describe.runIf(process.platform === 'linux')('a snapshot of a running container', () => {
  test('has the WAL beside its mounted file, with the stamp of that file', async () => {
    const { snapshot, stored, stamp, write } = nodeWith({ [WAL]: 'commit'.repeat(2_000) });
    expect(await snapshot()).toBe(1);
    expect([stored(), stamp()]).toEqual(['commit'.repeat(2_000), stampOf('pages')]);
    write({ [WAL]: 'shorter' });
    await snapshot();
    expect([stored(), stamp()]).toEqual(['shorter', stampOf('pages')]);
  });

  test('is due when only the WAL has changed', async () => {
    const { snapshot, isOutdated, write } = nodeWith({ [WAL]: 'first' });
    await snapshot();
    expect(isOutdated()).toBe(false);
    write({ [WAL]: 'other' });
    expect(isOutdated()).toBe(true);
  });

  test('has no WAL that the app has deleted', async () => {
    const { root, snapshot, stored, stamp } = nodeWith({ [WAL]: 'commit' });
    await snapshot();
    fs.rmSync(join(root, WAL));
    await snapshot();
    expect(stored()).toBeUndefined();
    expect(stamp).toThrow('ENOENT');
  });

  test('is repeated if the database is written after its WAL was copied', async () => {
    const { snapshot, stored, stamp, write, pause } = nodeWith({ [WAL]: 'old' });
    await snapshot((attempt) => attempt === 1 && write({ 'live/data/app.db': 'PAGES', [WAL]: 'new' }));
    expect([stored(), stamp()]).toEqual(['new', stampOf('PAGES')]);
    expect(pause).not.toHaveBeenCalled();
  });

  test('pauses a service that writes during each attempt, and resumes it', async () => {
    const { snapshot, stored, stamp, write, pause, resume } = nodeWith({ [WAL]: 'old' });
    await snapshot((attempt) => write({ 'live/data/app.db': `pages ${attempt}`, [WAL]: `log ${attempt}` }));
    expect([stored(), stamp()]).toEqual(['log 2', stampOf('pages 2')]);
    expect(pause).toHaveBeenCalledExactlyOnceWith(['notes']);
    expect(resume).toHaveBeenCalledOnce();
  });

  test('is repeated if the pause has ended too early', async () => {
    const { snapshot, stored, stamp, write } = nodeWith({ [WAL]: 'old' });
    const save = (attempt) =>
      attempt <= 3 && write({ 'live/data/app.db': `pages ${attempt}`, [WAL]: `log ${attempt}` });
    await snapshot(save, { pauseLasts: false });
    expect([stored(), stamp()]).toEqual(['log 3', stampOf('pages 3')]);
  });

  test('fails, and is not kept, if no pause lasts', async () => {
    const { root, snapshot, write, pause, resume } = nodeWith({ [WAL]: 'old' });
    const save = (attempt) => write({ 'live/data/app.db': `pages ${attempt}`, [WAL]: `log ${attempt}` });
    await expect(snapshot(save, { pauseLasts: false })).rejects.toThrow('a mounted file of notes was written');
    expect(fs.existsSync(`${root}/snapshot`)).toBe(false);
    expect(resume).toHaveBeenCalledTimes(pause.mock.calls.length);
  });

  test.each([
    ['is not repeated for a file without a journal', {}, 1],
    ['is repeated if a transaction has begun meanwhile', { 'layer/app/app.db-journal': 'undo' }, 2],
  ])('%s', async (_, files, attempts) => {
    const { snapshot, write } = nodeWith({ 'layer/app/app.db': '' });
    expect(await snapshot((attempt) => attempt === 1 && write({ 'live/data/app.db': 'more pages', ...files }))).toBe(
      attempts,
    );
  });

  test.each([
    ['a journal', { [WAL]: '-> node/app.db-wal' }],
    ['its folder', { 'layer/app': '-> node' }],
  ])('has no file of the node if %s is a link', async (_, files) => {
    const { snapshot, stored } = nodeWith({ 'node/app.db-wal': 'private', ...files });
    await snapshot();
    expect(stored()).toBeUndefined();
  });

  test.each(['.robonet-beside', `${STORE}/stored.app.db-wal`])('writes nothing through a link at %s', async (path) => {
    const target = path === '.robonet-beside' ? 'node' : 'node/file';
    const { root, snapshot, stored } = nodeWith({
      [WAL]: 'commit',
      'node/file': '',
      [`live/data/${path}`]: `-> ${target}`,
    });
    await snapshot();
    expect([stored(), fs.readdirSync(`${root}/node`), fs.statSync(`${root}/node/file`).size]).toEqual([
      'commit',
      ['file'],
      0,
    ]);
  });
});

test.each([
  ['data', undefined],
  ['other', 'commits'],
])('after a restore of the volume %s, a snapshot has of the WAL that a crash has left: %s', async (volume, wal) => {
  const { withdraw, snapshot, stored } = nodeWith({ [WAL]: 'commits' });
  withdraw(volume);
  await snapshot();
  expect(stored()).toBe(wal);
});
