import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { StagingArea } from '#agent/features/work/files/staging-area.ts';
import { Transfers } from '#agent/features/work/files/transfers.ts';
import { Fault } from '#core/errors/fault.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
import { fileStreamsOver, NO_STREAMS } from '#test/kit/streams.ts';
import { copyFolder } from './copying.ts';
import { thisMachine } from './machine.ts';
import type { Performer } from './performer.ts';
import { placeFile } from './placing.ts';

const [attic, shed] = ['attic', 'shed'].map((name) => ({
  name,
  aid: `rn1${name}`,
  fingerprint: name,
  self: name === 'attic',
  liveness: 'up',
}));
const status = { nodes: [attic, shed], self: attic } as unknown as StatusView; // as much as is looked at

let folder: string;
let from = '';
let to = '';
let events: string[];
let copying: Performer;
/** Called with each verb before shed answers. */
let before: (verb: string) => void;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'copying-'));
  chmodSync(folder, 0o755);
  from = join(folder, 'from');
  to = join(folder, 'to');
  for (const path of [from, to]) mkdirSync(path, { mode: 0o755 });
  events = [];
  before = () => undefined;
  const there = new Transfers(
    {
      status: () => ({ ...status, self: shed }) as unknown as StatusView,
      request: () => Promise.reject(new Error('it asks nobody')),
    },
    NO_STREAMS,
    new StagingArea(join(folder, 'a')),
    { clips: from },
  );
  const request = async (_aid: string, verb: string, body: Uint8Array): Promise<Uint8Array> => {
    before(verb);
    const answer = await there.answer(verb as 'file.read', body, 'rn1attic');
    if (answer.length > 3_936) throw new Fault('RN-MESH-022', 'shed: the answer is too large');
    return answer;
  };
  const staging = new StagingArea(join(folder, 'arrivals'));
  const mesh = {
    status: () => status,
    record: ({ code, text }: { readonly code: string; readonly text: string }) => events.push(`${code} ${text}`),
  };
  const placer = placeFile({ ...thisMachine(), hasSystemd: false }, staging);
  const streams = fileStreamsOver(() => transfers);
  const transfers = new Transfers({ status: () => status, request }, streams, staging, { clips: to });
  copying = copyFolder({
    mesh,
    folders: { clips: to },
    transfers,
    staging,
    placer,
  });
});
afterEach(() => {
  rmSync(folder, { recursive: true, force: true });
});
const put = (name: string, text: string): void => writeFileSync(join(from, name), text, { mode: 0o644 });

it('Q-29 copies what is new, and leaves what is there', async () => {
  put('one.mp4', 'one');
  put('two.mp4', 'x'.repeat(10_000));
  put('empty', '');
  put('.hidden', 'no');
  mkdirSync(join(from, 'folder'));
  symlinkSync('/etc/passwd', join(from, 'link'));
  writeFileSync(join(to, 'one.mp4'), 'mine');
  expect(await copying.look(['clips', 'shed'])).toEqual({
    can: true,
    text: `2 of 3 files are new (9.8 KiB), for ${to}`,
  });
  expect(await copying.act(['clips', 'shed'], 'rn1attic')).toBe('2 of 2 new files copied, 1 already present');
  expect([
    readdirSync(to).sort(),
    readFileSync(join(to, 'one.mp4'), 'utf8'),
    readFileSync(join(to, 'two.mp4')).length,
  ]).toEqual([['empty', 'one.mp4', 'two.mp4'], 'mine', 10_000]);
  expect(events).toEqual([
    `FILES_COPIED from shed into ${to}: 2 of 2 new files copied, 1 already present (empty, two.mp4)`,
  ]);
  expect(await copying.act(['clips', 'shed'], 'rn1attic')).toBe('nothing new, 3 already present');
});

it('lists folders of many files', async () => {
  for (let count = 0; count < 300; count += 1) put(`clip-${String(count).padStart(3, '0')}.mp4`, '');
  expect(await copying.look(['clips', 'shed'])).toMatchObject({ text: expect.stringMatching(/^300 of 300 files/) });
});

it('goes on with the others where one fails, and says which', async () => {
  for (const name of ['a', 'b', 'c']) put(name, name);
  chmodSync(join(from, 'b'), 0o600);
  await expect(copying.act(['clips', 'shed'], 'rn1attic')).rejects.toThrow(
    /^2 of 3 new files copied, 0 already present; b: shed: \S+ is not world-readable/,
  );
  expect(readdirSync(to).sort()).toEqual(['a', 'c']);
});

it('takes no file that is another by then, and replaces none that came meanwhile', async () => {
  put('a', 'aaaa');
  before = (verb) => {
    if (verb === 'file.read') put('a', 'bbbb');
  };
  await expect(copying.act(['clips', 'shed'], 'rn1attic')).rejects.toThrow(
    /a: (the checksum does not match|.* was changed while it was read)/,
  );
  before = (verb) => {
    if (verb === 'file.read') writeFileSync(join(to, 'a'), 'mine');
  };
  await expect(copying.act(['clips', 'shed'], 'rn1attic')).rejects.toThrow('was created in the meantime');
  expect([readdirSync(to), readFileSync(join(to, 'a'), 'utf8')]).toEqual([['a'], 'mine']);
});

it('touches only folders that both have named', async () => {
  expect(await copying.look(['photos', 'shed'])).toMatchObject({
    can: false,
    text: expect.stringContaining('it has no folder named photos: add `folders: { photos: /ABSOLUTE/PATH }`'),
  });
  await expect(copying.act(['photos', 'shed'], 'rn1attic')).rejects.toThrow('it has no folder named photos');
  rmSync(from, { recursive: true });
  expect(await copying.look(['clips', 'shed'])).toMatchObject({
    can: false,
    text: expect.stringMatching(/^shed: there is no folder/),
  });
});

it('reports an incomplete copy of a file that was still being written when it was copied', async () => {
  put('a', 'half');
  await copying.act(['clips', 'shed'], 'rn1attic');
  put('a', 'half, and the rest');
  put('b', 'b');
  await expect(copying.act(['clips', 'shed'], 'rn1attic')).rejects.toThrow(
    /^1 of 1 new files copied, 1 already present; a: the local file is shorter than on shed/,
  );
  rmSync(join(to, 'a'));
  await copying.act(['clips', 'shed'], 'rn1attic');
  expect(readFileSync(join(to, 'a'), 'utf8')).toBe('half, and the rest');
});
