/**
 * The agent's part of a seed: gets this machine into the mesh that was meant and no other, says meanwhile what it waits for,
 * and destroys the invitation when it has served. An invitation that came too late turns into a request, for a person to approve.
 */
import { hex } from '#core/bytes/bytes.ts';
import { type FaultCode, isFault } from '#core/errors/fault.ts';
import type { Log } from '#core/log/log.ts';
import { SECOND, type Millis } from '#core/time/time.ts';
import { parseToken } from '#mesh/admission/token.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { JoinOptions } from '#mesh/node/state/views.ts';
import type { SeedReport } from '#agent/platform/seed-report.ts';

/** How often is looked whether the wish has come true, or was refused, and how long a refusal that may pass is left alone. */
const LOOK_MS: Millis = 2 * SECOND;
const AGAIN_MS: Millis = 20 * SECOND;

/** Refusals of an invitation that no waiting mends. */
const SPENT: ReadonlySet<string> = new Set<FaultCode>(['RN-MESH-006', 'RN-MESH-007', 'RN-MESH-008', 'RN-MESH-009']);
/** A person has said no, or the identity is barred: asking on would be a nuisance. */
const FINAL: ReadonlySet<string> = new Set<FaultCode>(['RN-MESH-013', 'RN-MESH-034']);

export interface NewcomerOptions {
  readonly node: Pick<MeshNode, 'status' | 'join'>;
  /** Null on machines without a seed: nothing is done for them. */
  readonly report: SeedReport | null;
  readonly wish: JoinOptions | null;
  readonly destroyWish: () => void;
  /** What is said of this machine has changed. */
  readonly onChange: () => void;
  readonly log: Log;
}

export class Newcomer {
  readonly #options: NewcomerOptions;
  readonly #stopped = new AbortController();
  #trouble: string | null = null;

  constructor(options: NewcomerOptions) {
    this.#options = options;
  }

  /** Whether this machine was told what to become, and therefore speaks while it is nothing yet. */
  get hasSeed(): boolean {
    return this.#options.report !== null;
  }

  /** What stands between this machine and its mesh, for people; null for a member, and for machines without a seed. */
  reason(): string | null {
    const { node, report, wish } = this.#options;
    const { mesh, state, stateReason } = node.status();
    if (report === null || mesh !== null) return null;
    if (report.state !== 'followed') return report.reason;
    if (wish === null && state === 'unjoined') return 'its seed names neither a mesh nor an invitation';
    return [this.#trouble, stateReason].filter((text) => text !== null).join('; ');
  }

  /** Go on until this machine is a member or a person has said no. Never throws for what others say. */
  async settle(): Promise<void> {
    const { node, wish, log } = this.#options;
    let next = wish === null ? null : withAddresses(wish);
    while (next !== null && !this.#stopped.signal.aborted && node.status().mesh === null) {
      try {
        await node.join(next);
        await this.#while(() => ['joining', 'lobby'].includes(node.status().state));
      } catch (error) {
        if (!isFault(error)) throw error;
        log('notice', `not a member yet: ${error.message}`, { code: error.code });
        if (SPENT.has(error.code) && next.mode === 'token') {
          this.#say(`its invitation is unusable: ${error.message}`);
          next = requestInstead(next);
          continue;
        }
        if (error.code === 'RN-MESH-010' && next.peers.length > 0) {
          // Addresses change hands while a card lies on a shelf. Those of the seed stay hints, by the configuration; those of an invitation, by itself.
          this.#say(`a different mesh responded than the one in its seed (${error.message.split(': ')[0] ?? ''})`);
          next = { ...next, peers: [] };
          continue;
        }
        if (FINAL.has(error.code)) return;
        // The node goes on looking by itself; what it finds, a refusal included, ends the wait.
        await this.#while(() => ['joining', 'lobby'].includes(node.status().state));
        await this.#pause(AGAIN_MS);
      }
    }
    if (node.status().mesh !== null) {
      this.#options.destroyWish();
      this.#say(null);
    }
  }

  stop(): void {
    this.#stopped.abort();
  }

  #say(trouble: string | null): void {
    this.#trouble = trouble;
    this.#options.onChange();
  }

  async #while(condition: () => boolean): Promise<void> {
    while (!this.#stopped.signal.aborted && condition()) {
      // No event tells of the way into a lobby, or out of it.
      this.#options.onChange();
      await this.#pause(LOOK_MS);
    }
  }

  #pause(ms: Millis): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(done, ms).unref();
      const { signal } = this.#stopped;
      function done(): void {
        clearTimeout(timer);
        signal.removeEventListener('abort', done);
        resolve();
      }
      if (signal.aborted) done();
      else signal.addEventListener('abort', done, { once: true });
    });
  }
}

/**
 * The addresses that an invitation carries, as if a person had typed them: where the inviting member itself says that the invitation
 * is spent, nobody else has to be waited for.
 */
function withAddresses(wish: JoinOptions): JoinOptions {
  const outcome = wish.mode === 'token' ? parseToken(wish.token) : null;
  return outcome?.kind === 'token' ? { ...wish, peers: [...new Set([...wish.peers, ...outcome.token.peers])] } : wish;
}

/** The same mesh, known by its id, asked for admission; null where the text does not even say which. */
function requestInstead({ token, peers }: JoinOptions & { readonly mode: 'token' }): JoinOptions | null {
  const outcome = parseToken(token);
  if (outcome.kind !== 'token') return null;
  return { mode: 'request', mesh: hex(outcome.token.meshId), expect: null, peers };
}
