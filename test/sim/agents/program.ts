/** The program in every simulated container. Its variable `BEHAVIOUR` makes a bad version. */
import type { Connection } from '#mesh/transport/transport.ts';
import type { FakeHost } from './fakes/host.ts';
import type { Program, ProgramContext } from './fakes/programs.ts';

/** A bad version first spoils its volumes, as a failed migration does. */
export type Behaviour = 'good' | 'exits' | 'hangs';
/** The `start_period` of a version that hangs. Only that ends its trial, and the default would make each run slow. */
export const HANG_DEADLINE = '12s';
export const SPOILT_FILE = 'spoilt';
const EXIT_MS = 800;

export class AppProgram implements Program {
  readonly context: ProgramContext;
  readonly ports: readonly number[];
  ending: 'stopped' | 'killed' | undefined;
  httpStatus: number | null | undefined;
  /** Fails its health check without spoiling anything. */
  isBusy: boolean;
  readonly #behaviour: Behaviour;

  constructor(host: FakeHost, context: ProgramContext) {
    const { BEHAVIOUR = 'good', PORT, BUSY, HTTP_STATUS, JOB } = context.environment;
    this.context = context;
    this.ports = PORT === undefined ? [] : [Number(PORT)];
    this.isBusy = BUSY !== undefined;
    this.httpStatus = HTTP_STATUS === undefined ? undefined : Number(HTTP_STATUS) || null;
    this.#behaviour = BEHAVIOUR as Behaviour;
    if (JOB !== undefined) host.after(EXIT_MS, () => this.#finish(JOB));
    if (this.#behaviour === 'good') return;
    for (const volume of context.volumes.values()) volume.write(SPOILT_FILE, context.version);
    if (this.#behaviour === 'exits') host.after(EXIT_MS, () => context.exit(1));
  }

  isHealthy(): boolean {
    return this.#behaviour === 'good' && !this.isBusy && this.ending === undefined;
  }

  onEnd(how: 'stopped' | 'killed'): void {
    this.ending = how;
  }

  /** Appends `text` to the file `runs` of each volume, and exits with 0. */
  #finish(text: string): void {
    if (this.ending !== undefined) return;
    for (const volume of this.context.volumes.values()) volume.write('runs', (volume.read('runs') ?? '') + text);
    this.context.exit(0);
  }

  /** Answers one HTTP request with the app's name. */
  serve(connection: Connection, onRequest: () => void): void {
    const { service } = this.context;
    const respond = (): void => {
      onRequest();
      const head = `HTTP/1.1 ${this.isHealthy() ? '200 OK' : '500 Error'}\r\nConnection: close`;
      connection.write(Buffer.from(`${head}\r\nContent-Length: ${service.length}\r\n\r\n${service}`));
      connection.end();
    };
    connection.listen({ bytes: respond, drained: () => undefined, closed: () => undefined });
  }
}
