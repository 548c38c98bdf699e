/** A device behind real address translation. The one forwarded port leads to `b`, which does not vote. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, invite, joinByToken, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const NAME = 'home.example.org';
const PORT = 17_411;
let sites;
let site;

const sh = async (host, script) =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', `cd /root; ${script}`])).trim();
const eventually = (host, script) =>
  waitFor(script, { withinMs: 120_000, everyMs: 2_000, evidence: lan.evidence }, () =>
    sh(host, script).then(() => true),
  );
const updateName = () => sh('van', `printf '127.0.0.1 localhost van\\n${sites.homeAddress} ${NAME}\\n' >/etc/hosts`);

const lan = useLan(
  () =>
    ['a', 'b', 'van'].map((name) => ({
      name,
      kind: 'booted',
      programs: { robonet: robonetProgram(), busybox: '/bin/busybox' },
    })),
  async () => {
    sites = await lan.lab.sites();
    await sites.forward(lan.host('b'), PORT);
    site = await sites.add([lan.host('van')]);
    await updateName();
    await found(lan.host('a'));
    await adopt(lan.host('a'), [lan.host('b')]);
    await sh('a', `robonet config set public_addresses ${NAME}:${PORT}`);
  },
);

test('it joins with nothing but an invitation', async () => {
  await joinByToken(lan.host('van'), await invite(lan.host('a'), ['--remote']));
  await waitForMembers(lan.host('a'), ['a', 'b', 'van']);
  await eventually('a', 'robonet nodes | grep "van.*online, via b"');
  await sh('van', `! busybox ping -c 1 -W 1 ${lan.host('a').address}`);
});

test('commands, shells, files, logs and forwarded ports pass the relay', async () => {
  expect(await sh('a', 'robonet run --on van -- hostname')).toContain('van');
  expect(await sh('a', 'robonet shell van -- hostname')).toBe('van');
  const sum = await sh('van', 'head -c 300000 /dev/urandom | tee /srv/data | sha256sum');
  expect(await sh('a', 'robonet file get van:/srv/data - | sha256sum')).toBe(sum);
  expect(await sh('a', 'robonet logs joined --on van')).toContain('joined');
  await sh('van', 'hostname >/srv/index.html; systemd-run busybox httpd -f -p 127.0.0.1:8080 -h /srv');
  await sh('a', 'systemd-run -E HOME=/root robonet forward van 8081:8080');
  await eventually('a', 'busybox wget -qO- http://127.0.0.1:8081 | grep -x van');
});

test('a file crosses the relay in both directions, although the link breaks in each', async () => {
  const sum = await sh('a', 'head -c 1000000 /dev/urandom | tee large | sha256sum');
  for (const script of ['robonet file put large van:/srv/large', 'robonet file get van:/srv/large back']) {
    const before = await site.bytes();
    const interrupt = async () => {
      await waitFor(
        'the transfer',
        { withinMs: 60_000, everyMs: 500 },
        async () => (await site.bytes()) > before + 800_000,
      );
      await site.setUp(false);
      await sleep(10_000);
      await site.setUp(true);
    };
    await Promise.all([lan.host('a').check(['sh', '-c', `cd /root; ${script}`], { timeoutMs: 120_000 }), interrupt()]);
    // Beginning again would take about 1.9 MB.
    expect((await site.bytes()) - before).toBeLessThan(1_600_000);
  }
  expect(await sh('a', 'sha256sum <back')).toBe(sum);
}, 240_000);

test('it confirms a staged change of settings, although nobody can dial it', async () => {
  await sh('a', 'robonet config set tasks_per_user 9 --canary van --soak 1s');
  expect(await sh('a', 'robonet config get tasks_per_user --node van')).toBe('9');
});

test('status and doctor find nothing wrong with its path', async () => {
  const report = await sh('a', 'robonet status || true; robonet doctor || true');
  expect(report).toContain('connected to van through b');
  expect(report).not.toMatch(/blocked|not reachable|cannot reach/);
});

test('junk on the forwarded port harms neither the link nor the device that shares its source', async () => {
  await sh(
    'van',
    `for n in {1..60}; do echo 'GET / HTTP/1.0' | busybox nc -w 2 ${NAME} ${PORT} & done >/dev/null; wait`,
  );
  await sh('a', 'robonet run --on van -- true');
});

test('it returns after both public addresses have changed', async () => {
  await sites.changeAddress(site);
  await sites.changeAddress('home');
  await updateName();
  await eventually('a', 'timeout 10 robonet shell van -- true');
});

test('without the mark it is still relayed', async () => {
  await sh('a', 'robonet node remote van --undo --yes');
  await eventually('a', 'robonet run --on van -- true');
  await eventually('van', 'robonet kv put from van');
  await expectNobodyQuarantined(lan);
});
