/** Tells the owner's alert receivers of failures. The store records what was sent, so the next leader sends the rest. */
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import { CHECK_FAILURES_MAX } from '../public/limits.ts';
import { describeFailure } from './describe.ts';
import { hasFailed } from './order.ts';
import { NOTIFIED_PREFIX, readRecords } from './records.ts';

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

function* failuresOf({ store, members }: Platform): Generator<Failure> {
  const { rollout, turns, check } = readRecords(store);
  const failed = turns.find(hasFailed);
  if (rollout !== undefined && failed !== undefined) {
    const summary = describeFailure(rollout.version, members.get(failed.node)?.name, failed.detail);
    yield { subject: 'rollout', key: rollout.id, summary };
  }
  if (check?.failingSince !== undefined && check.failures >= CHECK_FAILURES_MAX) {
    const summary = `roboNet gets no updates: ${check.error ?? ''}`;
    yield { subject: 'check', key: `check ${check.failingSince}`, summary };
  }
}
