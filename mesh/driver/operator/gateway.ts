/** A member's side of operators' connections: authenticates them, and closes them when the key is revoked. */
import type { Duplex } from 'node:stream';
import { base64url, hex, utf8 } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { Entropy } from '#core/random/random.ts';
import type { Operator } from '#mesh/approvals/operators.ts';
import { createHandshake } from '#mesh/channel/handshake.ts';
import { packObject } from '#mesh/hcth/packed-object.ts';
import type { Swarm } from '#mesh/node/swarm.ts';
import { TokenBucket } from '#mesh/session/token-bucket.ts';
import type { Connection, ConnectionEvents } from '#mesh/transport/transport.ts';
import { OperatorChannel } from './channel.ts';
import { OPERATOR_LIMITS as LIMITS } from './limits.ts';
import { type KnownMember, loginMessage, PREFACE } from './protocol.ts';

export type OperatorHandler = (stream: Duplex, operator: Operator) => void;

interface Host {
  readonly crypto: CryptoPort;
  readonly entropy: Entropy;
  readonly swarm: () => Swarm | null;
}

const KEY_BYTES = 32;

export class OperatorGateway {
  handler: OperatorHandler | undefined;
  readonly #host: Host;
  /** The operator's key, in hexadecimal, of each open connection. */
  readonly #open = new Map<OperatorChannel, string>();
  readonly #handshakes = new TokenBucket(LIMITS.handshakesPerSecond, LIMITS.handshakesPerSecond, performance.now());

  constructor(host: Host) {
    this.#host = host;
  }

  /**
   * Starts authenticating an operator's connection, and returns the handlers for its events. Until `authenticated` is
   * called, the node's limits and deadline for unknown peers apply.
   */
  accept(connection: Connection, authenticated: () => void): ConnectionEvents {
    const channel = new OperatorChannel(connection);
    this.#login(channel, authenticated).then(
      (isOpen) => isOpen || channel.end(),
      () => channel.destroy(),
    );
    return channel.events;
  }

  closeRevoked(): void {
    for (const [channel, key] of this.#open)
      if (this.#host.swarm()?.ledger?.approvals.operators.has(key) !== true) channel.destroy();
  }

  close(): void {
    for (const channel of this.#open.keys()) channel.destroy();
  }

  async #login(channel: OperatorChannel, authenticated: () => void): Promise<boolean> {
    const key = await this.#authenticate(channel);
    const swarm = this.#host.swarm();
    if (key === undefined || swarm === null || this.handler === undefined) return false;
    const reply = (message: object): boolean => channel.send(utf8(JSON.stringify(message)));
    const { state, mesh, nodes } = swarm.status();
    const operator = swarm.ledger?.approvals.operators.get(key);
    const isFull = [...this.#open.values()].filter((other) => other === key).length >= LIMITS.connectionsMax;
    if (mesh === null || state !== 'member' || operator === undefined || isFull) {
      reply({ refused: state === 'member' ? (isFull ? 'busy' : 'unknown-key') : 'not-a-member' });
      return false;
    }
    const members = nodes
      .toSorted((a, b) => Number(b.self) - Number(a.self) || Number(b.liveness === 'up') - Number(a.liveness === 'up'))
      .slice(0, LIMITS.membersMax)
      .map(({ aid, name, address, access }): KnownMember => {
        const member = swarm.ledger?.registry.members.get(aid);
        return {
          aid,
          name,
          address,
          establishment: member === undefined ? null : hex(member.establishment),
          mayStartWork: access?.rights.work,
        };
      });
    authenticated();
    reply({ mesh: { id: mesh.id, name: mesh.name }, operator: { name: operator.name, role: operator.role }, members });
    this.#open.set(channel, key);
    channel.once('close', () => this.#open.delete(channel));
    channel.startStream(LIMITS.clientSilenceMsMax);
    this.handler(channel, operator);
    return true;
  }

  /**
   * Runs the handshake. Returns the hexadecimal public key that the client proved it holds, or undefined on failure.
   */
  async #authenticate(channel: OperatorChannel): Promise<string | undefined> {
    const { crypto, entropy } = this.#host;
    const first = await channel.receive();
    const self = this.#host.swarm()?.self;
    if (first === undefined || self === undefined || !this.#handshakes.take(1, performance.now())) return undefined;
    const ephemeral = crypto.dhKey(entropy(KEY_BYTES));
    const handshake = createHandshake(crypto, {
      pattern: 'XX',
      initiator: false,
      prologue: PREFACE,
      staticKey: self.staticKey,
      ephemeral,
    });
    if (handshake.read(first).kind !== 'ok') return undefined;
    channel.send(
      handshake.write(utf8(JSON.stringify(self.established.events.map((event) => base64url(packObject(event)))))),
    );
    const third = await channel.receive();
    if (third === undefined || handshake.read(third).kind !== 'ok') return undefined;
    channel.useKeys(handshake.split());
    const proof = await channel.receive();
    if (proof === undefined) return undefined;
    const key = proof.slice(0, KEY_BYTES);
    return crypto.verify(key, proof.slice(KEY_BYTES), loginMessage(handshake.hash)) ? hex(key) : undefined;
  }
}
