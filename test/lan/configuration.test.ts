import { expect, test } from 'vitest';
import { Capture } from './lab/capture.ts';
import { record } from './lab/report.ts';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { adopt, expectHealthy, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

const NODES = ['laptop', 'a', 'b', 'c'];
const lan = useLan(
  () => NODES.map((name) => ({ name, programs: { robonet: robonetProgram() } })),
  async () => {
    await found(lan.host('laptop'));
    await adopt(lan.host('laptop'), NODES.slice(1).map(lan.host));
    await waitForMembers(lan.host('laptop'), NODES);
  },
);
const sh = async (script, host = 'laptop', stdin = '') =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 120_000, stdin })).trim();
const eventually = (script, host?) =>
  waitFor(script, { withinMs: 60_000, everyMs: 500, evidence: lan.evidence }, () => sh(script, host).then(() => true));

// Not shown: changes of the system's address or firewall, which roboNet does not make.
test('CONF-03 a node that a port change cuts off reverts and says why; a port that works is confirmed', async () => {
  for (const other of ['laptop', 'a', 'b']) await lan.lab.blockTcp(lan.host('c'), lan.host(other), 7600);
  const beganAt = performance.now();
  expect(await sh('! robonet config set port 7600 --node c 2>&1')).toMatch(/reverted: c: .*7600/);
  record({
    useCase: 'CONF-03',
    what: 'a blocked port is reverted',
    measuredMs: performance.now() - beganAt,
    promisedMs: 60_000,
  });
  expect(await sh('robonet config get port --node c')).toBe('7411');
  expect(await sh('robonet config history')).toContain('reverted');
  await sh('robonet config set port 7500 --node c');
  expect(await sh('robonet config get port --node c')).toBe('7500');
  await expectHealthy(NODES.map(lan.host));
});

test('CONF-04 an unhealthy canary stops the rollout and reverts, and the others are never touched', async () => {
  const check = `'test $(uname -n) != b'`;
  expect(await sh(`! robonet config set tasks_per_user 1 --canary b --soak 1s --check ${check} 2>&1`)).toMatch(
    /b: the check failed/,
  );
  for (const node of NODES) expect(await sh(`robonet config get tasks_per_user --node ${node}`)).toBe('64');
  const [{ stages, reverts }] = JSON.parse(await sh('robonet config history --json')).changes;
  expect([stages[0], reverts.map(({ node }) => node)]).toEqual([['b'], ['b']]);
});

// Not shown: the order in which the changes are applied, which `config.long.test.ts` shows.
test('CONF-05 a returning node applies three missed changes, and shows a local edit as a conflict', async () => {
  await lan.host('a').powerCut();
  await eventually('robonet config set tasks_per_user 11');
  await sh('robonet config set log_level notice; robonet config set tasks_per_user 12');
  await lan.host('a').powerOn();
  await lan.host('a').writeFile('/etc/robonet/config.yaml', 'log_level: warning\n');
  await sh('robonet agent start', 'a');
  await eventually('robonet config get tasks_per_user --node a | grep -x 12', 'a');
  expect(await sh('robonet status || true', 'a')).toMatch(
    /log_level stays warning from config.yaml, although the mesh layer says notice/,
  );
  await sh('robonet config unset log_level');
});

// Not shown: a backup. The test searches the state folders, which hold the history, and logs, process lists and a capture.
test('CONF-07 a secret is nowhere in clear, only its node reads it, and revoking it names the dependants', async () => {
  const secret = 'quince-and-medlar-2031';
  const capture = await Capture.start(lan.host('b'), 'tcp');
  await sh('robonet secret set db --on b', 'laptop', secret);
  await sh(`robonet service run app --on b --secret DB=db --yes -- sh -c 'echo "$DB \${#DB}"; exec sleep 600'`);
  expect(await sh('robonet service logs app')).toMatch(/b \| \*+ 22/);
  const captured = await capture.stop();
  expect([captured.length > 1_000, captured.includes(secret)]).toEqual([true, false]);
  for (const node of NODES) {
    expect(await sh(String.raw`cat /proc/[0-9]*/cmdline | tr '\0' ' ' || true`, node)).not.toContain(secret);
    expect(await sh('grep -rlFf - /var/lib/robonet /var/log /etc/robonet || true', node, secret)).toBe('');
  }
  expect(await sh('! robonet run --on c --secret DB=db --yes -- true 2>&1')).toMatch(/db/);
  expect(await sh('robonet secret revoke db')).toContain('service app on b');
  expect(await sh('! robonet run --on b --secret DB=db --yes -- true 2>&1')).toContain('revoked');
  await sh('robonet service stop app');
});

test('a re-flashed board is offered its old name and labels', async () => {
  await sh('robonet node rename c cellar; robonet node label cellar room=cellar');
  await eventually('robonet nodes --json | grep \'"room": *"cellar"\'');
  await lan.host('c').powerCut();
  await eventually('robonet events | grep "cellar is down"');
  await lan.host('c').powerOn();
  await sh('rm -rf /var/lib/robonet', 'c');
  await adopt(lan.host('laptop'), [lan.host('c')]);
  await eventually('(robonet status --verbose || true) | grep "robonet node restore c"');
  await sh('robonet node restore c --yes');
  await waitForMembers(lan.host('laptop'), ['laptop', 'a', 'b', 'cellar']);
  await eventually('robonet run --needs room=cellar -- uname -n | grep -x c');
});
