import { PassThrough } from 'node:stream';
import { expect, test, vi } from 'vitest';
import { hex } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { encodeRequestEntry } from '#mesh/approvals/request.ts';
import { commandOf } from '#test/kit/commands.ts';
import { MESH_ID, requestOf, restartOf } from '#test/kit/electorates.ts';
import { stub } from '#test/kit/stub.ts';
import { approved } from './approval.ts';
import { confirm } from './prompt.ts';
import { sign } from './signing.ts';

const entry = requestOf('ada', restartOf('bob'));
const asked = { request: hex(entry.request.id), meshId: hex(MESH_ID), isIntended: true };

test.each([
  ['the request that was asked for', {}, undefined],
  ['another request', { request: '00' }, 'a different request'],
  ['a request of another mesh', { meshId: '00' }, 'another mesh'],
  ['another order', { isIntended: false }, 'not what you asked for'],
])("an admin's key signs only what was meant, if the agent returns %s", async (_, change, message) => {
  const { request, meshId, isIntended } = { ...asked, ...change };
  const client = {
    call: async () => ({ entry: Buffer.from(encodeRequestEntry(entry)).toString('base64url') }),
    remote: async () => ({ meshId }),
  };
  const signer = { publicKey: new Uint8Array(32), sign: vi.fn(async () => new Uint8Array(64)) };
  const failure = await sign(client, { unlock: async () => signer }, 'confirm', request, () => isIntended).catch(
    String,
  );
  expect(failure).toEqual(message && expect.stringContaining(message));
  expect(signer.sign).toHaveBeenCalledTimes(message === undefined ? 1 : 0);
});

test.each([
  ['confirm', expect.stringContaining('cannot decrypt the request'), 0],
  ['cancel', undefined, 1],
])(
  "an admin's key can only cancel a request whose arguments are encrypted: %s",
  async (action, failure, signatures) => {
    const { request, order } = requestOf('ada', { ...restartOf('bob'), operation: 'file-put' });
    const encoded = encodeRequestEntry({ request, order: { ...order, encrypted: Uint8Array.of(1) } });
    const client = {
      call: async () => ({ entry: Buffer.from(encoded).toString('base64url') }),
      remote: async () => ({ meshId: asked.meshId }),
    };
    const signer = { publicKey: new Uint8Array(32), sign: vi.fn(async () => new Uint8Array(64)) };
    const admin = { unlock: async () => signer };
    expect(await sign(client, admin, action, hex(request.id), () => true).catch(String)).toEqual(failure);
    expect(signer.sign).toHaveBeenCalledTimes(signatures);
  },
);

test.each([
  [true, 'y\n', true],
  [true, '\n', false],
  [false, 'y\n', false],
])('a command is confirmed only by a yes at a terminal: %s, %j', async (isTTY, answer, isConfirmed) => {
  using _stdin = vi
    .spyOn(process, 'stdin', 'get')
    .mockReturnValue(Object.assign(new PassThrough().end(answer), { isTTY }));
  using _question = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  const [{ status }] = await Promise.allSettled([confirm(new AbortController().signal)]);
  expect(status).toBe(isConfirmed ? 'fulfilled' : 'rejected');
});

test.each([
  ['was denied', { phase: 'vetoed' }, Infinity, 'RN-MESH-072'],
  ['has stalled', { phase: 'certified' }, -1, 'RN-ACT-004'],
])('a command does not report a request that %s as done', async (_, fields, patienceMs, code) => {
  const view = {
    id: '0'.repeat(32),
    what: 'reboot',
    outcomes: [],
    decisions: [],
    targets: [],
    waitingFor: null,
    ...fields,
  };
  const call = vi.fn(async () => ({ ...view, phase: 'done' })).mockResolvedValueOnce(view);
  const context = {
    env: { ROBONET_OPERATOR_KEY: '/absent/key' },
    output: stub(),
    signal: new AbortController().signal,
  };
  await expect(approved(stub({ call }), { request: view.id }, context, patienceMs)).rejects.toMatchObject({ code });
});

test.each([
  ['succeeds once another member reports that the node is back', true, undefined],
  ['fails if no member answers again', false, ERROR_CODE.nodeNotBackOnline],
])('the reboot of the node that a remote client uses %s', async (_, canReconnect, code) => {
  const view = commandOf({ operation: 'reboot', phase: 'certified' });
  const call = vi
    .fn(async () => ({ ...view, phase: 'done' }))
    .mockResolvedValueOnce(view)
    .mockRejectedValueOnce(new Fault(ERROR_CODE.agentNotRunning, 'the connection to attic was lost'));
  const client = stub({ call, remote: async () => ({ member: 'attic' }), reconnect: () => canReconnect });
  const context = {
    env: { ROBONET_OPERATOR_KEY: '/absent/key' },
    output: stub(),
    signal: new AbortController().signal,
  };
  expect(await approved(client, { request: view.id }, context).catch((error) => error.code)).toBe(code);
  expect(call).toHaveBeenCalledTimes(canReconnect ? 3 : 2);
});
