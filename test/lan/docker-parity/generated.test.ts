/**
 * Runs generated projects and commands under Docker Compose and on a mesh of two nodes. After each command it compares
 * which data has survived, and who reaches which port. `ROBONET_COMPOSE_SEEDS=1-20` chooses the seeds, and
 * `ROBONET_COMPOSE_COMMANDS` the number of commands besides the move.
 */
import { expect, test } from 'vitest';
import { appsTree, dockerTree } from '../lab/base-tree.ts';
import { waitFor } from '../lab/wait-for.ts';
import { tinyImage } from '../stage/container-image.ts';
import { useLan } from '../stage/lan.ts';
import { adopt, found, waitForMembers } from '../stage/mesh.ts';
import { robonetProgram } from '../stage/programs.ts';
import { DATA_FILES, PLAIN_IMAGE, scenarioOf, SERVICES, SET_UP, VOLUME_IMAGE } from './generated-project.ts';

const [first, last = first] = (process.env.ROBONET_COMPOSE_SEEDS ?? '1-3').split('-').map(Number);
const COMMAND_COUNT = Number(process.env.ROBONET_COMPOSE_COMMANDS ?? 4);
const NODES = ['a', 'b'];
/** Every host serves this port, as another machine of the LAN. */
const OUTSIDE_PORT = 8099;

const sh = (host, script, stdin: string | Buffer = '') =>
  lan.host(host).check(['sh', '-ec', script], { stdin, timeoutMs: 300_000 });

const DOCKER = {
  host: 'docker',
  neighbour: 'a',
  exec: (_project, service) => `docker compose exec -T ${service} sh`,
  nodeOf: async () => 'docker',
  commands: {
    up: 'docker compose up --detach',
    restart: 'docker compose restart',
    'stop and start': 'docker compose stop; docker compose start',
    'down and up': 'docker compose down; docker compose up --detach',
    // A move keeps what a replacement of the containers keeps.
    move: 'docker compose up --detach --force-recreate',
    remove: 'docker compose down --volumes',
  },
};
const ROBONET = {
  host: 'a',
  neighbour: 'docker',
  exec: (project, service) => `robonet app exec ${project} ${service} -- sh`,
  nodeOf: async (project) => ((await sh('a', `podman ps --quiet --filter name=robonet-${project}`)) ? 'a' : 'b'),
  commands: {
    up: 'robonet app up --yes',
    restart: 'robonet app restart --yes',
    'stop and start': 'robonet app stop --yes; robonet app start --yes',
    'down and up': 'robonet app down --yes; robonet app up --yes',
    move: 'robonet app move "${PWD##*/}" "$(echo "$NODE" | tr ab ba)"',
    remove: 'robonet app down --yes',
  },
};

const trees = { docker: await dockerTree(), node: await appsTree() };
const lan = useLan(
  () => [
    { name: 'docker', kind: 'full', base: trees.docker },
    ...NODES.map((name) => ({ name, kind: 'full', base: trees.node, programs: { robonet: robonetProgram() } })),
  ],
  async () => {
    for (const name of ['docker', ...NODES]) {
      // Docker would otherwise forward unknown names to public servers.
      await sh(name, `echo nameserver ${lan.host(name).address} >/etc/resolv.conf`);
      await sh(name, `mkdir /srv/www; echo outside >/srv/www/index.html`);
      await sh(name, `systemd-run busybox httpd -f -p ${OUTSIDE_PORT} -h /srv/www`);
    }
    await found(lan.host('a'));
    await adopt(lan.host('a'), [lan.host('b')]);
    await waitForMembers(lan.host('a'), NODES);
    await sh('a', 'robonet node verify b');
    for (const [name, config] of [[PLAIN_IMAGE], [VOLUME_IMAGE, { Volumes: { '/declared': {} } }]]) {
      const image = await tinyImage({ name, text: 'hello', applets: ['timeout', 'sed'], config });
      await sh('docker', 'systemctl start docker; docker load', image);
      await sh('a', 'robonet image push -', image);
    }
  },
);

/** Returns a script that prints the label of each address that answers. */
function probe(addresses, get) {
  const lines = Object.entries(addresses).map(
    ([label, address]) => `(if ${get} http://${address}/ >/dev/null 2>&1; then echo '${label}'; fi) &`,
  );
  return `${lines.join('\n')}\nwait\n`;
}

/** Returns the lines that the containers find and the connections that succeed, and then adds a line to each file. */
async function observe(system, project, ports, step) {
  const inside = (service, script) => sh(system.host, `cd /srv/${project}; ${system.exec(project, service)}`, script);
  const node = await system.nodeOf(project);
  const onNode = (address, client) =>
    Object.fromEntries(ports.map((port) => [`${client} reaches port ${port}`, `${address}:${port}`]));
  const outputs = await Promise.all([
    ...SERVICES.map((service) => {
      const addresses = {
        ...Object.fromEntries(SERVICES.map((other) => [`${service} reaches ${other}`, `${other}:8080`])),
        [`${service} reaches the LAN`]: `${lan.host(system.neighbour).address}:${OUTSIDE_PORT}`,
      };
      const read = DATA_FILES.map((file) => `sed 's|^|${service} has in ${file}: |' ${file} 2>/dev/null`);
      return inside(service, `${read.join('\n')}\n${probe(addresses, 'timeout 4 wget -qO-')}`);
    }),
    sh(system.neighbour, probe(onNode(lan.host(node).address, 'the LAN'), 'curl -fsm 4')),
    sh(node, probe(onNode('127.0.0.1', 'the node'), 'curl -fsm 4')),
  ]);
  for (const service of SERVICES)
    await inside(service, DATA_FILES.map((file) => `(echo ${step} ${service} >>${file}) 2>/dev/null || :`).join('\n'));
  const lines = outputs.join('\n').split('\n').toSorted();
  return {
    node,
    data: lines.filter((line) => line.includes(' has in ')),
    connections: lines.filter((line) => line.includes(' reaches ')),
  };
}

async function run(system, project, command, files) {
  const folder = `/srv/${project}`;
  for (const [name, text] of Object.entries(files)) await sh(system.host, `cat >${folder}/${name}`, text);
  const script = system.commands[command === 'change' ? 'up' : command];
  await sh(system.host, `cd ${folder}; NODE=${await system.nodeOf(project)}; ${script}`);
}

test.each(Array.from({ length: last - first + 1 }, (_each, index) => first + index))(
  'no data is lost and no port differs from Docker, with the seed %i',
  async (seed) => {
    const project = `seed${seed}`;
    const { ports, filesAfter, commands } = await scenarioOf(seed, COMMAND_COUNT);
    const systems = [DOCKER, ROBONET];
    for (const { host } of systems) await sh(host, `mkdir /srv/${project}; cd /srv/${project}; ${SET_UP}`);
    const steps = ['up', ...commands];
    let earlierNode;
    try {
      for (const [step, command] of steps.entries()) {
        const done = steps.slice(0, step + 1);
        const files = filesAfter(done.filter((each) => each === 'change').length);
        const [docker, ours] = await Promise.all(
          systems.map(async (system) => {
            await run(system, project, command, files);
            if (system === ROBONET)
              await waitFor('a healthy app', { withinMs: 120_000, everyMs: 1_000, evidence: lan.evidence }, () =>
                sh('a', `robonet app list ${project} --check`).then(() => true),
              );
            return observe(system, project, ports, step);
          }),
        );
        const title = `after ${done.join(', ')}`;
        expect(docker.connections, title).not.toEqual([]);
        if (step > 0) expect(docker.data, title).not.toEqual([]);
        if (command === 'move') expect(ours.node, title).not.toBe(earlierNode);
        earlierNode = ours.node;
        // roboNet may keep more, such as an anonymous volume through `down`.
        const lost = docker.data.filter((line) => !ours.data.includes(line));
        expect.soft(lost, title).toEqual([]);
        expect.soft(ours.connections, title).toEqual(docker.connections);
      }
    } finally {
      await Promise.all(systems.map((system) => run(system, project, 'remove', {})));
    }
  },
  900_000,
);
