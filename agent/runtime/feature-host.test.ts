import { once } from 'node:events';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import * as z from 'zod';
import { features } from '#agent/features.ts';
import { pack, unpack } from '#agent/platform/codec/payload.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors, Fault } from '#core/errors/fault.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';

const errors = defineErrors({
  full: {
    code: 'RN-SAMPLE-001',
    title: 'full',
    why: 'A test.',
    effect: 'Nothing was stored.',
    next: 'Make room.',
    retry: 'later',
    exit: EXIT.tryAgain,
  },
});
const full = { code: 'RN-SAMPLE-001', message: 'no room', next: 'Make room.', retry: 'later', exit: 75 };
const spec = {
  summary: '',
  role: 'user',
  risk: 'read',
  access: 'read',
  touches: 'unprotected',
  input: z.object({}),
  output: z.unknown(),
};
const anything = z.looseObject({});
const change = { ...spec, risk: 'write', safeguard: 'transient', timeline: 'try it', input: anything };
const contract = {
  api: {
    'sample.echo': { ...spec, streams: 'bytes' },
    'sample.count': { ...spec, streams: 'items' },
    'sample.fail': spec,
    'sample.undeclared': { ...spec, touches: undefined },
    'sample.unguarded': { ...change, safeguard: undefined },
    'sample.unlisted': { ...change, timeline: undefined },
    'sample.careless': change,
    'sample.approved': { ...change, safeguard: 'approval' },
    'sample.undone': { ...change, safeguard: 'undo' },
    'sample.own': { ...change, safeguard: 'own-node' },
    'sample.careless-stream': { ...change, streams: 'items' },
    'sample.erase': { ...change, loses: { what: 'notes', acceptedBy: 'force' } },
    'sample.key': { ...spec, input: anything, reveals: { what: 'the key {name}', when: 'withKey', field: 'key' } },
  },
  streams: { 'sample.open': { ...change, role: undefined, access: 'work', touches: { admin: 'open it' } } },
  rpc: {
    'sample.hello': { ...spec, input: z.object({ text: z.string().max(5) }) },
    'sample.wait': { ...spec, role: undefined, risk: undefined, access: 'work' },
    'sample.undeclared': { ...spec, touches: undefined },
    'sample.fail': spec,
  },
};
const seen: string[] = [];
const fail = () => {
  throw new Fault(errors.full, 'no room');
};
const NOTES = [
  { id: 'notes:a', text: 'the notes of a' },
  { id: 'notes:b', text: 'the notes of b' },
];
/** What a handler that forgets `dryRun` might do. */
const CHANGES = {
  put: ({ store }) => store.put('note', 1),
  delete: ({ store }) => store.delete('note'),
  transact: ({ store }) => store.transact({ writes: [{ kind: 'put', key: 'note', value: 1 }] }),
  approval: ({ store }) => store.requestApproval({ writes: [{ kind: 'put', key: 'note', value: 1 }] }, ''),
  operation: ({ approvals }) => approvals.request({ name: 'images.setup', input: {} }),
  api: ({ api }) => api.call('kv.put', { key: 'note', value: '1' }),
  rpc: ({ rpc }) => rpc.call('cellar', 'sample.wait', {}, { timeoutMs: 50 }),
  stream: ({ streams }) => Array.fromAsync(streams.open('cellar', 'sample.open', {})),
  object: async ({ use }) => (await (await use('objects')).open()).put('note', [Buffer.from('1')], {}),
};
function start(platform) {
  seen.push(`start ${platform.settings.name}`);
  return {
    losses: { 'sample.erase': () => NOTES },
    streams: { 'sample.open': () => Readable.from(['opened']) },
    api: {
      'sample.undeclared': () => 'ran',
      'sample.unguarded': () => 'ran',
      'sample.unlisted': () => 'ran',
      'sample.careless': ({ how }) => CHANGES[how](platform),
      'sample.approved': ({ how }) => CHANGES[how](platform),
      'sample.undone': ({ key }) => platform.store.raw.put(key, Uint8Array.of(1)),
      'sample.own': () => platform.store.put(`nodes/${platform.members.self().aid}/note`, 1),
      async *'sample.careless-stream'() {
        yield await platform.store.get('note').then(() => 'read');
        yield await CHANGES.put(platform);
      },
      'sample.erase': () => 'erased',
      'sample.key': ({ name }) => (name === 'absent' ? null : { key: name === 'off' ? null : 'secret' }),
      'sample.echo': (_, { body }) => body,
      'sample.fail': fail,
      async *'sample.count'() {
        yield* [1, 2];
        fail();
      },
    },
    rpc: {
      'sample.hello': ({ text }, { from, traceId }) => ({ text, from, traceId }),
      'sample.fail': fail,
      'sample.undeclared': () => 'ran',
      'sample.wait': async (_, { signal, traceId }) => {
        seen.push(`waiting ${traceId}`);
        await once(signal, 'abort');
        seen.push(`aborted ${traceId}`);
      },
    },
  };
}
const sample = { name: 'sample', requires: [], contract: async () => ({ contract }), service: async () => ({ start }) };

let mesh, attic, rpc;
beforeAll(async () => {
  mesh = await startAgents(['attic', 'cellar', 'shed'], { features: [...features, sample] });
  [attic] = mesh.agents;
  ({ rpc } = attic.platform('sample'));
}, 120_000);
afterAll(() => mesh.stop());

test("a command in another node's container is recorded there with its principal, even if it fails", async () => {
  const input = { node: 'cellar', name: 'wiki', container: 'web', command: ['true'] };
  await expect(Array.fromAsync(attic.client.stream('services.exec', input))).rejects.toThrow(/wiki/);
  expect(mesh.agents[1].node.recentEvents(50).map(({ text }) => text)).toContain(
    'attic asked to run a command in a container of wiki',
  );
});

test('a service starts once, on first use, and learns who calls', async () => {
  expect(seen).toEqual([]);
  const [reply] = await Promise.all(
    [1, 2].map(() => rpc.call('cellar', 'sample.hello', { text: 'hi' }, { traceId: 't1' })),
  );
  expect(reply).toEqual({ text: 'hi', from: attic.node.status().self.aid, traceId: 't1' });
  expect(seen).toEqual(['start cellar']);
});

test.each(['attic', 'cellar'])(
  'a call to %s is validated, returns declared errors whole, and can be cancelled or time out',
  async (node) => {
    await expect(rpc.call(node, 'sample.hello', { text: 'too long' })).rejects.toThrow(
      'invalid text: expected at most 5 characters',
    );
    await expect(rpc.call(node, 'sample.fail', {})).rejects.toMatchObject(full);
    const caller = new AbortController();
    const waiting = rpc.call(node, 'sample.wait', {}, { signal: caller.signal, traceId: node, timeoutMs: 60_000 });
    await eventually(() => expect(seen).toContain(`waiting ${node}`));
    caller.abort();
    await expect(waiting).rejects.toMatchObject({ code: 'RN-CLI-003' });
    await eventually(() => expect(seen).toContain(`aborted ${node}`));
    await expect(rpc.call(node, 'sample.wait', {}, { timeoutMs: 50, traceId: `late ${node}` })).rejects.toMatchObject({
      name: 'Fault',
    });
    await eventually(() => expect(seen).toContain(`aborted late ${node}`));
  },
);

test('a method cannot be called with a weaker right than it declares', async () => {
  const reply = await attic.node.request('cellar', 'rpc.member', pack(['1', 'sample.wait', {}, 10_000, '']), 10_000);
  expect(unpack(reply)).toMatchObject([{ message: 'this request needs work access' }]);
});

test('the local API streams bytes in both directions', async () => {
  const chunks = Array.from({ length: 64 }, (_, index) => Buffer.alloc(100_000, index));
  const echoed = await buffer(attic.client.stream('sample.echo', {}, { body: Readable.from(chunks) }));
  expect(echoed.equals(Buffer.concat(chunks))).toBe(true);
  expect(await buffer(attic.client.stream('sample.echo', {}))).toHaveLength(0);
});

test('an error in the middle of a stream or an upload reaches the caller', async () => {
  const items = attic.client.stream('sample.count', {});
  expect([(await items.next()).value, (await items.next()).value]).toEqual([1, 2]);
  await expect(items.next()).rejects.toMatchObject(full);
  await expect(
    attic.client.call('sample.fail', {}, { body: Readable.from(Array(500).fill(Buffer.alloc(100_000))) }),
  ).rejects.toMatchObject(full);
});

test('a database survives a restart and gets only the migrations it lacks', async () => {
  const shed = mesh.agents[2];
  const first = "CREATE TABLE notes (text); INSERT INTO notes VALUES ('kept')";
  await shed.platform('sample').state.database({ migrations: [first] });
  await shed.stop();
  await shed.start();
  const database = await shed
    .platform('sample')
    .state.database({ migrations: [first, 'ALTER TABLE notes ADD pinned DEFAULT 0'] });
  expect(database.prepare('SELECT * FROM notes').all()).toEqual([{ text: 'kept', pinned: 0 }]);
});

test('a method that does not declare its effects is refused', async () => {
  for (const method of ['sample.undeclared', 'sample.unguarded', 'sample.unlisted'])
    await expect(attic.client.call(method, {})).rejects.toThrow('does not declare its effects');
  await expect(rpc.call('cellar', 'sample.undeclared', {})).rejects.toThrow('does not declare its effects');
});

test.each(Object.keys(CHANGES))('a dry run cannot make a change by %s', async (how) => {
  await expect(attic.client.call('sample.careless', { how, dryRun: true })).rejects.toThrow('a dry run tried to');
});

test('a streaming dry run can read, but not write', async () => {
  const items = attic.client.stream('sample.careless-stream', { dryRun: true });
  expect((await items.next()).value).toBe('read');
  await expect(items.next()).rejects.toThrow('a dry run tried to');
  expect(await attic.client.call('sample.careless', { how: 'put' })).toMatchObject({ succeeded: true });
});

describe('for a member without a key, the dispatcher enforces the safeguard', () => {
  const asMember = () => {
    const platform = mesh.agents[1].platform('sample');
    const { name, aid } = platform.members.self();
    return platform.as({ kind: 'node', name, node: aid, role: 'local' }).api;
  };

  test.each(['put', 'delete', 'transact'])('transient and approval refuse a direct %s', async (how) => {
    await expect(asMember().call('sample.careless', { how })).rejects.toThrow('has the safeguard transient');
    await expect(asMember().call('sample.approved', { how })).rejects.toThrow('has the safeguard approval');
  });

  test('also in a stream', async () => {
    await expect(Array.fromAsync(asMember().stream('sample.careless-stream', {}))).rejects.toThrow('the safeguard');
  });

  test('undo permits only the keys of a feature that can revert them', async () => {
    await expect(asMember().call('sample.undone', { key: 'sample/note' })).rejects.toThrow('has the safeguard undo');
    expect(await asMember().call('sample.undone', { key: 'kv/sample' })).toMatchObject({ succeeded: true });
  });

  test("own-node permits the node's own keys, and no other node", async () => {
    expect(await asMember().call('sample.own', { node: 'cellar' })).toMatchObject({ succeeded: true });
    await expect(asMember().call('sample.own', { node: 'attic' })).rejects.toThrow('only an admin may');
  });
});

test('a call must accept each of its losses, and the refusal lists what the preview does', async () => {
  const erase = (input) => attic.client.call('sample.erase', input);
  expect(await attic.client.call('approvals.losses', { method: 'sample.erase' })).toEqual({ losses: NOTES });
  await expect(erase({})).rejects.toMatchObject({ code: 'RN-AGENT-043', losses: NOTES, changedNothing: true });
  await expect(erase({ acceptLosses: ['notes:a'], force: false })).rejects.toMatchObject({
    message: expect.stringMatching(/else: the notes of b$/),
    losses: NOTES,
  });
  for (const input of [{ acceptLosses: ['notes:b', 'notes:a', 'notes:c'] }, { force: true }, { dryRun: true }])
    expect(await erase(input)).toBe('erased');
});

test('each call that returns a key is recorded, and no other', async () => {
  const revealed = () => attic.node.recentEvents(200).filter(({ text }) => text.includes('received the key'));
  for (const name of ['absent', 'off']) await attic.client.call('sample.key', { name, withKey: true });
  await attic.client.call('sample.key', { name: 'door' });
  expect(revealed()).toEqual([]);
  for (const name of ['door', 'door']) await attic.client.call('sample.key', { name, withKey: true });
  expect(revealed()).toMatchObject(Array(2).fill({ code: 'SECRET_REVEALED', text: 'attic received the key door' }));
});

test("a node judges a stream to itself by its opener, and another node's by what that proves", async () => {
  const own = mesh.agents[1].platform('sample');
  const open = ({ streams }, node) => Array.fromAsync(streams.open(node, 'sample.open', {}));
  expect(await open(own, 'cellar')).toEqual(['opened']);
  await expect(open(own.as(own.authority.ofClient()), 'cellar')).rejects.toThrow('only an admin may open it');
  await expect(open(own, 'attic')).rejects.toThrow('only an admin may open it');
});
