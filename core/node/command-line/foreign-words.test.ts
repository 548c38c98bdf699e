import { expect, test } from 'vitest';
import { withForeignSeparator } from './foreign-words.ts';

const options = ['-i, --interactive', '-u, --user <user>', '--on <node>', '--all'].map((flags) => ({ flags }));
const command = { form: '[command...]', isForeign: true };
const spec = {
  verbs: [
    { name: 'run', options, arguments: [command] },
    { name: 'list', options, arguments: [{ form: '[name]' }] },
    {
      name: 'app',
      verbs: [{ name: 'exec', options, arguments: [{ form: '<app>' }, { ...command, mayBeginWithName: true }] }],
    },
  ],
};
const separated = (line) => withForeignSeparator(spec, line.split(' ')).join(' ');

test.each([
  ['app exec feeds db psql --version', 'app exec feeds -- db psql --version'],
  ['app exec feeds psql --help', 'app exec feeds -- psql --help'],
  [
    '--json app exec -iu root feeds --on=a db psql --user x',
    '--json app exec -iu root feeds --on=a -- db psql --user x',
  ],
  ['app exec feeds db git log -- file', 'app exec feeds -- db git log -- file'],
  ['run --on run python3 -V', 'run --on run -- python3 -V'],
])('the options in `%s` belong to the command', (line, expected) => {
  expect(separated(line)).toBe(expected);
});

test.each(['app exec feeds db --on a -u root -- ls --all', 'app exec feeds --all', 'run -- ls --all', 'list x --all'])(
  '`%s` stays as it is',
  (line) => {
    expect(separated(line)).toBe(line);
  },
);

test.each(['app exec feeds ls --all', 'app exec feeds db --on a ls', 'run rm -r x --on b', 'run lsblk --json'])(
  '`%s` is ambiguous',
  (line) => {
    expect(() => separated(line)).toThrow('could also be an option of');
  },
);
