/** An HTTP endpoint inside the agent: off until enabled, and then restored at every start. */
import type { IncomingMessage } from 'node:http';
import { basename, join } from 'node:path';
import * as z from 'zod';
import type { Platform, Problem } from '#agent/platform/feature.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { endpointFile } from './endpoint-file.ts';
import { hasToken, newToken } from './guards.ts';
import { HTTP_LIMITS } from './limits.ts';
import type { HttpApplication, HttpListener } from './server.ts';
import { type EndpointStatus, listenSchema, type ListenSettings } from './settings.ts';

/** Without `authenticate`, requests need the endpoint's own bearer token. */
export type EndpointApplication = Omit<HttpApplication, 'authenticate'> & Partial<Pick<HttpApplication, 'authenticate'>>;

interface Saved {
  readonly listen: ListenSettings;
  readonly token: string;
}

const savedSchema = z.object({ listen: listenSchema, token: z.string() });

/** A service calls `restore` when it starts, and passes on `problems` and `stop`. */
export class HttpEndpoint {
  readonly #platform: Pick<Platform, 'directory' | 'state' | 'log'>;
  readonly #name: string;
  readonly #file: StateFile;
  readonly #load: () => Promise<EndpointApplication> | EndpointApplication;
  #saved: Saved | undefined;
  #listener: HttpListener | undefined;
  #failure: unknown;
  #retry: NodeJS.Timeout | undefined;
  #queue: Promise<unknown> = Promise.resolve();

  /** `load` runs only when the endpoint is enabled, so import hono and the handlers there. */
  constructor(platform: Pick<Platform, 'directory' | 'state' | 'log'>, name: string, load: () => Promise<EndpointApplication> | EndpointApplication) {
    this.#platform = platform;
    this.#name = name;
    this.#file = platform.state.file({ name: basename(endpointFile(platform.directory, name)) });
    this.#load = load;
  }

  /** Stays the same until the endpoint is disabled. Return it only from admin methods. */
  get token(): string | undefined {
    return this.#saved?.token;
  }

  /** Never throws: a failure becomes a problem in `status`, and a busy address is retried. */
  restore(): Promise<void> {
    return this.#serially(async () => {
      try {
        this.#saved = this.#file.readJson((json) => savedSchema.parse(json)).value;
      } catch (error) {
        this.#failure = error;
      }
      await this.#resume();
    });
  }

  /** Starts or moves the endpoint. If that fails, the previous settings stay in force. */
  enable(listen: ListenSettings): Promise<EndpointStatus> {
    return this.#serially(async () => {
      const token = this.#saved?.token ?? newToken();
      await this.#close();
      try {
        this.#listener = await this.#listen({ listen, token });
        const saved = { listen: { ...listen, port: this.#listener.port }, token };
        this.#file.writeJson(saved);
        this.#file.recovered();
        [this.#saved, this.#failure] = [saved, undefined];
      } catch (error) {
        await this.#close();
        await this.#resume();
        throw error;
      }
      return this.status();
    });
  }

  disable(): Promise<EndpointStatus> {
    return this.#serially(async () => {
      this.#file.remove();
      [this.#saved, this.#failure] = [undefined, undefined];
      await this.#close();
      return this.status();
    });
  }

  status(): EndpointStatus {
    const error = this.#failure === undefined ? null : messageOf(this.#failure);
    return { enabled: this.#saved !== undefined || error !== null, error, urls: [], fingerprint: null, certificate: null, ...this.#listener?.info };
  }

  problems(): readonly Problem[] {
    if (this.#failure === undefined) return [];
    const next = isFault(this.#failure) ? this.#failure.next : 'Enable the endpoint again.';
    return [{ code: 'RN-HTTP-001', severity: 'warning', text: `the ${this.#name} endpoint is down: ${messageOf(this.#failure)}`, next }];
  }

  stop(): Promise<void> {
    return this.#serially(() => {
      this.#saved = undefined;
      return this.#close();
    });
  }

  async #resume(): Promise<void> {
    if (this.#saved === undefined || this.#listener !== undefined) return;
    try {
      this.#listener = await this.#listen(this.#saved);
      this.#failure = undefined;
    } catch (error) {
      if (this.#failure === undefined) this.#platform.log('warning', `the ${this.#name} endpoint is down: ${messageOf(error)}`);
      this.#failure = error;
      this.#retry = setTimeout(() => void this.#serially(() => this.#resume()), HTTP_LIMITS.retryMs).unref();
    }
  }

  async #listen({ listen, token }: Saved): Promise<HttpListener> {
    const { serveHttp } = await import('./server.ts');
    return serveHttp({
      authenticate: ({ headers }: IncomingMessage) => hasToken(headers, token),
      ...(await this.#load()),
      listen,
      withCertificateFile: (use) => use(join(this.#platform.directory, `${this.#name}.pem`)),
      onError: (message) => this.#platform.log('warning', `${this.#name} endpoint: ${message}`),
    });
  }

  async #close(): Promise<void> {
    clearTimeout(this.#retry);
    await this.#listener?.close();
    this.#listener = undefined;
  }

  #serially<Value>(work: () => Promise<Value>): Promise<Value> {
    const result = this.#queue.then(work);
    this.#queue = result.catch(() => undefined);
    return result;
  }
}
