import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { ensureOperatorKey, formatPublicKey } from '#mesh/driver/operator-key.ts';
import { commandOf } from '#test/kit/commands.ts';
import { stub } from '#test/kit/stub.ts';
import { planAnswer, planCancellation } from './answer.ts';

const folder = mkdtempSync(join(tmpdir(), 'robonet-answer-'));
afterAll(() => rmSync(folder, { recursive: true }));

const env = { ROBONET_OPERATOR_KEY: join(folder, 'operator.key') };
const key = formatPublicKey(ensureOperatorKey(env).key.publicKey);
const context = { env, output: stub(), signal: new AbortController().signal };
const { id, by: issuer } = commandOf();

/** Returns a client of the operator kim. It fails the test at any call that could change something. */
function clientWith({ role = 'user', isRemote = false, voter = true, aid = 'another node', ...request }) {
  const answers = {
    request: commandOf(request),
    status: { self: { aid, voter } },
    'approvals.operators': [{ name: 'kim', key, role }],
  };
  return {
    remote: async () => (isRemote ? { meshId: '00' } : undefined),
    call: async (method) => answers[method] ?? expect.unreachable(`${method} was called`),
  };
}

describe('an approval', () => {
  const plan = (situation) => planAnswer(clientWith(situation), { request: id, approves: true }, context);

  test.each([
    ['a user on a voter', {}],
    ['an admin on a node without a vote', { role: 'admin', voter: false }],
    ['a remote admin', { role: 'admin', isRemote: true }],
  ])('is planned for %s', async (_, situation) => {
    expect(await (await plan(situation)).describe()).toContain('approve the request from attic');
  });

  test.each([
    ['a user', {}, 'can be answered only by an admin'],
    ['an admin who has signed', { role: 'admin', operators: ['kim'] }, 'another admin must approve it'],
    ['an admin after the request has expired', { role: 'admin', phase: 'expired' }, 'is not waiting for approval'],
  ])("does not become the node's vote if it is sent remotely by %s", async (_, situation, message) => {
    await expect(plan({ ...situation, isRemote: true })).rejects.toThrow(message);
  });

  test.each([
    ['of a request that was denied', { phase: 'vetoed' }, 'is not waiting for approval'],
    ['by a user on a node without a vote', { voter: false }, 'this node is not a voter'],
  ])('%s is refused in a dry run', async (_, situation, message) => {
    await expect((await plan(situation)).describe()).rejects.toThrow(message);
  });
});

describe('a cancellation', () => {
  const plan = (situation) => planCancellation(clientWith(situation), id, context);

  test.each([
    ['an admin', { role: 'admin' }],
    ['a user on the node that issued the request', { aid: issuer.aid }],
  ])('is planned for %s', async (_, situation) => {
    expect(await (await plan(situation)).describe()).toContain('cancel request 3fa9c2d1');
  });

  test.each([
    ['a user on another node', {}, 'only an admin or the node that issued a request'],
    ['a request that is done', { role: 'admin', phase: 'done' }, 'has already ended'],
  ])('is refused for %s', async (_, situation, message) => {
    await expect(plan(situation)).rejects.toThrow(message);
  });
});
