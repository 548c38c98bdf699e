import { expect, test } from 'vitest';
import { Fault } from '#core/errors/fault.ts';
import { NodeLeases, renewAll } from './node-leases.ts';

/** A round renews twenty leases at one standby, checks the responses, and returns the number of calls. */
function holderOf(standby) {
  const renew = ({ service }) => ({ isPromised: true, snapshots: [service, ...standby.snapshots] });
  let calls = 0;
  const call = async (_node, method, input) => {
    calls += 1;
    if (method === 'volumes.renew') return { ...renew(input), ...(standby.isNew && { acceptsBatches: true }) };
    if (!standby.isNew) throw new Fault('RN-AGENT-008', 'the agent on b does not support this request');
    return renewAll(input.renewals, renew);
  };
  const leases = new NodeLeases({ rpc: { call } });
  const requests = Array.from({ length: 20 }, (_, index) => ({ service: `app${index}` }));
  return async () => {
    calls = 0;
    expect(await Promise.all(requests.map((each) => leases.renew('b', each)))).toMatchObject(requests.map(renew));
    return calls;
  };
}

test('one call renews all leases, except at a standby of release 0.3', async () => {
  const standby = { isNew: false, snapshots: [] };
  const round = holderOf(standby);
  expect([await round(), await round()]).toEqual([20, 20]);
  standby.isNew = true;
  expect([await round(), await round()]).toEqual([20, 1]);
  standby.isNew = false;
  expect([await round(), await round()]).toEqual([21, 20]);
});

test('lists of snapshots that do not fit the response get calls of their own, once', async () => {
  const standby = { isNew: true, snapshots: [] };
  const round = holderOf(standby);
  await round();
  standby.snapshots = Array.from({ length: 199 }, (_, index) => `1-${index}-0`);
  expect([await round(), await round()]).toEqual([11, 1]);
});
