/**
 * The copy in `robonet drill copied-key`: one handshake with this node's keys and a boot event of its own, as a second
 * machine would make it. The keys stay in this process (H-65).
 */
import { assert } from '#core/errors/assert.ts';
import { decodeBoot, makeBoot } from '#mesh/hcth/boot-event.ts';
import { NO_ANCHOR } from '#mesh/hcth/chain.ts';
import type { LocalIdentity, Rejection, SessionHost } from '#mesh/session/host.ts';
import { Session } from '#mesh/session/session.ts';
import type { Address, Transport } from '#mesh/transport/transport.ts';
import { MESH_VERSION } from '#mesh/wire/mesh-version.ts';
import type { Environment } from './environment.ts';

const HANDSHAKE_MS_MAX = 10_000;

/** What a member presents in a handshake. */
export interface Presented {
  readonly self: LocalIdentity;
  readonly meshTag: Uint8Array;
  readonly record: Uint8Array | null;
}

/** Dials a member as a copy of this node. Resolves when the attempt has ended, whatever its result. */
export function dialAsCopy(
  env: Environment,
  transport: Transport,
  original: Presented,
  remote: Address,
): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const now = (): number => env.clock.now().mono;
  let close = (): void => dialling.cancel();
  const timer = setTimeout(() => finish(), HANDSHAKE_MS_MAX).unref();
  const finish = (): void => {
    clearTimeout(timer);
    close();
    resolve();
  };
  const dialling = transport.dial(remote, {
    failed: finish,
    connected: (connection) => {
      close = () => connection.destroy();
      const options = { id: 0, initiator: true, remote, mode: 0, tokenId: null, psk: null, rates: [] } as const;
      const session = new Session(hostOfCopy(env, original), options, now());
      const send = (): void => {
        for (const bytes of session.takeOutput().bytes) connection.write(bytes);
        if (session.state === 'closed') finish();
      };
      connection.listen({
        bytes: (chunk) => {
          session.receive(chunk, now());
          send();
        },
        drained: () => undefined,
        closed: finish,
      });
      send();
    },
  });
  return promise;
}

/** Returns a session host that proves the identity and never opens a link. */
function hostOfCopy({ crypto, entropy }: Environment, { self, meshTag, record }: Presented): SessionHost {
  const scope = { incarnation: self.boot.incarnation + 1, nonce: entropy(16) };
  const bootObject = makeBoot(crypto, self.signKey, { ...self.boot, ...scope, why: 'drill' });
  const boot = decodeBoot(bootObject.body);
  assert(boot !== undefined, 'the boot event of a drill decodes');
  const sent = { ...scope, sequence: 0, head: NO_ANCHOR };
  const refuse = (): Rejection => ({ kind: 'refuse', code: 'NOT_PERMITTED', why: 'a drill opens no link' });
  const ignore = (): undefined => undefined;
  return {
    crypto,
    entropy,
    self: { ...self, boot, bootObject },
    supportedVersion: MESH_VERSION,
    helloTag: () => meshTag,
    membershipRecord: () => record,
    ledgerPosition: () => ({ term: 0, commit: 0 }),
    ownResolution: () => null,
    hostName: () => 'drill',
    maySpendHandshake: () => true,
    onResponder: () => ({ kind: 'go', resume: { ownCheckpoint: null, peerCheckpoint: null, sent, received: null } }),
    onHello: refuse,
    onInitiator: refuse,
    onAccepted: refuse,
    onHelloAnswer: ignore,
    beganHandshake: ignore,
    recognize: ignore,
    completedHandshake: ignore,
    onOpen: ignore,
    onMessage: ignore,
    onCall: ignore,
    onAnswer: ignore,
    onFrame: ignore,
    onViolation: ignore,
    onTooLarge: ignore,
    onEnded: ignore,
    establishedOf: ignore,
    establishedByHead: ignore,
    onOldKey: ignore,
    onEquivocation: ignore,
  };
}
