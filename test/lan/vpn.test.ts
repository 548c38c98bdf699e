import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, invite, joinByToken, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';
import { startVpn } from './stage/wireguard.ts';

const NODES = ['a', 'b', 'four', 'six'];
const V4 = '100.101.102.';
const V6 = 'fd7a:115c:a1e0::';
const sh = async (host, script) =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', `cd /root; ${script}`])).trim();
const eventually = (host, script) =>
  waitFor(script, { withinMs: 60_000, everyMs: 1_000 }, async () => (await sh(host, script)) || true).then(
    ({ value }) => value,
  );

// a leads. `four` and `six` are elsewhere, each with one address family on the VPN, and are told only of b.
const lan = useLan(
  () => [
    ...NODES.map((name) => ({
      name,
      kind: 'booted',
      programs: { robonet: robonetProgram(), busybox: '/bin/busybox' },
    })),
    { name: 'hub' },
  ],
  async () => {
    const peers = [
      { host: lan.host('a'), addresses: [`${V4}1`, `${V6}1`] },
      { host: lan.host('b'), addresses: [`${V4}2`, `${V6}2`] },
      { host: lan.host('four'), addresses: [`${V4}4`], isRemote: true },
      { host: lan.host('six'), addresses: [`${V6}6`], isRemote: true },
    ];
    await startVpn(lan.host('hub'), peers, 100);
    await found(lan.host('a'));
    await adopt(lan.host('a'), [lan.host('b')]);
    await waitForMembers(lan.host('a'), ['a', 'b']);
  },
);

test('the VPN has its MTU and delay, and is the only way', async () => {
  expect(
    Number(/= (\d+)\./.exec(await eventually('four', `ping -c 1 -M do -s 1252 ${V4}1`))[1]),
  ).toBeGreaterThanOrEqual(195);
  await sh('four', `! ping -c 1 -W 1 -M do -s 1253 ${V4}1 && ! ping -c 1 -W 1 ${lan.host('a').address}`);
});

test.each([
  ['four', `${V4}2`],
  ['six', `${V6}2`],
])('%s joins through one member, reaches the leader, and takes work', async (name, peer) => {
  await joinByToken(lan.host(name), await invite(lan.host('a')), ['--peer', peer]);
  await eventually(name, `robonet kv put from ${name}`);
  await eventually('a', `robonet node verify ${name}`);
  expect(await eventually('a', `robonet run --on ${name} -- hostname`)).toContain(name);
  expect(await sh('a', `robonet shell ${name} -- hostname`)).toBe(name);
  const sum = await sh(name, 'head -c 2000000 /dev/urandom | tee /srv/data | sha256sum');
  expect(await sh('a', `robonet file get ${name}:/srv/data - | sha256sum`)).toBe(sum);
});

test('the proxy and the DNS server work across it', async () => {
  await sh(
    'a',
    `robonet service run far --on six --port 8080 --publish -- sh -c 'hostname >index.html; exec busybox httpd -f -p 8080'`,
  );
  await sh(
    'a',
    `robonet service run near --on b --port 8081 --publish -- sh -c 'hostname >index.html; exec busybox httpd -f -p 8081'`,
  );
  expect(
    await eventually(
      'hub',
      'exec 3<>/dev/tcp/far.local/80; printf "GET / HTTP/1.0\\r\\nHost: far.local\\r\\n\\r\\n" >&3; tail -n 1 <&3 | grep -x six',
    ),
  ).toBe('six');
  await sh('a', 'robonet config set ingress.dns true');
  const address = await eventually(
    'four',
    `busybox nslookup -type=a near.internal ${V4}1 | grep -A1 Name: | grep -o '100.101.*'`,
  );
  expect(await eventually('four', `busybox wget -qO- --header 'Host: near.internal' http://${address}`)).toBe('b');
});

test('the pair that shares no address family is relayed, and doctor says so', async () => {
  await eventually('four', 'robonet run --on six -- true');
  await eventually(
    'a',
    '{ robonet doctor || true; } | grep "four and six: they are online, but cannot reach each other directly"',
  );
  await expectNobodyQuarantined(lan);
});
