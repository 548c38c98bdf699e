/** Table rows of strikers and usage, for the terminal, the web page and `robonet do`. */
import type { ModelReport } from './public/model-report.ts';
import type { StrikerView, UsageRow } from './contract.ts';
import { isRemote, serves } from './public/models.ts';

export const STRIKER_COLUMNS = ['Node', 'Striker', 'State', 'Model', 'Context', 'Tokens/s', 'Busy', 'Rank'];
export const USAGE_COLUMNS = ['User', 'Node', 'Requests', 'Prompt tokens', 'Answer tokens', 'Wh'];

export function strikerRows({ node, name, state, models, load, slots, rank }: StrikerView): readonly string[][] {
  const defaultsFirst = models.toSorted((a, b) => Number(b.isDefault === true) - Number(a.isDefault === true));
  const figures = defaultsFirst.map((model) => [
    labelOf(model, models.length > 1),
    String(model.contextTokens),
    model.tokensPerSecond?.toFixed(0) ?? '-',
  ]);
  return (figures.length === 0 ? [['-', '-', '-']] : figures).map((model) => [
    node,
    name,
    state,
    ...model,
    `${String(load)}/${String(slots)}`,
    rank.toFixed(2),
  ]);
}

function labelOf(model: ModelReport, hasOthers: boolean): string {
  const marks = [
    model.isDefault === true && hasOthers && 'default',
    serves(model, 'embedding') && 'embeds',
    isRemote(model) && 'remote',
  ].filter(Boolean);
  return marks.length === 0 ? model.id : `${model.id} (${marks.join(', ')})`;
}

export function usageRow({
  user,
  node,
  requests,
  promptTokens,
  completionTokens,
  joules,
}: UsageRow): readonly string[] {
  return [user, node, ...[requests, promptTokens, completionTokens].map(String), (joules / 3_600).toFixed(2)];
}
