/**
 * Notifies the owner's alert receivers of failures. The key-value store records what was sent, so the next leader sends
 * only the rest.
 */
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import { CHECK_FAILURES_MAX } from '../public/limits.ts';
import { NOTIFIED_PREFIX } from './records.ts';
import { situationOf, whyStopped } from './report.ts';

interface Failure {
  readonly subject: 'rollout' | 'check';
  readonly key: string;
  readonly summary: string;
}

export async function notifyOwner(platform: Platform): Promise<void> {
  const notified = platform.store.at(NOTIFIED_PREFIX, z.string());
  for (const { subject, key, summary } of failuresOf(platform)) {
    if (notified.local.get(subject)?.value === key) continue;
    await platform.api.call('alerts.notify', { source: 'update', severity: 'warning', summary, key });
    await notified.put(subject, key);
  }
}

function* failuresOf(platform: Platform): Generator<Failure> {
  const situation = situationOf(platform);
  const { rollout, check } = situation.records;
  const stop = whyStopped(situation);
  if (rollout !== undefined && stop !== undefined) yield { subject: 'rollout', key: rollout.id, summary: stop };
  if (check?.failingSince !== undefined && check.failures >= CHECK_FAILURES_MAX) {
    const summary = `roboNet gets no updates: ${check.error ?? ''}`;
    yield { subject: 'check', key: `check ${check.failingSince}`, summary };
  }
}
