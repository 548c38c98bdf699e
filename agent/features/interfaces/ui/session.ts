/** How the page's server acts for one person: with the operator key of `robonet ui`, or as a paired browser. */
import type { Decision } from '#agent/features/cluster/approvals/public/answer.ts';
import type { ClientOptions, SentCall } from '#agent/api/client.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Role } from '#agent/platform/contract/principal.ts';
import type { Signer } from '#mesh/driver/operator/signer.ts';
import type { Browser } from './jobs.ts';

export interface Session {
  readonly client: ApiCaller<ClientOptions>;
  /** The name and role of the person. Undefined on a node's local socket. */
  readonly operator: { readonly name: string; readonly role: string } | undefined;
  /** The role with which the session calls this method. */
  roleFor(method: string): Role;
  status(): Promise<StatusAnswer>;
  /** Signs a request if the person is an admin and the request matches the call `origin`. */
  confirm(request: string, origin: SentCall, browser: Browser): Promise<void>;
  /** Returns a signer for the person's key, or undefined unless the person is an admin whose key is available. */
  signer(browser: Browser): Promise<Signer | undefined>;
  answer(decision: Decision, browser: Browser): Promise<void>;
  /** Records what was done from the page. */
  record(text: string): void;
  /** Keeps the connection to the mesh open until `click` has ended. */
  protect<Value>(click: Promise<Value>): Promise<Value>;
  /** Waits for slow work, but fails as soon as the mesh stops responding. */
  whileReachable<Value>(work: Promise<Value>): Promise<Value>;
}

export const operatorText = ({ operator }: Session): string =>
  operator === undefined ? 'the owner of this node' : `${operator.name} (${operator.role})`;
