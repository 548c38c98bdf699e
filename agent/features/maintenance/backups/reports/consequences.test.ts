import { expect, test } from 'vitest';
import { NODE_GONE } from '../model/keys.ts';
import { backupConsequences } from './consequences.ts';

const SHED = { aid: 'id', name: 'shed' };
const ON_DISK = { host: 'shed', path: '/mnt/usb', schedule: {}, lastGood: null };
const ELSEWHERE = { ...ON_DISK, host: 'attic' };
const DEPARTED = { ...ELSEWHERE, schedule: { ended: NODE_GONE } };
const REMOTE = { ...ON_DISK, host: 'any', path: 's3:bucket' };

test.each([
  ['a stop pauses a backup', [ON_DISK], [], 'stop', /^stops/],
  ['a removal loses the only backup', [ON_DISK], [], 'remove', /^loses.*no other backup remains$/],
  ['another backup remains', [ON_DISK, ELSEWHERE], [], 'remove', /^loses.*leaves with shed$/],
  ['one that never ran does not remain', [ON_DISK, { ...ELSEWHERE, schedule: null }], [], 'ban', /no other backup/],
  ['one whose disk has left with its node does not remain', [ON_DISK, DEPARTED], [], 'remove', /no other backup/],
  ['only this node has the credentials', [REMOTE], ['id'], 'remove', /^stops.*only shed runs it/],
  ['another node has them too', [REMOTE], ['id', 'other'], 'remove', /^$/],
])('%s', (_name, all, runners, change, expected) => {
  const answers = backupConsequences({ all, runnersOf: () => runners }, SHED, change);
  expect(answers.map(({ impact, text }) => `${impact}: ${text}`).join()).toMatch(expected);
});
