import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const NODES = ['a', 'b', 'c'];
const FLOATING = '10.77.0.200';
const sh = async (script, host = 'a') =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 120_000 })).trim();
const eventually = (script, host = 'client') =>
  waitFor(
    script,
    { withinMs: 60_000, everyMs: 300, evidence: lan.evidence },
    async () => (await sh(script, host)) || true,
  ).then(({ value }) => value);
const refusal = (command) => sh(`! robonet ${command} 2>&1`);
const server = (word, port = 8080) => `sh -c 'echo ${word} > index.html; exec busybox httpd -f -p ${port}'`;
const holders = async (nodes = NODES) =>
  (
    await Promise.all(nodes.map(async (node) => ((await sh('ip address', node)).includes(FLOATING) ? [node] : [])))
  ).flat();

// The client has curl, avahi and nothing of roboNet.
const lan = useLan(
  () => [
    ...NODES.map((name) => ({ name, kind: 'full', programs: { robonet: robonetProgram() } })),
    { name: 'client', kind: 'full' },
  ],
  async () => {
    await found(lan.host('a'));
    await adopt(lan.host('a'), ['b', 'c'].map(lan.host));
    await waitForMembers(lan.host('a'), NODES);
    for (const node of ['b', 'c']) await sh(`robonet node verify ${node}; robonet voters add ${node}`);
  },
);

test('a service opens no port until it is published, and is then reached by name, port and floating address', async () => {
  await sh(`robonet service run web --replicas 2 --port 8080 -- ${server('one')}`);
  expect(await sh('ss -Hltn sport = :80')).toBe('');
  expect(await sh(`robonet service update web --publish --publish-port 81:8080 --address ${FLOATING}`)).toContain(
    'http://web.local',
  );
  for (const url of ['web.local', 'web.local:81', FLOATING])
    expect(await eventually(`curl -fsS -m 5 http://${url}`)).toBe('one');
  for (const node of NODES)
    expect(await eventually(`curl -fsS -m 5 -H 'Host: web.local' http://${lan.host(node).address}`)).toBe('one');
  expect(await holders()).toHaveLength(1);
  for (const node of NODES) expect(await sh('journalctl -u avahi-daemon', node)).not.toContain(FLOATING);
  expect(await sh('robonet run --on b -- busybox sh -c "getent hosts web.local"')).toContain('web.local');
});

test('a taken name, port or address is refused with its holder', async () => {
  const run = (options) => refusal(`service run other --port 8090 ${options} -- sleep 600`);
  expect(await run('--name web')).toContain('web.local is taken by service web');
  expect(await run('--name client')).toContain(`client.local is taken by the device at ${lan.host('client').address}`);
  expect(await run('--publish-port 22:8090')).toMatch(/port 22\/tcp is taken by (sshd|systemd)/);
  expect(await run(`--address ${lan.host('client').address}`)).toMatch(/is taken by the device \w\w:/);
});

test('HTTPS, DNS and a name for the S3 endpoint', async () => {
  await lan.host('client').writeFile('/root/web.pem', await sh('robonet name certificate web --on a --on b --on c'));
  expect(await eventually('curl -fsS -m 5 --cacert /root/web.pem https://web.local')).toBe('one');
  await sh('robonet config set ingress.dns true');
  await eventually(
    `busybox nslookup -type=a web.internal ${lan.host('b').address} | grep -A1 'Name:.*web.internal' | grep 10.77.`,
  );
  await sh('robonet store s3 --listen 9000 --allow-host s3.local; robonet name add s3 --port 9000');
  await eventually('curl -sS -m 5 http://s3.local | grep AccessDenied');
  await sh('robonet name add ghost --port 9999');
  await eventually('{ robonet status || true; } | grep "cannot serve ghost.local"', 'a');
  await sh('robonet name remove ghost');
});

test('a shell, a forwarded port and a journal', async () => {
  expect(await sh(`echo 'tty; stty size; id -un; exit 7' | robonet shell b || echo code $?`)).toMatch(
    /\/dev\/pts\/\d+\s+24 80\s+robonet-task[^]*code 7/,
  );
  expect(await sh(`robonet shell b --user root --yes -- sh -c 'echo "it'\\''s $(id -un) in $PWD"'`)).toBe(
    "it's root in /root",
  );
  expect(
    await sh(
      'head -c 300000 /dev/urandom > /tmp/bytes; robonet shell b -- cat < /tmp/bytes | cmp - /tmp/bytes && echo same',
    ),
  ).toBe('same');
  expect(await sh('robonet timeline')).toContain('a shell as root was opened by');
  const forwarded =
    'timeout 30 robonet forward web 7000:8080 >/dev/null & curl -fsS --retry 10 --retry-connrefused --retry-delay 1 localhost:7000; kill $!';
  expect(await sh(forwarded)).toBe('one');
  expect(await sh('robonet forward b 631 --dry-run 2>&1')).toContain('Nothing listens on port 631 of b');
  await sh('systemd-run busybox httpd -f -p [::1]:631', 'b');
  await eventually('robonet forward b 631 --dry-run 2>&1 | head -n 1 | grep -i ^would', 'a');
  expect(await sh('robonet logs --unit ssh --on b listening')).toMatch(/ b .*Server listening/);
});

test('a container finds a service by name', async () => {
  await lan.host('a').check(['robonet', 'image', 'push', '-'], {
    stdin: await tinyImage({ name: 'localhost/tiny:1', text: 'tiny' }),
    timeoutMs: 120_000,
  });
  await sh(
    `robonet service run asker --on a --image localhost/tiny:1 -- sh -c 'until wget -qO- http://web.local; do sleep 1; done; exec sleep 600'`,
  );
  await eventually('robonet service logs asker | grep "one$"', 'a');
  await sh('robonet service stop asker');
});

test('no request fails during an update', async () => {
  const load = sh(
    'until [ -e /root/stop ]; do curl -fsS -m 20 --rate 20/s "http://web.local/?[1-20]" 2>&1 || echo failed; done | sort -u',
    'client',
  );
  try {
    await sh(`robonet service update web -- ${server('two')}`);
  } finally {
    await sh('sleep 2; touch /root/stop', 'client');
  }
  expect(await load).toBe('one\ntwo');
  await expectNobodyQuarantined(lan);
});

test('the kernel removes the address of a frozen agent, and another node takes it', async () => {
  const [holder] = await holders();
  const signal = (name) => sh(`systemctl kill --kill-whom=main --signal=${name} robonet`, holder);
  await signal('STOP');
  await waitFor(
    'another node has the address',
    { withinMs: 30_000 },
    async () => (await holders(NODES.filter((node) => node !== holder))).length === 1 || undefined,
  );
  expect(await holders()).toHaveLength(1);
  await signal('CONT');
  await waitForMembers(lan.host(holder), NODES);
  await eventually('robonet service list web --check', holder);
});

test('the name and the address are served after the answering node loses power', async () => {
  const address = await eventually('curl -fsS -m 5 -o /dev/null -w "%{remote_ip}" http://web.local');
  const answering = NODES.find((node) => lan.host(node).address === address);
  await lan.host(answering).powerCut();
  for (const url of ['web.local', FLOATING])
    expect(await eventually(`curl -fsS -m 1 http://${url}`)).toMatch(/^(one|two)$/);
  await eventually(
    'robonet service update web --replicas 0',
    NODES.find((node) => node !== answering),
  );
  await eventually(
    'curl -sS -m 8 -i http://web.local | tr -d "\\r\\n" | grep "503.*service web has no healthy replica"',
  );
});
