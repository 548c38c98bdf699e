/** balena's lock files in Podman's containers, and systemd-inhibit, against real updates. */
import { mkdir, writeFile } from 'node:fs/promises';
import { test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { found } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

const LONG = { timeout: 600_000 };
const COMPOSE = `services:
  motors:
    image: localhost/tiny:1
    restart: always
    init: true
    user: '1000'
    environment: {RELEASE: '1'}
    command: [sleep, '100000']
  sealed:
    image: localhost/tiny:1
    restart: always
    init: true
    read_only: true
    command: [sleep, '100000']
  tidy:
    image: localhost/tiny:1
    restart: always
    init: true
    command: [sh, -ec, 'rm -rf /tmp/*; exec sleep 100000']
`;

const sh = async (script) =>
  (await lan.host('a').check(['bash', '-ec', `cd /root/rover; ${script}`], { timeoutMs: 400_000 })).trim();
const eventually = (script) =>
  waitFor(script, { withinMs: 180_000, everyMs: 2_000, evidence: lan.evidence }, () => sh(script).then(() => true));
const inContainer = (name, script) => `podman exec robonet-rover.${name} sh -c '${script}'`;
const runs = (release) => inContainer('motors', `test $RELEASE = ${release}`);

const lan = useLan(
  () => [{ name: 'a', kind: 'full', programs: { robonet: robonetProgram() } }],
  async () => {
    const a = lan.host('a');
    await found(a);
    await mkdir(a.path('/root/rover'));
    await writeFile(
      a.path('/root/base.tar'),
      await tinyImage({ name: 'localhost/tiny:1', text: '', programs: ['/usr/bin/flock'], applets: ['rm'] }),
    );
    await writeFile(a.path('/root/rover/compose.yaml'), COMPOSE);
    await sh('robonet image push ../base.tar; robonet app up --yes');
  },
);

async function expectUpdateToWait(release, holder) {
  await eventually(`robonet node holds | grep '${holder}.* keeps a hold'`);
  await sh(`sed -i "s/RELEASE: '.'/RELEASE: '${release}'/" compose.yaml; robonet app up --yes --detach`);
  await eventually(`robonet status | grep 'the update of rover waits for the hold of .*${holder}'`);
  await sh(runs(release - 1));
}

test('a lock file holds an update until it is deleted, also after a restart of the agent', LONG, async () => {
  await sh(inContainer('motors', 'set -C; : >$BALENA_APP_LOCK_PATH'));
  await sh('systemctl restart robonet');
  await expectUpdateToWait(2, 'container motors');
  await sh(inContainer('motors', 'rm /tmp/balena/updates.lock'));
  await eventually(runs(2));
});

test("the hold of a read-only container's flock ends with its process", LONG, async () => {
  const locking = '/usr/bin/flock /tmp/resin/resin-updates.lock sh -c "until [ -e /dev/shm/done ]; do sleep 1; done"';
  await sh(inContainer('sealed', locking).replace('exec', 'exec --detach'));
  await expectUpdateToWait(3, 'container sealed');
  await sh(inContainer('sealed', ': >/dev/shm/done'));
  await eventually(runs(3));
});

test('systemd-inhibit holds an update until an admin overrides it', LONG, async () => {
  await sh('systemd-run --unit=survey systemd-inhibit --who=survey sleep 1000');
  await expectUpdateToWait(4, 'survey');
  await sh('robonet node holds override a');
  await eventually(runs(4));
  await sh('systemctl stop survey');
});

test('a program that has emptied /tmp can still take a hold', LONG, async () => {
  await eventually('robonet app list --check');
  await sh('robonet app run rover tidy -- true');
  const ways = [
    'rm -rf /tmp/*; : >$BALENA_APP_LOCK_PATH',
    'rm -rf /tmp/*; sleep 5; : >/tmp/balena/updates.lock',
    'rm -rf /tmp/*; mkdir -p /tmp/balena; : >/tmp/balena/updates.lock',
  ];
  for (const way of ways) {
    await sh(inContainer('tidy', way));
    await sh("robonet node holds | grep 'container tidy.* keeps a hold'");
    await sh(inContainer('tidy', 'rm -f $BALENA_APP_LOCK_PATH /tmp/balena/updates.lock'));
    await sh("robonet node holds | grep 'No program keeps a hold'");
  }
});

test('a lock ends with its container', LONG, async () => {
  await eventually('robonet app list --check');
  await sh(inContainer('motors', ': >/tmp/balena/updates.lock'));
  await sh(inContainer('tidy', 'rm -rf /tmp/*; mkdir -p /tmp/balena; : >/tmp/balena/updates.lock'));
  await sh('podman kill robonet-rover.motors robonet-rover.tidy');
  await eventually(inContainer('tidy', 'test ! -e /tmp/balena/updates.lock'));
  await eventually("robonet node holds | grep 'No program keeps a hold'");
});
