/** The agent's interface to high-risk requests: dry runs, operators' signatures, cancellation and generic operations. */
import type { Operator } from '#mesh/approvals/operators.ts';
import type { Preview } from '#mesh/ledger/request-progress.ts';
import type { Command, HighRiskCommand } from '#mesh/node/state/step.ts';
import type { Ordered } from '#mesh/node/state/views.ts';

export interface Approvals {
  /**
   * Requests approval of a high-risk command. Resolves when the request is in the log; `highRiskRequest` shows its
   * progress.
   */
  request(command: HighRiskCommand): Promise<Ordered<unknown>>;
  /** Runs the same checks as `request`, and requests nothing. */
  preview(command: HighRiskCommand): Promise<Preview>;
  /** The encoded request entry, for an operator to inspect and sign. */
  entry(request: string): Promise<Uint8Array>;
  /** Submits an operator's confirmation or cancellation. */
  endorse(endorsement: Uint8Array): Promise<void>;
  /** Cancels a request that this node issued. */
  cancel(request: string): Promise<void>;
  operators(): Promise<readonly Operator[]>;
}

export function createApprovals(run: <Value>(command: Command) => Promise<Value>): Approvals {
  return {
    request: run,
    operators: () => run({ kind: 'operators' }),
    preview: (command) => run({ kind: 'dry-run', command }),
    entry: (request) => run({ kind: 'request-entry', request }),
    endorse: (endorsement) => run({ kind: 'endorse', endorsement }),
    cancel: (request) => run({ kind: 'cancel', request }),
  };
}
