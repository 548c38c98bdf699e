import type { Change } from '#agent/platform/changes/change.ts';
import { listOf, sentenceOf } from '#agent/platform/contract/answers.ts';
import { awaitChange, type Result, resultLines, UNCHANGED } from './await-change.ts';
import { editStep, showValue } from './diff-lines.ts';
import type { ChangeInput, ChangeView } from './schemas.ts';
import { effectsOf } from '#agent/features/cluster/changes/public/node-plan.ts';

function stepsOf({ edits, cancels, stages }: ChangeView): readonly string[] {
  const { renamings = [], others = [] } = Object.groupBy(edits, ({ key, to }) =>
    key === 'name' && typeof to === 'string' ? 'renamings' : 'others',
  );
  const order = stages.map((stage) => listOf(stage)).join(', then on ');
  return [
    ...(cancels === null ? [] : ['cancel the change of settings that is being rolled out']),
    ...renamings.map(
      ({ layer, to }) =>
        `rename ${layer} to ${showValue(to)}; apps, workflows and commands that use its old name follow`,
    ),
    ...others.map(editStep),
    ...(order === '' ? [] : [`make the change first on ${order}`]),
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
    const edits = (change?.edits ?? []).map((edit) => sentenceOf(editStep(edit)));
    const cancelled = change?.cancels == null ? [] : ['The change that was being rolled out is cancelled.'];
    return { message: '', details: [...cancelled, ...edits, ...resultLines(result)], result };
  },
};

export const changes = [changeSettings];
