/** Continues the restores that this node began without an operation. */
import type { Secrets } from '#agent/features/security/secrets/contract.ts';
import { adoptRestores, planOfJob, RESTORE_JOBS_NAME, type RestoreJob } from '../public/migrations.ts';
import { restoreKind } from '../public/restore-kind.ts';
import type { Parts } from './parts.ts';
import { readSealed } from './restore-plans.ts';

/** Returns the work that starts their operations. Call it repeatedly, because it needs a quorum. */
export function restoreAdoption(
  { platform, operations, plans, restores }: Parts,
  secrets: Secrets,
): () => Promise<void> {
  const file = platform.state.file({ name: RESTORE_JOBS_NAME, isCache: true });
  let jobs = readSealed<RestoreJob>(file, secrets);
  // A client may be following one of these restores while the agent is updated.
  for (const job of jobs) plans.add(planOfJob(job));
  return async () => {
    await adoptRestores(restores.earlier, platform.members.self().aid, jobs, async (job, { startedAt, failure }) => {
      if (restores.find(job.id)?.operation !== undefined) return;
      const plan = plans.add(planOfJob(job));
      Object.assign(plan.stored, { confirmedAt: startedAt, failure: failure ?? undefined });
      await operations.start({ kind: restoreKind.name, input: plans.orderOf(plan) }, job.by);
    });
    if (jobs.length > 0) file.remove();
    jobs = [];
  };
}
