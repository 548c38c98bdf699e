/** The client with Windows' path functions, and files that exist only under their Windows paths. */
import { Readable } from 'node:stream';
import { extract, pack } from 'tar-stream';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { collectSource, readApp } from '#agent/features/deploy/services/public/compose/load.ts';
import { readSource } from '#agent/features/deploy/services/public/compose/read-source.ts';
import { appSource } from '#agent/features/deploy/services/public/source.ts';
import { archiveOf, extractEntry } from '#agent/features/deploy/volumes/public/archive.ts';

const { fs, drives, onDisk, withDrives } = vi.hoisted(() => {
  const real = process.getBuiltinModule('node:fs');
  const root = real.mkdtempSync(`${process.getBuiltinModule('node:os').tmpdir()}/drives-`);
  const locate = (path) =>
    typeof path === 'string' && /^(?:[A-Z]:|\\)\\/.test(path) ? `${root}/${path.replaceAll('\\', '/')}` : path;
  const wrap = (name, value) =>
    typeof value === 'function' && /^[a-z]/.test(name) ? (...input) => value(...input.map(locate)) : value;
  const wrapAll = (module) =>
    Object.fromEntries(Object.entries(module).map(([name, value]) => [name, wrap(name, value)]));
  return { fs: real, drives: root, onDisk: locate, withDrives: wrapAll };
});
vi.mock('node:path', () => ({ ...process.getBuiltinModule('node:path').win32 }));
vi.mock('node:fs', () => ({ ...withDrives(fs), realpathSync: (path) => path }));
vi.mock('node:fs/promises', () => withDrives(fs.promises));
afterAll(() => fs.rmSync(drives, { recursive: true }));

const COMPOSE = String.raw`services:
  web:
    image: localhost/tiny:1
    env_file: .\env\web.env
    volumes:
      - ./data:/data
      - .\config:/config
      - $PWD\site:/www:ro
      - d:\shared\motd:/etc/motd:ro
      - /srv/media:/media
`.replaceAll('\n', '\r\n');

function write(folder, files) {
  for (const [name, text] of Object.entries(files)) {
    const path = `${onDisk(folder)}/${name}`;
    fs.mkdirSync(path.replace(/[^/]+$/, ''), { recursive: true });
    fs.writeFileSync(path, text);
  }
}

/** No program can be started either. */
function runOn(platform) {
  const { platform: real } = process;
  Object.defineProperty(process, 'platform', { value: platform });
  vi.stubEnv('PATH', drives);
  onTestFinished(() => {
    Object.defineProperty(process, 'platform', { value: real });
    vi.unstubAllEnvs();
  });
}

test.each([
  ['C:\\Users\\Zoë Q\\shop', []],
  ['\\\\nas\\apps\\shop', ['.\\compose.yaml']],
  ['C:\\shop', ['c:\\shop\\']],
])('a node reads the project in %s as the client does', (workingDirectory, files) => {
  write('D:\\shared', { motd: 'hello' });
  write(workingDirectory, {
    'compose.yaml': COMPOSE,
    'env/web.env': 'PASSWORD=secret\r\n',
    'config/app/settings.ini': 'on',
    'site/cgi-bin/run': '#!/bin/sh',
  });
  const reading = readApp({ workingDirectory, files, environment: {} });
  const { name, source } = collectSource(reading, { output: { complain: () => undefined } });
  expect(name).toBe('shop');
  expect(source.files).toMatchObject({ 'config/app/settings.ini': {}, 'site/cgi-bin/run': { mode: 0o755 } });
  expect(source.outside).toEqual(['/D:/shared/motd']);

  const { app } = readSource(name, appSource.parse(source), []);
  expect(app.spec).toEqual(reading.app.spec);
  expect([...app.privateValues.values()]).toEqual(['secret']);
  expect(app.spec.containers.web.mounts).toMatchObject([
    { type: 'volume', source: 'dir.data' },
    { type: 'volume', source: 'dir.config' },
    { type: 'files' },
    { type: 'files' },
    { type: 'host', source: '/srv/media' },
  ]);
});

test.each(['win32', 'darwin'])('on %s, a folder is packed without tar, for any user of a container', async (system) => {
  runOn(system);
  write('C:\\config', { 'app/settings.ini': 'on' });
  const modes = {};
  for await (const entry of Readable.from(await Array.fromAsync(archiveOf('C:\\config'))).pipe(extract())) {
    modes[entry.header.name] = entry.header.mode;
    entry.resume();
  }
  expect(modes).toEqual({ '.': 0o777, app: 0o777, 'app/settings.ini': 0o777 });
  await expect(Array.fromAsync(archiveOf('C:\\missing'))).rejects.toThrow('cannot read all of');
});

test('a file is unpacked without tar, and a backslash in its name leads nowhere else', async () => {
  runOn('win32');
  const unpack = (name) => {
    const archive = pack();
    archive.entry({ name }, 'text');
    archive.finalize();
    return extractEntry(archive, 'C:\\out', 'a/b');
  };
  expect(fs.readFileSync(onDisk(await unpack('./a/b')), 'utf8')).toBe('text');
  await expect(unpack('./..\\outside')).rejects.toThrow('cannot be unpacked on Windows');
  expect(fs.existsSync(onDisk('C:\\outside'))).toBe(false);
});
