import { expect, test } from 'vitest';
import { NodeLeases, renewAll } from './node-leases.ts';

/** A round renews twenty leases at one standby, checks the responses, and returns the number of calls. */
function holderOf(standby) {
  const renew = ({ service }) => ({ isPromised: true, snapshots: [service, ...standby.snapshots] });
  let calls = 0;
  const call = async (_node, method, input) => {
    calls += 1;
    if (method === 'volumes.renew') return renew(input);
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

test('one call renews all leases', async () => {
  const round = holderOf({ snapshots: [] });
  expect([await round(), await round()]).toEqual([1, 1]);
});

test('lists of snapshots that do not fit the response get calls of their own, once', async () => {
  const standby = { snapshots: [] };
  const round = holderOf(standby);
  await round();
  standby.snapshots = Array.from({ length: 199 }, (_, index) => `1-${index}-0`);
  expect([await round(), await round()]).toEqual([11, 1]);
});
