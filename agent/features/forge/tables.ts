/** Rows for the terminal, the web page and sentences. */
import type { StrikerView, UsageRow } from './contract.ts';

export const STRIKER_COLUMNS = ['Node', 'Striker', 'State', 'Model', 'Context', 'Tokens/s', 'Busy', 'Rank'];
export const USAGE_COLUMNS = ['User', 'Node', 'Requests', 'Prompt tokens', 'Answer tokens', 'Wh'];

export function strikerRows({ node, name, state, models, load, slots, rank }: StrikerView): readonly string[][] {
  const figures = models.map(({ id, contextTokens, tokensPerSecond }) => [id, String(contextTokens), tokensPerSecond?.toFixed(0) ?? '-']);
  return (figures.length === 0 ? [['-', '-', '-']] : figures).map((model) => [
    node,
    name,
    state,
    ...model,
    `${String(load)}/${String(slots)}`,
    rank.toFixed(2),
  ]);
}

export function usageRow({ user, node, requests, promptTokens, completionTokens, joules }: UsageRow): readonly string[] {
  return [user, node, ...[requests, promptTokens, completionTokens].map(String), (joules / 3_600).toFixed(2)];
}
