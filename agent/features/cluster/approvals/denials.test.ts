import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { encodeEndorsement, endorsementMessage } from '#mesh/approvals/endorsement.ts';
import { decodeRequestEntry } from '#mesh/approvals/request.ts';
import { newSigner } from '#test/effects/callers.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { runRobonet } from '#test/kit/command-line.ts';
import { addOperator } from '#test/kit/operators.ts';

/** `a` is the only voter. The admin maya has her key on `b`, where everyone else has none. */
let mesh, a, b;
const asMaya = (agent, words) => runRobonet(agent.client.path, words, undefined, { HOME: join(mesh.folder, 'maya') });
const withoutKey = (words) => runRobonet(b.client.path, words, undefined, { HOME: join(mesh.folder, 'nobody') });

beforeAll(async () => {
  mesh = await startAgents(['a', 'b']);
  [a, b] = mesh.agents;
  expect((await asMaya(a, ['operator', 'add', 'maya'])).code).toBe(0);
  await eventually(async () =>
    expect(JSON.stringify(await b.client.call('approvals.operators', {}))).toContain('maya'),
  );
});
afterAll(() => mesh.stop());

const waiting = () =>
  eventually(async () => {
    const [[view]] = await Promise.all([a, b].map(({ node }) => node.status().approvals));
    expect(b.node.highRiskRequest(view.id).phase).toBe('open');
    return view.id;
  });

test("a waiting command ends with an admin's denial and its reason", async () => {
  const running = withoutKey(['service', 'run', 'reader', '--replicas', '0', '--write', '/srv', '--yes', '--', 'true']);
  const request = await waiting();
  expect((await asMaya(b, ['deny', request, '--reason', 'not that folder'])).code).toBe(0);
  const { code, err } = await running;
  expect(code).not.toBe(0);
  expect(err).toContain('denied by maya (not that folder)');
  await eventually(async () =>
    expect(await a.client.call('services.deployment', { name: 'reader' })).toMatchObject({
      phase: 'failed',
      error: { message: expect.stringContaining('not that folder') },
    }),
  );
  expect((await withoutKey(['requests'])).out).toContain(
    'Your request to install the service reader was denied by maya: "not that folder".',
  );
});

test("a requester whose client has closed finds a voter's denial in `status`, and nobody else does", async () => {
  await b.client.call('set-admission', { admission: 'open' });
  const request = await waiting();
  expect((await a.robonet(['requests'])).out).toContain('b wants to change who may join.\n  - admission: open\n');
  await a.client.call('answer', { request, approves: false, reason: 'too risky' });
  const text = 'your request to change who may join was denied by a: "too risky"';
  await eventually(async () => expect((await withoutKey(['status', '--verbose'])).out).toContain(text.slice(1)));
  const viewer = b.platform('approvals').as((await addOperator(mesh, 'lee', 'viewer')).principalOn(1));
  for (const other of [a.client, viewer.api]) expect(await other.call('approvals.denials', {})).toEqual([]);
});

test('a withdrawn request is not reported as denied', async () => {
  await b.client.call('set-admission', { admission: 'closed' });
  const request = await waiting();
  await asMaya(b, ['requests', 'cancel', request]);
  expect(await b.client.call('request', { request })).not.toHaveProperty('denial');
});

test("only an admin's signature of that request can give the reason of a denial", async () => {
  const admin = await addOperator(mesh, 'kim', 'admin');
  await b.client.call('set-admission', { admission: 'token' });
  const request = await waiting();
  const { digest } = decodeRequestEntry(createNodeCrypto(), await b.node.approvals.entry(request)).request;
  for (const [signer, signed] of [
    [newSigner(), digest],
    [admin.signer, new Uint8Array(32)],
  ]) {
    const signature = await signer.sign(endorsementMessage('cancel', signed));
    const bytes = encodeEndorsement({ action: 'cancel', digest: signed, key: signer.publicKey, signature });
    const input = { endorsement: Buffer.from(bytes).toString('base64url'), denial: { request, reason: 'made up' } };
    await expect(b.client.call('approvals.endorse', input)).rejects.toThrow("needs an admin's cancellation");
  }
  await asMaya(b, ['requests', 'cancel', request]);
  expect(await b.client.call('request', { request })).not.toHaveProperty('denial');
});
