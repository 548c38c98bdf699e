import { expect, test } from 'vitest';
import { featureText, storeWriteText, wordsText } from './order-text.ts';

const DIGEST = '0123456789abcdef'.repeat(4);
const feature = (name: string, input: unknown) => featureText({ name, input: JSON.stringify(input) }, 'attic');

test('a grant shows the command and every right, without its token', () => {
  expect(
    feature('tasks.grant-run', {
      grant: { user: 'pi', write: ['/srv', '/mnt'] },
      secrets: {},
      command: 'id -u',
      digest: DIGEST,
    }),
  ).toBe('run "id -u" on attic (grant: user=pi write=/srv,/mnt); not shown: any input and files');
  expect(feature('tasks.grant-skill', { skill: 'snap', grant: {}, secrets: { PW: 'db' } })).toBe(
    'grant rights to the skill snap on attic (secrets: PW=db)',
  );
});

test.each([
  ['tasks.grant-run', 'command', 300],
  ['pools.grant', 'command', 300],
  ['apply.provide', 'what', 400],
  ['workflows.grant', 'steps', 600],
  ['plugins.run-script', 'start', 200],
])('%s is flagged if its %s may have been cut', (name, field, length) => {
  expect(feature(name, { [field]: 'id'.padEnd(length) })).toMatch(/^do more than this node CAN SHOW/);
  expect(feature(name, { [field]: 'id'.padEnd(length - 1) })).not.toContain('CAN SHOW');
});

test('unexpected input is shown, and user text cannot pass for other fields', () => {
  expect(feature('drills.inject', { id: '1', fault: 'split', observer: 'b', more: 1 })).toBe(
    'run the drill split on attic (more: 1)',
  );
  expect(feature('tasks.grant-run', { command: 'id on shed (grant: {digest}', grant: { user: 'root' } })).toBe(
    'run "id on shed (grant: {digest}" on attic (grant: user=root); not shown: any input and files',
  );
  expect(feature('tasks.grant-run', ['x'])).toBe('run tasks.grant-run ["x"] on attic, which this node CANNOT EXPLAIN');
  expect(featureText({ name: 'tasks.grant-run', input: '{' }, '')).toBe(
    'run tasks.grant-run {, which this node CANNOT EXPLAIN',
  );
});

test.each([
  ['put config/approved/changes/00000001', 'change the configuration'],
  ['2 writes: put services/trusted/definitions/web, put services/approved/web/a547', 'change the service web'],
  [
    '2 writes: put plugins/trusted/greet, put plugins/approved/grants/1/2',
    'install the plugin greet, change plugin permissions',
  ],
  [
    '6 writes: delete secrets/approved/db, delete-prefix secrets/nodes/rn1a/db/, delete-pre...',
    'revoke the secret db (6 writes, not all shown)',
  ],
  [
    '2 writes: put config/approved/changes/00000001, put secrets/approved/db',
    'change the configuration, set the secret db',
  ],
  ['put valves/approved/$&', 'change protected data of valves'],
])('the writes "%s" read "%s"', (summary, text) => {
  expect(storeWriteText(summary)).toBe(text);
});

test('a file is described by its path, mode and short checksum', () => {
  expect(wordsText('file-put', ['/etc/motd', DIGEST, '0644'])).toBe('/etc/motd, mode 0644, SHA-256 0123456789ab');
  expect(wordsText('file-put', ['/srv', DIGEST, 'folder:site'])).toBe('/srv, folder site, SHA-256 0123456789ab');
  expect(wordsText('package-update', ['a', 'b', 'c'])).toBe('a b c');
});
