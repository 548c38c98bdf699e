/**
 * The agent's part of applying a seed: joins the intended mesh and no other, reports what it is waiting for, and destroys the invitation after use. An expired
 * invitation becomes a join request for a person to approve.
 */
import { hostname } from 'node:os';
import { systemClock } from '#agent/platform/time/clock.ts';
import { hex } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { type FaultCode, isFault } from '#core/errors/fault.ts';
import type { Log } from '#core/log/log.ts';
import { SECOND, type Millis } from '#core/time/time.ts';
import { parseToken } from '#mesh/admission/token.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { JoinOptions } from '#mesh/node/state/views.ts';
import type { SeedReport } from '#agent/platform/host/seed-report.ts';

/** How often the join state is checked, and the delay before retrying after a temporary refusal. */
const LOOK_MS: Millis = 2 * SECOND;
const AGAIN_MS: Millis = 20 * SECOND;

/** The error codes with which an invitation is refused permanently. */
const SPENT: ReadonlySet<string> = new Set<FaultCode>([
  ERROR_CODE.invitationMalformed,
  ERROR_CODE.invitationNotAccepted,
  ERROR_CODE.invitationExpired,
  ERROR_CODE.invitationUsed,
]);
/**
 * The error codes after which the machine stops asking to join: a person denied the request, or the identity is banned.
 */
const FINAL: ReadonlySet<string> = new Set<FaultCode>([ERROR_CODE.joinDenied, ERROR_CODE.removedFromMesh]);

export interface SeedJoinerOptions {
  readonly node: Pick<MeshNode, 'ownStatus' | 'join'>;
  /** The result of applying the seed file, or null on a machine without a seed file. */
  readonly report: SeedReport | null;
  readonly wish: JoinOptions | null;
  readonly offersSetup?: () => boolean;
  readonly destroyWish: () => void;
  /** Called when the advertised state changes. */
  readonly onChange: () => void;
  readonly log: Log;
}

export class SeedJoiner {
  readonly #options: SeedJoinerOptions;
  readonly #stopped = new AbortController();
  #trouble: string | null = null;

  constructor(options: SeedJoinerOptions) {
    this.#options = options;
  }

  /** Whether this machine has a seed file. Only such a machine advertises its state before it joins. */
  get hasSeed(): boolean {
    return this.#options.report !== null;
  }

  get awaitsSetup(): boolean {
    const { node, report, offersSetup } = this.#options;
    return report?.state === 'followed' && node.ownStatus().state === 'unjoined' && offersSetup?.() === true;
  }

  /** Why this machine has not joined; null for a member or a machine without a seed. */
  reason(): string | null {
    const { node, report, wish } = this.#options;
    const { mesh, state, stateReason } = node.ownStatus();
    if (report === null || mesh !== null) return null;
    if (report.state !== 'followed') return report.reason;
    if (this.awaitsSetup) return `it waits to be set up at http://${hostname()}.local`;
    if (wish === null && state === 'unjoined') return 'its seed names neither a mesh nor an invitation';
    return [this.#trouble, stateReason].filter((text) => text !== null).join('; ');
  }

  /**
   * Joins the seed file's mesh, retrying until this machine is a member or a person denies it. A refusal never throws.
   */
  async settle(): Promise<void> {
    const { node, wish, log } = this.#options;
    let next = wish === null ? null : withAddresses(wish);
    while (next !== null && !this.#stopped.signal.aborted && node.ownStatus().mesh === null) {
      try {
        await node.join(next);
        await this.#while(() => ['joining', 'lobby'].includes(node.ownStatus().state));
      } catch (error) {
        if (!isFault(error)) throw error;
        log('notice', `not a member yet: ${error.message}`, { code: error.code });
        if (SPENT.has(error.code) && next.mode === 'token') {
          this.#say(`its invitation is unusable: ${error.message}`);
          next = requestInstead(next);
          continue;
        }
        if (error.code === ERROR_CODE.differentMeshAnswered && next.peers.length > 0) {
          // Addresses may be reassigned before a card is used. The seed's addresses remain as hints in the configuration, and an invitation carries its own.
          this.#say(`a different mesh responded than the one in its seed (${error.message.split(': ')[0] ?? ''})`);
          next = { ...next, peers: [] };
          continue;
        }
        if (FINAL.has(error.code)) return;
        // The node keeps searching on its own. Any result, including a refusal, ends the wait.
        await this.#while(() => ['joining', 'lobby'].includes(node.ownStatus().state));
        await this.#pause(AGAIN_MS);
      }
    }
    if (node.ownStatus().mesh !== null) {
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
      // No event signals entering or leaving the lobby.
      this.#options.onChange();
      await this.#pause(LOOK_MS);
    }
  }

  #pause(ms: Millis): Promise<void> {
    return new Promise((resolve) => {
      const timer = systemClock.after(ms, done).unref();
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

/** Treats the invitation's addresses as explicit peers, so that joining stops as soon as the inviter says the invitation is used up. */
function withAddresses(wish: JoinOptions): JoinOptions {
  const outcome = wish.mode === 'token' ? parseToken(wish.token) : null;
  return outcome?.kind === 'token' ? { ...wish, peers: [...new Set([...wish.peers, ...outcome.token.peers])] } : wish;
}

/** A join request to the invitation's mesh; null if the invitation cannot be parsed. */
function requestInstead({ token, peers }: JoinOptions & { readonly mode: 'token' }): JoinOptions | null {
  const outcome = parseToken(token);
  if (outcome.kind !== 'token') return null;
  return { mode: 'request', mesh: hex(outcome.token.meshId), expect: null, peers };
}
