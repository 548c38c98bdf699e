import { expect, test, vi } from 'vitest';
import { upload } from './transfers.ts';

test.each(['put', 'begin', 'part'])("an upload's step %s accepts a single copy only of a release", async (step) => {
  const client = { call: vi.fn() };
  for (const name of ['robonet-releases/robonet-update.tar', 'taxes.pdf', 'photos/robonet-releases/a.jpg'])
    await upload({ client }, { step, name, upload: 'u', number: 1 }, []);
  expect(client.call.mock.calls.map(([, { acceptRisk }]) => acceptRisk)).toEqual([true, false, false]);
});
