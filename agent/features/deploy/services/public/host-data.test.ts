import { expect, test } from 'vitest';
import { dataPathsOf, otherWrittenPathsOf, writtenPathsOf } from './host-data.ts';

const specOf = (source, readOnly?) => ({ containers: { web: { mounts: [{ type: 'host', source, readOnly }] } } });

test.each([
  '/srv/photos',
  '/run/media/pi/disk/photos',
  '/usr/share/hassio',
  '/usr/local/photos',
  '/tmp/appdata',
  '/var/log/myapp',
  '/var/lib/docker/volumes/db/_data',
  '/etc/pihole',
])('an app keeps data in the writable %s', (path) => {
  expect([writtenPathsOf(specOf(path)), otherWrittenPathsOf(specOf(path))]).toEqual([[path], []]);
});

test.each([
  ...[
    '/dev/bus/usb',
    '/sys',
    '/run/dbus',
    '/var/run/docker.sock',
    '/tmp/.X11-unix',
    '/lib/modules',
    '/etc/localtime',
  ].map((path) => [path, 'runtime']),
  ...['/', '/etc', '/var/log/', '/tmp', '/usr', '/run/unknown', '/var/lib/docker'].map((path) => [path, 'system']),
])('the writable %s is a %s path', (path, kind) => {
  expect([dataPathsOf(specOf(path)), otherWrittenPathsOf(specOf(path))]).toEqual([[], [{ path, kind }]]);
});

test('a restore needs a disk that an app only reads, but not what it reads of the system', () => {
  const paths = ['/run/media/pi/music', '/var/log/nginx', '/usr/share/fonts'];
  expect(paths.flatMap((path) => dataPathsOf(specOf(path, true)))).toEqual(['/run/media/pi/music']);
});
