import { expect, test } from 'vitest';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { prepareDrill } from './drill-calls.ts';

/** Returns a drill's target with these links. The nodes that get its calls are collected in `called`. */
function targetWith(links, older: string[] = []) {
  const called = new Set();
  const get = (name) => ({ aid: name, name, link: links[name], access: {}, tags: [], labels: {} });
  const platform = {
    members: { get, list: () => Object.keys(links).map(get) },
    node: { request: async (aid) => void called.add(aid) },
    rpc: {
      async call(aid) {
        if (older.includes(aid)) throw new Fault(ERROR_CODE.invalidRequest, 'no method sentinel.drill-ready');
      },
    },
  };
  return { platform, called };
}

test('a drill also calls a node whose link opens after it was prepared, unless its agent is too old', async () => {
  const links = { laptop: 'open', attic: 'none', cellar: 'none' };
  const { platform, called } = targetWith(links, ['cellar']);
  const makeCalls = await prepareDrill(platform);
  Object.assign(links, { attic: 'open', cellar: 'open' });
  const calling = makeCalls();
  await expect.poll(() => [...called], { timeout: 30_000 }).toEqual(['laptop', 'attic']);
  links.attic = 'none';
  await calling;
  expect([...called]).toEqual(['laptop', 'attic']);
});

test('a drill is refused if a linked agent would take it for an attack', async () => {
  const { platform } = targetWith({ laptop: 'open', attic: 'open' }, ['attic']);
  await expect(prepareDrill(platform)).rejects.toThrow('the agent on attic is too old');
});
