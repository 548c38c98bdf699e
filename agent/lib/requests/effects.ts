/** Derives what a store transaction would do from its writes. Pure. */
import { unpack } from '#agent/platform/codec/payload.ts';
import {
  DANGERS,
  type Effect,
  type Explanation,
  type WriteContext,
  type WriteRule,
} from '#agent/platform/contract/request-text.ts';
import { counted, listOf } from '#agent/platform/contract/answers.ts';
import { printable } from '#core/terminal/table.ts';
import type { Write } from '#mesh/store/types.ts';

export interface ApproverView {
  /** The rules that explain writes, by feature name. */
  readonly rules: ReadonlyMap<string, readonly WriteRule[]>;
  readonly stored: (key: string) => Uint8Array | undefined;
  readonly nameOf: (node: string) => string;
}

const PURPOSES_MAX = 3;

const keyOf = (write: Write): string => ('key' in write ? write.key : write.prefix);

export const featureOf = (write: Write): string => keyOf(write).split('/')[0] ?? '';

export const unexplained = (subject: string): Effect => ({
  danger: 'unexplained',
  text: `make a change that this node CANNOT EXPLAIN (${subject})`,
});

/** Returns what these writes would do, for an approver: most dangerous first, without duplicates. */
export function effectsOf(writes: readonly Write[], view: ApproverView): readonly Effect[] {
  const effects = writes
    .flatMap(
      (write) => explain(write, writes, view) ?? [unexplained(`to the data of ${featureOf(write) || 'all features'}`)],
    )
    .map((effect) => ({ ...effect, text: printable(effect.text) }));
  if (effects.length === 0) return [unexplained('it has no visible effect')];
  const distinct = new Map(effects.map((effect) => [JSON.stringify(effect), effect]));
  return [...distinct.values()].toSorted((a, b) => DANGERS.indexOf(a.danger) - DANGERS.indexOf(b.danger));
}

/** Returns what a request with these effects asks for, in one phrase that every role may read. */
export function summarize(effects: readonly Effect[]): string {
  const [first = unexplained('it has no visible effect'), ...others] = effects.filter(({ isDetail }) => !isDetail);
  const purposes = [...new Set(effects.flatMap(({ purpose }) => purpose ?? []))];
  // A harmless purpose must not stand for a request that does something unknown.
  if (purposes.length > 0 && first.danger !== 'unexplained') return printable(listOf(purposes, PURPOSES_MAX));
  const more = others.length === 0 ? '' : `, and make ${counted(others.length, 'more change')}`;
  return printable(first.publicText ?? first.text) + more;
}

function explain(write: Write, writes: readonly Write[], { rules, stored, nameOf }: ApproverView): Explanation {
  const feature = featureOf(write);
  const key = keyOf(write).slice(feature.length + 1);
  const [rule] = (rules.get(feature) ?? [])
    .filter(({ kind, prefix }) => kind === write.kind && key.startsWith(prefix))
    .toSorted((a, b) => b.prefix.length - a.prefix.length);
  // The key would be deleted, or kept, otherwise than the rule's text says.
  if (write.kind === 'put' && ((write.lease ?? 0) !== 0 || write.ttlMs !== rule?.ttlMs)) return undefined;
  const context: WriteContext = {
    current: (other) => decoded(stored(`${feature}/${other}`)),
    ofAnyFeature: (other) => decoded(stored(other)),
    after: (other) => decoded(valueAfter(`${feature}/${other}`, writes, stored)),
    names: (prefix) => namesUnder(`${feature}/${prefix}`, writes),
    nameOf,
  };
  try {
    return rule?.explain(
      key.slice(rule.prefix.length),
      write.kind === 'put' ? unpack(write.value) : undefined,
      context,
    );
  } catch {
    // The value is not in a format that this node knows.
    return undefined;
  }
}

const namesUnder = (prefix: string, writes: readonly Write[]): readonly string[] =>
  writes
    .map(keyOf)
    .filter((key) => key.startsWith(prefix))
    .map((key) => key.slice(prefix.length));

const decoded = (bytes: Uint8Array | undefined): unknown => (bytes === undefined ? undefined : unpack(bytes));

function valueAfter(key: string, writes: readonly Write[], stored: ApproverView['stored']): Uint8Array | undefined {
  const last = writes.findLast((write) =>
    'key' in write ? write.key === key : write.kind === 'delete-prefix' && key.startsWith(write.prefix),
  );
  if (last === undefined) return stored(key);
  return last.kind === 'put' ? last.value : undefined;
}
