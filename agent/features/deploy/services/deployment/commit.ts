/** Carries out a planned deployment up to its commit. Every way to deploy, with or without an operation, ends here. */
import { randomUUID } from 'node:crypto';
import { ignoreFault } from '#core/errors/fault.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { refused } from '../public/errors.ts';
import type { Applied } from '../public/schemas.ts';
import { KEYS } from '../records/records.ts';
import type { Planned } from './planner.ts';
import { conflict } from './registry.ts';
import { despiteRestarts } from './restarting-nodes.ts';

export interface CommitOptions {
  /** The id under which the deployment is recorded. */
  readonly id?: string;
  /** Cancels the deployment until its commit. The default is the signal of the call that made the plan. */
  readonly signal?: AbortSignal;
  readonly report?: (progress: string) => void;
  /** Called when the preparation has ended. From then on, the commit may take effect despite `signal`. */
  readonly onPrepared?: () => void;
  /** Waits until an approval request is done. Without it, the result names the request, and the caller waits. */
  readonly awaitApproval?: (request: string) => Promise<void>;
}

/** Fetches and stores what the new version needs, and then commits the definition or requests its approval. */
export async function commitDeployment(planned: Planned, options: CommitOptions = {}): Promise<Applied> {
  const { parts, name, steps } = planned.draft;
  const { platform, records } = parts;
  const { id = randomUUID(), signal = planned.draft.signal, report = () => undefined, awaitApproval } = options;
  for (const step of steps) {
    await despiteRestarts(platform, signal, () => step({ signal, report }));
    signal.throwIfAborted();
  }
  options.onPrepared?.();
  const applied = await planned.commit(id, awaitApproval ?? refuseToWait);
  const { request } = applied;
  if (request === null) return applied;
  if (signal.aborted && !platform.signal.aborted) await platform.node.approvals.cancel(request);
  const isOvertaken = (): boolean =>
    (records.definitions.local.get(name)?.revision ?? 0) !== planned.plan.revision &&
    records.deploymentsOf(name).last?.id !== id;
  // Its transaction can no longer apply, so nobody should be asked to approve it.
  const unsubscribe = platform.store.onChange(KEYS.definitions + name, () => {
    // The other keys of the same transaction may be applied after this one.
    queueMicrotask(() => void (isOvertaken() && platform.node.approvals.cancel(request).catch(ignoreFault)));
  });
  if (awaitApproval === undefined) {
    systemClock.after(APPROVAL_LIMITS.validityMs, unsubscribe).unref();
    return applied;
  }
  await awaitApproval(request)
    .catch((error: unknown) => Promise.reject(isOvertaken() ? conflict(name) : error))
    .finally(unsubscribe);
  // An approved transaction does nothing if the definition has changed meanwhile.
  if ((await records.deployments.get(name))?.value.last?.id !== id) throw conflict(name);
  return applied;
}

const refuseToWait = (): Promise<void> =>
  Promise.reject(refused('a new secret needs an approval of its own', 'Deploy it with `services.deploy`.'));
