import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const programs = () => ({ robonet: robonetProgram(), busybox: '/bin/busybox' });
const sh = async (script, host = 'laptop') =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 120_000 })).trim();
const eventually = (script, host?) =>
  waitFor(script, { withinMs: 90_000, everyMs: 1_000, evidence: lan.evidence }, () =>
    sh(script, host).then(() => true),
  );
const serviceOf = async (name) => JSON.parse(await sh(`robonet service list ${name} --json`)).services[0];
const problems = async () => JSON.stringify(JSON.parse(await sh('robonet status --json || true')).problems);

// Only `pi` has systemd.
const lan = useLan(
  () => [
    { name: 'laptop', programs: programs() },
    { name: 'pi', kind: 'booted', programs: programs() },
    { name: 'box', programs: programs() },
  ],
  async () => {
    await found(lan.host('laptop'));
    await adopt(lan.host('laptop'), ['pi', 'box'].map(lan.host));
    await waitForMembers(lan.host('laptop'), ['laptop', 'pi', 'box']);
  },
);

test('a health command, an environment file and a stop timeout take effect', async () => {
  await sh(`printf 'WORD="two words"\\r\\n' > /tmp/app.env`);
  const options = `--on pi --env-file /tmp/app.env --stop-timeout 15s --health-cmd 'test "$(cat ready)" = "$WORD"'`;
  await sh(
    `robonet service run app ${options} -- sh -c 'trap "sleep 12; echo flushed; exit" TERM; sleep 3; echo "$WORD" > ready; while :; do sleep 1; done'`,
  );
  expect((await serviceOf('app')).replicas[0]).toMatchObject({
    cpuPercent: expect.any(Number),
    memoryBytes: expect.any(Number),
  });
  const log = await sh('robonet service stop app; robonet service logs app --on pi');
  expect(log).toMatch(/\d\d:\d\d:\d\d.* pi \| flushed$/);
  expect(log).not.toContain('robonet-service-app');
});

test("a port has one user, and another program's port makes nothing healthy", async () => {
  await sh('robonet service run web --on pi --port 8080 -- busybox httpd -f -p 8080');
  await sh('busybox httpd -p 8081', 'pi');
  expect(await sh('! robonet service run wiki --on pi --port 8080 -- sleep 600 2>&1')).toContain(
    'service web uses port 8080',
  );
  expect(await sh('! robonet service run wiki --on pi --port 8081 --start-period 5s -- sleep 600 2>&1')).toContain(
    'another program listens on port 8081',
  );
  await eventually('(robonet status || true) | grep "service wiki is failing"');
  await sh('robonet service stop wiki; robonet service stop web');
});

test('after two bad updates the healthy version returns, and one rollback ends the stall', async () => {
  await sh('robonet service run job --on pi -- sleep 600; ! robonet service update job -- false');
  await sh(`! robonet service update job -- sh -c 'exit 2'`);
  await eventually('(robonet status || true) | grep "service job is stalled"');
  await sh('robonet service update job --rollback; robonet service list job --check');
  expect((await serviceOf('job')).spec.command).toEqual(['sleep', '600']);
});

test('a rollback after a restart undoes the update before it', async () => {
  await sh('robonet service update job -- sleep 601; robonet service update job --restart');
  await eventually(`robonet service list job --json | tr -d ' \\n' | grep '"previous":{[^}]*"600"'`);
  await sh('robonet service update job --rollback');
  expect((await serviceOf('job')).spec.command).toEqual(['sleep', '600']);
  await sh('robonet service stop job');
});

test('a drain does not end while a service that it moved is failing', async () => {
  // It starts on pi with no earlier version, to which a failure would roll it back.
  await sh(
    `robonet node drain box; robonet service run fussy --on pi --on box -- sh -c 'test "$(uname -n)" = pi && exec sleep 600'`,
  );
  await sh('robonet node drain box --undo');
  await eventually('robonet service list fussy --check');
  await sh('robonet node drain pi --no-wait');
  await eventually('robonet node drain pi --no-wait 2>&1 | grep "service fussy has moved, but is failing on box"');
  await sh('robonet node drain pi --undo');
  await eventually('robonet service list fussy --check');
  await sh('robonet service stop fussy');
});

test('data that a drain leaves behind is named until it is dismissed', async () => {
  await sh(`robonet service run ledger --on pi --on box -- sh -c 'date > data; exec sleep 600'`);
  const [{ node }] = (await serviceOf('ledger')).replicas;
  const folder = /service ledger has data in \/\S+ledger/;
  expect(await sh(`robonet node forget ${node} --dry-run 2>&1`)).toMatch(
    /data of service ledger behind in \/\S+ledger/,
  );
  expect(await sh(`robonet node drain ${node} --dry-run 2>&1`)).toMatch(/service ledger .* in \/\S+ledger/);
  expect(await sh(`robonet node drain ${node} 2>&1`)).toMatch(folder);
  await eventually(`(robonet status || true) | grep "service dismiss ledger --on ${node}"`);
  await eventually('(robonet alerts || true) | grep "ledger runs without the data"');
  await sh(`robonet service dismiss ledger --on ${node}`);
  await eventually('! (robonet status || true) | grep "without the data"');
  expect(await problems()).not.toContain('ledger');
  await expectNobodyQuarantined(lan);
});

test('after a power cut of all nodes, a service waits for the node that has its data', async () => {
  await sh('robonet node drain pi --undo; robonet node drain box --undo');
  await sh(
    `robonet service run diary --on pi -- sh -c 'date >> data; exec sleep 600'; robonet service update diary --on pi --on box`,
  );
  await eventually('robonet node forget pi --dry-run 2>&1 | grep diary');
  for (const host of ['laptop', 'box']) await sh('robonet agent stop', host);
  await lan.host('pi').powerCut();
  for (const host of ['laptop', 'box']) await sh('robonet agent start', host);
  // Longer than the wait for a node without data.
  await sh('sleep 25');
  expect((await serviceOf('diary')).replicas).toMatchObject([{ node: 'pi', state: 'unreachable' }]);
  await lan.host('pi').powerOn();
  await eventually('robonet service list diary --check');
  expect((await serviceOf('diary')).replicas).toMatchObject([{ node: 'pi' }]);
});
