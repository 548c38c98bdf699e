/** What pools keep in the store besides the journal. */
import { createHash, hash } from 'node:crypto';
import * as z from 'zod';
import { remedySchema, terminalPassages } from '#agent/platform/health/remedy-schema.ts';
import { type Author, authorSchema } from '#agent/platform/authority/author.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import type { Problem } from '#agent/platform/feature.ts';
import { leaderKey } from '#agent/platform/store/leader.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { type Deployment, deployment, type PoolView } from './contract.ts';

/** The name of the coordinator's election. The winner holds the store key `COORDINATOR_KEY`. */
export const COORDINATOR = 'coordinator';
export const COORDINATOR_KEY = leaderKey(COORDINATOR);
/** The name prefix of the temporary pools of `map`. Such a pool is deleted when its deployment is. */
export const TEMPORARY_PREFIX = '_map-';
const PROBLEMS_MAX = 20;

const problems = z.array(
  z.object({
    code: z.string(),
    severity: z.enum(['notice', 'warning']),
    text: z.string(),
    next: z.string(),
    inTerminal: terminalPassages.catch(undefined),
    remedies: z.array(remedySchema).optional().catch(undefined),
  }),
);

export function isTemporary(pool: string): boolean {
  return pool.startsWith(TEMPORARY_PREFIX);
}

/** Returns the part of the store that holds the worker deployments, keyed by pool name. */
export function deploymentsIn(
  store: FeatureStore,
): FeatureStore<Deployment & { readonly author?: Author | undefined }> {
  return store.at('trusted/deployments/', deployment.extend({ author: authorSchema.optional() }));
}

/** Returns the subject text that is signed to record who made a deployment. */
export function subjectOf(pool: string, { command, env }: Deployment): string {
  return `pool ${pool} ${hash('sha256', JSON.stringify([command, env]), 'hex')}`;
}

/**
 * Returns the digest of everything that a grant for a deployment covers. The grant token makes each approval valid for
 * only one deployment.
 */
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

/** Returns the part of the store that holds the pools' problems, as one list under the empty key. */
export function problemsIn(store: FeatureStore): FeatureStore<Problem[]> {
  return store.at<Problem[]>('trusted/problems', problems);
}

/**
 * Returns the problems of the pools. Their texts contain no counts, because each change of a problem is a write to the
 * store.
 */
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
        ...inTerminal(`robonet worker start ${name} -- COMMAND`),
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
