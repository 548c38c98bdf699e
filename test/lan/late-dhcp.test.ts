/** After a power cut, a board and its apps start before the router. */
import { expect, onTestFinished, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { found } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { startRouter } from './stage/router.ts';

const APPS = { hub: ', network_mode: host', notes: '', own: ', network_mode: host, dns: [10.77.0.9]' };

const lan = useLan(
  () => [{ name: 'router' }, { name: 'box', kind: 'full', programs: { robonet: robonetProgram() } }],
  () => found(lan.host('box')),
);
const sh = (script) => lan.host('box').check(['sh', '-ec', script], { timeoutMs: 120_000 });

test('apps on both kinds of network resolve names once the node has a name server', { timeout: 400_000 }, async () => {
  onTestFinished(await startRouter(lan.host('router')));
  await lan.host('box').writeFile('/root/image.tar', await tinyImage({ name: 'localhost/tiny:1', text: 'tiny' }));
  await sh(': >/etc/resolv.conf; robonet image push /root/image.tar');
  for (const [name, more] of Object.entries(APPS))
    await sh(`mkdir /root/${name}; cd /root/${name}
      echo 'services: {main: {image: "localhost/tiny:1", command: sleep 999${more}}}' >compose.yaml; robonet app up --yes`);

  await sh('printf "nameserver 10.77.0.1\\nsearch home.test\\n" >/etc/resolv.conf');
  for (const name of ['hub', 'notes']) {
    const inside = (command) => sh(`robonet app exec ${name} -- ${command}`);
    await waitFor(`${name} has the search domain`, { withinMs: 60_000, everyMs: 2_000 }, async () =>
      (await inside('cat /etc/resolv.conf')).includes('home.test'),
    );
    expect(await inside('nslookup -type=a printer.home.test')).toContain('10.77.0.99');
  }
  expect(await sh('robonet app exec own -- cat /etc/resolv.conf')).toContain('nameserver 10.77.0.9');
});
