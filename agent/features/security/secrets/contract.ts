import * as z from 'zod';
import { type Envelope, key, reader, envelope } from '#agent/lib/secrets/schemas.ts';
import type { Contract, Immutable } from '#agent/platform/contract/contract.ts';
import type { Write } from '#mesh/store/types.ts';
import { dependantsMethod } from '#agent/platform/authority/dependants.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { errors } from './errors.ts';
import { READERS_MAX } from '#agent/lib/secrets/limits.ts';

const name = z
  .string()
  .regex(/^[A-Za-z0-9][\w.-]{0,62}$/, 'expected up to 63 letters, digits and . _ -; the value goes on standard input');

export const secretView = z.strictObject({
  name: z.string(),
  setAt: z.number().describe('milliseconds since 1970'),
  nodes: z.array(z.string()).describe('the nodes that can read it'),
  sharedWith: z.array(z.string()).optional().describe('further nodes that can read its present value'),
  dependants: z.array(z.string()).describe('what has read it, and on which node'),
});
export type SecretView = z.infer<typeof secretView>;

const requested = z.object({ request: z.string() });

export const contract = {
  errors,
  api: {
    'secrets.dependants': dependantsMethod,
    'secrets.list': {
      summary: 'All secrets, without their values.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({}),
      output: z.array(secretView),
    },
    'secrets.readers': {
      summary: 'The public keys to encrypt a secret for: of the named nodes, of all, or else of its current readers.',
      role: 'admin',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({
        name,
        nodes: z.array(nodeReference).max(READERS_MAX).default([]),
        all: z.boolean().default(false),
      }),
      output: z.array(reader.extend({ name: z.string() })),
    },
    'secrets.set': {
      summary: 'Store an encrypted secret.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'set the secret {name}',
      input: z.strictObject({
        name,
        envelope,
        replaces: z.array(name).max(20).default([]).describe('secrets to delete with the same approval'),
      }),
      output: requested,
    },
    'secrets.revoke': {
      summary: 'Delete a secret.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'delete the secret {name}',
      input: z.strictObject({ name }),
      output: requested,
    },
  },
  rpc: {
    'secrets.key': {
      summary: "This node's public key for secrets, and whether it trusts the caller with secrets.",
      access: 'work',
      touches: 'unprotected',
      risk: 'read',
      input: z.object({}),
      output: z.object({ key, trustsCaller: z.boolean() }),
    },
  },
  events: {
    SECRET_EXPOSED: 'a secret was encrypted for a node that is now banned or remote; give it a new value',
  },
} as const satisfies Contract;

export interface NewSecret {
  readonly name: string;
  readonly envelope: Immutable<Envelope>;
  readonly replaces: readonly string[];
}

export interface DataKey {
  readonly name: string;
  /** 32 bytes, as base64url. */
  readonly value: string;
}

/** The generated secrets that encrypt apps. Their users decide which nodes get them. */
export interface DataKeys {
  /** Stores a new key for those of these nodes that respond. This node holds it, even if it is not among them. */
  create(app: string, nodes: readonly string[]): Promise<DataKey>;
  /** Returns a key if this node is among its readers, or holds it. Needs no quorum. */
  get(name: string): DataKey | undefined;
  /** Keeps a key until the agent stops, or for good if this node is among its readers. */
  hold(key: DataKey): void;
  readers(name: string): readonly string[];
  /** Adds an online node to the readers. Call it on a reader. */
  share(name: string, node: string): Promise<void>;
}

export interface Secrets {
  readonly dataKeys: DataKeys;
  /**
   * Decrypts a secret on this node, and records `dependant`, a stable label such as `service web`, as its user unless
   * `isUse` is false. It needs a quorum to rule out a revocation, unless `allowStale` is set.
   */
  read(
    name: string,
    dependant: string,
    options?: { readonly allowStale?: boolean; readonly isUse?: boolean },
  ): Promise<string>;
  /** Encrypts a text so that only this node can decrypt it, with `open` and the same label. */
  sealForSelf(label: string, text: string): Envelope;
  /**
   * Returns the store writes for which `secrets.set` would request approval, with their full keys, so that another
   * feature can add them to its own request.
   */
  writesOf(secret: NewSecret): readonly Write[];
  /** Like `writesOf`, for `secrets.revoke`. */
  revocationOf(name: string): readonly Write[];
  /**
   * Decrypts an envelope that was sealed with public keys from `secrets.readers`. Returns undefined if this node is not
   * among its readers.
   */
  open(label: string, sealed: Envelope): string | undefined;
  /** Returns the identities of the nodes that can read a secret; empty if the secret does not exist. */
  readers(name: string): readonly string[];
  readableBy(node: string): readonly string[];
  /**
   * Returns when a secret's current value was set, in milliseconds since 1970; undefined if the secret does not exist.
   */
  setAt(name: string): number | undefined;
  /**
   * Lets another node read a secret's current value. Call it on a node that can read the secret, and only with an
   * approval.
   */
  share(name: string, node: string): Promise<void>;
}

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    secrets: typeof contract;
  }
  interface Provided {
    secrets: Secrets;
  }
}
