import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const REGISTRY =
  'version: 0.1\nlog: {level: error}\nstorage: {filesystem: {rootdirectory: /tmp/registry}}\nhttp: {addr: ":5000"}\n';
const sh = async (script, host = 'b', stdin?) =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 180_000, stdin })).trim();
const eventually = (script, host?) =>
  waitFor(script, { withinMs: 90_000, everyMs: 1_000, evidence: lan.evidence }, () =>
    sh(script, host).then(() => true),
  );
const replicaOf = async (name) => JSON.parse(await sh(`robonet service list ${name} --json`)).services[0].replicas[0];
const page = (host, port = 8080) => `timeout 3 busybox wget -qO- http://${lan.host(host).address}:${port}/`;
const api = (method, input, host = 'b') =>
  sh(`curl -sS --unix-socket /run/robonet/agent.sock --json @- http://agent/v1/${method}`, host, JSON.stringify(input));
const exec = async (container, script) =>
  (await api('services.exec', { name: 'shop', container, command: ['sh', '-c', script] }))
    .split('\n')
    .map((line) => JSON.parse(line))
    .map(({ stream, data }) => (stream === 'stdout' ? Buffer.from(data, 'base64') : ''))
    .join('');

const lan = useLan(
  () => [
    { name: 'b', kind: 'full', programs: { robonet: robonetProgram(), 'docker-registry': '/usr/bin/docker-registry' } },
    { name: 'a', kind: 'full', programs: { robonet: robonetProgram() } },
  ],
  async () => {
    await found(lan.host('b'));
    await adopt(lan.host('b'), [lan.host('a')]);
    await waitForMembers(lan.host('b'), ['a', 'b']);
    await sh('robonet node verify a');
    await sh(
      'cat > /tmp/registry.yml; setsid docker-registry serve /tmp/registry.yml >/dev/null 2>&1 </dev/null & echo $! > /tmp/registry.pid',
      'b',
      REGISTRY,
    );
    for (const tag of ['1', '2']) {
      const name = `localhost/tiny:${tag}`;
      const remote = `127.0.0.1:5000/tiny:${tag}`;
      await sh(
        `podman load -q; podman push -q --tls-verify=false ${name} ${remote}; podman rmi ${name}`,
        'b',
        await tinyImage({ name, text: `version ${tag}` }),
      );
    }
  },
);

test('an image runs, survives a reload and a restart of the agent, and stays up through a bad update', async () => {
  await sh('robonet service run web --on a --image 127.0.0.1:5000/tiny:1 --port 8080 --health /');
  expect(await sh(page('a'))).toBe('version 1');
  const pid = 'systemctl show --value -p MainPID robonet-container-web.main.service';
  const before = await sh(pid, 'a');
  await sh('systemctl daemon-reload; systemctl restart robonet', 'a');
  await eventually('robonet service list web --check');
  await sh('busybox httpd -p 8090', 'a');
  expect(await sh('! robonet service update web --port 8090:8080 2>&1')).toContain(
    'another program listens on port 8090',
  );
  expect(await sh('robonet app list web')).toMatch(/^(?![^]*8090:8080)[^]*web +healthy/);
  expect(await sh('robonet status || true')).toContain('was undone: ');
  await sh('robonet service update web --rollback');
  expect(await sh(pid, 'a')).toBe(before);
  await sh(`kill -9 ${before}`, 'a');
  await eventually(`test "$(${pid})" -gt ${before} && ${page('a')}`, 'a');
  expect(
    await sh(
      `! robonet service run brief --image 127.0.0.1:5000/tiny:1 -- sh -c 'exit 4' 2>&1; robonet service stop brief`,
    ),
  ).toContain('brief is failing');
  await eventually('robonet service logs web | grep "response:200"');
});

test('containers wait for each other, find each other by name, and keep their secret out of units', async () => {
  const image = 'shop:1';
  await sh(
    `robonet image push - ${image}`,
    'b',
    await tinyImage({ name: 'localhost/x:1', text: 'shop', config: { Volumes: { '/cache': {} } } }),
  );
  await sh('robonet secret set shop --on a', 'b', JSON.stringify({ password: 'correct horse', pem: 'line 1\nline 2' }));
  const mounts = [{ type: 'volume', source: 'data', target: '/data' }];
  const containers = {
    setup: {
      image,
      restart: 'no',
      user: '1000',
      mounts,
      command: ['sh', '-c', 'echo $HOME > /data/ready'],
      environment: { HOME: "it's $set" },
    },
    db: {
      image,
      aliases: ['database'],
      dependsOn: { setup: 'completed' },
      healthCheck: { command: ['wget', '-qO-', 'http://127.0.0.1:8080/'] },
    },
    app: {
      image,
      dependsOn: { db: 'healthy' },
      environment: { PASSWORD: { secret: 'S', key: 'password' }, PEM: { secret: 'S', key: 'pem' }, LD_PRELOAD: '' },
      mounts: [...mounts, { type: 'text', target: '/etc/motd', content: 'hello' }],
    },
  };
  expect(
    await api('services.apply', { name: 'shop', spec: { containers, on: ['a'], secrets: { S: 'shop' } } }),
  ).toContain('"needsApproval":true');
  await eventually('robonet service list shop --check');
  expect((await replicaOf('shop')).containers.map(({ state }) => state)).toEqual(['completed', 'healthy', 'running']);
  expect(
    await exec(
      'app',
      'wget -qO- http://database:8080/; cat /data/seed /data/ready /etc/motd; echo "/$PASSWORD/$PEM"; touch /cache/kept',
    ),
  ).toBe("shop\nfrom the image\nit's $set\nhello/correct horse/line 1\nline 2\n");
  expect(await api('services.exec', { name: 'shop', container: 'app', command: ['env'] }, 'a')).toContain(
    'RN-MESH-131',
  );
  const inner = await sh(
    `podman inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' robonet-web.main`,
    'a',
  );
  const reach = (address) => exec('app', `busybox timeout 3 wget -qO- http://${address}:8080/`);
  expect(await reach(lan.host('a').address)).toBe('version 1\n');
  expect(await reach(inner)).not.toContain('version');
  expect(await sh(`systemctl show 'robonet-*'; ps axww`, 'a')).not.toContain('horse');
  expect(await sh('stat -c %a /var/lib/robonet-containers', 'a')).toBe('700');
  await api('services.restart-container', { name: 'shop', container: 'app' });
  expect(await exec('app', 'ls /cache')).toBe('kept\n');
  await sh('robonet service stop shop');
  expect(
    await sh('podman ps -a; podman network ls; podman secret ls; systemctl list-units "robonet-*"', 'a'),
  ).not.toContain('shop');
});

test('a task runs in an image, with its input, files and exit code', async () => {
  const run = 'robonet run --image 127.0.0.1:5000/tiny:2';
  expect(await sh(`echo typed | ${run} -- sh -c 'cat - /www/index.html; exit 3' || echo $?`)).toBe(
    'typed\nversion 2\n3',
  );
  expect(
    await sh(`cd /tmp; echo given > in; ${run} --file in --output out -- sh -c 'cat in in > out' </dev/null; cat out`),
  ).toContain('given\ngiven');
  expect(await sh(`${run} --timeout 8s -- sleep 100 </dev/null 2>&1 || true`)).toContain('timed out');
  for (const host of ['a', 'b']) await eventually('! podman ps -a | grep robonet-task', host);
});

test('with the registry off, a service rolls back and fails over, and unused images go', async () => {
  await sh('robonet service update web --unset on --image 127.0.0.1:5000/tiny:2; kill $(cat /tmp/registry.pid)');
  expect(await sh(page('a'))).toBe('version 2');
  await sh('robonet service update web --rollback');
  expect(await sh(page('a'))).toBe('version 1');
  await sh('robonet service update web --unset on --image 127.0.0.1:5000/tiny:2');
  await sh(
    'podman load -q; robonet image push spare:1',
    'b',
    await tinyImage({ name: 'localhost/spare:1', text: 'spare' }),
  );
  expect(await sh('robonet image prune')).toBe('Removed no image.');
  expect(await sh('robonet image prune spare:1; robonet image list')).toMatch(
    /^Removed docker.io\/library\/spare:1[^]*tiny:2 .* web/,
  );
  await expectNobodyQuarantined(lan);
  await lan.host('a').powerCut();
  await eventually(`${page('b')} | grep "version 2"`);
});
