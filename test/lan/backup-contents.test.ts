/** An app that writes below the system's folders, and into a single mounted file. */
import { expect, test } from 'vitest';
import { tinyImage } from './stage/container-image.ts';
import { provision, sh } from './stage/backup-site.ts';
import { useLan } from './stage/lan.ts';
import { laptopPrograms } from './stage/programs.ts';

const on = (host, script, stdin?) => sh(lan.host(host), script, stdin);
const lan = useLan(
  () => [
    { name: 'laptop', ownsKey: true, programs: laptopPrograms() },
    { name: 'a', kind: 'full' },
  ],
  () => provision(lan.host('laptop'), 'home', [lan.host('a')]),
);

const PATHS = ['/run/media/pi/usb', '/usr/share/hassio', '/tmp/appdata', '/var/log/myapp'];
const COMPOSE = `
services:
  web:
    image: localhost/tiny:1
    init: true
    volumes: [${PATHS.map((path) => `${path}:/host${path}`).join(', ')}, ./state.json:/state.json]`;
const inApp = (script) => on('laptop', `robonet app exec paths -- sh -c '${script}' </dev/null`);

test('a backup has the host paths and a changed file, and restores them', async () => {
  await on('laptop', 'robonet image push -', await tinyImage({ name: 'localhost/tiny:1', text: 'tiny' }));
  await on('a', `mkdir -p ${PATHS.join(' ')}; mount -t tmpfs usb ${PATHS[0]}`);
  await on('laptop', 'mkdir paths; echo old >paths/state.json; cat >paths/compose.yaml', COMPOSE);
  await on('laptop', 'robonet app up paths --yes');
  await inApp(PATHS.map((path) => `echo kept >/host${path}/file`).join('; '));
  await on('laptop', 'robonet backup run /var/backup --on a --every 1d --system-disk');
  await inApp('echo new >/state.json');
  expect(await on('laptop', 'robonet backup run')).toContain('the backup is complete');
  await inApp('echo newer >/state.json');

  const files = PATHS.map((path) => `${path}/file`).join(' ');
  await on('laptop', 'robonet app down paths --yes');
  await on('a', `rm ${files}`);
  await on('laptop', 'robonet backup restore paths --yes');
  expect(await on('a', `cat ${files}`)).toBe('kept\nkept\nkept\nkept');
  expect(await inApp('cat /state.json')).toBe('new');
}, 120_000);

test('a workflow step that calls `run` ends as its command does', async () => {
  const run = (code) =>
    on(
      'laptop',
      'cat >called.yaml; robonet workflow run called.yaml 2>&1 || echo "exit $?"',
      `name: called\nsteps:\n  dump: {call: run, with: {command: [sh, -c, 'exit ${code}']}}`,
    );
  expect(await run(4)).toMatch(/exit code 4[^]*exit 1$/);
  expect(await run(0)).toContain('succeeded');
}, 60_000);
