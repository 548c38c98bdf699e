/** What the identity feature offers to clients and other features. */
import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { acceptLosses, nodeReference, nothing } from '#agent/platform/contract/inputs.ts';
import type { NextKeyWhere } from '#mesh/driver/identity-keeper.ts';
import type { NamedIdentity } from '#mesh/driver/mesh-commands.ts';
import { IDENTITY_DOCUMENT_CHARACTERS_MAX, type IdentityDocument } from '#mesh/hcth/identity-document.ts';
import { NEXT_KEY_CHARACTERS_MAX } from '#mesh/hcth/next-key.ts';
import type { ClosedView, Ordered } from '#mesh/node/state/views.ts';
import { LOSES_ONLY_COPIES } from '#agent/features/cluster/members/public/errors.ts';
import { barInput, forgetNextKeyInput, unbarInput } from './public/inputs.ts';
import { aid, count } from '#agent/platform/documents/shared.ts';

/** This node's own identity, safe to print. */
export interface IdentityView {
  readonly aid: string;
  readonly fingerprint: string;
  readonly name: string;
  readonly binding: {
    readonly kind: string;
    readonly reason: string;
    readonly facts: Readonly<Record<string, string>>;
  };
  readonly incarnation: number | null;
  /** The number of key rotations so far. */
  readonly rotation: number;
  readonly nextKey: NextKeyWhere;
  /** Closed identities that this node has replaced. */
  readonly replaces: readonly ClosedView[];
}

/** The input of `rotate`: raw file contents, which the agent validates. */
export interface RotateRequest {
  /** The next key as text (`rnk1.…`), or null to use the next key that is stored on this machine. */
  readonly nextKey: string | null;
  readonly recovery: boolean;
  /** An identity document as JSON, or null for this machine's own identity. */
  readonly document: string | null;
  readonly dryRun: boolean;
}

export const contract = {
  api: {
    identity: {
      summary: 'The identity of this node.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.custom<IdentityView>(),
    },
    rotate: {
      summary: 'Rotate or recover the node key.',
      role: 'local',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'own-node',
      timeline: 'replace the key of this node',
      input: z.strictObject({
        nextKey: z.string().min(1).max(NEXT_KEY_CHARACTERS_MAX).nullable().default(null),
        recovery: z.boolean().default(false),
        document: z.string().min(2).max(IDENTITY_DOCUMENT_CHARACTERS_MAX).nullable().default(null),
        dryRun: z.boolean().default(false),
      }),
      output: z.strictObject({ rotation: count.describe('rotation number'), aid }),
    },
    'identity-document': {
      summary: 'The public document of an identity.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ node: nodeReference.nullable().default(null) }),
      output: z.custom<IdentityDocument>(),
    },
    'export-next-key': {
      summary: 'The identity document with the secret next key.',
      role: 'local',
      risk: 'read',
      touches: 'unprotected',
      reveals: { what: "this node's next key" },
      input: nothing,
      output: z.custom<IdentityDocument>(),
    },
    'forget-next-key': {
      summary: 'Delete the local copy of the next key.',
      role: 'local',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'own-node',
      timeline: 'delete the next key of this node',
      input: forgetNextKeyInput,
      output: nothing,
    },
    bar: {
      summary: 'Ban an identity.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      loses: LOSES_ONLY_COPIES,
      safeguard: 'approval',
      timeline: 'ban {node}',
      input: barInput.extend({ acceptLosses }),
      output: z.custom<Ordered<NamedIdentity>>(),
    },
    unbar: {
      summary: 'Lift a ban.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'lift the ban of {node}',
      input: unbarInput,
      output: z.custom<Ordered<NamedIdentity>>(),
    },
    settle: {
      summary: 'Resolve an identity conflict.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'resolve the identity conflict of {node}',
      input: z.strictObject({ node: nodeReference, copy: z.string().min(3).max(80).nullable() }),
      output: z.custom<Ordered<unknown>>(),
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    identity: typeof contract;
  }
}
