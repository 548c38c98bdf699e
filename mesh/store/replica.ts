/** The store on one node. Inputs only queue work; it is done at the end of the step, so that requests made together share a log entry. */
import { type Millis, NEVER } from '#core/time/time.ts';
import { refusalOfRemote } from './own-writes.ts';
import { STORE_ERRORS } from './types.ts';
import { StoreClient } from './client.ts';
import type { StoreHost, StoreRequest } from './host.ts';
import { StoreLeader } from './leader.ts';
import type { StoreMessage } from './messages.ts';

/** Routes messages between this node's client, its leader role and the links. */
export class StoreReplica {
  readonly #host: StoreHost;
  readonly #client: StoreClient;
  readonly #leader: StoreLeader;
  #hasWork = true;
  #wakeAt: Millis = NEVER;

  /** @param nonce a random number, different in each run of the node */
  constructor(host: StoreHost, nonce: number) {
    this.#host = {
      ...host,
      send: (to, message) => (to === host.self ? this.onMessage(to, message) : host.send(to, message)),
    };
    this.#client = new StoreClient(this.#host, nonce);
    this.#leader = new StoreLeader(this.#host);
  }

  /** When {@link endStep} must next run. */
  get wakeAt(): Millis {
    return this.#wakeAt;
  }

  request(id: number, request: StoreRequest, now: Millis): void {
    const text = request.kind === 'write' ? this.#refusalHere(request.mutation) : undefined;
    if (text !== undefined) return this.#host.reply(id, { code: STORE_ERRORS.forbidden, text });
    this.#hasWork = true;
    this.#client.request(id, request, now);
  }

  /**
   * On a remote device, returns why a mutation is forbidden, or undefined. It is checked locally because the leader
   * would refuse the whole batch, including the permitted writes.
   */
  #refusalHere(mutation: Uint8Array): string | undefined {
    const { self } = this.#host;
    const view = this.#host.rightsOf(self) === 'own' ? this.#host.view() : null;
    return view === null ? undefined : refusalOfRemote(view.state, self, [mutation]);
  }

  onMessage(from: string, message: StoreMessage): void {
    this.#hasWork = true;
    if (message.kind === 'write') this.#leader.onWrite(from, message.batch);
    else if (message.kind === 'read') this.#leader.onRead(from, message);
    else if (from === this.#host.view()?.leader) this.#client.onReply(message);
  }

  /**
   * Notifies the store that the log may have a new commit index or leader, and passes on the results of ReadIndex
   * rounds.
   */
  onLog(answers: readonly { readonly kind: string; readonly id?: number; readonly index?: number }[]): void {
    this.#hasWork = true;
    for (const { kind, id = 0, index = null } of answers)
      if (kind === 'readable' || kind === 'unreadable') this.#leader.onReadIndex(id, index);
  }

  endStep(now: Millis): void {
    this.#hasWork ||= now >= this.#wakeAt;
    while (this.#hasWork) {
      this.#hasWork = false;
      this.#wakeAt = NEVER;
      const view = this.#host.view();
      if (view === null) return;
      this.#client.advance(view);
      this.#leader.advance(view);
      this.#wakeAt = Math.min(this.#client.wakeAt, this.#leader.wakeAt);
    }
  }
}
