/** Lets `services.deployment` wait until the state of a deployment changes. */
import { hash } from 'node:crypto';
import { Wakeup } from '#agent/platform/control/wakeup.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Parts } from '../cluster/parts.ts';
import { type DeploymentView, hasEnded } from '../public/deployment.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import { KEYS } from '../records/records.ts';
import { deploymentOf, type Query } from './status.ts';

/** Events that follow each other within this time cause one query of the nodes. */
const COALESCE_MS = 20;

/** Returns a deployment's state once it differs from the one with the tag `after`, or after some seconds. */
export async function awaitDeployment(
  parts: Parts,
  { after, ...query }: Query & { readonly after?: string | undefined },
  signal: AbortSignal,
): Promise<DeploymentView | null> {
  const { platform, progress } = parts;
  if (after === undefined) return tagged(await deploymentOf(parts, query));
  const operations = await platform.use('operations');
  const wakeup = new Wakeup();
  const subscriptions = [
    operations.onChange(wakeup.wake),
    ...[KEYS.deployments, KEYS.placements].map((keys) => platform.store.onChange(keys + query.name, wakeup.wake)),
  ];
  progress.on('change', wakeup.wake);
  try {
    const deadline = systemClock.mono() + LIMITS.deploymentWaitMsMax;
    for (;;) {
      const view = tagged(await deploymentOf(parts, query));
      if (view?.tag !== after || hasEnded(view) || systemClock.mono() > deadline) return view;
      await systemClock.sleep(COALESCE_MS, { signal });
      // The progress lines come from the replicas, and only the leader is told when those change.
      await wakeup.sleep(LIMITS.deploymentRefreshMs, signal);
    }
  } finally {
    progress.off('change', wakeup.wake);
    for (const unsubscribe of subscriptions) unsubscribe();
  }
}

export function tagged<View extends DeploymentView | null>(view: View): View {
  return view && { ...view, tag: hash('sha256', JSON.stringify({ ...view, tag: undefined })).slice(0, 16) };
}
