import { expect, test } from 'vitest';
import { editableText, lineEndingOf, withLineEndings } from './editable-text.ts';

test.each(['', 'a\nb', 'a\r\nb\r\n', '\ufeffkühl\n'])('saving %j unchanged gives the same bytes', (original) => {
  const bytes = Buffer.from(original);
  const text = editableText(bytes);
  expect(text).not.toContain('\r');
  expect(withLineEndings(text, lineEndingOf(bytes))).toBe(original);
});

test.each([
  ['Latin-1', Buffer.from('kühl', 'latin1')],
  ['a zero byte', Buffer.from('a\0')],
  ['mixed line endings', Buffer.from('a\r\nb\n')],
  ['a lone carriage return', Buffer.from('a\rb')],
  ['a direction override', Buffer.from('a\u202eb')],
])('a file with %s is not editable', (_name, bytes) => {
  expect(editableText(bytes)).toBeUndefined();
});
