import { expect, test } from 'vitest';
import { waitFor } from '../lab/wait-for.ts';
import { useLan } from '../stage/lan.ts';
import { adopt, found, waitForMembers } from '../stage/mesh.ts';
import { robonetProgram } from '../stage/programs.ts';
import { expectNobodyQuarantined } from '../stage/sentinel.ts';

const programs = () => ({ robonet: robonetProgram(), busybox: '/bin/busybox' });
const sh = async (script, host = 'laptop') =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 120_000 })).trim();
const eventually = (script, host?) =>
  waitFor(script, { withinMs: 90_000, everyMs: 500, evidence: lan.evidence }, () => sh(script, host).then(() => true));
const get = (host) => `busybox wget -qO- http://${lan.host(host).address}:8080/`;
const SERVER = `sh -c 'echo "$PAGE" > ~/index.html; echo "serving $PAGE"; exec busybox httpd -f -p 8080'`;
const NODES = ['pi', 'box'];

// Only `pi` has systemd.
const lan = useLan(
  () => [
    { name: 'laptop', programs: programs() },
    { name: 'pi', kind: 'booted', programs: programs() },
    { name: 'box', programs: programs() },
  ],
  async () => {
    for (const name of NODES) {
      await lan
        .host(name)
        .writeFile('/etc/robonet/config.yaml', 'skills: {snap: [sh, -c, "head -c3 /dev/video0 > /srv/clips/x"]}\n');
      await sh('mknod -m 660 /dev/video0 c 1 5; mkdir -m 770 /srv/clips; chgrp video /dev/video0 /srv/clips', name);
    }
    await found(lan.host('laptop'));
    await adopt(lan.host('laptop'), NODES.map(lan.host));
    await waitForMembers(lan.host('laptop'), ['laptop', ...NODES]);
  },
);

test.each(NODES)('a task on %s has a name and a home folder, and returns files', async (node) => {
  const run = `robonet run --on ${node} --output out --output-dir /srv/${node} -- sh -ec 'whoami; touch ~/x; mkdir out; head -c 9000000 /dev/zero > "out/a b"'`;
  expect(await sh(`${run}; wc -c < "/srv/${node}/out/a b"`)).toBe('robonet-task\n9000000');
});

test('a skill opens a device and writes to a folder only while it has a grant', async () => {
  const exitCodes = async () =>
    JSON.parse(await sh('robonet run --all --skill snap --json || true')).results.map(({ exitCode }) => exitCode);
  expect(await exitCodes()).toEqual([2, 2]);
  await sh('robonet task grant snap --device /dev/video0 --write /srv/clips --yes; robonet run --all --skill snap');
  for (const node of NODES) expect(await sh('wc -c < /srv/clips/x', node)).toBe('3');
  expect(await sh('! robonet run --on pi --skill snap --env A=b 2>&1')).toContain('accepts no --env');
  await sh('robonet task revoke snap --yes');
  expect(await exitCodes()).toEqual([2, 2]);
});

test('running a task as root needs confirmation', async () => {
  expect(await sh('! robonet run --on pi --user root -- id 2>&1')).toContain('--yes');
  await sh(
    `robonet run --all --user root --workdir /etc --yes --output who --output-dir /srv/all -- sh -c 'whoami > who'`,
  );
  expect(await sh('cat /srv/all/{pi,box}/who')).toBe('root\nroot');
  expect(await sh('robonet run --on pi --user pi --yes -- printenv HOME')).toBe('/home/pi');
});

test('tasks and services get a secret, and their output hides it', async () => {
  for (const node of NODES) await sh(`robonet node allow ${node} secrets`);
  await sh(`printf %s 'hun"ter $2' | robonet secret set token --on pi --on box`);
  const options = `--on pi --on box --secret T=token --yes -- sh -c 'echo "\${#T} $T"; sleep $0'`;
  expect(await sh(`robonet run --all ${options} 0`)).toMatch(/^.*\n10 \*{10}$/);
  const logs = await sh(
    `robonet service run vault --replicas 2 ${options} 600; robonet service logs vault; robonet service stop vault`,
  );
  for (const node of NODES) expect(logs).toContain(`${node} | 10 `);
  expect(logs).not.toContain('hun"ter');
});

test('a timeout above the limit points to services', async () => {
  expect(await sh('! robonet run --timeout 48h -- true 2>&1')).toMatch(/at most 24h[^]*robonet service run/);
});

test('a web server runs on two nodes, and an update reaches both', async () => {
  await sh(
    `robonet service run web --needs skill=snap --replicas 2 --port 8080 --health / --env PAGE=one --write /srv/clips --yes -- ${SERVER}`,
  );
  for (const node of NODES) expect(await sh('robonet service logs web')).toContain(`${node} | serving one`);
  await sh('robonet service update web --env PAGE=two --yes');
  expect(await sh(`${get('pi')}; ${get('box')}`)).toBe('two\ntwo');
});

test('under systemd, a replica outlives the agent', async () => {
  const pid = () => sh('systemctl show --value -p MainPID robonet-service-web', 'pi');
  const before = await pid();
  expect(await sh(`systemctl stop robonet; ${get('pi')}; systemctl start robonet`, 'pi')).toBe('two');
  await eventually('robonet service list | grep 2/2');
  expect(await pid()).toBe(before);
});

test('a single replica moves when its node loses power, and stops on request', async () => {
  await sh('robonet service update web --replicas 1');
  const [{ node }] = JSON.parse(await sh('robonet service list --json')).services[0].replicas;
  const other = NODES.find((name) => name !== node);
  await eventually(`! ${get(other)}`);
  await lan.host(node).powerCut();
  await eventually(get(other));
  expect(await sh(`robonet service stop web; ! ${get(other)}`)).toBe('Removed web.');
  await lan.host(node).powerOn();
  // Without systemd, nothing starts the agent at boot.
  if (node === 'box') await sh('robonet agent start', node);
  await waitForMembers(lan.host('laptop'), ['laptop', ...NODES]);
  await eventually('test ! -e /var/lib/robonet/features/services/replicas.json', node);
});

test('Sentinel quarantined nobody', () => expectNobodyQuarantined(lan));
