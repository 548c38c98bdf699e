import { describe, expect, test } from 'vitest';
import { digestOf } from '#agent/platform/operations/signature.ts';
import { changeOrderOf, signedDeployment, spreading } from './operations.ts';

const put = (key, value = true) => ({ kind: 'put', key, value });
const remove = (key) => ({ kind: 'delete', key });

describe("an app's signed change", () => {
  const secret = 'app.wiki.0123456789ab';
  const change = { name: 'wiki', revision: 3, version: 'v2', replicas: 1, secrets: [secret, 'shared'] };
  const own = [
    put('services/trusted/definitions/wiki', {}),
    put('services/approved/wiki/v2'),
    put('services/approved/_scopes/wiki/v2', { replicas: 1 }),
    remove('services/approved/wiki/v0'),
    put(`secrets/approved/${secret}`, {}),
    remove('secrets/approved/app.wiki.ffffffffffff'),
    { kind: 'delete-prefix', prefix: 'secrets/nodes/NODE/app.wiki.ffffffffffff/' },
  ];

  test('lets no reader of its record test a guess of a password against its digest', () => {
    const plan = { ...change, spec: { replicas: 1, secrets: {} } };
    const request = { name: 'wiki', target: { kind: 'edit', variables: { PASSWORD: 'quince' } } };
    const { input, privateData } = changeOrderOf(plan, request, 'NODE');
    expect(input.privateDigest).toBe(digestOf(privateData));
    expect(input.privateDigest).not.toBe(changeOrderOf(plan, request, 'NODE').input.privateDigest);
    expect(JSON.stringify(input)).not.toContain(privateData.salt);
  });

  test('covers its definition, its approval and its secret', () => {
    expect(signedDeployment.approves(change, { writes: own })).toBe(true);
  });

  test.each([
    ['another version', put('services/approved/wiki/v3')],
    ['another app', put('services/approved/notes/v2')],
    ['more replicas', put('services/approved/_scopes/wiki/v2', { replicas: 9 })],
    ["the end of another app's approval", remove('services/approved/notes/v1')],
    ['unattended updates', put('services/approved/_updaters/wiki/0', {})],
    ['a shared secret that it uses', put('secrets/approved/shared', {})],
    ["another app's secret", remove('secrets/approved/app.notes.0123456789ab')],
    ['a secret that it does not use', put('secrets/approved/app.wiki.ffffffffffff', {})],
    ['the deletion of its own secret', remove(`secrets/approved/${secret}`)],
    ['another feature', put('backups/approved/recovery-key', '')],
    ['all definitions', { kind: 'delete-prefix', prefix: 'services/trusted/definitions/' }],
    ['a rule', { kind: 'rule', prefix: 'services/trusted/', writers: 'members', quotaBytes: null }],
  ])('does not cover %s', (_, write) => {
    expect(signedDeployment.approves(change, { writes: [...own, write] })).toBe(false);
  });

  test.each([
    ['services.private-source', 'wiki', true],
    ['services.private-source', 'notes', false],
    ['services.exec-here', 'wiki', false],
  ])('permits %s of %s: %s', (method, name, isPermitted) => {
    expect(signedDeployment.permits(change, { method, input: { name } })).toBe(isPermitted);
  });
});

test.each([
  ['volumes.move', { volume: 'wiki', to: 'B' }, true],
  ['volumes.hand-over', { service: 'wiki', to: 'B' }, true],
  ['volumes.hand-over', { service: 'wiki', to: 'C' }, false],
  ['volumes.hand-over', { service: 'notes', to: 'B' }, false],
  ['volumes.move', { volume: 'wiki', to: 'B', acceptLoss: true }, false],
  ['volumes.take-over', { service: 'wiki', to: 'B' }, false],
])('spreading permits %s with %o: %s', (method, input, isPermitted) => {
  expect(spreading.permits({ moves: [{ name: 'wiki', toId: 'B' }] }, { method, input })).toBe(isPermitted);
});
