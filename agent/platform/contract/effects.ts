/** What a method declares to the policy (docs/internals/authority.md#the-policy). */
import type { DeclaredError } from '#core/errors/fault.ts';
import type { Principal } from './principal.ts';
import type { DataLoss } from '#core/errors/loss.ts';

/** What a call reaches that its role or access alone does not allow. Each `action` completes "only an admin may". */
export type Touch =
  /** An app's data or containers. They need an admin if the app is protected, and are closed to managers if it is reserved. */
  | {
      readonly kind: 'app';
      readonly name: string;
      readonly action: string;
      /** The feature knows that it is protected, although it may lack the mark. */
      readonly isProtected?: boolean;
      /** For a caller who is no admin, the method requests an approval instead. */
      readonly orApproval?: true | undefined;
    }
  /** The state of one node, which its own users may change. */
  | { readonly kind: 'node'; readonly node: string; readonly action: string }
  /** Open to the role `admin`, which every user of this node's socket has. `reason` says what needs that role. */
  | { readonly kind: 'role'; readonly reason: string; readonly next?: string }
  /** What belongs to one operator, and is closed to admins too. `refusal` is the whole cause. */
  | {
      readonly kind: 'operator';
      readonly name: string | null | undefined;
      readonly refusal: string;
      readonly next: string;
    }
  | {
      readonly kind: 'admin';
      /** `key`: neither the only voter nor a manager is enough. `role`: a `user` of the only voter is not enough. */
      readonly needs?: 'key' | 'role';
      /** A feature's own work is judged as its node, because it may be acting for somebody else. */
      readonly excludesAgents?: boolean;
      readonly action: string;
      /** Why this call needs an admin, if others of the method do not. */
      readonly reason?: string;
      readonly excludesManagers?: boolean;
      /** In place of the advice to use an admin's key. */
      readonly next?: string | undefined;
      /** If they are why it needs an admin. The refusal lists them. */
      readonly losses?: readonly DataLoss[];
    };

export type TouchRule =
  /** The method's role or access, and any approval that it requests, are enough. */
  | 'unprotected'
  /** The service's `touches` lists them for each call. */
  | 'computed'
  /** The app that this field of the input names. */
  | { readonly app: string; readonly action: string; readonly orApproval?: true }
  /** The node that this field of the input names, or else the node that is called. */
  | { readonly node: string; readonly action: string }
  /** The node that is called. */
  | { readonly ownNode: string }
  /** Every call needs an admin. */
  | { readonly admin: string };

export interface LossRule {
  /** For the reference, such as `the data that only this node has`. */
  readonly what: string;
  /** A flag of the input that accepts every loss. With `call`, deleting is the method's purpose, so the call itself accepts them. */
  readonly acceptedBy?: string;
  /** Of the refusal, in place of RN-AGENT-043. */
  readonly error?: DeclaredError;
}

export interface RevealRule {
  /** The key or secret. It completes "PRINCIPAL received …"; `{field}` takes a required field of the input. */
  readonly what: string;
  /** Only calls that set this flag of the input return it. */
  readonly when?: string;
  /** The field of the output that holds it, if that can be null. */
  readonly field?: string;
  /** Of the event, in place of SECRET_REVEALED. */
  readonly code?: string;
}

export interface Effects {
  /** A method without it is refused. */
  readonly touches: TouchRule;
  /** Each call that returns it is recorded in the timeline. */
  readonly reveals?: RevealRule;
  /** The service's `losses` lists them for each call. Unless the call accepts them, the input has the field `acceptLosses`. */
  readonly loses?: LossRule;
}

export interface PeerEffects extends Effects {
  /** It changes nothing, so a dry run may call it. The access `read` implies that. */
  readonly risk?: 'read';
  /** It serves an API method that a paired manager may call, so a manager's proof counts as it does there. */
  readonly forManagers?: true;
  /** A remote device may call it. The handler must then read and change only what belongs to the caller. */
  readonly forRemote?: true;
}

/** What a service's `touches` and `losses` know about a call. */
export interface PolicyContext {
  readonly principal: Principal;
  readonly signal: AbortSignal;
  /** The calling node, if the call is from a member. */
  readonly from?: string | undefined;
}
