/** Tasks between two meshes that are each behind a NAT router. Only the valley's router forwards a port. */
import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { eventsOf, robonetOk, statusOf } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

const PUBLIC = '10.78.0.1';
const NAMES = ['hilltop', 'gate', 'barn', 'hill-router', 'valley-router'];
let hilltop, gate, barn, hillRouter, valleyRouter;

const sh = (host, script) => host.check(['sh', '-ec', script], { timeoutMs: 120_000 });
const until = (what, check) => waitFor(what, { withinMs: 120_000, evidence: lan.evidence }, check);
const isLinked = async () => (await statusOf(hilltop)).federated[0].online;
const sleepers = async () => (await barn.processes()).filter(({ command }) => command === 'sleep 500').length;

async function makeRouter(host, forwarding) {
  await sh(
    host,
    'cd /proc/sys/net/ipv4; echo 1 >ip_forward; for file in conf/*/send_redirects; do echo 0 >$file; done',
  );
  const rules = `table ip router {
    chain pre { type nat hook prerouting priority -100; ${forwarding} }
    chain post { type nat hook postrouting priority 100; tcp dport 7412 masquerade; }
  }\n`;
  await host.check(['nft', '-f', '-'], { stdin: rules });
}

const lan = useLan(
  () =>
    NAMES.map((name) => ({
      name,
      ...(name === 'barn' && { kind: 'booted' }),
      programs: { robonet: robonetProgram() },
    })),
  async () => {
    [hilltop, gate, barn, hillRouter, valleyRouter] = NAMES.map((name) => lan.host(name));
    await lan.lab.split([hilltop], [gate, barn, valleyRouter]);
    await makeRouter(hillRouter, '');
    await makeRouter(valleyRouter, `ip daddr ${PUBLIC} tcp dport 7412 dnat to ${gate.address};`);
    await sh(hilltop, `ip route add ${PUBLIC} via ${hillRouter.address}`);
    await sh(hillRouter, `ip route add ${PUBLIC} via ${valleyRouter.address}`);
    await sh(gate, 'mkdir -p /etc/robonet; echo "tasks: false" >/etc/robonet/config.yaml');
    await found(hilltop, { name: 'hill', admission: 'token' });
    await found(gate, { name: 'valley', admission: 'token' });
    await adopt(gate, [barn]);
    const cardOf = async (host, ...words) => (await robonetOk(host, ['federation', 'card', ...words])).card;
    await robonetOk(gate, ['federation', 'add', await cardOf(hilltop), '--allow', 'command,capability']);
    await robonetOk(hilltop, ['federation', 'add', await cardOf(gate, '--door', PUBLIC)]);
    await until('the meshes are linked', isLinked);
  },
);

test('input, output, an exit code and a cancellation outlast a link that drops in the middle of a task', async () => {
  const idle = (await sh(hilltop, 'robonet run --on valley --detach -- sleep 500')).trim();
  const input = '{ seq 1 50000; until [ -e /tmp/cut ]; do sleep 0.2; done; seq 50001 100000; }';
  const task = await hilltop.start(['sh', '-c', `${input} | robonet run --on valley -- sh -c 'cat; exit 3'`], {
    timeoutMs: 280_000,
  });
  await until('output is streamed', async () => task.stdout().endsWith('\n50000\n') && (await sleepers()) === 1);

  const cut = await lan.lab.cut(hillRouter, valleyRouter);
  await sh(hilltop, 'touch /tmp/cut');
  expect((await hilltop.run(['robonet', 'task', 'cancel', idle])).stderr).toContain('unreachable: valley');
  const shown = await hilltop.run(['robonet', 'task', idle]);
  expect(shown.stdout + shown.stderr).toContain('while valley was unreachable');
  await until('the connection has timed out', async () => (await isLinked()) === false);
  await cut.heal();

  const { code, stdout, stderr } = await task.ended;
  expect(code, stderr).toBe(3);
  expect(stdout === (await sh(hilltop, 'seq 1 100000'))).toBe(true);
  await until('the cancellation has arrived', async () => (await sleepers()) === 0);
  expect((await eventsOf(barn)).filter((event) => event.code === 'TASK_STARTED')).toHaveLength(2);
  expect(await sh(hilltop, 'robonet tasks --json; robonet nodes --json; robonet run --on valley -- env')).not.toContain(
    'barn',
  );
}, 300_000);

test('a task outlasts a restart of the submitting agent and of the gateway', async () => {
  const id = (await sh(hilltop, `robonet run --on valley --detach -- sh -c 'sleep 20; echo late'`)).trim();
  await until('it runs', async () => (await barn.processes()).some(({ command }) => command === 'sleep 20'));
  for (const host of [gate, hilltop]) await sh(host, 'robonet agent stop; robonet agent start');
  expect(await sh(hilltop, `robonet task ${id}`)).toBe('late\n');
}, 300_000);

test("a task does not see its node's name, and has no capabilities", async () => {
  const script = 'hostname; cat /etc/hostname /etc/hosts; env; grep ^Cap /proc/self/status';
  const out = await hilltop.check(['robonet', 'run', '--no-input', '--on', 'valley', '--', 'sh', '-c', script]);
  expect(out).toMatch(/^localhost\n/);
  expect(out).not.toContain('barn');
  expect(out.match(/^Cap\w+:\s0+$/gm)).toHaveLength(5);
});
