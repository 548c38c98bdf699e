import type { Change } from '#agent/platform/changes/change.ts';
import { awaitChange, type Result, resultLines, UNCHANGED } from './await-change.ts';
import { diffLines, plannedLines, showValue } from './diff-lines.ts';
import type { ChangeInput, ChangeView } from './schemas.ts';
import { effectsOf } from '#agent/features/cluster/changes/public/node-plan.ts';

function stepsOf(change: ChangeView): readonly string[] {
  const { renamings = [], others = [] } = Object.groupBy(change.edits, ({ key, to }) =>
    key === 'name' && typeof to === 'string' ? 'renamings' : 'others',
  );
  return [
    ...renamings.map(
      ({ layer, to }) =>
        `rename ${layer} to ${showValue(to)}; apps, workflows and commands that use its old name follow`,
    ),
    ...plannedLines({ ...change, edits: others }).map((line) => `apply ${line}`),
  ];
}

export const changeSettings: Change<ChangeInput, ChangeInput, null, Result> = {
  name: 'config.change',
  summary: 'Change settings, names or labels, and wait until the online nodes have them.',
  method: 'config.change',
  async plan(input, { api }) {
    const { change, nodes = [] } = await api.call('config.change', { ...input, dryRun: true });
    const steps = change === null ? [] : stepsOf(change);
    return { steps, ...(nodes.length > 0 && (await effectsOf(api, nodes))), resolved: null };
  },
  async run(_, context) {
    const { change } = await context.callApproved('config.change', context.input);
    const result = change === null ? UNCHANGED : await awaitChange(context.api, change, context);
    return { message: '', details: [...(change === null ? [] : diffLines(change)), ...resultLines(result)], result };
  },
};

export const changes = [changeSettings];
