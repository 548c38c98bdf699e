/** An HTTP endpoint inside the agent: off until enabled, and then restored at every start. */
import type { IncomingMessage } from 'node:http';
import { basename, join } from 'node:path';
import * as z from 'zod';
import { type Author, authorSchema } from '../authority/author.ts';
import { dependsOn } from '../authority/dependants.ts';
import type { Platform, Problem } from '#agent/platform/feature.ts';
import { endOfHolders, withHolder } from '../authority/key-holders.ts';
import type { Principal } from '../contract/principal.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { systemClock } from '../time/clock.ts';
import { adviceOf } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { endpointFile } from './endpoint-file.ts';
import { hasToken, newToken } from './guards.ts';
import { HTTP_LIMITS } from './limits.ts';
import type { HttpApplication, HttpListener } from './server.ts';
import { type EndpointStatus, listenSchema, type ListenSettings } from './settings.ts';
import { dependantItems, type Item } from '../inventory/item.ts';
import type { Outlook } from '../inventory/outlook.ts';

/** The request handling of an endpoint. Without `authenticate`, requests need the endpoint's own bearer token. */
export type EndpointApplication = Omit<HttpApplication, 'authenticate'> &
  Partial<Pick<HttpApplication, 'authenticate'>>;

interface Key {
  readonly user: string;
  /** Replaces the endpoint's token for this user, after a holder lost their rights. */
  readonly token?: string | undefined;
  readonly holders: readonly Author[];
}

interface Saved {
  readonly listen: ListenSettings;
  readonly token: string;
  readonly keys: readonly Key[];
}

const key = z.object({ user: z.string(), token: z.string().optional(), holders: z.array(authorSchema) });
const savedSchema = z.object({ listen: listenSchema, token: z.string(), keys: z.array(key).default([]) });

/**
 * An HTTP endpoint whose settings persist across restarts. The owning service calls `restore` when it starts, and
 * forwards `problems`, `inventory` and `stop`.
 */
export class HttpEndpoint {
  readonly #platform: Pick<Platform, 'authority' | 'directory' | 'state' | 'log'>;
  readonly #name: string;
  readonly #file: StateFile;
  readonly #load: () => Promise<EndpointApplication> | EndpointApplication;
  #saved: Saved | undefined;
  #listener: HttpListener | undefined;
  #failure: unknown;
  #retry: NodeJS.Timeout | undefined;
  #queue: Promise<unknown> = Promise.resolve();

  /** `load` runs only when the endpoint is enabled, so import hono and the handlers there. */
  constructor(
    platform: Pick<Platform, 'authority' | 'directory' | 'state' | 'log'>,
    name: string,
    load: () => Promise<EndpointApplication> | EndpointApplication,
  ) {
    this.#platform = platform;
    this.#name = name;
    this.#file = platform.state.file({ name: basename(endpointFile(platform.directory, name)) });
    this.#load = load;
  }

  /**
   * Returns a user's token, or else the endpoint's shared token. Undefined while the endpoint is off, or if somebody
   * who was given the token has lost their rights.
   */
  tokenOf(user = ''): string | undefined {
    const found = this.#saved?.keys.find((each) => each.user === user);
    return found !== undefined && this.#endOf(found) !== null ? undefined : (found?.token ?? this.#saved?.token);
  }

  /**
   * Returns the token for an admin method to hand out, and records the principal as a holder. A token that is no longer
   * valid is replaced first.
   */
  issue(principal: Principal, user = ''): string | undefined {
    const saved = this.#saved;
    if (saved === undefined) return undefined;
    const { authority } = this.#platform;
    const found = saved.keys.find((each) => each.user === user) ?? { user, holders: [] };
    const valid = this.#endOf(found) === null ? found : { user, token: newToken(), holders: [] };
    const holders = withHolder(authority, valid.holders, authority.forAdminWork(principal), this.#subjectOf(user));
    if (holders !== found.holders)
      this.#save({ ...saved, keys: [...saved.keys.filter((each) => each !== found), { ...valid, holders }] });
    return this.tokenOf(user);
  }

  /**
   * Starts the endpoint from its saved settings. Never throws: a failure becomes a problem in `status`, and a busy
   * address is retried.
   */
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
        this.#listener = await this.#listen(listen);
        this.#save({ listen: { ...listen, port: this.#listener.port }, token, keys: this.#saved?.keys ?? [] });
        this.#failure = undefined;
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
      this.#saved = undefined;
      this.#failure = undefined;
      await this.#close();
      return this.status();
    });
  }

  status(): EndpointStatus {
    const error = this.#failure === undefined ? null : messageOf(this.#failure);
    return {
      enabled: this.#saved !== undefined || error !== null,
      error,
      urls: [],
      fingerprint: null,
      certificate: null,
      ...this.#listener?.info,
    };
  }

  /**
   * Lists the endpoint if this node goes out, and the tokens that end with their holder's rights. Only the serving node
   * knows of either. `next` is the command that issues a new token.
   */
  inventory(outlook: Outlook, next: string): readonly Item[] {
    if (this.#saved === undefined) return [];
    const { keys } = this.#saved;
    const tokens = dependantItems(outlook, (holder) =>
      keys
        .filter(({ holders }) => holder.key !== undefined && holders.some((author) => dependsOn(author, holder)))
        .map(({ user }) => ({ what: `the ${this.#subjectOf(user)}`, ends: true, next })),
    );
    const outage = outlook.outages.find(({ node }) => node.self);
    if (outage === undefined) return tokens;
    const fate = outage.change === 'readdress' ? 'need its new address, unless they use a name' : 'cannot reach it';
    const text = `the clients of the ${this.#name} endpoint on ${outage.node.name} ${fate}`;
    return [{ kind: 'endpoint', name: this.#name, impact: 'stops', text }, ...tokens];
  }

  problems(): readonly Problem[] {
    if (this.#failure === undefined)
      return (this.#saved?.keys ?? []).flatMap((each): Problem[] => {
        const ended = this.#endOf(each);
        const subject = this.#subjectOf(each.user);
        const next =
          'Show the key again with the command that enabled the endpoint; that replaces it. Then update its clients.';
        return ended === null
          ? []
          : [
              {
                code: ERROR_CODE.cannotListen,
                severity: each.user === '' ? 'warning' : 'notice',
                subject,
                text: `the ${subject} is refused: ${ended}`,
                next,
              },
            ];
      });
    const advice = isFault(this.#failure) ? this.#failure : 'Enable the endpoint again.';
    return [
      {
        code: ERROR_CODE.cannotListen,
        severity: 'warning',
        text: `the ${this.#name} endpoint is down: ${messageOf(this.#failure)}`,
        ...adviceOf(advice),
      },
    ];
  }

  stop(): Promise<void> {
    return this.#serially(() => {
      this.#saved = undefined;
      return this.#close();
    });
  }

  #subjectOf(user: string): string {
    return `key of the ${this.#name} endpoint${user === '' ? '' : ` for ${user}`}`;
  }

  #endOf({ user, holders }: Key): string | null {
    return endOfHolders(this.#platform.authority, holders, this.#subjectOf(user));
  }

  #save(saved: Saved): void {
    this.#file.writeJson(saved);
    this.#file.recovered();
    this.#saved = saved;
  }

  async #resume(): Promise<void> {
    if (this.#saved === undefined || this.#listener !== undefined) return;
    try {
      this.#listener = await this.#listen(this.#saved.listen);
      this.#failure = undefined;
    } catch (error) {
      if (this.#failure === undefined)
        this.#platform.log('warning', `the ${this.#name} endpoint is down: ${messageOf(error)}`);
      this.#failure = error;
      this.#retry = systemClock.after(HTTP_LIMITS.retryMs, () => void this.#serially(() => this.#resume())).unref();
    }
  }

  async #listen(listen: ListenSettings): Promise<HttpListener> {
    const { serveHttp } = await import('./server.ts');
    return serveHttp({
      authenticate: ({ headers }: IncomingMessage) => hasToken(headers, this.tokenOf() ?? newToken()),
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
