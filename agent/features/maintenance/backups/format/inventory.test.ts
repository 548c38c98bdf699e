import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Inventory } from './inventory.ts';

test('whichever generations expire, exactly the files that no kept one lists are deleted', async () => {
  const generations = fc.array(
    fc.record({ versions: fc.subarray(['a', 'b', 'c', 'd', 'e']), isPinned: fc.boolean() }),
    {
      minLength: 1,
    },
  );
  const property = fc.asyncProperty(generations, async (all) => {
    const removed = [];
    const inventory = await Inventory.read({
      numbers: async () => all.map((_, index) => index + 1),
      readGeneration: async (number) => {
        const entries = all[number - 1].versions.map((version) => ({ version }));
        return { generation: { number, time: 0, isFinished: true, entries, fallbacks: [] } };
      },
      removeGeneration: async () => undefined,
      storage: { canDelete: async () => true },
      data: { remove: async ({ version }) => removed.push(version) },
    });
    await inventory.prune({ keep: 1 }, new Set(all.flatMap(({ isPinned }, index) => (isPinned ? [index + 1] : []))));
    const listed = (some) => new Set(some.flatMap(({ versions }) => versions));
    const needed = listed(all.filter((each) => each.isPinned || each === all.at(-1)));
    expect(new Set(removed)).toEqual(listed(all).difference(needed));
    expect(new Set(inventory.files().map(({ version }) => version))).toEqual(needed);
    expect([...needed].every((version) => inventory.isPromised(version))).toBe(true);
  });
  await fc.assert(property, { seed: 93 });
});
