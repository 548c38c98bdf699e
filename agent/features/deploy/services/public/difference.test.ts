import { expect, test } from 'vitest';
import { describeFields, diffOf, fieldDiffs, fieldStep } from './difference.ts';
import { volumeNameOf, volumeTitle } from './volume-names.ts';

const app = (web, rest = {}) => ({ containers: { web: { image: 'nginx', ...web } }, ...rest });

test.each([
  ['data', '', 'volume data'],
  ['data/db', 'dir.', 'volume dir.data.db'],
  ['config.yml', 'dir.', 'volume for ./config.yml'],
  ['../etc/conf.d', 'dir.', 'volume for ../etc/conf.d'],
  ['db/var/lib/mysql', 'anon._', 'volume for /var/lib/mysql in db'],
])('the volume of %s is named by what the owner wrote', (origin, prefix, title) => {
  expect(volumeTitle(volumeNameOf(origin, prefix))).toBe(title);
});

test('a difference has words and units, and no JSON or generated name', () => {
  const source = volumeNameOf('conf.d', 'dir.');
  const after = app(
    {
      mounts: [{ type: 'volume', source, target: '/etc/app' }],
      healthCheck: { command: ['true'], intervalMs: 3_000 },
      dependsOn: { myDb: 'healthy' },
      memoryBytes: 2 ** 28,
      privileged: true,
    },
    { secrets: { APP_VALUES: 'app.shop.7f0c40b1d103' }, volumes: { [source]: { copies: 1 } }, publish: {} },
  );
  expect(describeFields(fieldDiffs(app({}), after))).toEqual([
    '~ web',
    '  + mount /etc/app: volume for ./conf.d',
    '  + health check: command "true"; interval 3s',
    '  + dependencies: myDb: healthy',
    '  + memory limit: 256 MiB',
    '  + privileged mode: on',
    'secrets: the passwords of shop',
    'volumes: ./conf.d (1 copy)',
    "published name: the app's own name with .local",
  ]);
});

test('reports a changed field even if its old and new values are displayed alike', () => {
  const secret = (digest) => ({ secrets: { APP_VALUES: `app.shop.${digest.repeat(12)}` } });
  expect(fieldDiffs(secret('a'), secret('b')).map(fieldStep)).toEqual(['change the secrets to the passwords of shop']);
  expect(diffOf({ memoryBytes: 2 ** 28 }, { memoryBytes: 2 ** 28 + 1 })).toEqual(['memory limit: changed']);
  const tmpfs = (mode) => app({ mounts: [{ type: 'tmpfs', target: '/tmp', mode }] });
  expect(diffOf(tmpfs(0o700), tmpfs(0o777))).toEqual(['container web, mount: changed']);
  expect(diffOf(app({ ports: [] }), app({}))).toEqual([]);
});
