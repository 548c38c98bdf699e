/** An app that fetches each message once from a server outside the mesh, and the check that no undo takes one back. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { IMAGE } from './app.ts';
import type { SimMachine } from './machine.ts';
import { SHARED_FOLDER } from './os/files.ts';
import { now } from './os/time.ts';
import { type AppProgram, type Behaviour, SPOILT_FILE, HANG_DEADLINE } from './program.ts';
import type { World } from './world.ts';

const FOLDER = `${SHARED_FOLDER}/inbox`;
const FETCH_MS = 100;
const FILE = 'messages';

export class Inbox {
  /** Whether the server has messages. */
  isFetching = true;
  /** The least time between two messages. */
  intervalMs = 0;
  /** The number of messages that the app has synced and confirmed. */
  confirmed = 0;
  /** The owner has asked for older data. */
  mayRewind = false;
  release = 0;
  readonly #world: World;
  #fetchedAt = -Infinity;

  constructor(world: World) {
    this.#world = world;
    setInterval(() => {
      for (const machine of world.members) this.#fetch(machine);
    }, FETCH_MS);
  }

  get program(): AppProgram | undefined {
    return this.#world.members.flatMap((machine) => machine.programs('inbox'))[0];
  }

  /** The release that runs, with "spoilt" if a bad release has written to its data. */
  get state(): string {
    const { environment, volumes } = this.program?.context ?? {};
    if (environment === undefined) return 'stopped';
    return `${environment['RELEASE']}${volumes.get('/data').read(SPOILT_FILE) === undefined ? '' : ' spoilt'}`;
  }

  deploy(behaviour: Behaviour = 'good', settings = {}) {
    this.release += 1;
    const web = {
      image: IMAGE,
      restart: 'always',
      ports: ['8300:8080'],
      environment: { RELEASE: String(this.release), BEHAVIOUR: behaviour },
      healthcheck: { test: 'true', interval: '3s' },
      volumes: ['data:/data'],
      ...settings,
    };
    const hangs = (behaviour === 'hangs' || 'BUSY' in web.environment) && !('healthcheck' in settings);
    const deadline = hangs && { 'x-robonet': { start_period: HANG_DEADLINE } };
    mkdirSync(FOLDER, { recursive: true });
    writeFileSync(`${FOLDER}/compose.yaml`, JSON.stringify({ services: { web }, volumes: { data: {} }, ...deadline }));
    return this.#world.robonet(['app', 'up', FOLDER, '--yes']);
  }

  #fetch(machine: SimMachine): void {
    const volume = machine.programs('inbox')[0]?.context.volumes.get('/data');
    if (volume === undefined || !machine.disk.isWritable()) return;
    const stored = Number(volume.read(FILE) ?? 0);
    if (stored < this.confirmed && !this.mayRewind)
      this.#world.history.fail(
        'undo-keeps-work',
        `inbox on ${machine.name} has ${stored} of ${this.confirmed} messages`,
      );
    const hasMessage = this.isFetching && now() - this.#fetchedAt >= this.intervalMs;
    if (!hasMessage || !machine.workloads.exchange('inbox')) return;
    this.#fetchedAt = now();
    volume.write(FILE, String(stored + 1));
    machine.workloads.gates.sync('inbox', () => {
      this.confirmed = stored + 1;
    });
  }
}
