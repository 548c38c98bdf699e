import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import { grouped, parseRecoveryFile, recoveryLines } from './recovery-file.ts';

const fileOf = (seed) => ({
  storeKey: hash('sha256', `a${seed}`),
  secretsKeys: [hash('sha256', `b${seed}`)],
  targets: {},
});
const textOf = (seed) => recoveryLines(fileOf(seed)).join('\n');

test.each(
  Object.entries({
    'in upper case': (text) => text.toUpperCase(),
    'with spaces': (text) => text.replaceAll(/[- ]/g, ' \t ').replace(':', ' :'),
    'without spaces': (text) => text.replaceAll(/[- ]/g, ''),
    'with a group on each line': (text) => text.replaceAll(/-|(?<=:)/g, '\r\n'),
    'on one line': (text) => text.replace('\n', ' '),
    'in another order': (text) => text.split('\n').reverse().join('\n'),
    'without the #': (text) => `The recovery key of a roboNet mesh.\n${text.replace('#', '')}`,
    'without the label': (text) => text.replace('# secrets key:', ''),
    'with letters for digits': (text) => text.replaceAll('0', 'O').replaceAll('1', 'l'),
    'with comments': (text) =>
      `# backup key of 2026\n# the secrets key is below\n# secret key\n${text}\n# backup key\n`,
  }),
)('a key is accepted %s', (_, retype) => {
  for (let seed = 0; seed < 50; seed += 1)
    expect(parseRecoveryFile(retype(textOf(seed)), 'f')).toMatchObject(fileOf(seed));
});

test('a lost, added or wrong character is called a typing error', () => {
  const text = textOf(0);
  for (const typed of [text.slice(1), text.slice(0, -1), `${text}0`, `g${text.slice(1)}`])
    expect(() => parseRecoveryFile(typed, 'f')).toThrow('typing error');
});

test('an inherited key opens the backups', () => {
  const { storeKey } = fileOf(1);
  expect(parseRecoveryFile(`${textOf(0)}\n# backup key: ${grouped(storeKey)}`, 'f')).toMatchObject({ storeKey });
});
