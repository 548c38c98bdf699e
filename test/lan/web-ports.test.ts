import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { found } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

const FLOATING = '10.77.0.200';
const sh = async (script, host = 'a') =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 170_000 })).trim();
const eventually = async (script, host = 'client') =>
  (await waitFor(script, { withinMs: 60_000, everyMs: 1_000 }, async () => (await sh(script, host)) || true)).value;

const lan = useLan(
  () => [
    { name: 'a', kind: 'full', programs: { robonet: robonetProgram() } },
    { name: 'client', kind: 'full' },
  ],
  async () => {
    await found(lan.host('a'));
    await lan.host('a').check(['robonet', 'image', 'push', '-'], {
      stdin: await tinyImage({ name: 'localhost/tiny:1', text: 'tiny' }),
      timeoutMs: 120_000,
    });
  },
);

async function up(name, service, settings = {}) {
  const file = { services: { web: { image: 'localhost/tiny:1', ...service } }, 'x-robonet': settings };
  await sh(`mkdir -p /root/${name}`);
  await lan.host('a').writeFile(`/root/${name}/compose.yaml`, JSON.stringify(file));
  return sh(`robonet app up /root/${name} --yes 2>&1`);
}

test('two apps with port 80 share it, and a floating address keeps the address of a client', async () => {
  const command = (word) => ['sh', '-c', `cd /tmp; echo ${word} > index.html; httpd -p 8080; exec httpd -fv -p 53`];
  const said = await up(
    'hole',
    { ports: ['53:53', '80:8080'], command: command('hole') },
    { publish: { address: FLOATING } },
  );
  // Both names hash to the same high port.
  await up('front', { ports: ['80:8080'], command: command('front') });
  for (const [host, word] of [
    ['front.local', 'front'],
    ['hole.local', 'hole'],
    [lan.host('a').address, 'hole'],
    [`${FLOATING}:53`, 'hole'],
  ])
    expect(await eventually(`curl -fsS -m 5 http://${host}`)).toBe(word);
  await eventually(`robonet app logs hole | grep ${lan.host('client').address}`, 'a');
  expect(await eventually('robonet app exec front -- busybox timeout 5 wget -qO- hole.local:53', 'a')).toBe('hole');
  expect(said).toContain('hole shares port 80');
});

test("a broker gets no HTTP link, and an app on the host's network gets a name", async () => {
  const said = await up('broker', { ports: ['1883:1883'], command: ['httpd', '-f', '-p', '1883'] });
  expect(said).toContain('broker.local');
  expect(said).not.toContain('http://');
  await up('hub', { network_mode: 'host' });
  expect(await eventually('curl -fsS -m 5 http://hub.local:8080')).toContain('tiny');
});
