import { expect, test } from 'vitest';
import { utf8 } from '#core/bytes/bytes.ts';
import { HOUR } from '#core/time/time.ts';
import { remoteNodeKey } from '#mesh/admission/remote.ts';
import { encodeFeatureArgs } from '#mesh/approvals/feature-args.ts';
import { decryptRequest, makePrivateRequest, requestScope } from '#mesh/approvals/private-text.ts';
import { decodeRequestEntry, encodeRequestEntry } from '#mesh/approvals/request.ts';
import { requestFault } from '#mesh/approvals/apply.ts';
import { decodeKeyList } from '#mesh/encryption/key-list.ts';
import { Keyring } from '#mesh/encryption/keyring.ts';
import { electorateOf } from '#mesh/ledger/ledger.ts';
import { SESSION_LIMITS } from '#mesh/session/limits.ts';
import { approvalWords, stagedKey } from '#mesh/store/approved.ts';
import { encodeMutation } from '#mesh/store/codec.ts';
import { World, type WorldNode } from '#test/kit/small-world.ts';
import { meshOfNodes, refusalTo, valueOf } from '#test/kit/worlds.ts';
import { writeWords } from '#mesh/approvals/word-args.ts';
import { KeyRegistry } from '#test/sim/crypto/sim-crypto.ts';

const crypto = new KeyRegistry().port();
const argsOf = (command: string) => encodeFeatureArgs({ name: 'tasks.grant-run', input: JSON.stringify({ command }) });
const finalize = { kind: 'finalize-upgrade', dryRun: false } as const;
const versionOf = (node: WorldNode) => node.swarm!.status().mesh!.version;
const holds = ({ disk }: WorldNode, text: string) => Buffer.concat(disk.ledger).includes(text);
const keysOnDisk = ({ disk }: WorldNode) =>
  decodeKeyList(disk.documents.get('keys') ?? new Uint8Array(0))?.siteKeys ?? [];

function run(world: World, node: WorldNode, command) {
  const value = valueOf(node, world.command(node, command), world);
  world.run(2_000);
  return value;
}

function order(world: World, from: WorldNode, target: WorldNode, command: string): string {
  const args = argsOf(command);
  return run(world, from, {
    kind: 'order',
    operation: 'feature-policy',
    args,
    targets: [target.name],
    reason: `why ${command}`,
  }).request;
}

function mark(world: World, voter: WorldNode, device: WorldNode): void {
  const put = (key, value) => encodeMutation({ kind: 'transaction', writes: [{ kind: 'put', key, value }] });
  const staged = put(remoteNodeKey(device.swarm!.self.text), Uint8Array.of(0xc3));
  run(world, voter, { kind: 'store', request: { kind: 'write', mutation: put(stagedKey('1'), staged) } });
  const args = writeWords(approvalWords(crypto, '1', staged));
  run(world, voter, { kind: 'order', operation: 'store-write', args, targets: [], reason: 'mark it' });
}

function install(world: World, node: WorldNode, supportedVersion: number): void {
  world.kill(node);
  node.options = { ...node.options, supportedVersion };
  world.start(node);
  world.run(20_000);
}

test('E-3, E-4, E-5, E-7: a marked member deletes its keys, and reads only the commands that it must run', () => {
  const world = new World(crypto);
  const [voter, member, device] = meshOfNodes(world, 3, 1);
  const ran: string[] = [];
  device.onCall = (_verb, body) => (ran.push(Buffer.from(body).toString()), new Uint8Array(0));
  order(world, voter, member, 'before');
  const known = new Keyring(crypto);
  for (const key of keysOnDisk(device)) known.addSiteKey(key);
  expect(known.siteKeys).toHaveLength(1);
  mark(world, voter, device);

  const other = order(world, voter, member, 'for-member');
  const waiting = order(world, member, device, 'not-approved');
  order(world, voter, device, 'for-device');
  install(world, device, 3);
  expect(ran).toEqual([Buffer.from(argsOf('for-device')).toString()]);
  expect(keysOnDisk(device)).toEqual([]);
  expect(['for-member', 'not-approved', 'for-device'].filter((text) => holds(device, text))).toEqual([]);
  for (const request of [other, waiting]) expect(device.swarm!.request(request)!.what).toContain('encrypted');
  expect(
    decryptRequest({ crypto, keyring: known }, device.swarm!.ledger!.approvals.requests.get(other)!),
  ).toBeUndefined();
  expect(member.swarm!.request(other)).toMatchObject({ reason: 'why for-member', phase: 'done' });
});

test('E-8: the reasons of a denial and of an outcome are encrypted, and survive a snapshot and a lost key file', () => {
  const world = new World(crypto);
  const [voter, member] = meshOfNodes(world, 2, 1, { snapshots: { captureEntries: 8, keptEntriesMax: 0 } });
  member.onCall = () => utf8('told-by-handler');
  const done = order(world, voter, member, 'one');
  const denied = order(world, member, voter, 'two');
  run(world, voter, { kind: 'answer', request: denied, approves: false, reason: 'told-by-person' });
  expect(['told-by-handler', 'told-by-person'].filter((text) => holds(member, text))).toEqual([]);
  for (let count = 0; count < 6; count += 1) order(world, voter, member, 'more');
  world.kill(member);
  voter.disk.documents.delete('keys');
  install(world, voter, 3);
  expect(voter.swarm!.request(denied)).toMatchObject({ reason: 'why two', decisions: [{ why: 'told-by-person' }] });
  expect(voter.swarm!.request(done)!.outcomes[0].why).toBe('told-by-handler');
  expect(keysOnDisk(voter)).not.toEqual([]);
});

test('E-6: a client gets the plaintext that it signs, and text that was not signed is neither shown, approved nor run', () => {
  const world = new World(crypto);
  const [voter, member] = meshOfNodes(world, 2, 1);
  const request = order(world, member, voter, 'shown');
  const entry = run(world, voter, { kind: 'request-entry', request });
  expect(decodeRequestEntry(crypto, entry)!.order).toEqual({
    operation: 'feature-policy',
    args: argsOf('shown'),
    targets: [voter.swarm!.self.aid],
  });

  const { keyring, ledger, self } = member.swarm!;
  const state = ledger!.approvals.requests.get(request)!;
  const writer = { crypto, keyring, entropy: (count) => new Uint8Array(count) };
  const forge = (id: number) => {
    const terms = { ...state.request, id: new Uint8Array(16).fill(id), reason: '' };
    const keys = { signKey: self.signKey, scopeKey: keyring.keysOf(requestScope(terms.id))[0] };
    const [signed, swapped] = ['harmless', 'harmful'].map((command) =>
      makePrivateRequest(writer, keys, terms, { ...state.order, args: argsOf(command) }),
    );
    return { request: signed.request, order: swapped.order };
  };
  const forged = forge(1);
  expect(decryptRequest(writer, forged)).toBeUndefined();
  run(world, voter, { kind: 'submit', entry: encodeRequestEntry(forged) });
  expect(voter.swarm!.request('01010101')!.what).toContain('encrypted');
  const approval = { kind: 'answer', request: '01010101', approves: true, reason: '' };
  expect(refusalTo(world, voter, world.command(voter, approval))).toMatch(/cannot decrypt/);
  expect(requestFault(crypto, ledger!.approvals, { ...electorateOf(ledger!), version: 2 }, forge(2), 1)).toBe(
    'this mesh version has no encrypted requests',
  );
});

test('a mesh encrypts nothing while a remote device or a linked member runs an older agent', () => {
  const world = new World(crypto);
  const [voter, member, device] = meshOfNodes(world, 3, 1, { supportedVersion: 2 });
  mark(world, voter, device);
  install(world, voter, 3);
  expect(refusalTo(world, voter, world.command(voter, finalize))).toMatch(/node-3 runs an older agent$/);
  const early = order(world, voter, device, 'early');
  expect(device.swarm!.request(early)).toMatchObject({ phase: 'done', reason: 'why early' });
  install(world, device, 3);
  world.run(25 * HOUR);
  expect(versionOf(voter)).toBe(2);
  install(world, member, 3);
  world.run(120_000);
  expect(versionOf(device)).toBe(3);
  const late = order(world, voter, member, 'late-command');
  expect(holds(device, 'late-command')).toBe(false);
  expect([early, late].map((request) => member.swarm!.request(request)!.reason)).toEqual([
    'why early',
    'why late-command',
  ]);
});

test('E-1: a key reaches a member whose link is busy', () => {
  const world = new World(crypto);
  const [voter, member] = meshOfNodes(world, 2, 1);
  const [connection] = [...voter.ends.entries()].find(([, end]) => end.other?.node === member)!;
  world.input(voter, { kind: 'backlog', connection, bytes: SESSION_LIMITS.outboundBytesMax * 0.6 });
  const request = order(world, voter, voter, 'busy');
  expect(member.swarm!.request(request)!.reason).toBe('why busy');
});

test('E-4: the only voter keeps its keys if it is marked, and gives them to a member that has lost its own', () => {
  const world = new World(crypto);
  const [voter, member] = meshOfNodes(world, 2, 1);
  const request = order(world, voter, member, 'before');
  mark(world, voter, voter);
  expect(voter.swarm!.store!.get(remoteNodeKey(voter.swarm!.self.text))).toBeDefined();
  install(world, voter, 3);
  for (const name of ['keys', 'keys-copy'] as const) member.disk.documents.delete(name);
  install(world, member, 3);
  expect([voter, member].map((node) => node.swarm!.request(request)!.reason)).toEqual(['why before', 'why before']);
});

test('E-2: a node sends a key only once it has applied the revision of its creation', () => {
  const world = new World(crypto);
  const [voter, member] = meshOfNodes(world, 2, 1);
  const since = voter.swarm!.store!.revision + 1;
  const hasKey = () => keysOnDisk(member).some((key) => key.since === since);
  voter.swarm!.keyring.addSiteKey({ key: new Uint8Array(32).fill(7), since, isTrusted: true });
  install(world, member, 3);
  expect(hasKey()).toBe(false);
  const mutation = encodeMutation({ kind: 'transaction', writes: [{ kind: 'put', key: 'app/a', value: utf8('1') }] });
  run(world, voter, { kind: 'store', request: { kind: 'write', mutation } });
  expect(hasKey()).toBe(true);
});
