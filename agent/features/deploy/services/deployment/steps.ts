/** The steps of a deployment's operation: it prepares and commits the new definition, and then follows the rollout. */
import * as z from 'zod';
import type { OperationKind } from '#agent/platform/contract/operation.ts';
import { reporterOf } from '#agent/platform/contract/work-context.ts';
import type { OperationSteps, StepContext } from '#agent/platform/feature.ts';
import { faultFromReport } from '#core/errors/fault.ts';
import { refused } from '../public/errors.ts';
import { followDeployment } from '../public/follow-deployment.ts';
import { type DeploymentOrder, deploymentIdOf } from '../public/operations.ts';
import { conflict } from './registry.ts';

const checkpointSchema = z.object({
  id: z.string(),
  isCommitted: z.boolean(),
  /** Set once the rollout has ended: what still waits, or '' if nothing does. */
  omission: z.string().optional(),
});
type Checkpoint = z.output<typeof checkpointSchema>;
type Context = StepContext<DeploymentOrder, Checkpoint>;

interface Observed extends Checkpoint {
  /** Of the service's stored definition; 0 if it has none. */
  readonly revision: number;
}

export function deploymentSteps<Order extends DeploymentOrder>(
  kind: OperationKind<Order>,
): OperationSteps<Order, Observed, 'commit' | 'follow', Checkpoint> {
  return {
    kind,
    checkpoint: checkpointSchema,
    async check({ handle }, platform) {
      // The method checks what the caller may change, which `operations.start` does not.
      if (handle !== undefined && !(await platform.use('services')).preparations.hasPlan(handle))
        throw refused('only `services.deploy` starts this operation', 'Call that method.');
    },
    async observe({ id: operation, input, platform, checkpoint }) {
      const { revision, deployment } = await (await platform.use('services')).lastChangeOf(input.name);
      const id = deploymentIdOf(operation, input);
      return { id, isCommitted: deployment === id, revision, ...(checkpoint?.isCommitted === true && checkpoint) };
    },
    nextStep({ name, revision, isChild, endsAtCommit }, { id, isCommitted, omission, revision: present }) {
      if (!isCommitted && present !== revision) return { kind: 'stop', fault: conflict(name) };
      if (!isCommitted) return { kind: 'step', step: 'commit', text: `preparing ${name}` };
      // A parent operation follows the rollout itself.
      if (omission !== undefined || isChild === true || endsAtCommit === true)
        return { kind: 'done', result: id, omission };
      const remainder = `The change is stored. To end the new version, ${revision === 0 ? `remove ${name}` : `roll ${name} back`}.`;
      return { kind: 'step', step: 'follow', text: `rolling out ${name}`, remainder };
    },
    perform: (step, context) => (step === 'commit' ? commit(context) : follow(context)),
  };
}

async function commit(context: Context): Promise<void> {
  const isRecorded = await (
    await context.platform.use('services')
  ).preparations.commit(context as StepContext<DeploymentOrder>);
  if (!isRecorded) await context.save({ id: deploymentIdOf(context.id, context.input), isCommitted: true });
}

async function follow({ id: operation, input, platform, signal, emit, save }: Context): Promise<void> {
  const id = deploymentIdOf(operation, input);
  const work = { output: reporterOf(emit), signal };
  const { deployment } = await followDeployment(platform.api, { name: input.name, id }, work, { until: 'postponed' });
  const { phase, error, unplaced, progress } = deployment;
  if (error !== null) throw faultFromReport(error);
  const omission = phase === 'done' ? '' : `the rest follows later: ${unplaced ?? progress.join(' ')}`;
  await save({ id, isCommitted: true, omission });
}
