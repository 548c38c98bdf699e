import { expect, onTestFinished, test, vi } from 'vitest';
import { stub } from '#test/kit/stub.ts';
import { Registry } from './records/registry.ts';
import { start } from './service.ts';

/**
 * Lets a node look once for stored files that lack a backup or are lost. The mesh has a backup whose sample the file
 * store does not know. Returns the API methods that the node has called.
 */
async function lookForFiles({ mayHaveKey, isStoreInUse, objects }) {
  const list = vi.spyOn(Registry.prototype, 'list').mockReturnValue([{ lastGood: { at: 1, sample: 'v1' } }]);
  onTestFinished(() => list.mockRestore());
  const answers = { 'objects.list': { objects }, 'backups.unknown-versions': ['v1'] };
  const call = vi.fn(async (method) => answers[method]);
  const loops = new Map();
  const local = { list: () => ({ entries: [] }), get: () => (isStoreInUse ? {} : undefined) };
  const keys = stub({ cached: () => keys, local });
  const platform = stub({
    api: { call },
    use: async () => stub(),
    loop: (activity, _options, run) => loops.set(activity, run),
    health: { loop: () => stub() },
    node: { store: { local } },
    store: stub({ at: () => keys }),
    state: stub({ file: () => stub({ isInUse: false, readJson: () => ({}) }) }),
    members: stub({ self: () => ({ access: { rights: { work: mayHaveKey } } }) }),
  });
  await (await start(platform)).ready();
  await loops.get('looking for data without a backup')();
  return call.mock.calls.map(([method]) => method);
}

test.each([
  [{ mayHaveKey: true, isStoreInUse: true, objects: [{ name: 'photo' }] }, ['objects.list']],
  [{ mayHaveKey: true, isStoreInUse: true, objects: [] }, ['objects.list', 'backups.unknown-versions']],
  [{ mayHaveKey: true, isStoreInUse: false, objects: [] }, ['backups.unknown-versions']],
  [{ mayHaveKey: false, isStoreInUse: true, objects: [] }, []],
])("a node reads the file store only if it may have the store's key: %j", async (node, methods) => {
  expect(await lookForFiles(node)).toEqual(methods);
});
