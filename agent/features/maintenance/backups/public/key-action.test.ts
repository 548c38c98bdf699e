import { expect, test } from 'vitest';
import { recoveryText } from '#agent/features/storage/objects/public/recovery-file.ts';
import { keyAction } from './key-action.ts';
import { PLAIN_RESTIC } from './key-texts.ts';

const fileOf = (store, secrets) =>
  recoveryText({ storeKey: store.repeat(64), secretsKeys: [secrets.repeat(64)], targets: {} }, PLAIN_RESTIC);
const submit = (copy) => keyAction({}, 'rotation').inputOf({ key: fileOf('a', 'b'), copy });

test('a recovery key takes effect when the saved copy holds it', () => {
  expect(submit(fileOf('a', 'b'))).toMatchObject({ backupKey: 'a'.repeat(64) });
});

test.each([
  ['the backups', fileOf('c', 'b')],
  ['the passwords', fileOf('a', 'c')],
])('a saved copy with another key for %s is refused', (_, copy) => {
  expect(() => submit(copy)).toThrow('Your copy is not this key.');
});
