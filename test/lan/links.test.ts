/** An app's link works from every node, through a restart of its agent, and behind a hand-written firewall. */
import { expect, test } from 'vitest';
import { APPS, composeOf, container, modelImage, UNCHECKED } from './docker-parity/popular-apps.ts';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

const FIREWALL = `table inet mine {
  chain incoming { type filter hook input priority 0; ct state established,related accept; iifname { lo, eth0 } accept; counter drop; }
  chain routed { type filter hook forward priority 0; policy drop; }
}`;

const sh = (script, host = 'a', stdin?) => lan.host(host).check(['bash', '-ec', script], { stdin, timeoutMs: 200_000 });
const eventually = (script, host?) =>
  waitFor(script, { withinMs: 120_000, everyMs: 2_000, evidence: lan.evidence }, () =>
    sh(script, host).then(() => true),
  );
const up = (name, app, version = 1) =>
  sh(
    `mkdir -p /srv/${name}; cd /srv/${name}; cat >compose.yaml; robonet app up --yes 2>&1`,
    'a',
    composeOf(app, version, { on: ['a'] }),
  );
const through = (node, url) => `curl -kfsS -m 9 --connect-to ::${lan.host(node).address}: ${url}`;

const lan = useLan(
  () => ['a', 'b'].map((name) => ({ name, kind: 'full', programs: { robonet: robonetProgram() } })),
  async () => {
    await found(lan.host('a'));
    await adopt(lan.host('a'), [lan.host('b')]);
    await waitForMembers(lan.host('a'), ['a', 'b']);
    await sh('robonet node verify b; robonet image push -', 'a', await modelImage());
  },
);

test('another node serves a loopback port, which itself stays closed', async () => {
  expect(await up('vault', APPS.vaultwarden)).toMatch(/only on 127.0.0.1[^]*http:..vault.local/);
  await eventually(`${through('b', 'http://vault.local')} | grep version`);
  expect(await sh('robonet https local 2>&1')).toContain('http://vault.local are redirected');
  await eventually(`${through('b', 'https://vault.local')} | grep version`);
  await sh(`! curl -m 3 ${lan.host('a').address}:8001`, 'b');
}, 400_000);

test('names work for as long as an agent takes to start, and not after its stop', async () => {
  await sh(`mkdir /run/systemd/system/robonet.service.d; cd $_
    printf '[Service]\\nExecStartPre=sh -c "touch /run/robonet/held; while [ -e /run/robonet/held ]; do sleep 1; done"\\n' >slow.conf
    systemctl daemon-reload; systemctl restart --no-block robonet`);
  await eventually('test -e /run/robonet/held');
  try {
    // Longer than a record's lifetime.
    await sh('sleep 7');
    expect(await sh('getent ahostsv4 vault.local', 'b')).toContain(lan.host('a').address);
    for (const node of ['a', 'b']) expect(await sh(through(node, 'https://vault.local'), 'b')).toContain('start 1');
  } finally {
    await sh('rm -r /run/robonet/held /run/systemd/system/robonet.service.d; systemctl daemon-reload');
  }
  await eventually('! systemctl is-active robonet-interim-proxy');
  expect(await sh(through('a', 'https://vault.local'), 'b')).toContain('start 1');
  expect(await sh('systemctl stop robonet; ss -Hltn sport = 443; systemctl start robonet')).toBe('');
}, 400_000);

test('a version that fails after its trial is undone, and its data returns when the owner asks', async () => {
  const script =
    '[ ! -e /data/half ] || exit 1; page 80 & [ $VERSION = 1 ] && wait; touch /data/half; sleep 20; exit 1';
  const app = { web: container(script, { ...UNCHECKED, ports: ['8002:80'] }) };
  await up('late', app);
  await up('late', app, 2);
  await eventually('robonet status | grep "was undone"');
  await sh('robonet app rollback late --with-data --yes');
  await eventually(`${through('a', 'https://late.local')} | grep 'version 1, start 2'`);
}, 400_000);

test('containers reach each other behind a firewall that drops by default, and one that has ended runs no command', async () => {
  await sh('nft -f -', 'a', FIREWALL);
  const others = { db: container('page 80', UNCHECKED), setup: container('true', { ...UNCHECKED, restart: 'no' }) };
  await up('pair', { web: container('page 80', UNCHECKED), others });
  expect(await sh('robonet app exec pair web -- wget -qO- db')).toContain('start 1');
  expect((await sh('nft list table inet mine')).match(/iifname "podman/g)).toHaveLength(3);
  expect(await sh('! robonet app exec pair setup -- true 2>&1')).toMatch(/setup is not running[^]*app logs pair/);
}, 400_000);
