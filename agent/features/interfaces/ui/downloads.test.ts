import { expect, test } from 'vitest';
import { Fault } from '#core/errors/fault.ts';
import { Downloads } from './downloads.ts';
import { errors } from './errors.ts';

async function download(chunks, fault) {
  const downloads = new Downloads();
  async function* open() {
    yield* chunks.map((text) => Buffer.from(text));
    if (fault !== undefined) throw fault;
  }
  const ticket = downloads.offer({}, { name: 'wiki/pages.tar', size: undefined, open }).split('/')[1];
  const response = await downloads.serve(ticket, new AbortController().signal);
  return { response, end: () => downloads.awaitEnd(ticket) };
}

const unmounted = new Fault(errors.pageOutOfDate, '/mnt/usb holds no backup', { next: 'Mount its disk.' });

test('a download that cannot begin is an error with its cause, and no file', async () => {
  const { response, end } = await download([], unmounted);
  expect([response.status, response.headers.has('content-disposition')]).toEqual([502, false]);
  expect(await response.text()).toBe(
    'the download of pages.tar has failed: /mnt/usb holds no backup. Mount its disk.\n',
  );
  await expect(end()).rejects.toMatchObject({ next: 'Mount its disk.' });
});

test('a download that fails midway does not end as a whole file, and the page learns why', async () => {
  const { response, end } = await download(['a'.repeat(200_000), 'b'], unmounted);
  await expect(response.text()).rejects.toThrow();
  await expect(end()).rejects.toThrow('holds no backup');
});

test.each([[[]], [['a', 'b']]])('a whole download of %j ends without a fault', async (chunks) => {
  const { response, end } = await download(chunks);
  expect(await response.text()).toBe(chunks.join(''));
  await expect(end()).resolves.toBeUndefined();
});
