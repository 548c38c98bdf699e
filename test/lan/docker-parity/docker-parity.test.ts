/** Runs one project under Docker Compose and under roboNet with Podman 5 and 4.3, and compares what the containers observe. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { engineTrees } from '../lab/base-tree.ts';
import { waitFor } from '../lab/wait-for.ts';
import { tinyImage } from '../stage/container-image.ts';
import { useLan } from '../stage/lan.ts';
import { found } from '../stage/mesh.ts';
import { robonetProgram } from '../stage/programs.ts';
import {
  AFTER_EXIT,
  AFTER_RESTART,
  AFTER_START,
  AFTER_UPDATE,
  APPLETS,
  BESIDE_OTHER_PROJECT,
  composeFile,
  IMAGE,
  ONE_OFF,
  OTHER_PROJECT,
  PROJECT,
} from './behaviours.ts';
import { ON_ROBOT, PLUG_DEVICES, ROBOT, ROBOT_PROJECT } from './robot.ts';

/** By behaviour: words from its row in the guide, and from its warning. */
const DIFFERENCES = {
  'address range': { row: '10.89.0.0/16', warning: '10.89.0.0/16' },
  'mount options of a volume': { row: '`nosuid`', warning: 'nosuid' },
};

const DOCKER = {
  load: 'systemctl start docker; docker load',
  up: 'docker compose up --detach',
  down: 'docker compose down',
  ready: 'true',
  exec: (container) => `docker compose exec -T ${container} sh`,
  run: (container) => `docker compose run --rm --no-deps -T ${container} sh`,
  restart: 'docker compose stop; docker compose up --detach',
};
const ROBONET = {
  load: 'robonet image push -',
  up: 'robonet app up --yes',
  down: 'robonet app down --yes',
  ready: 'robonet app list --check',
  exec: (container, app = PROJECT) => `robonet app exec -i ${app} ${container} -- sh`,
  run: (container) => `robonet app run -i ${PROJECT} ${container} -- sh`,
  restart: `robonet app restart ${PROJECT} --yes`,
};

const trees = await engineTrees();
const lan = useLan(
  () =>
    Object.entries(trees).map(([name, base]) => ({
      name,
      kind: 'full',
      base,
      programs: { robonet: robonetProgram() },
    })),
  async () => {
    await Promise.all([prepare('docker', DOCKER), prepare('podman5', ROBONET), prepare('podman4', ROBONET)]);
  },
);

async function prepare(name, system) {
  const host = lan.host(name);
  // Docker would otherwise forward unknown names to public servers.
  await host.check(['sh', '-ec', `echo nameserver ${host.address} >/etc/resolv.conf`]);
  if (system === ROBONET) await found(host);
  const stdin = await tinyImage({ name: IMAGE, text: 'hello', applets: APPLETS });
  await host.check(['sh', '-ec', system.load], { stdin, timeoutMs: 300_000 });
}

async function probeWith(sh, probes, enter) {
  const seen = {};
  for (const [container, commands] of Object.entries(probes)) {
    const script = Object.values(commands).map((command) => `(${command}) 2>&1 </dev/null; echo @@`);
    const outputs = (await sh(enter(container), script.join('\n'))).split('@@');
    for (const [index, behaviour] of Object.keys(commands).entries())
      seen[behaviour] = outputs[index].trim().replace(/\s+/g, ' ');
  }
  return seen;
}

async function observe(name, system) {
  const host = lan.host(name);
  const sh = (script, stdin = '') => host.check(['sh', '-ec', `cd /srv; ${script}`], { stdin, timeoutMs: 300_000 });
  const until = (script, stdin?) =>
    waitFor(script, { withinMs: 120_000, everyMs: 2_000, evidence: lan.evidence }, () =>
      sh(script, stdin).then(() => true),
    );
  const seen = {};
  const probe = async (probes, enter = system.exec) => Object.assign(seen, await probeWith(sh, probes, enter));
  const up = (mode) => sh(`cat >compose.yaml; ${system.up} 2>&1`, composeFile(mode, name));

  const printed = await up('one');
  await probe(AFTER_START);
  await sh(`mkdir other; cd other; cat >compose.yaml; ${system.up}`, OTHER_PROJECT);
  await until(system.exec('plain'), 'timeout 5 wget -qO- http://neighbour:8080/');
  await probe(BESIDE_OTHER_PROJECT);
  for (const container of ['db', 'app']) {
    // The command may end with the container.
    await sh(`${system.exec(container)} || true`, 'kill -USR2 1');
    await until(system.exec(container), `test $(grep -c ${container} /log/order) = 2`);
  }
  await until(system.ready);
  await probe(AFTER_EXIT);
  await up('two');
  await probe(AFTER_UPDATE);
  await sh(system.restart);
  await probe(AFTER_RESTART);
  await probe(ONE_OFF, system.run);
  seen['exit code of a one-off container'] = await sh(`${system.run('plain')} || echo $?`, 'exit 3');
  return { name, seen, printed };
}

async function observeRobot(name, system) {
  const sh = (script, stdin = '') =>
    lan.host(name).check(['sh', '-ec', `mkdir -p /srv/robot; cd /srv/robot; ${script}`], { stdin, timeoutMs: 300_000 });
  await sh(`${PLUG_DEVICES}; cat >compose.yaml`, ROBOT_PROJECT);
  // An agent looks for new devices every two seconds.
  if (system === ROBONET)
    await waitFor('the announced devices', { withinMs: 60_000, everyMs: 500, evidence: lan.evidence }, async () => {
      const shown = await sh(`robonet node ${name}`);
      return shown.includes('ttyACM0') && shown.includes('ttyUSB0');
    });
  await sh(`${system.up} motors gps; ${system.up} mapper`);
  const seen = await probeWith(sh, ON_ROBOT, (container) => system.exec(container, ROBOT));
  seen['missing required host path'] = await sh(`${system.up} viewer >&2 || echo refused; ls -d /srv/a* || true`);
  return seen;
}

test('containers observe the same as under Docker, apart from the documented differences', async () => {
  const [docker, ...ours] = await Promise.all([
    observe('docker', DOCKER),
    observe('podman5', ROBONET),
    observe('podman4', ROBONET),
  ]);
  const broken = Object.entries(docker.seen).filter(([, output]) => /^$|not found|No such file/.test(output));
  expect.soft(broken).toEqual([]);
  for (const { name, seen } of ours) {
    const expected = Object.entries(docker.seen).filter(([behaviour]) => !(behaviour in DIFFERENCES));
    expect.soft(seen, name).toMatchObject(Object.fromEntries(expected));
  }

  const guide = readFileSync(new URL('../../../docs/guides/apps.md', import.meta.url), 'utf8');
  for (const [behaviour, { row, warning }] of Object.entries(DIFFERENCES)) {
    expect
      .soft(
        ours.some(({ seen }) => seen[behaviour] !== docker.seen[behaviour]),
        behaviour,
      )
      .toBe(true);
    expect.soft(guide.includes(row), row).toBe(true);
    expect.soft(ours[0].printed).toContain(warning);
  }
}, 840_000);

test("a robot's containers observe the same as under Docker", async () => {
  const [docker, ...ours] = await Promise.all([
    observeRobot('docker', DOCKER),
    observeRobot('podman5', ROBONET),
    observeRobot('podman4', ROBONET),
  ]);
  expect.soft(Object.entries(docker).filter(([, output]) => /^$|not found|No such file/.test(output))).toEqual([]);
  for (const seen of ours) expect.soft(seen).toEqual(docker);
}, 840_000);

async function observeFolders(name, system) {
  const sh = (script, stdin = '') =>
    lan.host(name).check(['sh', '-ec', `mkdir -p /srv/drop; cd /srv/drop; ${script}`], { stdin, timeoutMs: 300_000 });
  const inApp = (script) => sh(system.exec('web', 'drop'), script);
  const web = { image: IMAGE, init: true, volumes: ['./consume:/consume', './config:/config', '../films:/films'] };
  await sh(
    `mkdir consume config ../films; chown 1000 consume; echo first >config/file; cat >compose.yaml; ${system.up}`,
    JSON.stringify({ services: { web } }),
  );
  await sh('echo scan >consume/new; echo film >../films/one; sed -i s/first/edited/ config/file');
  const seen = {
    'what the host has written': await inApp('cat /consume/new /config/file /films/one; stat -c %u /consume'),
    'what the app has written': await inApp('echo app >/config/own').then(() => sh('cat config/own')),
  };
  await sh(system.down);
  return { ...seen, 'what stays after the removal': await sh('grep -r . consume config ../films | sort') };
}

test("the host reads and writes a project's folders as under Docker", async () => {
  const [docker, ...ours] = await Promise.all([
    observeFolders('docker', DOCKER),
    observeFolders('podman5', ROBONET),
    observeFolders('podman4', ROBONET),
  ]);
  expect(docker['what the host has written']).toBe('scan\nedited\nfilm\n1000\n');
  for (const seen of ours) expect.soft(seen).toEqual(docker);
}, 840_000);
