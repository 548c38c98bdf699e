/** `update --everywhere`: installs the newest release in the mesh on every node, one at a time. */
import * as z from 'zod';
import { defineChange } from '#agent/platform/changes/change.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Release } from './install/release.ts';
import { archOf, planRollout, type RolloutPlan } from './install/rollout-plan.ts';
import { agentUpdate } from './operations.ts';

type Skipped = RolloutPlan['skipped'][number];

const named = ({ version, build }: Release): string => `release ${version} (${build})`;
const skipping = ({ node, why }: Skipped): string => `skipping ${node.name}: ${why}`;

export const pushEverywhere = defineChange({
  name: 'update.everywhere',
  summary: 'Update all nodes to the newest signed release that any of them runs.',
  method: 'push-agent',
  input: z.strictObject({}),
  async plan(_, { api }) {
    const { nodes, agent } = await api.call('status', {});
    const offers = await Promise.all([...new Set(nodes.map(archOf))].map((arch) => api.call('releases', { arch })));
    const { release, targets, skipped } = planRollout(agent, nodes, offers.flat());
    const outdated = skipped.filter(({ isCurrent }) => !isCurrent);
    if (targets.length === 0 && outdated.length > 0) throw refusal(release, outdated);
    const names = targets.map(({ name }) => name);
    const aids = targets.map(({ aid }) => aid);
    const hasWork = targets.length > 0;
    const order = { kind: 'act', operation: 'agent-push', targets: aids } as const;
    return {
      steps: hasWork ? [`update ${names.join(', ')} to ${named(release)}, one at a time`] : [],
      warnings: skipped.filter(({ isCurrent }) => isCurrent).map(skipping),
      skipped: outdated.map(skipping),
      approval: hasWork ? await api.call('approvals.preview', order) : undefined,
      resolved: {
        aids,
        result: { release, nodes: names, skipped: skipped.map(({ node, why }) => ({ name: node.name, why })) },
      },
    };
  },
  async run({ aids, result }, context) {
    const { release, nodes } = result;
    if (aids.length === 0)
      return { message: `nothing to do: all nodes already run version ${release.version}.`, result };
    await context.operate(agentUpdate, { release, nodes: aids });
    return { message: `${nodes.join(', ')} ${nodes.length === 1 ? 'runs' : 'run'} ${named(release)} now.`, result };
  },
});

function refusal(release: Release, outdated: readonly Skipped[]): Fault {
  const isAnyOnline = outdated.some(({ node }) => node.self || node.liveness === 'up');
  return new Fault(
    ERROR_CODE.releaseDownloadFailed,
    `no node can be updated to ${named(release)} now; ${outdated.map(skipping).join('; ')}`,
    {
      effect: 'Nothing was changed.',
      changedNothing: true,
      next: isAnyOnline
        ? inTerminal(
            'Run `sudo robonet update --file FILE` on one node of each processor type, or upgrade over SSH with `provision --upgrade HOST`.',
          )
        : 'Run it again when those nodes are online.',
    },
  );
}
