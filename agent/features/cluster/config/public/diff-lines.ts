import type { ChangeView } from './schemas.ts';

export function showValue(value: unknown): string {
  return value == null ? '(unset)' : typeof value === 'string' && value !== '' ? value : JSON.stringify(value);
}

export function diffLines({ edits, cancels }: Pick<ChangeView, 'edits' | 'cancels'>): readonly string[] {
  return [
    ...(cancels === null ? [] : [`cancel the rollout of version ${cancels}`]),
    ...edits.map(
      ({ layer, key, from, to, overrides }) =>
        `${layer}: ${key}: ${showValue(from)} -> ${showValue(to)}${overrides === null ? '' : ` (overrides ${showValue(overrides)} in config.yaml)`}`,
    ),
  ];
}

/**
 * Returns the lines that show a planned change: its differences, and the order in which a staged change reaches the
 * nodes.
 */
export function plannedLines(change: ChangeView): readonly string[] {
  const stages = change.stages.map((stage) => stage.join(', ')).join('; then ');
  return [...diffLines(change), ...(stages === '' ? [] : [`stages: ${stages}`])];
}
