/** A reverse proxy moves in from Docker with an approval from elsewhere, and keeps its clients, also after a failover. */
import { expect, test, vi } from 'vitest';
import { dockerTree } from './lab/base-tree.ts';
import { waitFor } from './lab/wait-for.ts';
import { provision, sh } from './stage/backup-site.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { laptopPrograms } from './stage/programs.ts';

vi.setConfig({ testTimeout: 600_000, hookTimeout: 600_000 });
const FLOATING = '10.77.0.200';
const OUTSIDE = '203.0.113.5';
/** The container logs each client's address, and rewrites a file of its folder as it stops. */
const COMPOSE = `services:
  web:
    image: localhost/proxy:1
    restart: always
    command: sh -c 'trap "echo closed | busybox tee /routes.db >/config/state; exit" TERM; httpd -fv -p 8080 -h /www & wait'
    stop_signal: SIGTERM
    environment: {PASSWORD: $PASSWORD}
    ports: ['80:8080', '127.0.0.1:8081:8080']
    volumes: [./config:/config, ./routes.db:/routes.db]
x-robonet: {failover: always}
`;

const on = (host, script, stdin?) => sh(lan.host(host), script, stdin);
const eventually = async (host, script) =>
  (await waitFor(script, { withinMs: 100_000, everyMs: 1_000 }, async () => (await on(host, script)) || true)).value;
const get = (address) => `curl -fsS -m 5 --interface ${OUTSIDE} http://${address}/`;

const base = await dockerTree();
const lan = useLan(
  () => [
    { name: 'laptop', kind: 'full', programs: laptopPrograms() },
    { name: 'a', kind: 'full' },
    { name: 'b', kind: 'full' },
    { name: 'c', kind: 'full', base },
  ],
  async () => {
    // Docker would otherwise forward unknown names to public servers.
    await on('c', `echo nameserver ${lan.host('c').address} >/etc/resolv.conf`);
    await on(
      'c',
      'systemctl start docker; docker load',
      await tinyImage({ name: 'localhost/proxy:1', text: 'proxy', config: { Volumes: { '/data': {} } } }),
    );
    await on(
      'c',
      'mkdir -p /root/proxy/config; cd /root/proxy; echo open | tee routes.db >config/state; echo PASSWORD=k3Jd81xQp0 >.env; cat >compose.yaml; docker compose up -d',
      COMPOSE,
    );
    await provision(
      lan.host('laptop'),
      'home',
      ['a', 'b', 'c'].map((name) => lan.host(name)),
    );
    await eventually('c', 'robonet voters | grep "^3 voters"');
    await on('laptop', `ip address add ${OUTSIDE}/32 dev eth0`);
    for (const name of ['a', 'b', 'c']) await on(name, `ip route add ${OUTSIDE}/32 dev eth0`);
  },
);

test('Docker serves until the approval, and the app then has the same address and clients', async () => {
  const { address } = lan.host('c');
  await on('c', 'cd /root/proxy; (robonet app up --from-docker --yes; echo "exit $?") >/root/log 2>&1 &');
  const request = await eventually('c', "grep -oP 'robonet approve \\K\\w+' /root/log | head -1 | grep .");
  expect(await on('c', 'docker ps -q')).not.toBe('');
  expect(await on('laptop', `robonet approve ${request} --yes 2>&1`)).toContain('volumes from Docker');
  await eventually('c', 'grep ^exit /root/log');
  const log = await on('c', 'cat /root/log');
  expect(log).toContain('exit 0');
  expect(new Set(log.match(/robonet approve \w+/g)).size, log).toBe(1);
  expect(log).toContain('also from the internet');
  expect(log).not.toContain('not compared');

  expect(await on('c', 'docker ps -q')).toBe('');
  expect(await on('laptop', get(address))).toContain('proxy');
  await eventually('laptop', `robonet app logs proxy | grep ${OUTSIDE}`);
  await on('laptop', `! curl -fsS -m 5 http://${address}:8081/`);
  const state = await on('laptop', 'robonet app exec proxy -- cat /config/state /routes.db </dev/null');
  expect(state).toBe('closed\nclosed');
  await on('laptop', "robonet app exec proxy -- sh -c 'echo later | busybox tee /routes.db >/config/state' </dev/null");
});

test("a backend's floating address leads to its own port, on the node where the proxy has port 80", async () => {
  await on('laptop', 'robonet image push -', await tinyImage({ name: 'localhost/notes:1', text: 'notes' }));
  const compose = "services: {web: {image: 'localhost/notes:1', ports: ['8090:8080']}}";
  await on('laptop', 'mkdir notes; cd notes; cat >compose.yaml; robonet app up --on c --yes', compose);
  await on('laptop', 'robonet app address notes 10.77.0.201 --yes');
  await eventually('laptop', 'curl -fsS -m 5 http://10.77.0.201:8090/');
});

test('a floating address outlasts `app up`, and brings the clients to the next node', async () => {
  await on('laptop', `robonet app address proxy ${FLOATING} --yes`);
  const key = await on('laptop', 'cat /root/.config/robonet/operator.key');
  await on('c', 'umask 077; mkdir -p /root/.config/robonet; cat >/root/.config/robonet/operator.key', `${key}\n`);
  const printed = await on('c', 'cd /root/proxy; robonet app up --yes 2>&1');
  expect(printed).toContain('up to date');
  expect(printed).toContain(`address ${FLOATING}`);
  await eventually('laptop', get(FLOATING));

  await eventually('laptop', `robonet volume show proxy --json | grep -E '"ageMs": ?[0-9]'`);
  await lan.host('c').powerCut();
  await eventually('laptop', get(FLOATING));
  await eventually('laptop', `{ robonet app logs proxy || true; } | grep ${OUTSIDE}`);
});
