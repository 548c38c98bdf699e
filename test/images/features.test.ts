import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { tinyImage } from '../lan/stage/container-image.ts';
import { useLan } from '../lan/stage/lan.ts';
import { startPacedModel } from '../lan/stage/models.ts';
import { Publisher } from '../lan/stage/releases.ts';
import { REPOSITORY } from '../lan/stage/sample-package.ts';
import { AppMesh, onAttic } from './app-mesh.ts';
import { COMMANDS, PAGE, VOLUME } from './feature-commands.ts';

const HOUR_MS = 3_600_000;
const COMPOSE = `name: notes
services: {web: {image: "localhost/tiny:1", ports: ["8080:8080"], volumes: ["data:/data"]}}
volumes: {data: {}}
x-casaos: {title: {en_US: notes}, port_map: "8080"}`;

describe('kind features: every feature on a real kernel', { timeout: HOUR_MS }, () => {
  const lan = useLan(() => []);
  let mesh;
  beforeAll(async () => {
    mesh = await AppMesh.powerOn(lan.lab);
    await mesh.sh('cat >tiny.tar', await tinyImage({ name: 'localhost/tiny:1', text: 'served' }));
    await mesh.sh('mkdir -p shop/Apps/notes; cat >shop/Apps/notes/docker-compose.yml', COMPOSE);
    await startPacedModel(
      mesh.laptop,
      11_434,
      { text: 'You said: {prompt}', msPerToken: 1, host: mesh.laptop.address },
      HOUR_MS,
    );
    await mesh.eventually(onAttic('true'));
    await mesh.sh('provision --found home admin@10.77.0.21 --accept-new --yes');
  }, HOUR_MS);
  afterAll(() => mesh?.machine.remove());

  test.each(Object.entries(COMMANDS))('%s', async (_, [script, printed]) => {
    expect(await mesh.sh(`exec 2>&1\n${script}`)).toMatch(printed);
  });

  test('update: the agent installs a signed release', async () => {
    const { build } = JSON.parse(await mesh.sh('robonet version --json'));
    const publisher = await Publisher.at(() => mesh.laptop.path('/srv/release'), mesh.machine.arch);
    await publisher.publish('next.gz', [[build, 'aaaaaaaaaaaa']]);
    await mesh.sh('scp -q release/next.gz* release/release.pub admin@10.77.0.21:');
    await mesh.sh(onAttic('robonet update --file next.gz --key release.pub'));
    expect(await mesh.eventually("{ robonet status --verbose || :; } | grep '^agent '")).toContain('aaaaaaaaaaaa');
  });

  test('autoupdate: a package with a new kernel reboots the node, and its app returns with its data', async () => {
    await mesh.sh(onAttic(`${REPOSITORY}\necho 'mkdir /usr/lib/modules/99.0' >/root/hook`));
    await Promise.all([
      // The command loses its only node during the reboot.
      mesh.sh('robonet auto-update nodes --now --yes || :'),
      mesh.machine.followReboot(900_000),
    ]);
    expect(await mesh.eventually('robonet auto-update list | grep rebooted')).toContain('1 package updated');
    expect(await mesh.eventually(PAGE)).toContain('served');
    expect(await mesh.sh(onAttic(`dpkg-query -W sample; cat ${VOLUME}/record`))).toBe('sample\t2\nkept');
  });
});
