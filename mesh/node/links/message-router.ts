/** Routes link messages to the handler registered for their kind. A message without a handler is dropped. */
import { assert } from '#core/errors/assert.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import type { PeerIdentity } from '#mesh/session/host.ts';
import type { Session } from '#mesh/session/session.ts';
import type { LinkMessage } from '#mesh/wire/message.ts';

type Handler<Payload> = (message: Payload, peer: Peer, session: Session, identity: PeerIdentity) => void;

export class MessageRouter {
  readonly #handlers = new Map<LinkMessage['kind'], Handler<LinkMessage>>();

  handle<Kind extends LinkMessage['kind']>(kind: Kind, handler: Handler<LinkMessage & { readonly kind: Kind }>): void {
    assert(!this.#handlers.has(kind), 'a message kind has one handler');
    this.#handlers.set(kind, handler as Handler<LinkMessage>);
  }

  route(message: LinkMessage, peer: Peer, session: Session, identity: PeerIdentity): void {
    this.#handlers.get(message.kind)?.(message, peer, session, identity);
  }
}
