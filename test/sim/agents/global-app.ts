/** An app on every node, the clients that write to each replica, and the checks of what they find there. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { HEAD_FILE, IMAGE } from './app.ts';
import type { SimMachine } from './machine.ts';
import { SHARED_FOLDER } from './os/files.ts';
import { now } from './os/time.ts';
import { type Behaviour, SPOILT_FILE, HANG_DEADLINE } from './program.ts';
import type { World } from './world.ts';

const PORT = 8_200;
const FOLDER = `${SHARED_FOLDER}/sensor`;
const VISIT_MS = 250;

export class GlobalApp {
  /** Entries of `deploy.update_config` and of `x-robonet`. */
  updateConfig = 'parallelism: 1';
  settings = '';
  mode = 'global';
  image = IMAGE;
  /** Between the writes to each replica. */
  writeMs = 5_000;
  release = 0;
  /** What a client last left on each machine. */
  readonly heads = new Map<SimMachine, { text: string; at: number }>();
  /** By bad release, the machines on which it has started. */
  readonly reached = new Map<number, Set<SimMachine>>();
  /** They may get the data of another machine. */
  readonly restoring = new Set<SimMachine>();
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
    setInterval(() => {
      for (const machine of world.members) this.#visit(machine);
    }, VISIT_MS);
  }

  /** Of the replica that a client reaches there. */
  variablesOn(machine: SimMachine) {
    const program = machine.workloads.reach(PORT);
    return program?.isHealthy() === true ? program.context.environment : undefined;
  }

  /** Of the members in their order, such as "2,2,-". */
  releases(): string {
    return this.#world.members.map((machine) => this.variablesOn(machine)?.['RELEASE'] ?? '-').join();
  }

  /** The writes on that machine's volume, each as its name and the time. */
  dataOn(machine: SimMachine): string {
    return machine.programs('sensor')[0]?.context.volumes.get('/data').read(HEAD_FILE) ?? '';
  }

  deploy(behaviour: Behaviour = 'good', ...flags: string[]) {
    this.release += 1;
    mkdirSync(FOLDER, { recursive: true });
    writeFileSync(`${FOLDER}/.env`, 'TOKEN=secret-of-sensor\n');
    writeFileSync(
      `${FOLDER}/compose.yaml`,
      `services:
  logger:
    image: ${this.image}
    restart: unless-stopped
    ports: ['${PORT}:8080']
    environment: {RELEASE: '${this.release}', BEHAVIOUR: ${behaviour}, TOKEN: '\${TOKEN}'}
    healthcheck: {test: [CMD, 'true'], interval: 3s}
    volumes: ['data:/data']
    deploy: {mode: ${this.mode}, update_config: {${this.updateConfig}}}
volumes: {data: {}}
x-robonet: {${behaviour === 'hangs' ? `start_period: ${HANG_DEADLINE}, ` : ''}${this.settings}}
`,
    );
    this.#world.history.note(`release ${this.release} of sensor: ${behaviour}`);
    return this.#world.robonet(['app', 'up', FOLDER, '--yes', ...flags]);
  }

  #visit(machine: SimMachine): void {
    const { history, faults } = this.#world;
    const [program] = machine.programs('sensor');
    if (program === undefined) return;
    const { environment, volumes } = program.context;
    if (environment['BEHAVIOUR'] !== 'good') {
      const release = Number(environment['RELEASE']);
      const machines = (this.reached.get(release) ?? new Set()).add(machine);
      this.reached.set(release, machines);
      if (machines.size > 1) history.fail('first-stage-only', `release ${release} has also reached ${machine.name}`);
    }
    if (this.variablesOn(machine) === undefined || !machine.disk.isWritable()) return;
    const volume = volumes.get('/data');
    const text = this.dataOn(machine);
    const head = this.heads.get(machine);
    if (environment['TOKEN'] !== 'secret-of-sensor') history.fail('password', `sensor lacks it on ${machine.name}`);
    if (volume.read(SPOILT_FILE) !== undefined) history.fail('update-is-undone', `sensor is spoilt on ${machine.name}`);
    if (head !== undefined && text !== head.text) {
      // A power cut loses what was not synced.
      const isExplained = head.text.startsWith(text) && faults.explains(head.at, machine);
      if (!isExplained && !this.restoring.has(machine))
        history.fail('own-data', `sensor on ${machine.name} has "${text}" after "${head.text}"`);
    } else if (now() - (head?.at ?? -Infinity) < this.writeMs) return;
    volume.write(HEAD_FILE, `${text}${machine.name}${Math.round(now() / 1_000)} `);
    this.heads.set(machine, { text: this.dataOn(machine), at: now() });
  }

  /** Runs a command that returns these machines to older data. */
  async rewind(line: string, machines: readonly SimMachine[]) {
    const end = this.#world.faults.begin(machines, 'rewind');
    return this.#world.must(line).finally(end);
  }
}
