import { expect, test, vi } from 'vitest';
import { formatPublicKey } from '#mesh/driver/operator-key.ts';
import { perform } from './actions.ts';
import { devicePairing } from './pairing-kind.ts';

const [key, other] = [1, 2].map((byte) => formatPublicKey(new Uint8Array(32).fill(byte)));
const device = { name: 'phone', role: 'manager', key };

test('a pairing adds only the signed operator', () => {
  const permits = (change) =>
    devicePairing.permits(device, { method: 'approvals.add-operator', input: { ...device, role: 'user', ...change } });
  expect([{}, { role: 'admin' }, { key: other }].map(permits)).toEqual([true, false, false]);
});

test('a pairing records only the signed device', () => {
  const approves = (each, role) => {
    const value = { role, isConfirmed: true, isRecoveryCode: false, pairedAt: 1 };
    return devicePairing.approves(device, { writes: [{ kind: 'put', key: `ui/approved/devices/${each}`, value }] });
  };
  expect([approves(key, 'manager'), approves(key, 'admin'), approves(other, 'manager')]).toEqual([true, false, false]);
});

test('a button without a change makes one call, and asks for one signature', async () => {
  const call = vi.fn(async (method) => (method === 'request' ? { phase: 'done' } : { request: 'r' }));
  const session = { record() {}, confirm: vi.fn(), client: { call } };
  await perform(session, { method: 'approvals.add-operator', input: device }, { values: {} }, {});
  expect(call.mock.calls.map(([method]) => method)).toEqual(['approvals.add-operator', 'request']);
  expect(session.confirm.mock.calls).toEqual([['r', { method: 'approvals.add-operator', input: device }, {}]]);
});
