/** An app of two containers with a volume each, and the truth about it: every write that it has acknowledged. */
import type { SimMachine } from './machine.ts';
import { type AppProgram, type Behaviour, HANG_DEADLINE } from './program.ts';

export const IMAGE = 'localhost/tiny:1';
/** In both volumes: the number of the last write. */
export const HEAD_FILE = 'head';

export interface Write {
  readonly id: number;
  /** The one that the volumes held before. */
  readonly parent: Write | undefined;
  readonly at: number;
  readonly machine: SimMachine;
  /** By that machine's clock. */
  readonly wall: number;
  /** Why no automatic failover may lose it. */
  durability?: 'synced' | 'older than 30 s';
  /** True if it was lost before it was durable, and the app has had it back since its last loss. */
  isRecovered?: boolean;
}

/** The owner has asked for older data. */
export interface Rewind {
  readonly askedAt: number;
  /** The data holds no later write, and every write up to `notBefore`. */
  readonly notAfter: number;
  readonly notBefore: number;
  /** A command that has failed or was interrupted may still take effect. */
  isConfirmed: boolean;
  /** The app has started on such data. */
  isMet?: boolean;
}

export class App {
  readonly name: string;
  readonly port: number;
  readonly password: string;
  /** The owner is changing it to this. */
  nextPassword: string | undefined;
  /** `unknown` after a command whose outcome the owner did not learn. */
  wanted: 'absent' | 'running' | 'stopped' | 'unknown' = 'absent';
  /** Of the clients' writes. */
  intervalMs = 500;
  /** The least time between the writes that it syncs. A sync covers all earlier writes. */
  syncIntervalMs = Infinity;
  /** Each sync that has returned. */
  readonly syncs: { readonly at: number; readonly tookMs: number }[] = [];
  lastSyncAt = -Infinity;
  /** Of the web container, from the next release on. */
  image = IMAGE;
  /** Further lines of its Compose file. */
  extras = '';
  readonly writes: Write[] = [];
  /** Those that no rewind explains. */
  readonly lost: Write[] = [];
  readonly rewinds = new Set<Rewind>();
  /** Every start of one of its containers. */
  readonly starts: AppProgram[] = [];
  /** The newest write that a client has seen. */
  head: Write | undefined;
  /** Where a client last reached it, and when. */
  holder: SimMachine | undefined;
  servedAt = -Infinity;
  /** The release that a client last reached. */
  release = 0;
  /** The last that `app up` has called healthy, or 0 if the owner has since asked for an older one. */
  confirmedRelease = 0;
  #releases = 0;

  constructor(index: number) {
    this.name = `app${index + 1}`;
    this.port = 8_101 + index;
    this.password = `secret-of-${this.name}`;
  }

  get newestRelease(): number {
    return this.#releases;
  }

  /** Every third release also changes the database's container. */
  nextCompose(behaviour: Behaviour): string {
    this.#releases += 1;
    const deadline = behaviour === 'hangs' ? `x-robonet: {start_period: ${HANG_DEADLINE}}` : '';
    return `services:
  web:
    image: ${this.image}
    restart: unless-stopped
    ports: ['${this.port}:8080']
    depends_on: [db]
    environment: {RELEASE: '${this.#releases}', BEHAVIOUR: ${behaviour}}
    healthcheck: {test: [CMD, 'true'], interval: 3s}
    volumes: ['files:/data']
  db:
    image: ${IMAGE}
    restart: unless-stopped
    environment: {PASSWORD: '\${PASSWORD}', SCHEMA: '${Math.floor(this.#releases / 3)}'}
    volumes: ['database:/data']
volumes: {files: {}, database: {}}
${this.extras || deadline}`;
  }
}

/** The writes in the history of `write` that the history of `other` lacks, newest first. */
export function writesMissingFrom(write: Write | undefined, other: Write | undefined): Write[] {
  const missing: Write[] = [];
  while (write !== undefined && write !== other) {
    if (other !== undefined && other.id > write.id) other = other.parent;
    else {
      missing.push(write);
      write = write.parent;
    }
  }
  return missing;
}
