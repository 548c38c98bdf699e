/** What the agent needs to sign a definition and to check who made a request: keys and membership, read without building a status. */
import { hex } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { type AdmittedThrough, admittedThrough } from '#mesh/admission/admitted-through.ts';
import type { Operator } from '#mesh/approvals/operators.ts';
import { labelled } from '#mesh/hcth/labels.ts';
import type { Swarm } from '#mesh/node/swarm.ts';

const LABEL = labelled('HCTH1:author');

export interface Credentials {
  /** Returns the operator with this hexadecimal public key, if there is one. */
  operator(key: string): Operator | undefined;
  /** The identities of the voters whose vote was approved. A leader alone can neither add nor remove one. */
  approvers(): readonly string[];
  /** How an identity was removed from the mesh; undefined for a member or an unknown identity. */
  removal(aid: string): 'leave' | 'forget' | 'close' | 'bar' | undefined;
  /** The latest removed identity with this name, fingerprint or id. */
  findRemoved(reference: string): { readonly aid: string; readonly name: string } | undefined;
  /**
   * Returns the invitations requested on a member, and the members admitted through it, from `since` on. `since` is a
   * time of the voters' wall clocks.
   */
  admittedThrough(aid: string, since: number): AdmittedThrough;
  /** The id of the invitation that a member joined with. */
  invitationOf(aid: string): string | undefined;
  /** Returns the mesh id in hexadecimal, or an empty string if this node is in no mesh. */
  meshId(): string;
  /** Returns the index of the newest log entry that this node has applied; 0 if it is in no mesh. */
  commitIndex(): number;
  /** Signs with this node's current key. */
  sign(message: Uint8Array): Uint8Array;
  /**
   * Whether the signature is valid for any key that the node has had, so that a key rotation invalidates no signed
   * definition. Undefined if the node's keys are unknown here.
   */
  verify(aid: string, message: Uint8Array, signature: Uint8Array): boolean | undefined;
}

export function createCredentials(crypto: CryptoPort, swarm: () => Swarm | null): Credentials {
  return {
    operator: (key) => swarm()?.ledger?.approvals.operators.get(key),
    approvers: () => [...(swarm()?.ledger?.approvers.heard ?? [])],
    removal: (aid) => swarm()?.ledger?.registry.removed.get(aid)?.how,
    findRemoved: (reference) =>
      Array.from(swarm()?.ledger?.registry.removed ?? [], ([aid, { name, fingerprint, index }]) => ({
        aid,
        name,
        fingerprint,
        index,
      }))
        .sort((a, b) => b.index - a.index)
        .find(({ aid, name, fingerprint }) =>
          [aid, name.toLowerCase(), fingerprint.toLowerCase()].includes(reference.toLowerCase()),
        ),
    admittedThrough: (aid, since) => {
      const registry = swarm()?.ledger?.registry;
      return registry === undefined ? { invitations: [], members: [] } : admittedThrough(registry, aid, since);
    },
    invitationOf: (aid) => {
      const way = swarm()?.ledger?.registry.members.get(aid)?.way;
      return way?.kind === 'token' ? hex(way.tokenId) : undefined;
    },
    meshId: () => hex(swarm()?.ledger?.registry.mesh.id ?? new Uint8Array(0)),
    commitIndex: () => swarm()?.decided?.commitIndex ?? 0,
    sign: (message) => {
      const self = swarm()?.self;
      return self === undefined ? new Uint8Array(0) : crypto.sign(self.signKey, LABEL, message);
    },
    verify: (aid, message, signature) =>
      swarm()
        ?.signKeysOf(aid)
        ?.some((key) => crypto.verify(key, signature, LABEL, message)),
  };
}
