import { expect, test } from 'vitest';
import { withReadableValues } from './readable-values.ts';

test.each([
  ['text', 'release 0.7.0 (bbbbbbbbbbbb) was rolled back', 'release 0.7.0 was rolled back'],
  ['steps', 'Container web runs nginx:1 (7f0c40b1d103).', 'Container web runs nginx:1.'],
  ['message', 'the new version (416d412) of notes failed', 'the new version of notes failed'],
  ['steps', 'Restore the snapshot of today (3-41-1798442098-undo).', 'Restore the snapshot of today.'],
  ['warnings', 'Change the secret app.notes.7f0c40b1d103.', 'Change the passwords of notes.'],
  ['steps', 'Update the packages at "0 2 * * 0" (UTC).', 'Update the packages every Sunday at 02:00 (UTC).'],
])('shows an identifier in %s as words: %s', (key, text, expected) => {
  expect(withReadableValues({ blocks: [{ [key]: text }] })).toEqual({ blocks: [{ [key]: expected }] });
});

test('keeps every clause of a statement, and leaves logs, fields and quoted values as they are', () => {
  const text = 'It failed (416d412)';
  const response = [
    { message: 'web exited; its last line: unknown option --colour', code: text },
    { warnings: ['It failed; its data stays unless you run `robonet app rollback a --with-data`.'] },
    { steps: ['Set the variable ID to "a (7f0c40b1d103)". Run `robonet secret set backup.7f0c40b1d103`.'] },
    { kind: 'text', text },
    { value: text, confirm: text },
    { text, code: true },
  ];
  expect(withReadableValues(response)).toEqual(response);
});

test('a time of today needs no preposition', () => {
  const response = { text: 'It failed at 2027-01-05 12:28:32Z.' };
  expect(withReadableValues(response, () => 'today 12:28:32')).toEqual({ text: 'It failed today 12:28:32.' });
});
