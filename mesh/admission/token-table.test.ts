import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { TokenTable } from './token-table.ts';

// Some begin alike, so that their marks are the same.
const NUMBERS = ['0000000a', '0000000b', '0000000c', 'fffffff0', 'fffffff1', '12345678'];

test('a table holds what a Map would, in its order, and those before it stay as they were', async () => {
  const step = fc.record({ text: fc.constantFrom(...NUMBERS), isOver: fc.boolean(), countMax: fc.nat(NUMBERS.length) });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      const map = new Map<string, (typeof steps)[number]>();
      let newest = new TokenTable<(typeof steps)[number]>();
      const history = steps.map((token) => {
        for (const [text, { isOver }] of map) if (isOver && map.size > token.countMax) map.delete(text);
        newest = newest.trimmed(token.countMax, ({ isOver }) => isOver).with(token);
        return { table: newest, model: new Map(map.set(token.text, token)) };
      });
      for (const { table, model } of history) {
        expect(table.all).toEqual([...model.values()]);
        for (const text of [...NUMBERS, 'no number'])
          expect([table.has(text), table.get(text)]).toEqual([model.has(text), model.get(text)]);
      }
    }),
  );
});
