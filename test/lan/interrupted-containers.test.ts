/** Starts and stops that are killed halfway, and faults of single containers. */
import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { found } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

const COMPOSE = `name: pair
x-robonet: {on_unhealthy: restart}
services:
  db: {image: 'localhost/tiny:1', restart: always, ports: ['8080:8080']}
  web:
    image: localhost/tiny:1
    restart: always
    depends_on: [db]
    healthcheck: {test: 'test ! -e /dev/shm/sick', interval: 5s, retries: 1}`;

/** Hangs once, before or after the call that /run/step describes. */
const pausing = (program) => `#!/bin/sh
pause() { if echo "$*" | grep -qsf /run/step && mv /run/step /run/paused; then sleep 999; fi 2>/dev/null; }
pause before "\${0##*/}" "$@"
grep -qs "^after \${0##*/}" /run/step || exec ${program} "$@"
${program} "$@" || exit
pause after "\${0##*/}" "$@"`;

/** As the fence does it. */
const KILL = `for verb in 'kill --signal=KILL' 'stop --no-block' 'kill --signal=KILL'; do
  systemctl $verb robonet-service-pair.service 'robonet-container-pair.*' || true
done`;
const STOP = 'systemctl stop --no-block robonet-service-pair';
const DB_PID = 'systemctl show --value -p MainPID robonet-container-pair.db';

const sh = async (script, stdin?) =>
  (await lan.host('a').check(['sh', '-ec', script], { timeoutMs: 170_000, stdin })).trim();
const eventually = (script) =>
  waitFor(script, { withinMs: 150_000, everyMs: 2_000, evidence: lan.evidence }, () => sh(script).then(() => true));
const inWeb = (command) => `podman exec robonet-pair.web ${command}`;

async function expectToRecover() {
  // The list comes first, so that a failure shows why the app is down.
  await eventually(
    `robonet app list --check; systemctl is-active robonet-container-pair.web; ${inWeb('wget -qO- http://db:8080/')}`,
  );
  expect(await sh(`curl -sS -m 9 http://${lan.host('a').address}:8080/`)).toBe('hello');
  expect(await sh('ip -o link show type bridge | wc -l; podman network ls -q | grep -c pair')).toBe('1\n1');
}

const lan = useLan(
  () => [{ name: 'a', kind: 'full', programs: { robonet: robonetProgram() } }],
  async () => {
    await found(lan.host('a'));
    await sh('cd /usr/local/bin; cat >podman; chmod +x podman', pausing('/usr/bin/podman'));
    await sh('cd /usr/lib/podman; mv netavark real; cat >netavark; chmod +x netavark', pausing('/usr/lib/podman/real'));
    await sh('robonet image push -', await tinyImage({ name: 'localhost/tiny:1', text: 'hello' }));
    await sh('cd /srv; cat >compose.yaml; robonet app up --yes', COMPOSE);
  },
);

test('only an unhealthy container restarts', async () => {
  const before = await sh(DB_PID);
  await sh(inWeb('touch /dev/shm/sick /own'));
  await eventually(inWeb('test ! -e /dev/shm/sick'));
  await expectToRecover();
  expect(await sh(DB_PID)).toBe(before);
});

test.each(['reboot', 'powerCut'])('a container keeps its own files through a %s', async (event) => {
  await lan.host('a')[event]();
  if (event === 'powerCut') await lan.host('a').powerOn();
  await expectToRecover();
  expect(await sh(inWeb('ls /own'))).toBe('/own');
});

test('a container keeps its own files if the agent stops it while systemd restarts it', async () => {
  // The agent stops this unit first, so it waits there after it has decided to stop the unhealthy container.
  const starter = 'robonet-container-pair._start.service';
  await sh(`systemd-run --collect --unit=${starter} -p RemainAfterExit=yes -p 'ExecStop=-sleep 998' true`);
  await sh(inWeb('touch /restarted /dev/shm/sick'));
  await eventually('pgrep -f "^[/a-z]*sleep 998"');
  await sh('cat >/run/step; podman kill robonet-pair.web', 'before podman.* start robonet-pair.web');
  await eventually('rm /run/paused');
  await sh('pkill -f "^[/a-z]*sleep 998"');
  await eventually('grep restarting /run/robonet/containers/pair/waiting');
  await sh('sleep 2; pkill -fx "sleep 999" || true');
  await expectToRecover();
  expect(await sh(inWeb('ls /restarted'))).toBe('/restarted');
});

test.each([
  ['after podman network create', STOP, KILL],
  ['before netavark.* setup', STOP, KILL],
  ['after netavark.* setup', STOP, KILL],
  ['before podman.* start robonet-pair.web', STOP, KILL],
  ['before podman stop', STOP, KILL],
  ['before netavark.* teardown', STOP, KILL],
  ['before podman network rm', STOP, KILL],
  [
    'after netavark.* setup',
    'podman kill robonet-pair.db',
    'systemctl kill --signal=KILL robonet-container-pair.db || true',
  ],
])('the app starts again when it is killed %s (%s)', async (step, cause, kill) => {
  await sh(`cat >/run/step; ${cause}`, step);
  await eventually('rm /run/paused');
  await sh(kill);
  await expectToRecover();
  expect(await sh('robonet events')).not.toContain('IPAM');
});

test('an app whose containers cannot resolve each other is not healthy, and is repaired', async () => {
  await sh('kill -9 $(cat /run/containers/networks/aardvark-dns/aardvark.pid)');
  await eventually('robonet app list | grep "cannot resolve each other"; ! robonet app list --check');
  await expectToRecover();
}, 300_000);

test('nothing of the interrupted runs keeps the port', async () => {
  await sh('robonet app down pair; echo node >/srv/index.html; busybox httpd -p 8080 -h /srv');
  expect(await sh(`curl -sS -m 9 http://${lan.host('a').address}:8080/`)).toBe('node');
  expect(await sh('podman ps -aq; ip -o link show type bridge')).toBe('');
});
