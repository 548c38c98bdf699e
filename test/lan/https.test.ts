import { dirname } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { acmeServers } from '#test/kit/acme.ts';
import { persistentJournal } from './lab/host/alterations.ts';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

/** The last 40 % must outlast a power cut's detection, an election and an order. */
const LIFETIME_SECONDS = 60;
const RENEWALS = Number(process.env['ROBONET_TEST_RENEWALS'] ?? 3);

const sh = async (script, host = 'a') =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 180_000 })).trim();
const eventually = async (script, host = 'client') =>
  (await waitFor(script, { withinMs: 90_000, everyMs: 1_000 }, async () => (await sh(script, host)) || true)).value;
const curl = (host, node, options = '') =>
  `curl -fsS -m 20 --cacert /root/roots.pem --resolve ${host}:443:${lan.host(node).address} ${options} https://${host}`;
const PAGE = '<script>document.write(performance.getEntries().at(0).nextHopProtocol+isSecureContext)</script>';
const serve = (name, port, options = '') =>
  sh(
    `robonet service run ${name} --port ${port} --publish ${options} -- sh -c 'echo "${name}${PAGE}" > index.html; exec busybox httpd -f -p ${port}'`,
  );
const join = async (node) => {
  await adopt(lan.host('a'), [lan.host(node)]);
  await eventually(`robonet node verify ${node}`, 'a');
};

let acme;
let servers = [];
const domainCommand = (domain, options) =>
  `robonet https domain ${domain} --acme-directory ${acme.directory} --acme-ca /root/acme.pem ${options} 2>&1`;
const withKey = (domain, token = acme.token) =>
  `echo ${token} | ${domainCommand(domain, `--dns rfc2136 --dns-endpoint ${acme.dns}`)}`;

const lan = useLan(
  () => [
    ...['a', 'b', 'c'].map((name) => ({
      name,
      kind: 'full',
      alterations: [persistentJournal],
      programs: { robonet: robonetProgram() },
    })),
    { name: 'client', kind: 'full' },
  ],
  async () => {
    const client = lan.host('client');
    acme = acmeServers({ address: client.address, lifetimeSeconds: LIFETIME_SECONDS });
    servers = acme.commands.map((argv) => client.startOnNetwork(argv, { timeoutMs: 3_600_000 }));
    for (const host of ['a', 'client']) await lan.host(host).writeFile('/root/acme.pem', acme.ca);
    await found(lan.host('a'));
    await join('b');
    await serve('web', 8080);
  },
);
afterAll(() => {
  for (const { child } of servers) child.kill('SIGKILL');
  acme?.remove();
});

/** The page as Chromium shows it, with this root in its certificate store. */
async function browse(host, root) {
  const file = acme.write('root.pem', root);
  const script = `export HOME=${dirname(file)}/${host}; mkdir -p $HOME/.pki/nssdb
certutil -d sql:$HOME/.pki/nssdb -N --empty-password; certutil -d sql:$HOME/.pki/nssdb -A -t C,, -n root -i ${file}
exec chromium --headless --no-sandbox --disable-gpu --no-proxy-server --disable-background-networking \
  --host-resolver-rules='MAP ${host} ${lan.host('a').address}, MAP * ~NOTFOUND' --dump-dom http://${host}/`;
  const { stdout, stderr } = await lan.host('client').startOnNetwork(['sh', '-ec', script], { timeoutMs: 120_000 })
    .ended;
  return stdout.slice(0, 2_000) || stderr;
}

test('one local certificate covers present and future names, and HTTP redirects unless the app opts out', async () => {
  const { link, certificate } = JSON.parse(await sh('robonet https local --json'));
  expect(await sh(`curl -fsS ${link}/robonet.crt | tee /root/roots.pem`, 'client')).toBe(certificate.trim());
  expect(await serve('later', 8081, '--redirect off')).toContain('https://later.local');
  for (const node of ['a', 'b'])
    expect(await eventually(curl('later.local', node, '-w %{http_version}'))).toMatch(/^later.*\n2$/);
  const outcome = 'curl -sS -o /dev/null -w "%{http_code} %{redirect_url}"';
  expect(await eventually(`${outcome} 'http://web.local/a?b'`)).toBe('308 https://web.local/a?b');
  expect(await eventually(`${outcome} http://later.local`)).toBe('200');
  expect(await browse('web.local', certificate)).toContain('h2true');
});

test('a failing script, a wrong key, a foreign record and a resolver without the answer are explained', async () => {
  for (const node of ['a', 'b'])
    await sh(
      `printf '#!/bin/sh\\nread t; echo "$1 $2 with $t" >&2; exit 3' > /usr/local/bin/hook; chmod +x /usr/local/bin/hook`,
      node,
    );
  const hook = `--dns script --dns-endpoint /usr/local/bin/hook --resolver ${acme.dns} --token-file /root/token`;
  const scripted = await sh(`echo very-secret-token > /root/token; ! ${domainCommand('home.test', hook)}`);
  expect(scripted).toMatch(/present\s+_acme-challenge.home.test.\s+with/);
  expect(scripted).not.toContain('very-secret-token');
  expect(await sh(`! ${withKey('home.test', 'acme:d3Jvbmc=')}`)).toContain('NOTAUTH');
  await eventually('{ robonet status || true; } | grep "was not issued"', 'a');
  expect(await sh(`! ${withKey('taken.home.test')}`)).toContain('192.0.2.1');
  expect(await sh(`! ${withKey('home.test')}`)).toContain('rebind');
});

test('one command puts every app under the domain', async () => {
  for (const host of ['a', 'client'])
    await sh(`rm -f /etc/resolv.conf; echo nameserver ${lan.host('client').address} > /etc/resolv.conf`, host);
  expect(await sh(withKey('home.test'))).toContain('https://web.home.test');
  const root = await sh(`curl -fsS --cacert /root/acme.pem ${acme.rootUrl} | tee -a /root/roots.pem`, 'client');
  expect(await sh('curl -fsSL --cacert /root/roots.pem -w %{url_effective} http://web.home.test', 'client')).toMatch(
    /^web.*\nhttps:/,
  );
  expect(await browse('web.home.test', root)).toContain('h2true');
});

test('a later node serves both certificates and enters the record, but cannot read the token', async () => {
  await join('c');
  for (const host of ['web.home.test', 'web.local']) await eventually(curl(host, 'c'));
  await eventually(`getent ahostsv4 web.home.test | grep ${lan.host('c').address}`);
  const { secrets } = JSON.parse(await sh('robonet secret list --json'));
  expect(secrets.find(({ name }) => name === 'https.dns').nodes).toEqual(['a', 'b']);
  await expectNobodyQuarantined(lan);
});

test(
  'no handshake on another node fails while renewing nodes lose power',
  { timeout: (RENEWALS + 4) * 60_000 },
  async () => {
    for (const node of ['b', 'c']) await eventually(`robonet voters add ${node}`, 'a');
    // The proxy answers this path itself, so the replica may be on the node that is off.
    const request = `${curl('web.home.test', 'c', '-v -o /dev/null')}/.well-known/robonet/trust`;
    await lan
      .host('client')
      .writeFile(
        '/root/watch',
        `while sleep 0.5; do ${request} 2>&1 | grep -E 'expire date|^curl:'; done >> /root/seen`,
      );
    await sh('touch /root/seen; systemd-run sh /root/watch', 'client');
    const seen = async () => new Set((await lan.host('client').readFile('/root/seen')).split('\n').filter(Boolean));
    const orders = () => servers[1].stdout().split('Added order').length;
    await waitFor('a first handshake', { withinMs: 30_000 }, async () => (await seen()).size || undefined);
    for (let round = 0; round < RENEWALS; round += 1) {
      const { size } = await seen();
      const ordered = orders();
      const victim = round % 5 === 1 ? lan.host(await lastRenewer()) : undefined;
      if (victim !== undefined) {
        await waitFor(
          'an order begins',
          { withinMs: 90_000, everyMs: 20 },
          async () => orders() > ordered || undefined,
        );
        await victim.powerCut();
      }
      await waitFor(
        'a new certificate',
        { withinMs: 90_000, everyMs: 500 },
        async () => (await seen()).size > size || undefined,
      );
      expect(
        [...(await seen())].filter((line) => line.startsWith('curl:')),
        `renewal ${round}`,
      ).toEqual([]);
      await victim?.powerOn();
      process.stderr.write(`renewal ${round + 1}: ${victim?.name ?? 'no node'} lost power\n`);
    }
    await waitForMembers(lan.host('c'), ['a', 'b', 'c']);
  },
);

async function lastRenewer() {
  const newest = (node) => sh(`journalctl -u robonet -o cat | grep -o 'valid until .*' | tail -n 1 || true`, node);
  const [a, b] = await Promise.all(['a', 'b'].map(newest));
  expect(a + b).not.toBe('');
  return a > b ? 'a' : 'b';
}

test('a renewal that fails is reported, and a restarted node still has the certificate', async () => {
  servers[1].child.kill('SIGKILL');
  await sh('systemctl restart robonet', 'c');
  await eventually(`${curl('web.home.test', 'c', '-k')}/.well-known/robonet/trust`);
  await eventually('{ robonet status || true; } | tr -s " \\n" " " | grep "was not renewed.*cannot be reached"', 'c');
});
