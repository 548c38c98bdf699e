/** Carries out a planned deployment up to its commit. Only `Preparations` calls this. */
import { ignoreFault } from '#core/errors/fault.ts';
import type { Applied } from '../public/schemas.ts';
import { KEYS } from '../records/records.ts';
import type { Planned } from './planner.ts';
import { conflict } from './registry.ts';
import { despiteRestarts } from './restarting-nodes.ts';

export interface CommitOptions {
  /** The id under which the deployment is recorded. */
  readonly id: string;
  /** Cancels the deployment until its commit. */
  readonly signal: AbortSignal;
  readonly report?: (progress: string) => void;
  /** Called when the preparation has ended. From then on, the commit may take effect despite `signal`. */
  readonly onPrepared?: () => void;
  /** Called when the definition is stored, or its approval is requested. */
  readonly onSubmitted?: ((applied: Applied) => void) | undefined;
  /** Waits until an approval request is done. */
  readonly awaitApproval: (request: string) => Promise<void>;
}

/** Fetches and stores what the new version needs, and then commits the definition, after any approval. */
export async function commitDeployment(planned: Planned, options: CommitOptions): Promise<Applied> {
  const { parts, name, steps } = planned.draft;
  const { platform, records } = parts;
  const { id, signal, report = () => undefined, awaitApproval } = options;
  for (const step of steps) {
    await despiteRestarts(platform, signal, () => step({ signal, report }));
    signal.throwIfAborted();
  }
  options.onPrepared?.();
  const applied = await planned.commit(id, awaitApproval);
  options.onSubmitted?.(applied);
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
  await awaitApproval(request)
    .catch((error: unknown) => Promise.reject(isOvertaken() ? conflict(name) : error))
    .finally(unsubscribe);
  // An approved transaction does nothing if the definition has changed meanwhile.
  if ((await records.deployments.get(name))?.value.last?.id !== id) throw conflict(name);
  return applied;
}
