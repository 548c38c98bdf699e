/** Runs a change in the agent, for a caller of `changes.apply`. The agent has no operator key, so it signs nothing. */
import { failureOf } from '#agent/features/cluster/approvals/public/approval.ts';
import {
  dismissIfUnbegun,
  type Follower,
  followOperation,
  resultOf,
  startOperation,
} from '#agent/features/cluster/operations/public/client.ts';
import type { Runner } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { withoutTimeLimit } from './public/plan.ts';

const ignore = (): void => undefined;

export function unsignedRunner(caller: ApiCaller, approvals: Platform['approvals'], signal: AbortSignal): Runner {
  const api = withoutTimeLimit(caller, signal);
  return {
    api,
    output: { note: ignore, progress: ignore },
    signal,
    async approved(request) {
      const view = await approvals.settled(request, signal);
      if (view.phase !== 'done') throw failureOf(view);
    },
    async operate(kind, input, options = {}) {
      const follower: Follower = {
        signal,
        onEvent(event) {
          if (event.kind === 'data') options.onData?.(event.data);
        },
        onState: ignore,
        onRequest: () => Promise.resolve(),
      };
      const started = await startOperation(api, kind, input, options, undefined);
      const ended = await followOperation(api, started, follower);
      await dismissIfUnbegun(api, ended);
      return resultOf(ended, options.onOmission);
    },
    signer: () => Promise.resolve(undefined),
  };
}
