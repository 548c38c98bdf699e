import { expect, test } from 'vitest';
import { Losses } from './losses.ts';

test('a scrub follows a move that has left chunks, also after a restart, and names what it cannot replace', async () => {
  let saved;
  let scrubs = 0;
  const file = {
    isInUse: true,
    readJson: (parse) => ({ value: saved && parse(saved) }),
    writeJson(value) {
      saved = value;
    },
  };
  async function* stream() {
    scrubs += 1;
    yield { unavailable: ['photo'] };
  }
  const platform = { state: { file: () => file }, api: { stream }, store: { raw: { local: new Map() } } };
  new Losses(platform).requestScrub('move');
  await new Losses(platform).scrubIfRequested();
  await new Losses(platform).scrubIfRequested();
  expect(scrubs).toBe(1);
  expect(new Losses(platform).problems()).toMatchObject([
    { severity: 'critical', text: expect.stringContaining('"photo"') },
  ]);
});
