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

/** Words one edit as a step, such as "set tasks_per_user to 8 for the whole mesh". The verb is also its past tense. */
export function editStep({ layer, key, from, to, overrides }: ChangeView['edits'][number]): string {
  const scope = layer === 'mesh' ? 'the whole mesh' : layer;
  const subject = key.replace(/^labels\./, 'the label ').replace(/^(?:name|class)$/, 'the $&');
  const words = (value: unknown): string =>
    Array.isArray(value) && value.length > 0 ? value.map(showValue).join(', ') : showValue(value);
  const earlier = from == null ? '' : ` (it was ${words(from)})`;
  if (to == null) return `unset ${subject} for ${scope}${earlier}`;
  const overridden = overrides === null ? '' : `, which overrides ${showValue(overrides)} in config.yaml`;
  return `set ${subject} to ${words(to)} for ${scope}${earlier}${overridden}`;
}

/**
 * Returns the lines that show a planned change: its differences, and the order in which a staged change reaches the
 * nodes.
 */
export function plannedLines(change: ChangeView): readonly string[] {
  const stages = change.stages.map((stage) => stage.join(', ')).join('; then ');
  return [...diffLines(change), ...(stages === '' ? [] : [`stages: ${stages}`])];
}
