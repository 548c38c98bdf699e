import { Readable } from 'node:stream';
import { expect, test, vi } from 'vitest';
import { SECRET_BYTES_MAX } from './limits.ts';
import { readValue } from './read-value.ts';

const { signal } = new AbortController();

test.each([
  ['an empty line', Buffer.from('\n'), 'the value is empty'],
  ['a null byte', Buffer.from('a\0b'), 'it is not text'],
  ['bytes that are no UTF-8', Buffer.from([0x61, 0xff]), 'save the file as UTF-8'],
  ['too much', Buffer.alloc(SECRET_BYTES_MAX + 1, 'a'), 'the value is too long'],
])('a secret is not read from %s', async (_, bytes, message) => {
  using _stdin = vi.spyOn(process, 'stdin', 'get').mockReturnValue(Readable.from([bytes]));
  await expect(readValue(undefined, signal)).rejects.toThrow(message);
});

test('a secret that Windows PowerShell pipes in UTF-16 is read', async () => {
  const piped = Readable.from([Buffer.from('\ufeffGrüße\r\n', 'utf16le')]);
  using _stdin = vi.spyOn(process, 'stdin', 'get').mockReturnValue(piped);
  expect(await readValue(undefined, signal)).toBe('Grüße');
});

test('a secret is not read from a file that is missing', async () => {
  await expect(readValue('/absent/secret', signal)).rejects.toThrow('/absent/secret: ');
});
