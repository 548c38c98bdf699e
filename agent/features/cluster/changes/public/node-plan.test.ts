import { expect, test } from 'vitest';
import { dependantWarnings } from './node-plan.ts';

const BACKUP = { kind: 'backup', text: 'the backup to /usb on c ends', facts: ['on-schedule the backup to /usb on c'] };
const NAMES = {
  kind: 'name',
  text: 'no other node answers for printer.local and 1 more without c',
  facts: ['reachable printer', 'reachable scanner'],
};

test.each([
  ['the backup to /usb on c', 0],
  ['the backup to /usb on b', 1],
  ['name printer', 0],
  ['name scanner', 1],
  ['workflow printer', 1],
])('beside the consequences, %s gets %d warnings', (what, count) => {
  expect(dependantWarnings([{ what, ends: true, next: '' }], [BACKUP, NAMES])).toHaveLength(count);
});
