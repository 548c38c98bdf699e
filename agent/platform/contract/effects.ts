/** What a method declares to the policy (docs/internals/authority.md#the-policy). */
import type { Advice } from '#core/errors/advice.ts';
import type { DeclaredError } from '#core/errors/fault.ts';
import type { Principal } from './principal.ts';
import type { Right } from '#core/errors/lacking-rights.ts';
import type { DataLoss } from '#core/errors/loss.ts';

/**
 * A protected resource or right that a call uses, and that needs a check beyond the method's role or access. Each
 * `action` completes "only an admin may".
 */
export type Touch =
  /**
   * An app's data or containers. The call needs an admin if the app is protected, and managers are refused if the app
   * is reserved.
   */
  | {
      readonly kind: 'app';
      readonly name: string;
      readonly action: string;
      /** True if the feature knows that the app is protected, although the app may not be marked as such. */
      readonly isProtected?: boolean;
      /** If set, a caller who is no admin is not refused: the method requests an approval instead. */
      readonly orApproval?: true | undefined;
      /** If true, no approval replaces an admin's key. */
      readonly excludesPermits?: boolean | undefined;
      /** What a caller without a key asks an approver for, instead of the action with the app's name. */
      readonly right?: Right;
    }
  /** The state of one node, which its own users may change. */
  | { readonly kind: 'node'; readonly node: string; readonly action: string }
  /**
   * The call needs the role `admin`, which every user of this node's socket has. `reason` says what needs that role.
   */
  | { readonly kind: 'role'; readonly reason: string; readonly next?: string }
  /** A resource that only one operator may use; admins are refused too. `refusal` is the whole error message. */
  | {
      readonly kind: 'operator';
      readonly name: string | null | undefined;
      readonly refusal: string;
      readonly next: string;
    }
  | {
      readonly kind: 'admin';
      /**
       * Tightens the check. `key` refuses the only voter and managers. `role` refuses a caller on the only voter who
       * has the role `user`.
       */
      readonly needs?: 'key' | 'role';
      /**
       * If true, a feature's own calls get only its node's rights, because the feature may be acting for somebody else.
       */
      readonly excludesAgents?: boolean;
      readonly action: string;
      /** Why this call needs an admin, if others of the method do not. */
      readonly reason?: string;
      readonly excludesManagers?: boolean;
      /** If true, no approval replaces an admin's key. */
      readonly excludesPermits?: boolean | undefined;
      /** What a caller without a key asks an approver for, instead of the action and the reason. */
      readonly right?: Right;
      /** The next step that the refusal suggests, instead of the advice to use an admin's key. */
      readonly next?: Advice | string | undefined;
      /** The data losses because of which the call needs an admin. The refusal lists them. */
      readonly losses?: readonly DataLoss[];
    };

export type TouchRule =
  /** The method's role or access, and any approval that it requests, are enough. */
  | 'unprotected'
  /** The service's `touches` function computes the protected resources of each call. */
  | 'computed'
  /** The app that this field of the input names. */
  | { readonly app: string; readonly action: string; readonly orApproval?: true; readonly excludesPermits?: true }
  /** The node that this field of the input names, or else the node that is called. */
  | { readonly node: string; readonly action: string }
  /** The node that is called. */
  | { readonly ownNode: string }
  /** Every call needs an admin. */
  | { readonly admin: string; readonly excludesPermits?: true };

export interface LossRule {
  /** Describes the data that can be lost, for the reference pages, such as `the data that only this node has`. */
  readonly what: string;
  /** A flag of the input that accepts every loss. With `call`, deleting is the method's purpose, so the call itself accepts them. */
  readonly acceptedBy?: string;
  /** The error with which unaccepted losses are refused, instead of RN-AGENT-043. */
  readonly error?: DeclaredError;
}

export interface RevealRule {
  /** The key or secret. It completes "PRINCIPAL received …"; `{field}` takes a required field of the input. */
  readonly what: string;
  /** The name of an input flag. Only calls that set it return the secret. */
  readonly when?: string;
  /** The output field that holds the secret, if that field can be null. */
  readonly field?: string;
  /** The code of the recorded event, instead of SECRET_REVEALED. */
  readonly code?: string;
}

export interface Effects {
  /** The protected resources that the method uses. A method without this declaration is refused. */
  readonly touches: TouchRule;
  /** The secret that the method returns. Each call that returns it is recorded in the timeline. */
  readonly reveals?: RevealRule;
  /**
   * Declares that the method can lose data. The service's `losses` function lists the losses of each call. Unless the
   * rule has `acceptedBy`, the input has the field `acceptLosses`.
   */
  readonly loses?: LossRule;
}

export interface PeerEffects extends Effects {
  /** Declares that the method changes nothing, so a dry run may call it. The access `read` implies this. */
  readonly risk?: 'read';
  /**
   * Set if this call between nodes serves an API method that a paired manager may call. A manager's proof then counts
   * here too.
   */
  readonly forManagers?: true;
  /**
   * Set if a remote device may call the method. The handler must then read and change only what belongs to the caller.
   */
  readonly forRemote?: true;
}

/** What a service's `touches` and `losses` know about a call. */
export interface PolicyContext {
  readonly principal: Principal;
  readonly signal: AbortSignal;
  /** The calling node, if the call is from a member. */
  readonly from?: string | undefined;
}
