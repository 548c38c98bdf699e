/** Rotates a running node's key, or recovers an identity whose device is lost. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { ReadIdentity } from '#mesh/hcth/identity-document.ts';
import { aidText, fingerprintOf } from '#mesh/hcth/identity-text.ts';
import type { SwarmInput } from '#mesh/node/state/step.ts';
import type { Swarm } from '#mesh/node/swarm.ts';
import type { EventRecord, StatusView } from '#mesh/node/state/views.ts';
import type { IdentityKeeper } from './identity-keeper.ts';
import type { RotationOrder } from './mesh-node.ts';
import type { NodeState } from './node-state.ts';

export interface KeyOwner {
  readonly keeper: IdentityKeeper;
  readonly swarm: Swarm;
  readonly state: NodeState | null;
  status(): StatusView;
  event(code: string, severity: EventRecord['severity'], text: string, data: EventRecord['data']): void;
  input(input: SwarmInput): void;
  /** Starts a new incarnation with the new key. */
  restart(): Promise<void>;
  /** Tries to connect to these addresses (`host:port`). */
  tryPeers(peers: readonly string[]): void;
}

/** The identity and its rotation count after the operation or dry run. */
export interface Rotated {
  readonly rotation: number;
  readonly aid: string;
}

export async function changeKey(node: KeyOwner, order: RotationOrder): Promise<Rotated> {
  const { keeper, swarm } = node;
  const { document, nextKey } = order;
  const ours = document !== null && aidText(document.established.aid) === swarm.self.text;
  if (document !== null && (!ours || (node.status().mesh === null && keeper.holds(nextKey))))
    return takeOver(node, document, order);
  // A newer identity document lists all rotations. Without one, a member must have confirmed that the local key log is current.
  const log = keeper.newer(document?.established ?? null);
  const fault = log === null ? swarm.rotationFault() : undefined;
  if (fault !== undefined) throw new Fault(ERROR_CODE.rotationUnsafe, fault);
  const before = log ?? keeper.identity.established;
  keeper.plan(nextKey, before);
  const answer = { rotation: before.rotations + 1, aid: swarm.self.text };
  if (order.dryRun) return answer;
  const { event, number } = await keeper.rotate(before, nextKey, order.recovery || log !== null);
  const cause = order.recovery ? 'recovery' : 'planned';
  node.event(
    'KEY_ROTATED',
    'notice',
    `this node has a new key (rotation ${number}, ${cause}); its next key is on this machine`,
    { rotation: number, cause },
  );
  node.input({ kind: 'rotated', event, number });
  await node.restart();
  return answer;
}

/** Recovers an identity, and its membership, on this device. */
async function takeOver(node: KeyOwner, document: ReadIdentity, { nextKey, dryRun }: RotationOrder): Promise<Rotated> {
  const { keeper, state } = node;
  const { established } = document;
  if (nextKey === null)
    throw new Fault(ERROR_CODE.nextKeyMissing, `recovering ${fingerprintOf(established.aid)} needs its next key`);
  const { self, state: standing } = node.status();
  if (standing !== 'unjoined' || state === null)
    throw new Fault(ERROR_CODE.identityInUse, `this machine is ${self.fingerprint}, ${standing}`);
  const begun = keeper.holds(nextKey);
  if (!begun) keeper.plan(nextKey, established);
  const answer = { rotation: established.rotations + 1, aid: aidText(established.aid) };
  if (dryRun) return answer;
  // A power cut may have separated the identity and membership writes. A second attempt completes the first.
  if (!begun) await keeper.rotate(established, nextKey, true);
  state.forgetStatements();
  state.persist([
    { kind: 'document', name: 'membership', record: document.membership },
    { kind: 'document', name: 'peer-cache', record: null },
  ]);
  node.event(
    'IDENTITY_RECOVERED',
    'warning',
    `this machine, until now ${self.fingerprint}, is ${fingerprintOf(established.aid)} (${document.name}) from now on, with a new key`,
    { rotation: answer.rotation },
  );
  await node.restart();
  node.tryPeers(document.peers);
  return answer;
}
