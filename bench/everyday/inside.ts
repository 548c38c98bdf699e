/**
 * `inside.ts ROUNDS everyday|builds [AGENT]`, in the lab: each system has its shipped settings, and its commands run on
 * the app's own host. AGENT is the executable of another version, which takes its turns as a third system.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { stringify } from 'yaml';
import { inTurns } from '#bench/turns.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { dockerTree } from '#test/lan/lab/base-tree.ts';
import { runChecked } from '#test/lan/lab/command.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { tinyImage } from '#test/lan/stage/container-image.ts';
import { found } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';
import type { Sample, SystemName } from './samples.ts';
import { firstServedAt, timeCommand } from './timing.ts';

const IMAGE = 'localhost/tiny:1';
const PAGE_OF_IMAGE = 'from the image';
const FIRST_PORT = 8_100;
/** The pause before each turn, in which the hosts finish removing the last app. */
const SETTLE_MS = SECOND;

/** Writes 200 folders with 100 files of 1 kB each. */
const LARGE_CONTEXT = 'for d in {1..200}; do mkdir $d; for f in {1..100}; do printf %01000d $d$f >$d/$f; done; done';
/** What the Dockerfile copies from that context, by the heading of its rows. */
const COPIED = { 'all 20,000 files are copied': '.', '100 of them are copied': '1' };

interface System {
  readonly name: SystemName;
  readonly host: Host;
  /** Builds and deploys. Its first line of standard output follows the end of the build. */
  readonly buildAndUp: string;
  readonly commandsFor: (app: string) => Readonly<Record<'up' | 'list' | 'logs' | 'exec' | 'down', string>>;
}

const image = await tinyImage({ name: IMAGE, text: PAGE_OF_IMAGE });
const samples: Sample[] = [];

function record(system: SystemName, what: string, ms: number): void {
  samples.push({ system, what, ms });
  process.stderr.write(`${system}: ${what}: ${ms.toFixed(0)} ms\n`);
}

async function startRobonet(lab: Lab, name: SystemName, robonet: string): Promise<System> {
  const host = await lab.addHost({ name: name === 'roboNet' ? 'node' : 'other', kind: 'full', programs: { robonet } });
  await found(host);
  await host.check(['robonet', 'image', 'push', '-'], { stdin: image });
  const commandsFor: System['commandsFor'] = (app) => ({
    up: 'robonet app up --yes',
    list: 'robonet app list',
    logs: `robonet app logs ${app}`,
    exec: `robonet app exec ${app} web -- true`,
    down: `robonet app down ${app} --yes`,
  });
  return { name, host, commandsFor, buildAndUp: 'robonet app up --yes' };
}

async function startDocker(lab: Lab): Promise<System> {
  const host = await lab.addHost({ name: 'docker', kind: 'full', base: await dockerTree() });
  // Docker would otherwise forward unknown names to public servers.
  const script = `echo nameserver ${host.address} >/etc/resolv.conf; systemctl start docker; docker load`;
  await host.check(['sh', '-ec', script], { stdin: image });
  const commandsFor: System['commandsFor'] = () => ({
    up: 'docker compose up --detach --build',
    list: 'docker compose ps',
    logs: 'docker compose logs',
    exec: 'docker compose exec -T web true',
    down: 'docker compose down',
  });
  const buildAndUp = 'docker compose build >&2; echo built; docker compose up --detach';
  return { name: 'Docker Compose', host, commandsFor, buildAndUp };
}

/** Returns the Compose file of a web server and a second container with a volume. */
function composeFile(port: number, source: { image: string } | { build: string }): string {
  const common = { init: true, restart: 'unless-stopped' };
  return stringify({
    services: {
      web: { ...source, ...common, ports: [`${port}:8080`], depends_on: ['db'] },
      db: { image: IMAGE, ...common, volumes: ['data:/data'] },
    },
    volumes: { data: {} },
  });
}

/** Takes a new app through its life. Its pages differ from those of other turns, so that no cache has their builds. */
async function measureTurn({ name: system, host, commandsFor }: System, turn: number): Promise<void> {
  const app = `app${turn}`;
  const folder = `/root/${app}`;
  const port = FIRST_PORT + turn;
  const commands = commandsFor(app);
  const write = (file: string, stdin: string): Promise<string> =>
    host.check(['sh', '-ec', `mkdir -p ${folder}; cat >${folder}/${file}`], { stdin });
  const measureCommand = async (what: string, command: string): Promise<void> => {
    const { startedAt, endedAt } = await timeCommand(host, folder, command);
    record(system, what, endedAt - startedAt);
  };
  const measureUp = async (what: string, page: string): Promise<void> => {
    const [{ startedAt, endedAt }, servedAt] = await Promise.all([
      timeCommand(host, folder, commands.up),
      firstServedAt(`http://${host.address}:${port}/`, page),
    ]);
    record(system, `${what}, until it answers`, servedAt - startedAt);
    record(system, `${what}, until the command ends`, endedAt - startedAt);
  };

  await sleep(SETTLE_MS);
  await write('compose.yaml', composeFile(port, { image: IMAGE }));
  await measureUp('a new app', PAGE_OF_IMAGE);
  await write('compose.yaml', composeFile(port, { build: '.' }));
  await write('Dockerfile', `FROM ${IMAGE}\nCOPY index.html /www/index.html\n`);
  await write('index.html', `first page of ${app}\n`);
  await measureUp('its first build', `first page of ${app}`);
  await write('index.html', `second page of ${app}\n`);
  await measureUp('a one-line edit with a build', `second page of ${app}`);
  await measureCommand('`app up` with nothing changed', commands.up);
  for (const verb of ['list', 'logs', 'exec', 'down'] as const) await measureCommand(`\`app ${verb}\``, commands[verb]);
}

/** Edits another file of a large context in each turn. The first turn creates and deploys the projects. */
async function measureLargeContext({ name: system, host, buildAndUp }: System, turn: number): Promise<void> {
  for (const [index, [what, source]] of Object.entries(COPIED).entries()) {
    const folder = `/root/large${index}`;
    const port = FIRST_PORT + index;
    const setUp = `mkdir ${folder}; cd ${folder}; cat >compose.yaml; ${LARGE_CONTEXT}
      printf 'FROM ${IMAGE}\\nCOPY ${source} /www/${source}\\n' >Dockerfile; ${buildAndUp}`;
    const stdin = composeFile(port, { build: '.' });
    await host.check(['bash', '-ec', `[ -d ${folder} ] || { ${setUp}; }`], { stdin, timeoutMs: 10 * MINUTE });
    await sleep(SETTLE_MS);
    const page = `1/${turn + 1}`;
    await host.check(['sh', '-ec', `echo edited >${folder}/${page}`]);
    const [{ startedAt }, servedAt] = await Promise.all([
      timeCommand(host, folder, `{ ${buildAndUp}; } | { read -r; echo $EPOCHREALTIME >/root/built; cat; }`),
      firstServedAt(`http://${host.address}:${port}/${page}`, 'edited'),
    ]);
    record(system, `${what}, until it is built`, Number(await host.check(['cat', '/root/built'])) * SECOND - startedAt);
    record(system, `${what}, until it answers`, servedAt - startedAt);
  }
}

const [rounds, suite, otherAgent] = process.argv.slice(2);
const measure = suite === 'builds' ? measureLargeContext : measureTurn;
const lab = await Lab.up();
try {
  await runChecked(['ip', 'address', 'add', '10.77.0.2/24', 'dev', lab.bridge]);
  const systems: System[] = await Promise.all([startDocker(lab), startRobonet(lab, 'roboNet', robonetProgram())]);
  if (otherAgent !== undefined) systems.push(await startRobonet(lab, 'other version', otherAgent));
  for (const [turn, system] of inTurns(systems, Number(rounds)).entries()) await measure(system, turn);
} catch (error) {
  console.error(error, await lab.evidence());
  process.exitCode = 1;
} finally {
  await lab.down();
}
process.stdout.write(`${JSON.stringify(samples)}\n`);
