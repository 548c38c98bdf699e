/** What pools keep in the store besides the journal. */
import { createHash, hash } from 'node:crypto';
import * as z from 'zod';
import { remedySchema } from '#agent/features/cluster/status/public/report.ts';
import { type Author, authorSchema } from '#agent/platform/authority/author.ts';
import { advise, remedy } from '#agent/platform/health/remedy.ts';
import type { Problem } from '#agent/platform/feature.ts';
import { leaderKey } from '#agent/platform/store/leader.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { type Deployment, deployment, type PoolView } from './contract.ts';

/** The name of the election, and the key that its winner holds. */
export const COORDINATOR = 'coordinator';
export const COORDINATOR_KEY = leaderKey(COORDINATOR);
/** Pools of `map` have this prefix, and end with their deployment. */
export const TEMPORARY_PREFIX = '_map-';
const PROBLEMS_MAX = 20;

const problems = z.array(
  z.object({
    code: z.string(),
    severity: z.enum(['notice', 'warning']),
    text: z.string(),
    next: z.string(),
    remedies: z.array(remedySchema).optional().catch(undefined),
  }),
);

export function isTemporary(pool: string): boolean {
  return pool.startsWith(TEMPORARY_PREFIX);
}

/** By pool. */
export function deploymentsIn(
  store: FeatureStore,
): FeatureStore<Deployment & { readonly author?: Author | undefined }> {
  return store.at('trusted/deployments/', deployment.extend({ author: authorSchema.optional() }));
}

/** What the author of a deployment signs. */
export function subjectOf(pool: string, { command, env }: Deployment): string {
  return `pool ${pool} ${hash('sha256', JSON.stringify([command, env]), 'hex')}`;
}

/** What a grant for a deployment covers. The token makes each approval good for one deployment. */
export function digestOf(pool: string, { grantToken, command, jsonLines, env, files }: Deployment): string {
  const covered = [
    pool,
    grantToken,
    command,
    jsonLines,
    Object.entries(env).sort(([a], [b]) => (a < b ? -1 : 1)),
    files.map(({ name, base64, isExecutable }) => [name, base64, isExecutable]),
  ];
  return createHash('sha256').update(JSON.stringify(covered)).digest('hex');
}

/** Its only key is the empty one. */
export function problemsIn(store: FeatureStore): FeatureStore<Problem[]> {
  return store.at<Problem[]>('trusted/problems', problems);
}

/** They hold no counts, because each change is a write to the store. */
export function problemsOf(pools: readonly PoolView[]): readonly Problem[] {
  const found: Problem[] = [];
  for (const { name, jobs, workers } of pools.filter((pool) => !isTemporary(pool.name))) {
    if (jobs.parked > 0)
      found.push({
        code: 'POOL_PARKED',
        severity: 'warning',
        text: `pool ${name} has parked jobs`,
        ...advise`See why with ${remedy('reads', `pool jobs ${name} --state parked`, ['pools.jobs', { pool: name, state: 'parked' }], { role: 'user' })}.`,
      });
    if (jobs.waiting > 0 && workers.length === 0)
      found.push({
        code: 'POOL_NO_WORKERS',
        severity: 'notice',
        text: `pool ${name} has waiting jobs and no workers`,
        next: `robonet worker start ${name} -- COMMAND`,
      });
    for (const worker of workers.filter(({ state }) => state === 'probation'))
      found.push({
        code: 'POOL_WORKER_HEALTH',
        severity: 'notice',
        text: `worker ${worker.name} of pool ${name} is on probation`,
        ...advise`See ${remedy('reads', `pool status ${name}`, ['pools.status', { pool: name }])}.`,
      });
  }
  return found.slice(0, PROBLEMS_MAX);
}
