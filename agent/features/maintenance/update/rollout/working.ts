/** What a new release must keep working on its node. */
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { SECOND } from '#core/time/time.ts';
import { hasPendingUpdate } from '../install/pending.ts';

export const working = z.object({ services: z.array(z.string()), failedFeatures: z.array(z.string()) });
export type Working = z.output<typeof working>;

interface Observed extends Working {
  /**
   * The services that are placed on this node and are not healthy. A service that has moved or was stopped is neither
   * here nor in `services`.
   */
  readonly unhealthy: readonly string[];
}

export async function workingNow(platform: Platform): Promise<Observed> {
  const { aid } = platform.members.self();
  const services = platform.featuresInUse().includes('services') ? await platform.api.call('services.list', {}) : [];
  const own = services.flatMap(({ name, replicas }) =>
    replicas
      .filter((replica) => replica.aid === aid)
      .map(({ state }) => ({ name, isHealthy: state === 'healthy' || state === 'exited' })),
  );
  return {
    services: own.filter(({ isHealthy }) => isHealthy).map(({ name }) => name),
    unhealthy: own.filter(({ isHealthy }) => !isHealthy).map(({ name }) => name),
    failedFeatures: platform.problems().flatMap(({ code, text }) => (code === 'FEATURE_FAILED' ? text : [])),
  };
}

/** A failure reads "the NAME feature did not start: CAUSE". Two releases may word the same cause differently. */
const withoutCause = (failure: string): string => failure.replace(/: .*/s, '');

export function whatIsMissing(before: Working, now: Observed): string | null {
  const failedBefore = new Set(before.failedFeatures.map(withoutCause));
  const newFailures = now.failedFeatures.filter((failure) => !failedBefore.has(withoutCause(failure)));
  if (newFailures.length > 0) return newFailures.join('; ');
  const broken = now.unhealthy.find((name) => before.services.includes(name));
  return broken === undefined ? null : `${broken} is no longer healthy`;
}

/**
 * Compares this node with `before` until the trial ends. The returned function gives what has stopped working, or null.
 */
export function watchTrial(platform: Platform, before: Working): () => string | null {
  let finding: string | null = 'its apps could not be checked';
  const loop = platform.loop('checking the new agent', { every: 5 * SECOND, startNow: true }, async () => {
    finding = await workingNow(platform).then((now) => whatIsMissing(before, now), messageOf);
    if (!hasPendingUpdate(platform.stateDirectory)) loop.stop();
  });
  return () => finding;
}
